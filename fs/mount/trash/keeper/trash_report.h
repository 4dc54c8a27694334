/* trash_report: the figures of the trash for `status` and for the report, and the record that a
 * report has counted them (meta/retention/report.h).
 *
 * Errors are those of the metadata. Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TRASH_REPORT_H
#define VS_FS_MOUNT_TRASH_KEEPER_TRASH_REPORT_H

#include "fs/mount/inode/vsfs.h"
#include "meta/model/trash.h"
#include "meta/retention/report.h"

struct trash_report {
    struct retention_report figures;
    uint64_t serial; /* for trash_report_note() */
};

int trash_report_read(struct vsfs *fs, const struct trash_state *s, struct trash_report *ret);
/* The report was delivered. -ESTALE: there are new last copies, so it stays due. */
int trash_report_note(struct vsfs *fs, uint64_t serial);
/* Without a receiver of alerts, `status` is the report. Another mount may have one, and goes first.
 */
void trash_report_note_shown(struct vsfs *fs, const struct trash_state *s);

#endif
