/* The requests of a new replica to the others: for the current epoch and its members, and for the
 * journal entry that decides on the next epoch. */
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/base/rand.h"
#include "meta/client/wire.h"
#include "meta/replica/join_impl.h"
#include "meta/replica/link_wait.h"
#include <stdio.h>
#include <string.h>

#define POLL_NS (50 * VS_NS_PER_MS)

static struct paxos_head join_head(const struct join *j, uint64_t epoch)
{
    return (
        struct paxos_head){ .cluster = j->config->cluster, .epoch = epoch, .pid = j->config->pid };
}

int join_ask(struct join *j, uint32_t pid, const struct membership_msg *ask, size_t answer_max)
{
    struct paxos_head head = join_head(j, ask->epoch);

    return *j->config->is_stopping ? -ECANCELED
                                   : link_wait_move(j->config->link, pid, &head, ask, answer_max,
                                                    META_JOIN_ASK_MS, &j->answer);
}

int join_who(struct join *j, uint32_t pid, struct membership_msg *ret, struct member_set *set)
{
    struct paxos_head head = join_head(j, 0);

    return *j->config->is_stopping
               ? -ECANCELED
               : link_wait_who(j->config->link, pid, &head, META_JOIN_ASK_MS, ret, set);
}

/* ---- finding out the current epoch ---- */

/* Fill in addresses that only the command line knows. */
static void add_urls(const struct join *j, struct member_set *set)
{
    for (unsigned i = 0; i < set->count; i++)
        for (unsigned k = 0; k < j->config->peer_count; k++)
            if (set->member[i].pid == j->config->peer[k].pid && set->member[i].url[0] == '\0')
                set->member[i] = j->config->peer[k];
}

/* An earlier attempt has made the journal decide on `to`. Reconstruct the epoch before, which had
 * the lost replica in the place of this one. */
static int resume(struct join *j, const struct member_set *to)
{
    int at = member_set_find(to, j->config->pid);

    j->to = j->from = *to;
    j->from.epoch--;
    j->from.member[at].pid = j->config->lost;
    return member_set_is_valid(&j->from) ? 0 : -ENOENT;
}

static bool all_stay_said(const struct join *j, const uint32_t *said, unsigned count)
{
    for (unsigned i = 0; i < j->from.count; i++) {
        bool has_said = (j->stay & 1u << i) == 0;

        for (unsigned k = 0; k < count; k++)
            has_said |= said[k] == j->from.member[i].pid;
        if (!has_said)
            return false;
    }
    return true;
}

/* Find the two new members of a growing cluster, which have the highest ids. */
static void find_newcomers(const struct meta_join_config *c, struct member ret[2])
{
    ret[0] = (struct member){ .pid = 0 };
    ret[1] = (struct member){ .pid = c->pid };
    snprintf(ret[1].url, sizeof(ret[1].url), "%s", c->url);
    for (unsigned i = 0; i < c->peer_count; i++) {
        if (c->peer[i].pid > ret[1].pid) {
            ret[0] = ret[1];
            ret[1] = c->peer[i];
        } else if (c->peer[i].pid > ret[0].pid) {
            ret[0] = c->peer[i];
        }
    }
}

/* Set j->from and j->to for a growing cluster. `best` is the newest configuration: the current one,
 * or the next one if an earlier attempt has fenced a member. */
static int plan_growth(struct join *j, const struct member_set *best, const struct member added[2])
{
    const struct meta_join_config *c = j->config;
    int r = 0;

    j->from = j->to = *best;
    if (best->count >= 3 && best->member[best->count - 2].pid == added[0].pid &&
        best->member[best->count - 1].pid == added[1].pid) {
        j->from.count -= 2;
        j->from.epoch--;
    } else {
        r = member_set_grow(best, added, &j->to);
        add_urls(j, &j->to);
    }
    if (r < 0 || j->to.count != c->peer_count + 1 || member_set_find(&j->from, c->pid) >= 0)
        return -EINVAL;
    for (unsigned i = 0; i < c->peer_count; i++)
        if (member_set_find(&j->to, c->peer[i].pid) < 0)
            return -EINVAL;
    return 0;
}

static int plan_replacement(struct join *j, const struct member_set *best)
{
    int r;

    if (member_set_find(best, j->config->pid) >= 0)
        return resume(j, best);
    j->from = *best;
    r = member_set_replace(best, j->config->lost, j->config->pid, j->config->url, &j->to);
    add_urls(j, &j->to);
    return r;
}

int join_survey(struct join *j)
{
    struct member_set best = { 0 }, set;
    struct member added[2];
    uint32_t said[MEMBER_SET_MAX];
    unsigned said_count = 0;
    struct membership_msg state;
    uint64_t applied = 0;
    int r = -VS_EDOWN, at;

    find_newcomers(j->config, added);
    j->is_late = j->config->lost == 0 && added[1].pid == j->config->pid;
    for (unsigned i = 0; i < j->config->peer_count; i++) {
        int err = join_who(j, j->config->peer[i].pid, &state, &set);

        if (err == -ECANCELED)
            return err;
        if (err < 0)
            continue;
        if (member_set_find(&set, j->config->pid) >= 0 && state.whole) {
            /* The epoch is open, so this id may have voted in it. A late member has created its
             * directory before that, which proves that it has not. */
            j->is_open = true;
            j->to = set;
            return j->is_late && j->is_begun ? 0 : -VS_EFORGOT;
        }
        if (set.epoch > best.epoch)
            best = set;
        applied = state.mark > applied ? state.mark : applied;
        said[said_count++] = j->config->peer[i].pid;
        r = 0;
    }
    if (r < 0)
        return r;
    at = member_set_find(&best, j->config->pid);
    r = j->config->lost == 0 ? plan_growth(j, &best, added) : plan_replacement(j, &best);
    if (r == 0 && !paxos_fence_sizes(j->from.count, j->to.count))
        r = -EINVAL;
    j->is_proposed = applied >= j->to.epoch;
    j->stay = 0;
    for (unsigned i = 0; r == 0 && i < j->from.count; i++)
        if (member_set_find(&j->to, j->from.member[i].pid) >= 0)
            j->stay |= 1u << i;
    /* The journal knows this id, but the directory is empty, so the replica may have voted and then
     * lost its disk. It may continue only if all members that stay report that the epoch was never
     * opened. */
    if (r == 0 && at >= 0 && !j->is_begun && !all_stay_said(j, said, said_count))
        r = -VS_EDOWN;
    return r;
}

/* ---- the journal's decision on the next epoch ---- */

static int propose(struct join *j, uint32_t pid)
{
    int64_t now_ns = vs_real_ns(j->config->clock);
    struct vs_buf set = { 0 }, frame = { 0 };
    struct ns_entry entry = { .kind = NS_E_MEMBERS,
                              .now = { now_ns / VS_NS_PER_S, (uint32_t)(now_ns % VS_NS_PER_S) },
                              .request = 1 };
    struct meta_req q = { .op = META_CHANGE, .entry = &entry, .answer_locally = true };
    int r = member_set_encode(&j->to, &set);

    vs_rand_system(&entry.client, sizeof(entry.client));
    entry.value = set.data;
    entry.value_len = set.len;
    if (r == 0)
        r = meta_wire_ask(&q, &j->config->cluster, &frame);
    if (r == 0)
        r = link_wait_ask(j->config->link, pid, REPLICA_LINK_REQUEST, &frame,
                          meta_wire_answer_max(&q), 2 * META_JOIN_ASK_MS, &j->answer);
    if (r == 0)
        r = meta_wire_answered(j->answer.data, j->answer.len, &q);
    if (r == 0)
        r = q.status;
    vs_buf_close(&set);
    vs_buf_close(&frame);
    return r;
}

/* Say whether all members that stay have applied the decision. After the fence there is no leader
 * from which they could learn it. */
static bool all_know(struct join *j)
{
    struct member_set set;
    struct membership_msg state;
    bool know = true;

    for (unsigned i = 0; i < j->from.count; i++) {
        if ((j->stay & 1u << i) == 0)
            continue;
        if (join_who(j, j->from.member[i].pid, &state, &set) == 0) {
            know &= state.mark >= j->to.epoch || set.epoch >= j->to.epoch;
            j->left |= set.epoch >= j->to.epoch ? 1u << i : 0;
        } else {
            know = false;
        }
    }
    return know;
}

int join_decide(struct join *j)
{
    unsigned known_ms = j->config->known_ms > 0 ? j->config->known_ms : META_JOIN_KNOWN_MS;
    int64_t end = vs_now_ns(j->config->clock) + known_ms * VS_NS_PER_MS;
    int r = -VS_EDOWN;

    j->left = 0;
    (void)all_know(j);
    if (j->left == 0) { /* No member is fenced yet, so the journal can still decide. */
        for (unsigned i = 0; i < j->config->peer_count && r < 0 && r != -ECANCELED; i++)
            r = *j->config->is_stopping ? -ECANCELED : propose(j, j->config->peer[i].pid);
        if (r < 0)
            return r;
    }
    r = 0;
    while (!all_know(j) && r == 0 && vs_now_ns(j->config->clock) < end)
        r = join_pause(j, POLL_NS);
    return r;
}
