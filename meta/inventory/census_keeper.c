/* census_keeper: checks the sums against the nodes, and runs the audits that this calls for. */
#include "meta/inventory/census_keeper.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/thread.h"
#include "meta/client/sums_read.h"
#include "meta/inventory/catch_up.h"
#include "meta/inventory/node_proof.h"
#include "meta/inventory/store_domains.h"
#include <stdlib.h>

/* Limits of an audit during a report, if the sums leave a doubt, and if they do not. Pages also
 * contain deleted chunks. */
#define DOUBT_CHUNKS_MAX 16384
#define DOUBT_PAGES_MAX  48
#define SMALL_PAGES_MAX  8
#define RETRY_NS         (5 * VS_NS_PER_S)
#define REFRESH_NS       (500 * VS_NS_PER_MS)

/* The state of the nodes and the metadata at one moment. */
struct view {
    uint64_t source;   /* the acceptor that has the sums */
    uint64_t hardware; /* digest of which nodes are up, and of their disks and machines */
    uint64_t contents; /* digest of what is stored */
    unsigned stores_away;
    struct store_held held[NODES_MAX + 1]; /* by node number; `run` is 0 if unknown */
};

/* A complete count, and the state in which it was made. */
struct memo {
    bool is_valid;
    struct census census;
    uint64_t hardware, contents;
    int64_t ended_ns, work_ns;
};

struct census_keeper {
    struct census_keeper_config config;
    _Atomic unsigned pages_min; /* the registers are known to fill at least so many pages */
    pthread_mutex_t lock;
    pthread_cond_t wake;
    /* `lock` guards the fields from here on. */
    uint64_t source; /* to which the proofs refer */
    struct node_proof proof[NODES_MAX + 1];
    struct memo audited, reported;
    char *lost_text;        /* of `audited` */
    struct view audit_view; /* for the thread; constant while it runs */
    bool is_audit_wanted;   /* by the last report */
    int64_t retry_at_ns;
    pthread_t thread;
    bool has_thread, is_running, is_stopping;
};

/* The work of one report. */
struct look {
    struct view view;
    struct chunk_sums *sums; /* NULL if the metadata has none */
    uint64_t missing[NODES_MAX + 1];
    struct node_finding nodes; /* of all nodes together, without `missing` */
    struct census_doubt doubt;
    bool needs_first, needs_repeat; /* which audit the sums call for */
};

static int64_t now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

static void digest_add(uint64_t *digest, uint64_t value)
{
    *digest = vs_mix64(*digest + 1) ^ value;
}

static void view_take(struct view *v, struct store_set *stores, const struct chunk_sums *sums)
{
    v->source = sums != NULL ? (uint64_t)sums->pid << 32 | sums->inc : 0;
    v->hardware = v->contents = v->stores_away = 0;
    for (unsigned n = 0; sums != NULL && n <= NODES_MAX; n++)
        digest_add(&v->contents, sums->node[n].named.digest);
    for (unsigned i = 0; i < stores->count; i++) {
        const uint32_t n = stores->entries[i].node <= NODES_MAX ? stores->entries[i].node : 0;
        struct store_health h;

        store_set_health(stores, i, &h);
        digest_add(&v->hardware, (h.state == STORE_DOWN) + 2 * store_set_is_removed(stores, i));
        v->held[n] = (struct store_held){ .run = 0 };
        v->stores_away += h.state == STORE_DOWN && !store_set_is_removed(stores, i);
        if (h.state == STORE_DOWN)
            continue;
        digest_add(&v->hardware, store_domain(&stores->entries[i], i));
        digest_add(&v->hardware, h.machine);
        for (unsigned d = 0; d < h.disks.count; d++)
            digest_add(&v->hardware, h.disks.id[d]);
        if (!h.is_unlisted) /* Until it is listed, a bucket counts as complete. */
            v->held[n] = node_proof_held(&h);
        digest_add(&v->contents, v->held[n].run);
        digest_add(&v->contents, v->held[n].sum.digest + v->held[n].sum.count);
        digest_add(&v->contents, v->held[n].damaged);
    }
}

/* ---- audits ---- */

struct audit_run {
    struct census_keeper *keeper;
    const struct view *view;
    bool gives_proofs;
    unsigned pages, pages_max; /* `pages_max` is 0 on the thread */
    int64_t page_began_ns, work_ns;
    struct census_audit result;
};

/* Pause the thread for as long as it has worked. -ECANCELED: its result is not needed any more. */
static int audit_pause(struct census_keeper *k, int64_t pause_ns)
{
    const int64_t until_ns = now_ns() + pause_ns;
    VS_LOCK_SCOPE(&k->lock);

    while (!k->is_stopping && vs_cond_wait_until(&k->wake, &k->lock, until_ns))
        ;
    return k->is_stopping || !k->is_audit_wanted ? -ECANCELED : 0;
}

static int audit_page(void *arg, const struct chunk_walk *walk, bool is_last)
{
    struct audit_run *a = arg;
    struct census_keeper *k = a->keeper;
    int r =
        a->gives_proofs && k->config.is_leader
            ? catch_up_registers(k->config.meta, walk->ids, walk->id_count, a->result.page_digest)
            : 0;
    const int64_t took_ns = now_ns() - a->page_began_ns;

    a->work_ns += took_ns;
    a->pages++;
    if (r == 0 && !is_last && a->pages == a->pages_max)
        r = -EFBIG;
    if (r == 0 && !is_last && a->pages_max == 0)
        r = audit_pause(k, took_ns);
    a->page_began_ns = now_ns();
    return r;
}

static bool audit_fits_view(const struct audit_run *a)
{
    return a->result.stores_away == a->view->stores_away;
}

/* -EFBIG: there are more than a->pages_max pages. */
static int audit_run(struct audit_run *a)
{
    struct census_keeper *k = a->keeper;
    int r;

    a->page_began_ns = now_ns();
    r = census_audit(k->config.meta, k->config.stores, &a->result, audit_page, a);
    VS_LOCK_SCOPE(&k->lock);
    if (r == 0 || r == -EFBIG)
        k->pages_min = a->pages + (r == -EFBIG);
    if (r < 0 || !audit_fits_view(a))
        return r;
    k->audited = (struct memo){ true,     a->result.census, a->view->hardware, a->view->contents,
                                now_ns(), a->work_ns };
    if (k->audited.census.lost == 0 || a->pages_max > 0) {
        free(k->lost_text);
        k->lost_text = NULL;
    }
    for (unsigned n = 0; a->gives_proofs && k->source == a->view->source && n <= NODES_MAX; n++)
        if (a->view->held[n].run != 0)
            node_proof_audited(&k->proof[n], &a->view->held[n], a->result.missing[n]);
    return 0;
}

static void *audit_main(void *arg)
{
    struct census_keeper *k = arg;
    struct audit_run a = { .keeper = k, .view = &k->audit_view, .gives_proofs = true };
    const struct vs_buf *lost = &a.result.lost;
    char *text = NULL;
    int r;

    pthread_setname_np(pthread_self(), "vs-census");
    vs_info("audit: the chunk sums leave a doubt -> checking all chunks");
    r = audit_run(&a);
    r = r == 0 && !audit_fits_view(&a) ? -VS_EDOWN : r;
    if (r == 0)
        vs_info("audit: %llu chunks were checked: %llu degraded, %llu lost",
                (unsigned long long)a.result.census.chunks,
                (unsigned long long)a.result.census.degraded,
                (unsigned long long)a.result.census.lost);
    else if (r != -ECANCELED)
        vs_warn("audit: %s -> it will be repeated", vs_err_text(r));
    if (r == 0 && lost->len > 0 && k->config.describe_lost != NULL)
        text = k->config.describe_lost(k->config.arg, (const void *)lost->data,
                                       lost->len / sizeof(struct vs_id));
    vs_buf_close(&a.result.lost);
    VS_LOCK_SCOPE(&k->lock);
    if (r == 0) {
        free(k->lost_text);
        k->lost_text = text;
    }
    k->retry_at_ns = r < 0 && r != -ECANCELED ? now_ns() + RETRY_NS : 0;
    k->is_running = false;
    return NULL;
}

static bool memo_fits(const struct memo *m, const struct view *v)
{
    return m->is_valid && m->hardware == v->hardware;
}

static bool memo_is_young(const struct memo *m)
{
    return now_ns() - m->ended_ns < CENSUS_REST * m->work_ns;
}

/* Start the thread if an audit is due, or let it end. The caller holds k->lock. */
static void audit_steer(struct census_keeper *k, const struct look *l)
{
    const struct memo *m = &k->audited;
    const bool is_outdated =
        !memo_fits(m, &l->view) || (m->contents != l->view.contents && !memo_is_young(m));

    k->is_audit_wanted = l->needs_first || l->needs_repeat;
    if (k->is_running) {
        k->is_audit_wanted = k->is_audit_wanted && k->audit_view.hardware == l->view.hardware;
        return;
    }
    if (!(l->needs_first || (l->needs_repeat && is_outdated)) || now_ns() < k->retry_at_ns)
        return;
    if (k->has_thread)
        pthread_join(k->thread, NULL);
    k->audit_view = l->view;
    k->is_running = k->has_thread = vs_thread_start(&k->thread, audit_main, k) == 0;
}

/* ---- the count from the sums ---- */

static bool is_small(const struct census_keeper *k, const struct look *l)
{
    const uint64_t limit = k->config.at_once_chunks_max;

    return l->sums->chunks <= (limit != 0 ? limit : SUMS_SMALL_CHUNKS) &&
           k->pages_min <= SMALL_PAGES_MAX;
}

static bool has_short_node(const struct look *l)
{
    for (unsigned n = 0; n <= NODES_MAX; n++)
        if (l->view.held[n].run != 0 && l->view.held[n].sum.count < l->sums->node[n].named.count)
            return true;
    return false;
}

static void nodes_check(struct census_keeper *k, struct look *l, const struct chunk_sums *after)
{
    VS_LOCK_SCOPE(&k->lock);

    if (k->source != l->view.source)
        memset(k->proof, 0, sizeof(k->proof));
    k->source = l->view.source;
    l->nodes.is_exact = true;
    for (unsigned n = 0; n <= NODES_MAX; n++) {
        struct node_finding f;

        if (l->view.held[n].run == 0)
            continue;
        f = node_proof_check(&k->proof[n], &l->view.held[n], &l->sums->node[n], &after->node[n]);
        l->missing[n] = f.missing;
        l->nodes.is_exact &= f.is_exact;
        l->nodes.is_unknown |= f.is_unknown;
        l->nodes.needs_audit |= f.needs_audit;
        l->nodes.needs_repeat |= f.needs_repeat;
    }
}

/* Read the sums and compare them with the nodes. */
static int look_take(struct census_keeper *k, struct look *l)
{
    const unsigned flags = k->config.is_leader ? SUMS_LOCAL : 0;
    VS_AUTO_FREE struct chunk_sums *after = NULL;
    int r = meta_sums_read(k->config.meta, flags | SUMS_WITH_SETS, &l->sums);

    view_take(&l->view, k->config.stores, l->sums);
    if (r < 0 || !l->sums->is_complete)
        return r == -EOPNOTSUPP ? 0 : r;
    /* Exclude an old health report and concurrent changes as the cause. */
    if (!is_small(k, l) && has_short_node(l)) {
        store_set_refresh(k->config.stores, REFRESH_NS);
        view_take(&l->view, k->config.stores, l->sums);
        r = meta_sums_read(k->config.meta, flags, &after);
    }
    if (after != NULL && (after->pid != l->sums->pid || after->inc != l->sums->inc))
        l->sums->is_complete = false; /* The leader has changed; the next report counts. */
    else if (r == 0)
        nodes_check(k, l, after != NULL ? after : l->sums);
    return r;
}

static uint64_t clamp(uint64_t value, uint64_t min, uint64_t max)
{
    return value < min ? min : value > max ? max : value;
}

/* Resolve what the sums leave open by the last audit. The caller holds k->lock. */
static void count_refine(const struct census_keeper *k, struct look *l, struct census_report *ret)
{
    const struct census *audit = memo_fits(&k->audited, &l->view) ? &k->audited.census : NULL;
    const struct tolerance *sets = &l->doubt.of_sets;
    struct census *c = &ret->census;
    const bool wants_tolerance = l->doubt.is_tolerance_low && c->degraded + c->lost == 0;
    const bool wants_lost = l->doubt.lost_max > 0 && !k->config.is_leader;

    l->needs_first = l->nodes.needs_audit;
    l->needs_repeat = l->nodes.needs_repeat || wants_lost || (wants_tolerance && audit == NULL);
    /* Sums that may be wrong must not declare a loss. */
    ret->is_counted = !l->nodes.is_unknown && !(l->nodes.needs_audit && c->lost > 0) &&
                      !(wants_tolerance && audit == NULL);
    if (audit == NULL)
        return;
    if (l->doubt.lost_max > c->lost) {
        c->lost = clamp(audit->lost, c->lost, l->doubt.lost_max);
        c->gone = clamp(audit->gone, c->gone, c->lost);
        c->degraded = clamp(c->degraded, 0, c->chunks - c->lost);
    }
    if (wants_tolerance) {
        c->tolerates = audit->tolerates;
        c->tolerates.disks = (unsigned)clamp(c->tolerates.disks, 0, sets->disks);
        c->tolerates.machines = (unsigned)clamp(c->tolerates.machines, 0, sets->machines);
        l->needs_repeat |=
            c->tolerates.disks < sets->disks || c->tolerates.machines < sets->machines;
    }
}

static int count_from_sums(struct census_keeper *k, struct look *l, struct census_report *ret)
{
    int r = census_from_sums(l->sums, k->config.stores, l->missing, &ret->census, &l->doubt);
    VS_LOCK_SCOPE(&k->lock);

    if (r == 0)
        count_refine(k, l, ret);
    return r;
}

/* ---- reports ---- */

/* Return how many pages an audit during this report may read; 0 if none is to run. */
static unsigned pages_at_once(const struct census_keeper *k, const struct look *l,
                              bool is_recent_enough)
{
    const uint64_t limit = k->config.at_once_chunks_max;
    const uint64_t chunks = l->sums != NULL ? l->sums->chunks : 0;
    bool has_doubt = l->sums == NULL || !l->sums->is_complete || l->needs_first ||
                     l->needs_repeat || l->doubt.is_tolerance_low;

    for (unsigned n = 0; n <= NODES_MAX; n++)
        has_doubt = has_doubt || l->missing[n] > 0;
    if (chunks > (limit != 0 ? limit : DOUBT_CHUNKS_MAX))
        return 0;
    if (has_doubt)
        return DOUBT_PAGES_MAX;
    return !is_small(k, l) || (is_recent_enough && l->nodes.is_exact) ? 0 : SMALL_PAGES_MAX;
}

/* Returns 1 if an audit has given the count, 0 if the library is too large, or an error. */
static int count_at_once(struct census_keeper *k, const struct look *l, bool is_recent_enough,
                         struct census_report *ret)
{
    const struct memo *m = &k->audited;
    const unsigned pages_max = pages_at_once(k, l, is_recent_enough);
    VS_AUTO_FREE struct audit_run *a = NULL;
    int r;

    {
        VS_LOCK_SCOPE(&k->lock);

        if (pages_max == 0 || k->pages_min > pages_max)
            return 0;
        if (is_recent_enough && memo_fits(m, &l->view) &&
            (memo_is_young(m) || (k->config.is_leader && m->contents == l->view.contents))) {
            ret->census = m->census;
            return 1;
        }
    }
    a = calloc(1, sizeof(*a));
    if (a == NULL)
        return -ENOMEM;
    a->keeper = k;
    a->view = &l->view;
    a->pages_max = pages_max;
    a->gives_proofs = l->needs_first && !is_small(k, l);
    r = audit_run(a);
    if (r == 0)
        ret->census = a->result.census;
    if (r == 0 && !is_recent_enough)
        ret->lost = a->result.lost;
    else
        vs_buf_close(&a->result.lost);
    return r == -EFBIG ? 0 : r < 0 ? r : 1;
}

static void report_finish(struct census_keeper *k, struct look *l, bool is_audited,
                          struct census_report *ret)
{
    VS_LOCK_SCOPE(&k->lock);

    if (is_audited) {
        ret->is_counted = true;
        l->needs_first = l->needs_repeat = false;
    } else if (l->sums == NULL) { /* The leader has an older version. */
        l->needs_repeat = true;
        ret->is_counted = memo_fits(&k->audited, &l->view);
        ret->census = k->audited.census;
        ret->age_ns = now_ns() - k->audited.ended_ns;
    }
    if (!is_audited && ret->census.lost > 0 && k->lost_text != NULL &&
        memo_fits(&k->audited, &l->view))
        ret->lost_text = strdup(k->lost_text);
    audit_steer(k, l);
    k->reported = (struct memo){ ret->is_counted, ret->census, l->view.hardware, 0, now_ns(), 0 };
}

int census_keeper_get(struct census_keeper *k, bool is_recent_enough, struct census_report *ret)
{
    VS_AUTO_FREE struct look *l = calloc(1, sizeof(*l));
    int r;

    *ret = (struct census_report){ .age_ns = -1 };
    if (l == NULL)
        return -ENOMEM;
    r = look_take(k, l);
    if (r == 0 && l->sums != NULL && l->sums->is_complete)
        r = count_from_sums(k, l, ret);
    if (r == 0)
        r = count_at_once(k, l, is_recent_enough, ret);
    if (r >= 0)
        report_finish(k, l, r > 0, ret);
    free(l->sums);
    return r < 0 ? r : 0;
}

bool census_keeper_last(struct census_keeper *k, struct census_report *ret)
{
    VS_AUTO_FREE struct view *view = malloc(sizeof(*view));

    if (view == NULL)
        return false;
    view_take(view, k->config.stores, NULL);
    VS_LOCK_SCOPE(&k->lock);
    if (!memo_fits(&k->reported, view))
        return false;
    *ret = (struct census_report){ .is_counted = true,
                                   .census = k->reported.census,
                                   .age_ns = now_ns() - k->reported.ended_ns };
    return true;
}

void census_report_close(struct census_report *r)
{
    vs_buf_close(&r->lost);
    free(r->lost_text);
    r->lost_text = NULL;
}

int census_keeper_new(struct census_keeper **ret, const struct census_keeper_config *config)
{
    struct census_keeper *k = calloc(1, sizeof(*k));

    if (k == NULL)
        return -ENOMEM;
    k->config = *config;
    pthread_mutex_init(&k->lock, NULL);
    vs_cond_init(&k->wake);
    *ret = k;
    return 0;
}

void census_keeper_free(struct census_keeper *k)
{
    if (k == NULL)
        return;
    pthread_mutex_lock(&k->lock);
    k->is_stopping = true;
    pthread_cond_signal(&k->wake);
    pthread_mutex_unlock(&k->lock);
    if (k->has_thread)
        pthread_join(k->thread, NULL);
    pthread_cond_destroy(&k->wake);
    pthread_mutex_destroy(&k->lock);
    free(k->lost_text);
    free(k);
}
