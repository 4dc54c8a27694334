/* trash_alarms: computes the alarm of the trash (meta/report/trash_alarm.h) from the present state
 * of the library, so that it ends by itself when its cause is gone.
 *
 * Errors are those of the metadata, and -ENOMEM. Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TRASH_ALARMS_H
#define VS_FS_MOUNT_TRASH_KEEPER_TRASH_ALARMS_H

#include "fs/mount/inode/vsfs.h"
#include "meta/report/trash_alarm.h"

enum trash_alarms_age {
    TRASH_ALARMS_FRESH,
    TRASH_ALARMS_RECENT, /* A result that took long is reused for a multiple of that time. */
    TRASH_ALARMS_LAST,   /* This neither blocks nor fails. */
};

int trash_alarms_new(struct trash_alarms **ret, struct vsfs *fs);
/* Make running and later calls end soon. These two allow NULL. */
void trash_alarms_stop(struct trash_alarms *a);
void trash_alarms_free(struct trash_alarms *a);

int trash_alarms_get(struct trash_alarms *a, enum trash_alarms_age age, struct trash_alarm *ret);
/* Whether the last result has this record among its files. */
bool trash_alarms_include(struct trash_alarms *a, uint64_t seq);
/* The same, or it is an older copy of one of them, which would raise the next alarm. */
bool trash_alarms_concern(struct trash_alarms *a, uint64_t seq);

/* The content of this record stays held, but raises no alarm any more. */
int trash_alarms_expect(struct trash_alarms *a, uint64_t seq);
/* The owner is about to release the files below `folder`. That is also consent to the loss of the
 * same bytes elsewhere, which stay held. */
int trash_alarms_note_release(struct trash_alarms *a, const char *folder);
/* Record which changes have proved harmless, so that they raise no alarm later. What fails is left
 * to the next call. */
void trash_alarms_settle(struct trash_alarms *a);

#endif
