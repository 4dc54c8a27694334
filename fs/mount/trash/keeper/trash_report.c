/* trash_report: see the header. */
#include "fs/mount/trash/keeper/trash_report.h"
#include "fs/mount/trash/keeper/trash_room.h"
#include "meta/client/trash_read.h"
#include "meta/model/trash_op.h"

#define OTHERS_FIRST_S RETENTION_HOUR_S

static int read_at(struct vsfs *fs, const struct trash_state *s, int64_t now_s,
                   struct trash_report *ret)
{
    const struct trash_room fullest = trash_room_find(&fs->stores);
    struct meta_req req = { .op = META_STATS };
    struct trash_queued head = { .count = 0 };
    struct retention_item oldest;
    struct retention_space space;
    int r = 0;

    *ret = (struct trash_report){ .serial = s->classes.last_copy_serial };
    if (!s->classes.is_on || s->days == 0)
        return 0;
    if (s->classes.ledger.classes[RETENTION_LAST_COPY].files > 0)
        r = trash_queue_read(fs->meta, RETENTION_LAST_COPY, 1, &head);
    if (r == 0)
        r = meta_call(fs->meta, &req);
    if (r == 0) {
        space = trash_room_of_library(&fs->stores, s, req.stats.logical_bytes);
        space.wanted_bytes = fullest.wanted_bytes / 100 * fullest.file_bytes_per_100;
        if (head.count > 0)
            oldest = trash_retention_item(head.v);
        ret->figures = retention_report_of(&s->classes.ledger, &space, s->days,
                                           head.count > 0 ? &oldest : NULL, now_s);
    }
    trash_queued_close(&head);
    return r;
}

int trash_report_read(struct vsfs *fs, const struct trash_state *s, struct trash_report *ret)
{
    return read_at(fs, s, vsfs_now(fs).s, ret);
}

int trash_report_note(struct vsfs *fs, uint64_t serial)
{
    struct ns_entry e = trash_op_reported(serial);

    return meta_change(fs->meta, fs->clock, &e, NULL);
}

void trash_report_note_shown(struct vsfs *fs, const struct trash_state *s)
{
    struct trash_report report;

    if (s->classes.ledger.uncounted.files == 0)
        return;
    if (read_at(fs, s, vsfs_now(fs).s - OTHERS_FIRST_S, &report) == 0 && report.figures.is_due)
        (void)trash_report_note(fs, report.serial);
}
