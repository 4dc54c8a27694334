/* history_mark: keeps the marks as attributes of NS_INO_TAIL, which no client can change. */
#include "meta/rescue/history_mark.h"
#include "common/base/assert.h"
#include "meta/model/attr.h"
#include "meta/model/schema.h"
#include "meta/names/read.h"
#include "meta/rescue/rebuild.h"
#include <endian.h>
#include <errno.h>
#include <string.h>

static struct ns_key mark_key(const char *name)
{
    return ns_key_named(NS_T_XATTR, NS_INO_TAIL, name, strlen(name));
}

static int key_exists(struct kv *ns, struct ns_key key)
{
    struct vs_buf value = { 0 };
    const int r = kv_get(ns, key.b, key.len, &value);

    vs_buf_close(&value);
    if (r == -ENOENT)
        return 0;
    return r < 0 ? r : 1;
}

int history_has_hold(struct kv *ns)
{
    return key_exists(ns, ns_key(NS_T_BRAKE));
}

int history_may_lack_changes(struct kv *ns)
{
    const int r = history_has_hold(ns);

    return r <= 0 ? r : key_exists(ns, mark_key(LEGACY_MARK_XATTR));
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

int history_mark_salvage(struct kv *ns, const struct salvage_mark *mark)
{
    const struct ns_key key = mark_key(SALVAGE_MARK_XATTR), legacy = mark_key(LEGACY_MARK_XATTR);
    struct vs_buf record = { 0 };
    struct fence_state fence;
    int r = salvage_mark_encode(mark, &record);

    if (r == 0)
        r = value_write(ns, &key, record.data, record.len);
    vs_buf_close(&record);
    if (r == 0)
        r = meta_rebuild_drop(ns, &legacy);
    if (r == 0)
        r = ns_read_fence(ns, &fence);
    return r < 0 ? r : fence_write(ns, &fence, FENCE_SALVAGED, fence.next_seq);
}

/* Without runs, the backup has not recorded its latest ids, so a stored lineage is outdated. The
 * mark has three times, by which version 1.1 takes the backup for older than every change. */
static int legacy_mark_write(struct kv *ns)
{
    const uint64_t times[] = { htole64(1), 0, htole64(1) };
    const struct ns_key key = mark_key(LEGACY_MARK_XATTR), owners = ns_key(NS_T_OWNER);
    const int r = meta_rebuild_drop(ns, &owners);

    return r < 0 ? r : value_write(ns, &key, times, sizeof(times));
}

int history_mark_restore(struct kv *ns)
{
    const struct ns_key key = ns_key(NS_T_STATE), legacy = mark_key(LEGACY_MARK_XATTR);
    struct fence_state backup, restored;
    struct ns_state state;
    int r = ns_read_record(ns, &key, NULL, &state);

    if (r == 0)
        r = ns_read_fence(ns, &backup);
    if (r == 0 && state.first_run == 0 && !fence_is_deferred(&backup))
        r = legacy_mark_write(ns);
    else if (r == 0 && history_has_hold(ns) == 0) /* The mark has ended with its hold. */
        r = meta_rebuild_drop(ns, &legacy);
    if (r < 0)
        return r;
    /* No counter can have advanced that far since the backup. */
    state.next_ino += HISTORY_SESSIONS;
    state.next_session += HISTORY_SESSIONS;
    state.next_seq += HISTORY_SESSIONS;
    restored = (struct fence_state){ .next_seq = state.next_seq };
    r = ns_write_record(ns, &key, &state);
    return r < 0 ? r : fence_write(ns, &restored, FENCE_RESTORED, fence_limit(&backup));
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
