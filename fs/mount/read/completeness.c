/* completeness: checks the end of a file by its format, and then its holes. */
#include "fs/mount/read/completeness.h"
#include "common/base/cleanup.h"
#include "ingest/cut/file_end.h"

struct source {
    struct content *content;
    struct chunk_reader *reader;
    bool has_failed;
};

static int64_t source_read(void *arg, uint64_t offset, void *bytes, size_t len)
{
    struct source *s = arg;
    const int64_t n = content_read_wait(s->content, s->reader, offset, bytes, len);

    s->has_failed |= n < 0;
    return n;
}

/* A preallocated copy has its full size from the start, and a download may have its end before its
 * middle. But `rsync -S` and `cp --sparse` leave holes in complete files. */
static bool has_unexplained_hole(struct source *s, struct file_end end)
{
    struct content *c = s->content;
    VS_AUTO_FREE struct mf_chunk *chunks = NULL;
    size_t count;

    if (c->kind != NS_CONTENT_CHUNKS || c->head.hole_count == 0)
        return false;
    if (end.state != FILE_END_COMPLETE || content_chunks_wait(c, &chunks, &count) < 0)
        return true;
    for (const struct mf_chunk *m = chunks; m < chunks + count; m++) {
        if (vs_id_is_zero(&m->id) &&
            !file_end_explains_hole(end, c->size, m->offset, m->offset + m->bytes, source_read, s))
            return true;
    }
    return false;
}

struct completeness completeness_check(struct content *c, struct chunk_reader *reader)
{
    struct source s = { .content = c, .reader = reader };
    const struct file_end end = file_end_find(c->size, source_read, &s);
    struct completeness result = { .state = COMPLETENESS_UNKNOWN };

    if (end.state == FILE_END_CUT) {
        result.state = COMPLETENESS_CUT;
        result.whole_bytes = end.offset;
        result.is_init_segment = box_scan_is_init_segment(c->size, source_read, &s);
    } else if (has_unexplained_hole(&s, end)) {
        result.state = COMPLETENESS_UNWRITTEN;
    } else if (s.has_failed) {
        result.state = COMPLETENESS_UNREADABLE;
    } else if (end.state == FILE_END_COMPLETE) {
        result.state = COMPLETENESS_PROVEN;
    }
    return result;
}
