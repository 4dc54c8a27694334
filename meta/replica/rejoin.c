/* rejoin: copies the records of the others for a member that missed the opening of an epoch.
 *
 * Why the highest record of a majority is correct: every value that was chosen in the epoch is
 * accepted by a member of any majority. A record that was not chosen does no harm; it is as if its
 * ACCEPT had arrived late. This member has not voted in that epoch, so no vote is lost with its old
 * records. */
#include "meta/replica/rejoin.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "meta/acceptor/reclaimed.h"
#include "meta/kv/synced_count.h"
#include "meta/model/record.h"
#include "meta/model/schema.h"
#include "meta/replica/history_gate.h"
#include "meta/replica/join_impl.h"
#include <stdlib.h>
#include <string.h>

#define OWN_IDS    256
#define NOT_NEEDED 1

struct rejoin {
    struct join j;
    struct acceptor_members now;
    uint32_t begin; /* members of the open epoch that could keep their records, as bits */
};

/* ---- whether a copy is needed ---- */

/* False: the directory belongs to another replica or cluster. */
static bool is_own(const struct rejoin *l)
{
    const struct acceptor_identity *id = acceptor_identity(l->j.store);

    return id->pid == l->j.config->pid && vs_id_cmp(&id->cluster, &l->j.config->cluster) == 0;
}

/* Open the acceptor. NOT_NEEDED: this replica has not left its epoch, or its directory cannot be
 * opened, and meta_replica_open() will report the reason. */
static int rejoin_open(struct rejoin *l)
{
    char path[NS_STORE_PATH_MAX];
    int r = join_path(&l->j, "acceptor", path);

    if (r == 0)
        r = synced_count_io_new(&l->j.io, l->j.config->dir);
    if (r == 0)
        r = kv_rocks_open(&l->j.acceptor, path, false, KV_ACCEPTOR);
    if (r == 0)
        r = acceptor_store_open(&l->j.store, l->j.acceptor, l->j.io);
    if (r < 0)
        return r == -ENOMEM ? r : NOT_NEEDED;
    if (!is_own(l) || acceptor_members(l->j.store) == NULL)
        return NOT_NEEDED;
    l->now = *acceptor_members(l->j.store);
    return l->now.state == ACCEPTOR_LEFT ? 0 : NOT_NEEDED;
}

/* Ask one replica for its epoch. If it votes there and the epoch is higher, *best becomes that
 * epoch. The only error is -ECANCELED. */
static int rejoin_hear(struct rejoin *l, uint32_t pid, struct member_set *best)
{
    struct member_set set;
    struct membership_msg state;
    int r = pid != l->j.config->pid ? join_who(&l->j, pid, &state, &set) : -ENOENT;

    if (r == 0 && state.whole && set.epoch > best->epoch) {
        *best = set;
        l->begin = state.members;
    }
    return r == -ECANCELED ? r : 0;
}

static int rejoin_voters(struct rejoin *l)
{
    const struct member_set *to = &l->j.to;
    struct member_set set;
    struct membership_msg state;
    unsigned voters = 0;

    for (unsigned i = 0; i < to->count; i++) {
        int r = to->member[i].pid == l->j.config->pid
                    ? -ENOENT
                    : join_who(&l->j, to->member[i].pid, &state, &set);

        if (r == -ECANCELED)
            return r;
        if (r < 0 || !state.whole || set.epoch != to->epoch)
            continue;
        voters |= 1u << i;
    }
    return paxos_fence_rejoin(&l->j.fence, to->count, voters) ? 0 : -VS_EDOWN;
}

static void rejoin_learn(struct rejoin *l, const struct member_set *set)
{
    for (unsigned i = 0; i < set->count; i++)
        if (set->member[i].pid != l->j.config->pid && set->member[i].url[0] != '\0')
            replica_link_learn(l->j.config->link, set->member[i].pid, set->member[i].url);
}

static int rejoin_survey(struct rejoin *l)
{
    struct member_set best = { .count = 0 };
    int r = 0, own;

    rejoin_learn(l, &l->now.set);
    for (unsigned i = 0; i < l->now.set.count && r == 0; i++)
        r = rejoin_hear(l, l->now.set.member[i].pid, &best);
    for (unsigned i = 0; i < l->j.config->peer_count && r == 0; i++)
        if (member_set_find(&l->now.set, l->j.config->peer[i].pid) < 0)
            r = rejoin_hear(l, l->j.config->peer[i].pid, &best);
    if (r < 0)
        return r;
    own = member_set_find(&best, l->j.config->pid);
    if (best.epoch < l->now.set.epoch && l->j.config->is_joining && !l->now.whole)
        return -VS_EDOWN; /* It has no namespace yet, so it must not serve. */
    if (best.epoch < l->now.set.epoch || own < 0)
        return NOT_NEEDED; /* The epoch is not open yet, or this replica was replaced. */
    if (best.epoch == l->now.set.epoch && paxos_fence_keeps(l->begin, own, l->now.whole))
        return NOT_NEEDED; /* meta/replica/membership.c lets it vote. */
    l->j.from = l->j.to = best;
    l->j.is_rejoin = true;
    rejoin_learn(l, &best);
    return rejoin_voters(l);
}

static int rejoin_store(struct rejoin *l, enum acceptor_state state)
{
    struct acceptor_members m = { .state = state, .set = l->j.to };

    m.begin = state == ACCEPTOR_VOTES ? l->begin : 0;
    return acceptor_members_commit(l->j.store, &m);
}

/* ---- copying registers ---- */

static int forget_register(struct rejoin *l, const struct vs_id *id)
{
    struct paxos_reg own;
    int r = acceptor_reg_load(l->j.store, id, &own, &l->j.storage);

    if (r < 0 || paxos_ballot_is_none(&own.ballot))
        return r;
    paxos_fence_forget(&own);
    r = acceptor_reg_store(l->j.store, id, &own);
    join_commit(&l->j, JOIN_BATCH_BYTES);
    return r;
}

/* A register that the others have reclaimed may leave a promise here, which only a sweep finds. */
static int restart_sweep(struct rejoin *l)
{
    struct acceptor_sweep sweep;

    if (acceptor_sweep_read(l->j.store, &sweep) < 0)
        return 0;
    sweep = (struct acceptor_sweep){ .is_running = true, .base = sweep.base };
    return acceptor_sweep_put(l->j.store, &sweep);
}

static int replace_registers(struct rejoin *l)
{
    struct vs_id ids[OWN_IDS], after = { { 0 } };
    int n = OWN_IDS, r = restart_sweep(l);

    while (r == 0 && n == OWN_IDS) {
        n = acceptor_reg_list(l->j.store, &after, ids, OWN_IDS);
        for (int i = 0; i < n && r == 0; i++)
            r = forget_register(l, &ids[i]);
        if (n > 0)
            after = ids[n - 1];
    }
    join_commit(&l->j, 0);
    if (r == 0 && n < 0)
        r = n;
    return r == 0 ? join_take_rest(&l->j) : r;
}

/* ---- copying the journal ---- */

/* Open the namespace. Its entries were chosen, so it is kept. It is made durable first, because the
 * slots of the journal from which it was made are deleted next. */
static int open_names(struct rejoin *l)
{
    struct ns_key key = ns_key(NS_T_STATE);
    struct ns_state state;
    int r = ns_store_open(&l->j.ns, l->j.config->dir, false);

    if (r == -ENOENT)
        return ns_store_open(&l->j.ns, l->j.config->dir, true);
    if (r == 0)
        r = kv_flush(l->j.ns.kv);
    if (r == 0)
        r = kv_get(l->j.ns.kv, key.b, key.len, &l->j.storage);
    if (r == 0)
        r = ns_record_decode(NS_T_STATE, l->j.storage.data, l->j.storage.len, &state);
    if (r == 0)
        l->j.snapshot = state.slot;
    return r == -ENOENT ? 0 : r;
}

static int replace_journal(struct rejoin *l)
{
    struct paxos_ballot own = acceptor_promised(l->j.store);
    int r = open_names(l);

    l->j.slots = calloc(JOURNAL_RING_MAX, sizeof(*l->j.slots));
    if (r == 0 && l->j.slots == NULL)
        r = -ENOMEM;
    if (r == 0)
        r = join_take_journal(&l->j);
    if (r == 0)
        r = acceptor_slots_clear(l->j.store);
    return r == 0 ? join_put_slots(&l->j, &own) : r;
}

/* ---- one attempt ---- */

static void rejoin_close(struct rejoin *l)
{
    join_close(&l->j);
    free(l);
}

static int rejoin_attempt(const struct meta_join_config *config)
{
    struct rejoin *l = calloc(1, sizeof(*l));
    int r;

    if (l == NULL)
        return -ENOMEM;
    l->j.config = config;
    r = rejoin_open(l);
    if (r == 0)
        r = rejoin_survey(l);
    if (r == 0) {
        join_step(&l->j, "replacing its registers");
        r = rejoin_store(l,
                         /* After a crash from now on, the records here must not count. */
                         ACCEPTOR_LEFT);
    }
    if (r == 0)
        r = replace_registers(l);
    if (r == 0) {
        join_step(&l->j, "replacing its journal");
        r = replace_journal(l);
    }
    if (r == 0) {
        join_step(&l->j, "voting");
        if (*config->is_stopping) /* Tests stop the call here, like a crash. */
            r = -ECANCELED;
    }
    if (r == 0)
        r = rejoin_store(l, ACCEPTOR_VOTES);
    rejoin_close(l);
    return r == NOT_NEEDED ? 0 : r;
}

int meta_rejoin(const struct meta_join_config *config)
{
    struct history_gate *history = config->link->history;

    /* The survey reaches only the replicas that have shown their history. */
    if (history != NULL && history_gate_is_rebuilt(history))
        replica_link_greet(config->link);
    return join_try(config, rejoin_attempt);
}
