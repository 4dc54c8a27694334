/* horizon: the limit is read before the sessions, so that every session with ids below the limit is
 * either found or closed. */
#include "meta/names/horizon.h"
#include "common/base/array.h"
#include "common/base/err.h"
#include "meta/names/read.h"
#include <stdlib.h>

struct loading {
    struct kv *kv;
    struct reclaim_horizon *h;
    size_t cap;
    struct ns_session session;
};

static int add_range(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct loading *l = arg;
    uint64_t first, count;

    if (key_len != 1 + 8 + 8 || ns_record_decode(key[0], value, value_len, &count) < 0 ||
        count == 0)
        return -VS_ECORRUPT;
    if (vs_array_room(l->h->open, l->h->open_count, l->cap) < 0)
        return -ENOMEM;
    first = ns_key_get_u64(key, 8);
    l->h->open[l->h->open_count++] =
        reclaim_range_of(l->session.pid, l->session.inc, first, first + count - 1);
    return 0;
}

static int add_session(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    struct loading *l = arg;
    struct ns_key ranges;

    if (key_len != 1 + 8 || ns_record_decode(NS_T_SESSION, value, value_len, &l->session) < 0)
        return -VS_ECORRUPT;
    ranges = ns_key_u64(NS_T_SESSION_IDS, ns_key_get_u64(key, 0));
    return ns_read_prefix(l->kv, &ranges, add_range, l);
}

int ns_horizon_load(struct kv *kv, struct reclaim_horizon *ret)
{
    struct ns_key key = ns_key(NS_T_STATE), sessions = ns_key(NS_T_SESSION);
    struct loading l = { .kv = kv, .h = ret };
    struct ns_state state;
    int r = ns_read_record(kv, &key, NULL, &state);

    *ret = (struct reclaim_horizon){ 0 };
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    ret->seq_limit = state.next_seq;
    return ns_read_prefix(kv, &sessions, add_session, &l);
}

void ns_horizon_close(struct reclaim_horizon *h)
{
    free(h->open);
    *h = (struct reclaim_horizon){ 0 };
}
