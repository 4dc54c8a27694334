/* trash_yield: sends the entries, and logs their effect. */
#include "fs/mount/trash/keeper/trash_yield.h"
#include "common/base/log.h"
#include "meta/client/trash_read.h"
#include "meta/model/trash_op.h"
#include <sys/statvfs.h>

#define LOGGED_MAX              16 /* paths that one round logs */
/* Small files may take a quarter of what is free on the disk of embedded metadata. */
#define SMALL_SHARE             4
#define SMALL_BYTES_MIN         (UINT64_C(8) << 20) /* deleting less would not help a full disk */
#define SMALL_CLUSTER_BYTES_MAX (UINT64_C(1) << 30) /* the free space of replicas is not known */
#define SMALL_VERSIONS          16 /* a file with more versions gives them up first */

enum yielding { YIELD_CHUNKS, YIELD_SMALL_VERSIONS, YIELD_SMALL };

/* Returns the bytes that were freed. */
static uint64_t yield_run(struct trash_yield *y, enum yielding what, uint64_t wanted)
{
    const uint64_t versions = what == YIELD_SMALL_VERSIONS ? SMALL_VERSIONS : 0;
    struct ns_answer answer = { .status = 0 };
    uint64_t freed = 0;
    bool has_more = true;

    while (!*y->is_stopping && freed < wanted && has_more) {
        struct ns_entry e = what == YIELD_CHUNKS
                                ? trash_op_yield(wanted - freed)
                                : trash_op_yield_small(wanted - freed, versions, &answer);

        if (meta_change(y->fs->meta, y->fs->clock, &e, &answer) < 0)
            break;
        freed += trash_freed_bytes(&answer);
        has_more = trash_has_more(&answer);
    }
    return freed;
}

/* ---- files in chunks ---- */

/* `before` is the page of the log after `after`, as it was before the trash yielded. */
static void log_yielded(struct vsfs *fs, const struct vs_buf *before, uint64_t after,
                        uint64_t bytes)
{
    struct vs_buf page;
    const int r = trash_page_read(fs->meta, TRASH_READ_LOG, after, &page);
    struct vs_rd old = vs_rd_init(before->data, before->len), new = vs_rd_init(page.data, page.len);
    struct trash_record was = { .seq = 0 }, t;

    vs_info("trash: the nodes are low on space -> %llu bytes of the oldest entries were deleted",
            (unsigned long long)bytes);
    for (unsigned logged = 0; r == 0 && logged < LOGGED_MAX && trash_page_next(&new, &t);) {
        while (was.seq < t.seq && trash_page_next(&old, &was))
            continue;
        if (was.seq != t.seq || !trash_is_item(&was) || (t.flags & TRASH_F_PURGED) == 0)
            continue;
        vs_info("trash: /%.*s, %s at @%lld, has yielded to new data", (int)t.place.path_len,
                t.place.path, t.kind == TRASH_REMOVED ? "deleted" : "overwritten",
                (long long)t.time.s);
        logged++;
    }
    vs_buf_close(&page);
}

uint64_t trash_yield(struct trash_yield *y, const struct trash_state *s, uint64_t wanted)
{
    const uint64_t after = s->yield_from - (s->yield_from > 0);
    struct vs_buf before;
    uint64_t freed;

    (void)trash_page_read(y->fs->meta, TRASH_READ_LOG, after, &before);
    freed = yield_run(y, YIELD_CHUNKS, wanted);
    if (freed > 0)
        log_yielded(y->fs, &before, after, freed);
    vs_buf_close(&before);
    return freed;
}

/* ---- small files, which are in the metadata ---- */

static uint64_t small_bytes_max(struct vsfs *fs)
{
    struct statvfs st;
    uint64_t share;

    if (fs->metas != NULL || fs->data_pinned == NULL || statvfs(fs->data_pinned, &st) < 0)
        return SMALL_CLUSTER_BYTES_MAX;
    share = (uint64_t)st.f_bavail * st.f_frsize / SMALL_SHARE;
    return share > SMALL_BYTES_MIN ? share : SMALL_BYTES_MIN;
}

void trash_yield_small(struct trash_yield *y, const struct trash_state *s)
{
    const uint64_t max = small_bytes_max(y->fs);
    struct trash_library library;
    uint64_t freed;

    if (s->files == s->held_files || trash_library_read(y->fs->meta, &library) < 0 ||
        library.small_bytes <= max || library.small_bytes == y->small_bytes_left)
        return;
    freed = yield_run(y, YIELD_SMALL_VERSIONS, library.small_bytes - max / 4 * 3);
    if (freed < library.small_bytes - max)
        freed += yield_run(y, YIELD_SMALL, library.small_bytes - max / 4 * 3 - freed);
    y->small_bytes_left = library.small_bytes - freed;
    if (freed > 0)
        vs_info("trash: small files may take %llu bytes of the metadata -> %llu bytes of them were "
                "deleted, first old versions of often rewritten files",
                (unsigned long long)max, (unsigned long long)freed);
}
