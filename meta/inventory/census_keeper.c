/* census_keeper: checks the sums against the nodes, and completes them by the last survey. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/thread.h"
#include "meta/client/sums_read.h"
#include "meta/inventory/census_keeper_impl.h"
#include "meta/inventory/store_domains.h"
#include <stdlib.h>

#define REFRESH_NS (500 * VS_NS_PER_MS)
#define LOOKS_MAX  3 /* of one report; a survey that began before it may not be enough */

/* What a survey would add to the sums. */
enum need {
    NEED_NONE,
    NEED_DETAILS, /* An earlier survey of the same hardware may serve. */
    NEED_PROOF,
};

static int64_t now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

/* ---- comparing the sums with the nodes ---- */

static void digest_add(uint64_t *digest, uint64_t value)
{
    *digest = vs_mix64(*digest + 1) ^ value;
}

static void view_take(struct census_view *v, struct store_set *stores,
                      const struct chunk_sums *sums)
{
    v->source = sums != NULL ? (uint64_t)sums->pid << 32 | sums->inc : 0;
    v->hardware = v->contents = 0;
    v->has_unheard = stores->count == 0;
    for (unsigned n = 0; sums != NULL && n <= NODES_MAX; n++)
        digest_add(&v->contents, sums->node[n].named.digest);
    for (unsigned i = 0; i < stores->count; i++) {
        const uint32_t n = stores->entries[i].node <= NODES_MAX ? stores->entries[i].node : 0;
        struct store_health h;

        store_set_health(stores, i, &h);
        digest_add(&v->hardware,
                   (!store_health_is_readable(&h)) + 2 * store_set_is_removed(stores, i));
        v->has_unheard |= h.state == STORE_UNHEARD && !store_set_is_removed(stores, i);
        v->held[n] = (struct store_held){ .run = 0 };
        if (!store_health_is_readable(&h))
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

static bool has_short_node(const struct census_look *l)
{
    for (unsigned n = 0; n <= NODES_MAX; n++)
        if (l->view.held[n].run != 0 && l->view.held[n].sum.count < l->sums->node[n].named.count)
            return true;
    return false;
}

static void nodes_check(struct census_keeper *k, struct census_look *l,
                        const struct chunk_sums *after)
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
        l->nodes.missing += f.missing;
        l->nodes.is_exact &= f.is_exact;
        l->nodes.is_unknown |= f.is_unknown;
        l->nodes.needs_survey |= f.needs_survey;
        l->nodes.needs_repeat |= f.needs_repeat;
    }
}

int census_look_take(struct census_keeper *k, struct census_look *l)
{
    const unsigned flags = k->config.is_leader ? SUMS_LOCAL : 0;
    VS_AUTO_FREE struct chunk_sums *after = NULL;
    int r;

    VS_ASSERT(l->sums == NULL);
    l->view.began_ns = now_ns();
    r = meta_sums_read(k->config.meta, flags | SUMS_WITH_SETS, &l->sums);
    view_take(&l->view, k->config.stores, l->sums);
    if (r < 0 || !l->sums->is_complete)
        return r == -EOPNOTSUPP ? 0 : r;
    /* Exclude an old health report and concurrent changes as the cause. */
    if (has_short_node(l)) {
        store_set_refresh(k->config.stores, REFRESH_NS);
        view_take(&l->view, k->config.stores, l->sums);
        r = meta_sums_read(k->config.meta, flags, &after);
    }
    if (after != NULL && (after->pid != l->sums->pid || after->inc != l->sums->inc))
        l->sums->is_complete = false; /* The leader has changed. */
    else if (r == 0)
        nodes_check(k, l, after != NULL ? after : l->sums);
    return r;
}

/* ---- the count; the caller holds k->lock ---- */

static bool memo_fits(const struct census_memo *m, const struct census_view *v)
{
    return m->is_valid && m->hardware == v->hardware;
}

static uint64_t clamp(uint64_t value, uint64_t min, uint64_t max)
{
    return value < min ? min : value > max ? max : value;
}

/* Resolve by the last survey what the sums in ret->census leave open. */
static enum need count_refine(const struct census_keeper *k, const struct census_look *l,
                              const struct census_doubt *doubt, struct census_report *ret)
{
    const struct census *last = memo_fits(&k->surveyed, &l->view) ? &k->surveyed.census : NULL;
    const struct tolerance *sets = &doubt->of_sets;
    struct census *c = &ret->census;
    const bool has_fault = c->degraded + c->lost > 0;
    const bool wants_tolerance = doubt->is_tolerance_low && !has_fault;
    bool wants_details =
        l->nodes.needs_repeat || (doubt->lost_max > 0 && k->config.describe_lost != NULL);

    ret->result = CENSUS_COUNTED;
    /* Sums that may be wrong must not declare a loss. */
    if (l->nodes.is_unknown || (l->nodes.needs_survey && c->lost > 0) ||
        (wants_tolerance && last == NULL))
        ret->result = has_fault ? CENSUS_UNKNOWN : CENSUS_COUNTING;
    if (last != NULL && doubt->lost_max > c->lost) {
        c->lost = clamp(last->lost, c->lost, doubt->lost_max);
        c->gone = clamp(last->gone, c->gone, c->lost);
        c->degraded = clamp(c->degraded, 0, c->chunks - c->lost);
    }
    if (last != NULL && wants_tolerance) {
        c->tolerates = last->tolerates;
        tolerance_limit(&c->tolerates, sets);
    }
    wants_details |= wants_tolerance && (last == NULL || tolerance_is_lower(&c->tolerates, sets));
    return l->nodes.needs_survey ? NEED_PROOF : wants_details ? NEED_DETAILS : NEED_NONE;
}

/* The sums are being built, or cannot be built. */
static enum need count_without_sums(const struct census_keeper *k, const struct census_look *l,
                                    struct census_report *ret)
{
    ret->result = CENSUS_COUNTING;
    if (memo_fits(&k->surveyed, &l->view)) {
        ret->result = CENSUS_COUNTED;
        ret->census = k->surveyed.census;
        ret->age_ns = now_ns() - k->surveyed.ended_ns;
    }
    return NEED_DETAILS;
}

/* A user's command does not pay for the first slice of a survey with a rest. */
static bool is_resting(const struct census_keeper *k, enum census_mode mode)
{
    const int64_t free_ns = mode == CENSUS_FRESH ? k->config.slice_ns : 0;

    return now_ns() - k->surveyed.ended_ns < CENSUS_REST * (k->surveyed.work_ns - free_ns);
}

/* Complete a report that began at `began_ns`. Returns whether a survey would improve it. */
static bool count_complete(struct census_keeper *k, const struct census_look *l, enum need need,
                           enum census_mode mode, int64_t began_ns, struct census_report *ret)
{
    const struct census_memo *m = &k->surveyed;
    const bool fits = memo_fits(m, &l->view);
    const bool is_current = fits && (m->contents == l->view.contents || m->began_ns >= began_ns);

    if (is_current) {
        ret->result = CENSUS_COUNTED;
        ret->census = m->census;
        ret->age_ns = -1;
    }
    k->is_survey_needed = need == NEED_PROOF || (need == NEED_DETAILS && !is_current);
    if (k->is_survey_needed && now_ns() >= k->void_until_ns &&
        (need == NEED_PROOF || !fits || !is_resting(k, mode)))
        census_survey_want(k, l->view.hardware);
    return k->is_survey_needed && (k->is_survey_wanted || k->survey != NULL);
}

static void report_finish(struct census_keeper *k, const struct census_look *l,
                          enum census_mode mode, struct census_report *ret)
{
    const bool is_counted = ret->result == CENSUS_COUNTED;

    VS_ASSERT(ret->census.gone <= ret->census.lost && ret->census.lost <= ret->census.chunks);
    ret->missing = l->nodes.missing;
    k->reported = (struct census_memo){ .is_valid = is_counted,
                                        .census = ret->census,
                                        .hardware = l->view.hardware,
                                        .ended_ns = now_ns() };
    if (!is_counted || ret->census.lost == 0 || !memo_fits(&k->surveyed, &l->view))
        return;
    /* Without memory, no files are named. */
    if (k->lost_text != NULL)
        ret->lost_text = strdup(k->lost_text);
    if (mode == CENSUS_FRESH && k->lost.len > 0)
        (void)vs_buf_append(&ret->lost, k->lost.data, k->lost.len, SIZE_MAX);
    /* Files are renamed, deleted and restored without a change of the chunks. */
    if (k->lost_text != NULL && now_ns() >= k->lost_text_expires_ns) {
        k->is_description_due = true;
        vs_worker_wake(&k->worker, 0);
    }
}

/* ---- reports ---- */

/* Returns 1 if it has waited for a survey, so that another look knows more. */
static int report_try(struct census_keeper *k, struct census_look *l, enum census_mode mode,
                      bool may_wait, int64_t began_ns, struct census_report *ret)
{
    struct census_doubt doubt;
    int r = census_look_take(k, l);
    const bool has_sums = l->sums != NULL && l->sums->is_complete;
    enum need need;

    if (r == 0 && has_sums)
        r = census_from_sums(l->sums, k->config.stores, l->missing, &ret->census, &doubt);
    if (r < 0)
        return r;
    VS_LOCK_SCOPE(&k->lock);
    need = has_sums ? count_refine(k, l, &doubt, ret) : count_without_sums(k, l, ret);
    if (l->view.has_unheard && has_sums && doubt.lost_max > 0)
        ret->result = CENSUS_UNKNOWN; /* Not even a survey would know what those nodes have. */
    else if (count_complete(k, l, need, mode, began_ns, ret) && may_wait && census_survey_await(k))
        return 1;
    report_finish(k, l, mode, ret);
    return 0;
}

int census_keeper_get(struct census_keeper *k, enum census_mode mode, struct census_report *ret)
{
    const int64_t began_ns = now_ns();
    int r = 1;

    for (unsigned looks = 1; r > 0; looks++) {
        VS_AUTO_FREE struct census_look *l = calloc(1, sizeof(*l));

        *ret = (struct census_report){ .age_ns = -1 };
        if (l == NULL)
            return -ENOMEM;
        r = report_try(k, l, mode, mode != CENSUS_NO_WAIT && looks < LOOKS_MAX, began_ns, ret);
        free(l->sums);
    }
    return r;
}

bool census_keeper_last(struct census_keeper *k, struct census_report *ret)
{
    VS_AUTO_FREE struct census_view *view = malloc(sizeof(*view));

    if (view == NULL)
        return false;
    view_take(view, k->config.stores, NULL);
    VS_LOCK_SCOPE(&k->lock);
    if (!memo_fits(&k->reported, view))
        return false;
    *ret = (struct census_report){ .result = CENSUS_COUNTED,
                                   .census = k->reported.census,
                                   .age_ns = now_ns() - k->reported.ended_ns };
    return true;
}

void census_report_close(struct census_report *r)
{
    vs_buf_close(&r->lost);
    free(vs_take(&r->lost_text));
}

int census_keeper_new(struct census_keeper **ret, const struct census_keeper_config *config)
{
    struct census_keeper *k = calloc(1, sizeof(*k));

    if (k == NULL)
        return -ENOMEM;
    k->config = *config;
    k->config.slice_ns = config->slice_ns != 0 ? config->slice_ns : WALK_SLICE_NS;
    pthread_mutex_init(&k->lock, NULL);
    vs_cond_init(&k->changed);
    vs_worker_start(&k->worker, "vs-census", VS_WORKER_NEVER, VS_WORKER_NEVER, census_survey_work);
    *ret = k;
    return 0;
}

void census_keeper_stop(struct census_keeper *k)
{
    if (k == NULL)
        return;
    pthread_mutex_lock(&k->lock);
    k->is_stopping = true;
    pthread_cond_broadcast(&k->changed);
    pthread_mutex_unlock(&k->lock);
    vs_worker_stop(&k->worker);
}

void census_keeper_free(struct census_keeper *k)
{
    if (k == NULL)
        return;
    census_keeper_stop(k);
    VS_ASSERT(k->survey == NULL);
    pthread_cond_destroy(&k->changed);
    pthread_mutex_destroy(&k->lock);
    vs_buf_close(&k->lost);
    free(k->lost_text);
    free(k);
}
