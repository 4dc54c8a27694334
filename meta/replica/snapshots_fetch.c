/* snapshots_fetch: transfers one snapshot and makes it durable.
 *
 * A request without an answer is repeated, and the other replica sends the same piece again. The
 * snapshot is used only when the whole dump is verified, its state record matches the answers of
 * the other replica, and all of it is durable. Failure: after an error in any step the new store is
 * removed. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/kv/dump_kv.h"
#include "meta/model/record.h"
#include "meta/model/schema.h"
#include "meta/replica/disk_space.h"
#include "meta/replica/link_wait.h"
#include "meta/replica/snapshots.h"
#include <stdatomic.h>
#include <string.h>

struct fetch {
    const struct snapshots_config *config;
    const _Atomic int *is_stopping;
    uint32_t from;
    uint64_t id, slot, offset; /* the next piece; `id` and `slot` are set by the first one */
    struct dump_in in;
    struct dump_kv_in into;
    struct vs_buf frame;
};

/* ---- requesting one piece ---- */

/* Request the piece at t->offset. The frame of the answer is put into t->frame. */
static int fetch_ask_once(struct fetch *t)
{
    const struct snapshots_config *c = t->config;
    struct paxos_head head = { .cluster = c->cluster, .pid = c->pid, .inc = c->inc };
    struct snapshot_msg m = { .kind = SNAPSHOT_MSG_ASK, .id = t->id, .offset = t->offset };
    struct vs_buf out = { 0 };
    int r = snapshot_msg_encode(&head, &m, &out);

    if (r == 0)
        r = link_wait_ask(c->link, t->from, REPLICA_LINK_FRAME, &out, REPLICA_FRAME_SNAP_BYTES_MAX,
                          SNAPSHOT_ASK_TIMEOUT_MS, &t->frame);
    vs_buf_close(&out);
    return r;
}

static int reason_code(uint8_t reason)
{
    switch ((enum snapshot_msg_reason)reason) {
    case SNAPSHOT_MSG_BUSY:
        return -EAGAIN;
    case SNAPSHOT_MSG_GONE:
        return -ESTALE;
    case SNAPSHOT_MSG_FAILED:
        return -EREMOTEIO;
    }
    return -VS_ECORRUPT;
}

/* Get the next piece, and repeat the request if there is no answer. The bytes of the piece are in
 * t->frame. */
static int fetch_piece(struct fetch *t, struct snapshot_msg *ret)
{
    struct paxos_head head;
    int r = -ETIMEDOUT;

    for (unsigned n = 0; n < SNAPSHOT_ASK_TRIES_MAX && (r == -ETIMEDOUT || r == -ECONNRESET); n++)
        r = *t->is_stopping ? -ECANCELED : fetch_ask_once(t);
    if (r == 0)
        r = snapshot_msg_decode(t->frame.data, t->frame.len, &head, ret);
    if (r < 0)
        return r;
    if (head.pid != t->from || vs_id_cmp(&head.cluster, &t->config->cluster) != 0)
        return -VS_ECORRUPT;
    if (ret->kind == SNAPSHOT_MSG_NO)
        return reason_code(ret->reason);
    if (ret->kind != SNAPSHOT_MSG_PIECE || ret->offset != t->offset ||
        (t->id != 0 && (ret->id != t->id || ret->slot != t->slot)))
        return -VS_ECORRUPT;
    return 0;
}

/* ---- the whole transfer ---- */

static int state_of(struct kv *kv, struct ns_state *ret)
{
    struct ns_key key = ns_key(NS_T_STATE);
    struct vs_buf bytes = { 0 };
    int r = kv_get(kv, key.b, key.len, &bytes);

    *ret = (struct ns_state){ 0 };
    if (r == 0)
        r = ns_record_decode(NS_T_STATE, bytes.data, bytes.len, ret);
    vs_buf_close(&bytes);
    return r == -ENOENT ? 0 : r;
}

static int fetch_pair(void *arg, uint8_t section, const uint8_t *key, size_t key_len,
                      const uint8_t *value, size_t value_len)
{
    struct fetch *t = arg;

    if (section != DUMP_NAMESPACE)
        return -VS_ECORRUPT;
    return dump_kv_in_pair(&t->into, key, key_len, value, value_len);
}

static int fetch_pieces(struct fetch *t)
{
    struct snapshot_msg piece = { 0 };
    struct ns_state local;
    int r = state_of(t->config->store->kv, &local);

    while (r == 0 && !piece.last) {
        r = fetch_piece(t, &piece);
        if (r < 0)
            break;
        if (t->id == 0 && piece.slot <= local.slot)
            return -EALREADY;
        t->id = piece.id;
        t->slot = piece.slot;
        t->offset += piece.len;
        r = dump_in_feed(&t->in, piece.bytes, piece.len, fetch_pair, t);
    }
    return r < 0 ? r : dump_in_done(&t->in);
}

/* Make the new namespace durable, and check that it matches the head of the dump. */
static int fetch_finish(struct fetch *t)
{
    const struct dump_head *head = &t->in.head;
    struct kv *fresh = t->config->store->fresh;
    struct ns_state state;
    int r;

    if (head->kind != DUMP_SNAPSHOT || head->slot != t->slot ||
        vs_id_cmp(&head->cluster, &t->config->cluster) != 0)
        return -VS_ECORRUPT;
    r = ns_store_set_base(fresh, t->slot);
    if (r == 0)
        r = dump_kv_in_end(&t->into);
    if (r == 0)
        r = state_of(fresh, &state);
    if (r == 0 && (state.slot != t->slot || vs_id_cmp(&state.cluster, &head->cluster) != 0))
        r = -VS_ECORRUPT;
    return r;
}

int snapshot_fetch(const struct snapshots_config *config, uint32_t from,
                   const _Atomic int *is_stopping, uint64_t *ret_slot)
{
    struct fetch t = { .config = config, .is_stopping = is_stopping, .from = from };
    int r = config->store->kv != NULL ? dump_in_init(&t.in) : -EIO;

    if (r == 0 && config->space != NULL && disk_space_is_full(config->space))
        r = -ENOSPC;
    if (r == 0)
        r = ns_store_fresh(config->store);
    if (r == 0)
        r = dump_kv_in_begin(&t.into, config->store->fresh);
    if (r == 0)
        r = fetch_pieces(&t);
    if (r == 0)
        r = fetch_finish(&t);
    if (r == 0)
        /* This asks for a piece after the last one, so that the other replica frees its
         * snapshot. */
        (void)fetch_ask_once(&t);
    dump_kv_in_close(&t.into);
    dump_in_close(&t.in);
    vs_buf_close(&t.frame);
    if (r == 0 && *is_stopping)
        r = -ECANCELED;
    if (r < 0)
        ns_store_drop(config->store);
    else
        *ret_slot = t.slot;
    return r;
}
