/* trash: lists the trash, restores from it, and undoes changes (TRASH.md). The metadata keeps
 * the trash (meta/model/trash.h); this plans what to restore, and checks permissions.
 *
 * Failure modes: each change is one journal entry that never overwrites, so a command that fails or
 * is interrupted can be run again. Changes that cannot be made are reported one by one.
 *
 * Threads: any that may block, except those of fs->ops. */
#ifndef VS_FS_MOUNT_TRASH_TRASH_H
#define VS_FS_MOUNT_TRASH_TRASH_H

#include "common/base/err.h"
#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"
#include "fs/mount/trash/request.h"
#include "meta/client/trash_index.h"
#include "meta/report/trash_alarm.h"

struct trash_caller {
    uint32_t uid, gid;
    const uint32_t *groups; /* supplementary */
    size_t group_count;
    bool is_admin;  /* root or the owner of the mount */
    bool is_person; /* Paths are those of `.vstack/people`, and only the grants of `uid` count. */
};

/* Run a command, and add its results to `response` (TRASH_JSON.md). After an error `why` is
 * a sentence. */
int trash_run(struct vsfs *fs, struct trash_index *index, const struct trash_caller *who,
              const struct trash_request *q, struct vs_json *response, char why[VS_WHY_BYTES]);

/* Make the member `trash` of the status. */
struct vs_json *trash_state_json(const struct trash_state *s, uint64_t small_bytes,
                                 const struct trash_alarm *alarm);

#endif
