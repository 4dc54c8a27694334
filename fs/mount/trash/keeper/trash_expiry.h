/* trash_expiry: sends the entries that expire the trash. They also report the library's running
 * time, without which nothing expires (common/expiry/clock_witness.h).
 *
 * An entry wakes the disks, so an idle library gets one only if something is due. Failure: running
 * time that is not reported counts as a pause, and the trash keeps longer.
 *
 * Threads: one, but any for trash_expiry_running_s(). The functions block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TRASH_EXPIRY_H
#define VS_FS_MOUNT_TRASH_KEEPER_TRASH_EXPIRY_H

#include "fs/mount/inode/vsfs.h"
#include "meta/model/trash.h"

/* Times are those of vs_uptime_s(), unless they say otherwise. */
struct trash_expiry {
    struct vsfs *fs;
    const _Atomic bool *is_stopping;
    int64_t started_s;
    _Atomic int64_t running_from_s; /* when the running time would have been 0, without pauses */

    int64_t reported_s;
    uint64_t reported_seq, last_seq; /* of the log, at the last entry and at the last look */
    unsigned uptime_reports;         /* since the log had `last_seq` */
    int64_t uptime_report_s;
    /* The rules have postponed the expiry of this record, as after a release or a pause. */
    struct {
        uint64_t seq;
        uint32_t days;
        int64_t asked_wall_s, for_s;
    } postponed;
    bool has_caught_up; /* since the last entry */
};

void trash_expiry_init(struct trash_expiry *x, struct vsfs *fs, const _Atomic bool *is_stopping);
void trash_expiry_run(struct trash_expiry *x, const struct trash_state *s);
/* Raise the running time to `running_s`. A library that is mounted only for the runs of a mirror
 * gets that of its source, where the user would have noticed a wrong clock. */
void trash_expiry_catch_up(struct trash_expiry *x, int64_t running_s);
/* Return for how long the library has been mounted in all, at least, or an error. */
int64_t trash_expiry_running_s(struct trash_expiry *x);

#endif
