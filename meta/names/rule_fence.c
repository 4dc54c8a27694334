/* The entry FENCE, which changes the state of the fence (meta/model/fence_state.h).
 *
 * Happy path: every operation may be repeated, because several mounts and the leader check the same
 * nodes. Failure modes: -EROFS: the metadata was rejected; -EINVAL: an unknown operation, or an
 * operand out of range. */
#include "meta/names/rules.h"

#include "common/base/err.h"

#include <stdio.h>
#include <string.h>

static uint64_t at_least(uint64_t value, uint64_t least)
{
    return value > least ? value : least;
}

static int fence_store(struct ns_tx *tx)
{
    const struct ns_key key = fence_state_key();
    struct vs_buf record = { 0 };
    int r = fence_state_encode(&tx->fence, &record);

    if (r == 0)
        ns_tx_put(tx, &key, record.data, record.len);
    vs_buf_close(&record);
    return ns_tx_keep_error(tx, r);
}

static int fence_raise(struct ns_tx *tx, uint64_t target)
{
    struct ns_state *state = &tx->state;
    uint64_t first;

    if (target >= FENCE_SEQ_END)
        return -EINVAL;
    if (tx->fence.mode == FENCE_REJECTED)
        return -EROFS;
    if (tx->fence.mode == FENCE_ARMED)
        return 0;
    state->next_seq = at_least(state->next_seq, target);
    first = fence_first_number(state->next_seq);
    state->next_ino = at_least(state->next_ino, first + NS_INO_FIRST);
    state->next_session = at_least(state->next_session, first + 1);
    tx->fence = (struct fence_state){ .mode = FENCE_ARMED };
    return fence_store(tx);
}

static int fence_defer(struct ns_tx *tx)
{
    if (tx->fence.mode != FENCE_UNARMED)
        return 0;
    tx->fence = (struct fence_state){ .mode = FENCE_RESTORED,
                                      .known_seq = tx->state.next_seq,
                                      .rebuilt_seq = tx->state.next_seq };
    return fence_store(tx);
}

static int fence_reject(struct ns_tx *tx, const struct ns_entry *e)
{
    if (e->value_len == 0 || e->value_len >= FENCE_NODE_NAME_BYTES)
        return -EINVAL;
    if (tx->fence.mode == FENCE_REJECTED)
        return 0;
    tx->fence = (struct fence_state){ .mode = FENCE_REJECTED };
    memcpy(tx->fence.node, e->value, e->value_len);
    return fence_store(tx);
}

/* The first such reason stays, so that every check of a node may repeat the entry. */
static int fence_note_behind(struct ns_tx *tx, const struct ns_entry *e)
{
    const struct ns_key key = ns_key(NS_T_BRAKE);
    const bool is_restored = tx->fence.mode == FENCE_RESTORED;
    char reason[NS_BRAKE_BYTES_MAX + 1] = "", node[FENCE_NODE_NAME_BYTES];
    const uint8_t *value;
    size_t len;

    if (e->value_len == 0 || e->value_len >= FENCE_NODE_NAME_BYTES)
        return -EINVAL;
    if (ns_tx_get(tx, &key, &value, &len) == 0)
        snprintf(reason, sizeof(reason), "%.*s", (int)len, (const char *)value);
    if (hold_cause_of(reason) > HOLD_PRECAUTION)
        return 0;
    snprintf(node, sizeof(node), "%.*s", (int)e->value_len, (const char *)e->value);
    hold_reason_make(is_restored ? HOLD_OLDER_BACKUP : HOLD_OTHER_HISTORY, node, reason);
    ns_tx_put(tx, &key, reason, strlen(reason));
    return 0;
}

int ns_rule_fence(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    (void)a;
    switch (e->flags) {
    case FENCE_OP_RAISE:
        return fence_raise(tx, e->count);
    case FENCE_OP_DEFER:
        return fence_defer(tx);
    case FENCE_OP_REJECT:
        return fence_reject(tx, e);
    case FENCE_OP_BEHIND:
        return fence_note_behind(tx, e);
    default:
        return -EINVAL;
    }
}
