/* history_mark: keeps the mark as an attribute of NS_INO_TAIL, which no client can reach. */
#include "meta/rescue/history_mark.h"
#include "common/base/assert.h"
#include "common/base/codec.h"
#include "meta/model/attr.h"
#include "meta/model/schema.h"
#include "meta/names/read.h"
#include <endian.h>
#include <errno.h>
#include <string.h>

#define MARK_NAME    "user.vstack.history"
#define LINEAGE_NAME "user.vstack.lineage"

static struct ns_key mark_key(void)
{
    return ns_key_named(NS_T_XATTR, NS_INO_TAIL, MARK_NAME, strlen(MARK_NAME));
}

int history_mark_read(struct kv *ns, struct history_mark *ret)
{
    const struct ns_key hold = ns_key(NS_T_BRAKE), key = mark_key();
    struct vs_buf value = { 0 };
    int r = kv_get(ns, hold.b, hold.len, &value);
    const bool has_hold = r == 0;

    *ret = (struct history_mark){ 0 };
    if (has_hold)
        r = kv_get(ns, key.b, key.len, &value);
    if (r == 0 && value.len >= 3 * sizeof(uint64_t)) {
        struct vs_rd rd = vs_rd_init(value.data, value.len);

        ret->complete_ns = (int64_t)vs_rd_u64(&rd);
        ret->reported_ns = (int64_t)vs_rd_u64(&rd);
        ret->backup_ns = (int64_t)vs_rd_u64(&rd);
    }
    vs_buf_close(&value);
    return r < 0 && r != -ENOENT ? r : has_hold;
}

static int value_write(struct kv *ns, const struct ns_key *key, const void *value, size_t len)
{
    struct kv_batch *batch;
    int r = kv_batch_new(&batch);

    if (r < 0)
        return r;
    kv_batch_put(batch, key->b, key->len, value, len);
    r = kv_write(ns, batch, false);
    kv_batch_free(batch);
    return r;
}

/* Make the fence wait for the first change. `old` is its state so far. */
static int fence_write(struct kv *ns, const struct fence_state *old, enum fence_mode mode,
                       uint64_t known_seq)
{
    const struct fence_state fence = { .mode = mode,
                                       .known_seq = known_seq,
                                       .rebuilt_seq = old->next_seq };
    const struct ns_key key = fence_state_key();
    struct vs_buf record = { 0 };
    int r = fence_state_encode(&fence, &record);

    VS_ASSERT(known_seq <= old->next_seq);
    if (r == 0)
        r = value_write(ns, &key, record.data, record.len);
    vs_buf_close(&record);
    return r;
}

/* A restore skips a block of ids, which the metadata does not know either. */
static uint64_t known_seq_of_backup(const struct fence_state *restored)
{
    struct fence_state backup = *restored;

    VS_ASSERT(restored->next_seq > HISTORY_SESSIONS);
    backup.next_seq -= HISTORY_SESSIONS;
    return fence_limit(&backup);
}

int history_mark_write(struct kv *ns, const struct history_mark *mark)
{
    const uint64_t value[] = { htole64((uint64_t)mark->complete_ns),
                               htole64((uint64_t)mark->reported_ns),
                               htole64((uint64_t)mark->backup_ns) };
    const struct ns_key key = mark_key();
    struct fence_state fence;
    int r = value_write(ns, &key, value, sizeof(value));

    if (r == 0)
        r = ns_read_fence(ns, &fence);
    if (r < 0)
        return r;
    if (mark->backup_ns != 0)
        return fence_write(ns, &fence, FENCE_RESTORED, known_seq_of_backup(&fence));
    return fence_write(ns, &fence, FENCE_SALVAGED, fence.next_seq);
}

/* The salvage has already begun an unused block of sessions. The next one belongs to the next
 * history, because the fence derives that from the sequence numbers. */
static int session_block_return(struct kv *ns)
{
    const struct ns_key key = ns_key(NS_T_STATE);
    struct ns_state state;
    const int r = ns_read_record(ns, &key, NULL, &state);

    if (r < 0)
        return r;
    VS_ASSERT(state.next_session > 2 * HISTORY_SESSIONS);
    state.next_session -= HISTORY_SESSIONS;
    return ns_write_record(ns, &key, &state);
}

int history_mark_salvaged(struct kv *ns)
{
    struct fence_state fence;
    int r = ns_read_fence(ns, &fence);

    if (r == 0 && fence.mode == FENCE_RESTORED)
        r = session_block_return(ns);
    if (r < 0)
        return r;
    VS_ASSERT(fence_is_deferred(&fence));
    return fence_write(ns, &fence, FENCE_SALVAGED, fence.known_seq);
}

static struct ns_key lineage_key(void)
{
    return ns_key_named(NS_T_XATTR, NS_INO_TAIL, LINEAGE_NAME, strlen(LINEAGE_NAME));
}

int history_lineage_read(struct kv *ns, struct lineage *ret)
{
    const struct ns_key key = lineage_key();
    struct vs_buf value = { 0 };
    const int r = kv_get(ns, key.b, key.len, &value);

    if (r < 0 || lineage_decode(value.data, value.len, ret) < 0)
        ret->count = 0;
    vs_buf_close(&value);
    return r == -ENOENT ? 0 : r;
}

int history_lineage_write(struct kv *ns, const struct lineage *lineage)
{
    const struct ns_key key = lineage_key();
    struct vs_buf record = { 0 };
    int r = lineage_encode(lineage, &record);

    if (r == 0)
        r = value_write(ns, &key, record.data, record.len);
    vs_buf_close(&record);
    return r;
}
