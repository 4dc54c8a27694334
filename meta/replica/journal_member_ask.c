/* journal_member_ask: the requests of callers to a running replica: strict reads, and changes,
 * which are proposed when the journal has room and wait until then. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "meta/model/entry.h"
#include "meta/replica/journal_member_impl.h"

/* The ids of a session belong to the replica that proposes it. */
static int member_encode(struct journal_member *m, struct meta_req *r, struct journal_entry **ret)
{
    struct ns_entry entry = *r->entry;
    int err;

    entry.old_format = 0; /* A request cannot choose the rules of an earlier release. */
    if (entry.kind == NS_E_SESSION_OPEN && entry.pid == 0) {
        entry.pid = (uint16_t)m->head.pid;
        entry.inc = m->head.inc;
    }
    m->encoded.len = 0;
    err = ns_entry_encode(&entry, &m->encoded);
    if (err == 0) {
        *ret = journal_entry_make(NULL, m->encoded.data, (uint32_t)m->encoded.len);
        err = *ret == NULL ? -ENOMEM : 0;
    }
    return err;
}

/* Take the next waiting change, or return NULL. */
static struct meta_req *member_next_change(struct journal_member *m)
{
    struct meta_req *r = vs_list_first(&m->pending, struct meta_req, link);

    if (r == NULL)
        return NULL;
    vs_list_del(&r->link);
    pthread_mutex_lock(&m->lock);
    m->change_count--;
    pthread_mutex_unlock(&m->lock);
    return r;
}

static bool needs_run(const struct journal_member *m)
{
    const bool takes_changes = m->journal.role == JOURNAL_LEADING && m->journal.is_open;

    return takes_changes && paxos_ballot_cmp(&m->run_ballot, &m->journal.ballot) != 0;
}

/* A leader cannot know whether its journal was rolled back, so it begins a run before its first
 * change (meta/history/lineage.h). Nobody waits for that entry. */
static int run_propose(struct journal_member *m, struct journal_proposal *ret)
{
    struct ns_entry e = { .kind = NS_E_RUN };
    struct meta_req request = { .op = META_CHANGE, .entry = &e };
    int r;

    vs_rand_system(&e.count, sizeof(e.count));
    e.count = run_id_make(e.count);
    r = member_encode(m, &request, &ret->entry);
    if (r < 0)
        return r;
    ret->token = MEMBER_TOKEN_RUN;
    m->run_ballot = m->journal.ballot;
    return 0;
}

/* Propose waiting changes, as many in one step as the journal takes. */
void member_on_changes(struct journal_member *m)
{
    struct journal_proposal proposal[JOURNAL_ITEMS_MAX];
    struct meta_req *r;
    unsigned room;

    while (!vs_list_empty(&m->pending) && (room = journal_room(&m->journal)) > 0) {
        struct journal_event ev = { .kind = JOURNAL_EV_PROPOSE, .proposals = proposal };
        int run_status = 0;

        if (needs_run(m)) {
            run_status = run_propose(m, &proposal[0]);
            ev.count = run_status == 0;
        }
        while (ev.count < JOURNAL_ITEMS_MAX && ev.count < room &&
               (r = member_next_change(m)) != NULL) {
            struct journal_proposal *p = &proposal[ev.count];

            r->status = run_status < 0 ? run_status : member_encode(m, r, &p->entry);
            if (r->status < 0) {
                r->done(r);
                continue;
            }
            p->token = (uint64_t)(uintptr_t)r;
            ev.count++;
        }
        member_step(m, &ev);
        for (unsigned n = 0; n < ev.count; n++)
            journal_entry_put(proposal[n].entry);
    }
}

void member_on_refused(struct vs_list *refused)
{
    struct meta_req *r;

    while ((r = vs_list_first(refused, struct meta_req, link)) != NULL) {
        vs_list_del(&r->link);
        r->done(r);
    }
}

void member_on_reads(struct journal_member *m, struct vs_list *reads)
{
    struct journal_member_read *r;

    while ((r = vs_list_first(reads, struct journal_member_read, link)) != NULL) {
        struct journal_event ev = { .kind = JOURNAL_EV_READ, .token = (uint64_t)(uintptr_t)r | 1 };

        vs_list_del(&r->link);
        member_step(m, &ev);
    }
}
