/* Finds out the members of a replica's cluster: its acceptor has stored them, or they are given
 * when the replica is made. Also handles changes of the members. */
#include "common/base/err.h"
#include "meta/client/small_files.h"
#include "meta/replica/replica_impl.h"
#include <string.h>

static void replica_members_changed(void *arg, const struct member_set *set)
{
    struct meta_replica *m = arg;

    pthread_mutex_lock(&m->lock);
    m->members = *set;
    pthread_mutex_unlock(&m->lock);
}

bool meta_replica_members(struct meta_replica *m, struct member_set *ret)
{
    pthread_mutex_lock(&m->lock);
    *ret = m->members;
    pthread_mutex_unlock(&m->lock);
    return m->membership == NULL || membership_votes(m->membership);
}

bool replica_votes_in(struct meta_replica *m, uint64_t epoch)
{
    struct acceptor_members now =
        m->membership != NULL ? membership_now(m->membership) : m->members_at_open;

    return now.state == ACCEPTOR_VOTES && now.set.epoch == epoch;
}

/* Store the members given at the creation as epoch 1, before any request is answered, so that
 * another command line at a later start cannot change which replicas are a majority. */
static int store_first_members(struct meta_replica *m, const struct meta_replica_config *c)
{
    struct acceptor_members first = { .state = ACCEPTOR_VOTES,
                                      .set = { .epoch = 1, .count = c->member_count } };

    for (unsigned i = 0; i < c->member_count; i++) {
        first.set.member[i].pid = c->member_count == 1 ? m->client.pid : c->members[i];
        first.begin |= 1u << i;
    }
    return acceptor_members_commit(m->dir.store, &first);
}

/* Say whether the caller's number of members fits the stored configuration. It may be outdated
 * after a change, or name the two members that are about to join. */
static bool is_count_plausible(const struct member_set *set, const struct meta_replica_config *c)
{
    return set->count == c->member_count || (set->epoch > 1 && c->member_count > 1) ||
           (c->may_grow && set->count + 2 == c->member_count);
}

int replica_open_members(struct meta_replica *m, const struct meta_replica_config *c)
{
    int r = acceptor_members(m->dir.store) == NULL ? store_first_members(m, c) : 0;

    if (r < 0)
        return r;
    m->members_at_open = *acceptor_members(m->dir.store);
    if (m->members_at_open.state == ACCEPTOR_JOINING)
        return -EINPROGRESS;
    if (!is_count_plausible(&m->members_at_open.set, c))
        return -EDOM;
    m->is_alone = c->member_count == 1;
    replica_members_changed(m, &m->members_at_open.set);
    return 0;
}

static void replica_must_reopen(void *arg)
{
    struct meta_replica *m = arg;

    if (m->must_reopen != NULL)
        m->must_reopen(m->must_reopen_arg);
}

int replica_open_membership(struct meta_replica *m)
{
    struct membership_config config = { .store = m->dir.store,
                                        .writer = m->writer,
                                        .serve = m->serve,
                                        .coord = m->coord,
                                        .journal = m->journal,
                                        .ns = m->ns,
                                        .link = m->link,
                                        .clock = m->clock,
                                        .cluster = m->client.cluster,
                                        .pid = m->client.pid,
                                        .inc = m->client.inc,
                                        .now = m->members_at_open,
                                        .changed = replica_members_changed,
                                        .must_reopen = replica_must_reopen,
                                        .arg = m };
    struct membership *membership;
    int r;

    if (m->is_alone)
        return 0;
    r = membership_new(&membership, &config);
    if (r < 0)
        return r;
    pthread_mutex_lock(&m->lock);
    m->membership = membership;
    pthread_mutex_unlock(&m->lock);
    return 0;
}

void replica_heard(struct journal_link *l, uint64_t epoch, uint32_t from)
{
    struct meta_replica *m = vs_container_of(l, struct meta_replica, journal_link);
    struct membership *membership;

    pthread_mutex_lock(&m->lock);
    membership = m->membership;
    pthread_mutex_unlock(&m->lock);
    if (membership != NULL) /* Without it, the journal will report the epoch again. */
        membership_heard(membership, epoch, from);
}

bool replica_asks_for_small_files(const struct meta_req *r)
{
    return r->op == META_GETXATTR && r->ino == SMALL_FILES_INO &&
           r->name_len == strlen(SMALL_FILES_XATTR) &&
           memcmp(r->name, SMALL_FILES_XATTR, r->name_len) == 0;
}

int replica_read_small_files(struct meta_replica *m, struct meta_req *r)
{
    const uint8_t value = disk_space_sends_small_files_to_nodes(m->space);

    r->bytes.len = 0;
    return vs_buf_append(&r->bytes, &value, sizeof(value), sizeof(value));
}
