/* tail_effects_fetch: pages through META_EFFECTS. */
#include "fs/mount/metadata_log/tail_effects_fetch.h"
#include "common/base/err.h"

/* Append the effects of one answer up to the slot `upto`. */
static int page_append(const struct vs_buf *page, uint64_t upto, size_t max, struct vs_buf *ret)
{
    struct vs_rd rd = vs_rd_init(page->data, page->len);
    struct tail_entry effect;
    size_t len = 0;
    int r;

    while ((r = tail_entry_next(&rd, &effect)) > 0 && effect.slot <= upto)
        len = page->len - vs_rd_left(&rd);
    return r < 0 ? r : vs_buf_append(ret, page->data, len, max);
}

/* Any replica may answer, and one that is behind leaves it to the leader. */
static int effects_read(struct meta_client *meta, uint64_t after, uint64_t upto, size_t max,
                        struct vs_buf *ret)
{
    bool allow_stale = true;
    int r = 0;

    while (r == 0 && after < upto) {
        struct meta_req req = { .op = META_EFFECTS, .after = after, .allow_stale = allow_stale };

        r = meta_call(meta, &req);
        if (r == 0 && (req.reset || req.slot <= after)) {
            r = allow_stale ? 0 : -ESTALE;
            allow_stale = false;
        } else if (r == 0) {
            r = page_append(&req.bytes, upto, max, ret);
            after = req.slot;
        }
        vs_buf_close(&req.bytes);
    }
    return r;
}

void tail_effects_fetch(struct meta_client *meta, struct tail_record *rec, struct vs_buf *memory)
{
    /* These change no file, and after a clean restart they are all that the replica has lost. */
    const uint64_t after = tail_skip_dispensable(rec->entries, rec->entries_len, rec->after);
    const size_t room = TAIL_RECORD_BYTES_MAX - TAIL_HEAD_BYTES - rec->entries_len;

    if (effects_read(meta, after, rec->upto, room, memory) < 0)
        return;
    rec->has_effects = true;
    rec->effects = memory->data;
    rec->effects_len = memory->len;
}
