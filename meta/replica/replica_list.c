/* META_SCAN_REGISTERS: lists the ids of registers from a majority of acceptors. Each decided
 * register is accepted by a member of any majority, so none is missing.
 *
 * Happy path: all acceptors are asked for the same page. When a majority has answered, the pages
 * are merged into one list, which ends where the first full page ends. Failure: -VS_EDOWN without a
 * majority. The requests have `answer_locally`, so that each acceptor sends its own list.
 *
 * If `scan_after` is not 0, only acceptors that vote in that epoch count. The list is then complete
 * even during a change of membership. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/client/wire.h"
#include "meta/replica/replica_impl.h"
#include <stdlib.h>
#include <string.h>

#define LIST_ASK_MS 1000

struct list_page {
    struct replica_list *list;
    struct replica_link_ask ask;
    struct vs_id *ids;
    uint32_t count;
    bool is_there;
};

struct replica_list {
    struct meta_replica *m;
    struct meta_req *r;
    struct meta_req request;
    struct vs_buf frame;
    struct vs_job job;
    pthread_mutex_t lock;
    unsigned left;    /* number of pages that have not arrived; under lock */
    unsigned members; /* number of members when the request began */
    uint16_t pid[JOURNAL_REPLICAS_MAX];
    struct list_page page[JOURNAL_REPLICAS_MAX];
};

int replica_list_own(struct meta_replica *m, struct meta_req *r)
{
    int n = -EAGAIN;

    if (r->scan_after == 0 || replica_votes_in(m, r->scan_after))
        n = acceptor_reg_list(m->dir.store, &r->scan_after_id, r->scan_ids, r->scan_max);
    r->scan_count = n < 0 ? 0 : (uint32_t)n;
    return n < 0 ? n : 0;
}

static int ids_order(const void *a, const void *b)
{
    return vs_id_cmp(a, b);
}

/* Find the end of the merged list: an acceptor with a full page may have more ids after it, so the
 * list ends where the first full page does. False: no page is full. */
static bool list_limit(const struct replica_list *l, struct vs_id *ret)
{
    bool is_limited = false;

    for (unsigned i = 0; i < l->members; i++) {
        const struct list_page *p = &l->page[i];

        if (!p->is_there || p->count < l->r->scan_max)
            continue;
        if (!is_limited || vs_id_cmp(&p->ids[p->count - 1], ret) < 0)
            *ret = p->ids[p->count - 1];
        is_limited = true;
    }
    return is_limited;
}

static int list_merge(struct replica_list *l)
{
    struct meta_req *r = l->r;
    size_t count = 0, max = (size_t)r->scan_max * l->members;
    struct vs_id limit, *all = calloc(max, sizeof(*all));
    bool is_limited = list_limit(l, &limit);

    if (all == NULL)
        return -ENOMEM;
    for (unsigned i = 0; i < l->members; i++) {
        const struct list_page *p = &l->page[i];

        for (uint32_t n = 0; p->is_there && n < p->count; n++)
            if (!is_limited || vs_id_cmp(&p->ids[n], &limit) <= 0)
                all[count++] = p->ids[n];
    }
    qsort(all, count, sizeof(*all), ids_order);
    r->scan_count = 0;
    for (size_t n = 0; n < count && r->scan_count < r->scan_max; n++)
        if (n == 0 || vs_id_cmp(&all[n], &all[n - 1]) != 0)
            r->scan_ids[r->scan_count++] = all[n];
    free(all);
    return 0;
}

static void list_end(struct vs_job *job)
{
    struct replica_list *l = vs_container_of(job, struct replica_list, job);
    struct meta_replica *m = l->m;
    struct meta_req *r = l->r;
    unsigned there = 0;

    for (unsigned i = 0; i < l->members; i++)
        there += l->page[i].is_there;
    r->scan_count = 0;
    r->status = there * 2 > l->members ? list_merge(l) : -VS_EDOWN;
    for (unsigned i = 0; i < l->members; i++) {
        vs_buf_close(&l->page[i].ask.answer);
        free(l->page[i].ids);
    }
    vs_buf_close(&l->frame);
    pthread_mutex_destroy(&l->lock);
    free(l);
    r->done(r);
    replica_leave(m);
}

static void list_came(struct replica_list *l)
{
    bool is_last;

    pthread_mutex_lock(&l->lock);
    is_last = --l->left == 0;
    pthread_mutex_unlock(&l->lock);
    if (!is_last)
        return;
    l->job.fn = list_end;
    vs_exec_submit(l->m->readers, &l->job);
}

static void list_answered(struct replica_link_ask *ask)
{
    struct list_page *p = vs_container_of(ask, struct list_page, ask);
    struct meta_req r = p->list->request;

    r.scan_ids = p->ids;
    if (ask->status == 0 && meta_wire_answered(ask->answer.data, ask->answer.len, &r) == 0 &&
        r.status == 0) {
        p->count = r.scan_count;
        p->is_there = true;
    }
    list_came(p->list);
}

static void list_own(struct vs_job *job)
{
    struct replica_list *l = vs_container_of(job, struct replica_list, job);

    for (unsigned i = 0; i < l->members; i++) {
        struct list_page *p = &l->page[i];
        struct meta_req r = l->request;

        if (l->pid[i] != l->m->client.pid)
            continue;
        r.scan_ids = p->ids;
        p->is_there = replica_list_own(l->m, &r) == 0;
        p->count = r.scan_count;
    }
    list_came(l);
}

static int list_begin(struct replica_list *l)
{
    for (unsigned i = 0; i < l->members; i++) {
        l->page[i].list = l;
        l->page[i].ids = calloc(l->r->scan_max, sizeof(struct vs_id));
        if (l->page[i].ids == NULL)
            return -ENOMEM;
    }
    return meta_wire_ask(&l->request, &l->m->client.cluster, &l->frame);
}

void replica_list(struct meta_replica *m, struct meta_req *r)
{
    struct replica_list *l = calloc(1, sizeof(*l));
    struct member_set set;

    replica_enter(m);
    if (l == NULL) {
        replica_no_memory(m, r);
        return;
    }
    l->m = m;
    l->r = r;
    l->request = *r;
    l->request.answer_locally = true;
    (void)meta_replica_members(m, &set);
    l->left = l->members = set.count;
    for (unsigned i = 0; i < set.count; i++)
        l->pid[i] = (uint16_t)set.member[i].pid;
    pthread_mutex_init(&l->lock, NULL);
    if ((r->scan_after != 0 && r->scan_after != set.epoch) || list_begin(l) < 0) {
        l->job.fn = list_end; /* Without a page this ends with -VS_EDOWN. */
        vs_exec_submit(m->readers, &l->job);
        return;
    }
    for (unsigned i = 0; i < l->members; i++) {
        struct list_page *p = &l->page[i];

        if (l->pid[i] == m->client.pid)
            continue;
        p->ask = (struct replica_link_ask){ .kind = REPLICA_LINK_REQUEST,
                                            .bytes = l->frame.data,
                                            .len = l->frame.len,
                                            .answer_max = meta_wire_answer_max(&l->request),
                                            .timeout_ms = LIST_ASK_MS,
                                            .done = list_answered };
        replica_link_ask(m->link, l->pid[i], &p->ask);
    }
    l->job.fn = list_own;
    vs_exec_submit(m->readers, &l->job);
}
