/* Applies the entries of the journal, each as one batch.
 *
 * Happy path: the rule for the entry's kind fills a batch. The state record with the slot is added,
 * and the answer if the client may repeat the request; then the batch is written. For a refused
 * entry only the slot and the answer are written. Failure modes: if the namespace cannot be read or
 * written, this entry and every later one end with an error. */
#include "meta/names/apply.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/consensus/journal_retry.h"
#include "meta/names/feed.h"
#include "meta/names/locks.h"
#include "meta/names/old_log.h"
#include "meta/names/prune.h"
#include "meta/names/read.h"
#include "meta/names/rules.h"

#include <stdlib.h>

struct ns_apply {
    struct kv *kv; /* not owned */
    struct kv_batch *batch;
    struct ns_state state;    /* state record as it was written last */
    struct fence_state fence; /* likewise */
    struct vs_buf in, out;
    struct feed *feed;    /* change feed that gets every entry; not owned; may be NULL */
    struct feed *effects; /* likewise */
    bool is_salvaging;
    int fail;
};

static int apply_load_state(struct ns_apply *a)
{
    struct ns_key key = ns_key(NS_T_STATE);
    int r;

    r = ns_read_record(a->kv, &key, &a->in, &a->state);
    if (r == -ENOENT) {
        a->state = (struct ns_state){ .next_ino = NS_INO_FIRST,
                                      .next_cookie = NS_COOKIE_FIRST,
                                      .next_session = 1,
                                      .next_seq = 1 };
        return 0;
    }
    return r;
}

int ns_apply_new(struct ns_apply **ret, struct kv *kv)
{
    struct ns_apply *a = calloc(1, sizeof(*a));
    int r;

    if (a == NULL)
        return -ENOMEM;
    a->kv = kv;
    r = kv_batch_new(&a->batch);
    if (r == 0)
        r = apply_load_state(a);
    if (r == 0)
        r = ns_read_fence_record(kv, &a->fence);
    if (r < 0) {
        ns_apply_free(a);
        return r;
    }
    *ret = a;
    return 0;
}

void ns_apply_free(struct ns_apply *a)
{
    if (a == NULL)
        return;
    kv_batch_free(a->batch);
    vs_buf_close(&a->in);
    vs_buf_close(&a->out);
    free(a);
}

void ns_apply_set_feed(struct ns_apply *a, struct feed *feed)
{
    if (feed != NULL)
        feed_begin(feed, a->state.slot);
    a->feed = feed;
}

void ns_apply_set_effects(struct ns_apply *a, struct feed *effects)
{
    if (effects != NULL)
        feed_begin(effects, a->state.slot);
    a->effects = effects;
}

void ns_apply_set_salvaging(struct ns_apply *a)
{
    a->is_salvaging = true;
}

uint64_t ns_apply_slot(const struct ns_apply *a)
{
    return a->state.slot;
}

static int apply_nop(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *answer)
{
    (void)tx;
    (void)e;
    (void)answer;
    return 0;
}

static ns_rule_fn *apply_rule(unsigned kind)
{
    static ns_rule_fn *const rules[] = {
        [NS_E_NOP] = apply_nop,
        [NS_E_CREATE] = ns_rule_create,
        [NS_E_LINK] = ns_rule_link,
        [NS_E_UNLINK] = ns_rule_unlink,
        [NS_E_RMDIR] = ns_rule_rmdir,
        [NS_E_RENAME] = ns_rule_rename,
        [NS_E_SETATTR] = ns_rule_setattr,
        [NS_E_SETXATTR] = ns_rule_setxattr,
        [NS_E_REMOVEXATTR] = ns_rule_removexattr,
        [NS_E_SWAP] = ns_rule_swap,
        [NS_E_FORGET] = ns_rule_forget,
        [NS_E_PUBLISH] = ns_rule_publish,
        [NS_E_RESERVE] = ns_rule_reserve,
        [NS_E_SESSION_OPEN] = ns_rule_session_open,
        [NS_E_SESSION_EXTEND] = ns_rule_session_extend,
        [NS_E_SESSION_ABORT] = ns_rule_session_abort,
        [NS_E_SESSION_TOUCH] = ns_rule_session_touch,
        [NS_E_MOUNT] = ns_rule_mount,
        [NS_E_MOUNT_END] = ns_rule_mount_end,
        [NS_E_MEDIA] = ns_rule_media,
        [NS_E_NODE_PUT] = ns_rule_node_put,
        [NS_E_COLLECTED] = ns_rule_collected,
        [NS_E_CLUSTER] = ns_rule_cluster,
        [NS_E_BRAKE] = ns_rule_brake,
        [NS_E_MEMBERS] = ns_rule_members,
        [NS_E_VIEWS] = ns_rule_views,
        [NS_E_TRASH] = ns_rule_trash,
        [NS_E_FENCE] = ns_rule_fence,
        [NS_E_RUN] = ns_rule_run,
        [NS_E_LOCK] = ns_rule_lock,
    };

    return kind < sizeof(rules) / sizeof(rules[0]) ? rules[kind] : NULL;
}

/* Say whether the client's request was answered before. 1: yes, with *answer; 0: it is new;
 * -EALREADY: it is older than the client's last request, so it is a late duplicate. */
static int apply_retry(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *answer)
{
    struct ns_key key = ns_key_u64(NS_T_RETRY, e->client);
    struct ns_retry last;
    int r;

    if (e->client == 0)
        return 0;
    r = ns_tx_load(tx, &key, &last);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    switch (journal_retry(last.request, e->request)) {
    case JOURNAL_RETRY_NEW:
        return 0;
    case JOURNAL_RETRY_AGAIN:
        *answer = last.answer;
        return 1;
    case JOURNAL_RETRY_OLD:
        break;
    }
    return -EALREADY;
}

static void apply_keep_answer(struct ns_tx *tx, const struct ns_entry *e,
                              const struct ns_answer *answer)
{
    struct ns_key key = ns_key_u64(NS_T_RETRY, e->client);
    struct ns_retry retry = { .request = e->request, .answer = *answer };

    if (e->client == 0)
        return;
    if (ns_prunes(tx)) {
        ns_retry_stamp(tx, &retry);
        if (e->request == 1)
            ns_retries_prune(tx, e->client);
    }
    ns_tx_store(tx, &key, &retry);
}

/* Rejected metadata must reserve nothing, or it would catch up with its nodes. */
static bool fence_forbids(const struct ns_tx *tx, const struct ns_entry *e)
{
    return tx->fence.mode == FENCE_REJECTED && fence_change_of(e) != FENCE_CHANGE_BOOKKEEPING;
}

/* Fill the batch and the answer. For a refused entry only the status is kept, for a client that may
 * repeat the request. */
static void apply_rule_run(struct ns_apply *a, struct ns_tx *tx, const struct ns_entry *e,
                           struct ns_answer *answer)
{
    ns_rule_fn *rule = apply_rule((unsigned)e->kind);
    int r = apply_retry(tx, e, answer);

    if (r > 0)
        return;
    if (r == 0) {
        if (rule == NULL)
            r = -EINVAL;
        else if (vs_id_is_zero(&tx->state.cluster) && e->kind != NS_E_CLUSTER &&
                 e->kind != NS_E_NOP)
            r = -ENOENT; /* The cluster has no root directory yet. */
        else if (fence_forbids(tx, e))
            r = -EROFS;
        else if (e->lock_holder != 0 && ns_locks_are_lost(tx, e->lock_holder) != 0)
            r = -ENOLCK;
        else
            r = rule(tx, e, answer);
        if (r < 0) {
            kv_batch_clear(a->batch);
            tx->state = a->state;
            tx->fence = a->fence;
            *answer = (struct ns_answer){ 0 };
        }
        VS_ASSERT(r <= 0);
        answer->status = r;
        apply_keep_answer(tx, e, answer);
    } else {
        *answer = (struct ns_answer){ .status = r };
    }
}

/* Add the state record to the batch, and write it. */
static int apply_write(struct ns_apply *a, struct ns_tx *tx, uint64_t slot)
{
    struct ns_key key = ns_key(NS_T_STATE);
    int r;

    tx->state.slot = slot;
    ns_tx_store(tx, &key, &tx->state);
    if (tx->fail < 0)
        return tx->fail;
    r = kv_write(a->kv, a->batch, false);
    if (r < 0)
        return r;
    a->state = tx->state;
    a->fence = tx->fence;
    return 0;
}

int ns_apply_entry(struct ns_apply *a, uint64_t slot, const struct ns_entry *e,
                   struct ns_answer *ret_answer)
{
    struct ns_answer answer = { 0 };
    struct ns_tx tx;

    if (a->fail < 0)
        return a->fail;
    if (slot <= a->state.slot)
        return -EALREADY;
    if (slot != a->state.slot + 1) /* The slots between would be lost. */
        return -VS_ECORRUPT;
    tx = (struct ns_tx){ .kv = a->kv, .batch = a->batch, .state = a->state, .now = e->now };
    tx.old_format = e->old_format;
    tx.is_salvaging = a->is_salvaging;
    tx.fence = a->fence;
    tx.in = a->in;
    tx.out = a->out;
    apply_rule_run(a, &tx, e, &answer);
    /* After a rollback, the new leader's no-op takes a slot that the lost run has used, too. */
    if (tx.state.run != 0 && e->kind != NS_E_NOP)
        tx.state.run_slot = slot;
    if (e->kind != NS_E_NOP && ns_shuts_out_release_1_2(&tx))
        tx.state.has_format_12 = true;
    if (e->kind != NS_E_NOP && ns_trash_has_index(&tx))
        tx.state.has_format_13 = true;
    a->fail = tx.fail < 0 ? tx.fail : apply_write(a, &tx, slot);
    if (a->fail == 0) {
        feed_note(a->feed, slot, e->client, a->batch);
        feed_note_effect(a->effects, slot, a->batch);
    }
    kv_batch_clear(a->batch);
    a->in = tx.in; /* The buffers may have grown, so they are kept for the next entry. */
    a->out = tx.out;
    if (a->fail == 0)
        *ret_answer = answer;
    return a->fail;
}
