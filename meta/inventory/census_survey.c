/* census_survey: paces a walk over all chunks, and gives its result to the keeper. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/min_timeout.h"
#include "common/os/thread.h"
#include "meta/inventory/census_keeper_impl.h"
#include <stdlib.h>

#define WAIT_NS          (2 * WALK_SLICE_NS) /* longest wait of a report for a first slice */
#define VOID_REST_MIN_NS (100 * VS_NS_PER_MS)

struct census_survey {
    struct census_keeper *keeper;
    struct census_look look; /* from before the first page */
    struct census_walk walk;
    struct census_tally tally;
    int64_t work_ns;
    bool is_complete;
};

static int64_t now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

void census_survey_want(struct census_keeper *k, uint64_t hardware)
{
    if (k->is_stopping || k->is_survey_wanted ||
        (k->survey != NULL && k->survey_hardware == hardware))
        return;
    k->survey = NULL;
    k->is_survey_wanted = true;
    k->is_survey_paced = false;
    k->wait_until_ns = now_ns() + vs_timeout_ns(WAIT_NS);
    vs_worker_wake(&k->worker, 0);
}

bool census_survey_await(struct census_keeper *k)
{
    while (k->is_survey_wanted || k->survey != NULL)
        if (k->is_survey_paced || k->is_stopping ||
            !vs_cond_wait_until(&k->changed, &k->lock, k->wait_until_ns))
            return false;
    return true;
}

int census_survey_begin(struct census_keeper *k, const struct census_listener *listener,
                        struct census_survey **ret)
{
    VS_AUTO_FREE struct census_survey *s = calloc(1, sizeof(*s));
    int r;

    if (s == NULL)
        return -ENOMEM;
    r = census_look_take(k, &s->look);
    free(vs_take(&s->look.sums));
    if (r < 0)
        return r;
    s->keeper = k;
    census_tally_init(&s->tally, k->config.stores);
    /* Listing a bucket costs money, which only the repair is worth. */
    s->walk = (struct census_walk){ .meta = k->config.meta,
                                    .stores = k->config.stores,
                                    .listener = listener,
                                    .tally = &s->tally,
                                    .from_memory = listener == NULL,
                                    .catches_up = k->config.is_leader && !s->look.nodes.is_exact };
    VS_LOCK_SCOPE(&k->lock);
    if (listener != NULL || k->is_survey_wanted) {
        k->survey = s;
        k->survey_hardware = s->look.view.hardware;
        k->is_survey_wanted = k->is_survey_paced = false;
        k->wait_until_ns = now_ns() + vs_timeout_ns(WAIT_NS);
    }
    *ret = vs_take(&s);
    return 0;
}

/* The caller holds k->lock. */
static void survey_rest(struct census_keeper *k, int64_t work_ns)
{
    k->void_until_ns = now_ns() + VOID_REST_MIN_NS + CENSUS_REST * work_ns;
}

/* The caller holds k->lock. */
static void survey_record(struct census_survey *s)
{
    struct census_keeper *k = s->keeper;
    const struct census_view *view = &s->look.view;

    VS_ASSERT(s->is_complete && !s->tally.is_void);
    if (s->walk.listener == NULL && !view->has_unheard &&
        (!k->surveyed.is_valid || k->surveyed.hardware != view->hardware))
        vs_info("survey: %llu chunks were checked: %llu degraded, %llu lost",
                (unsigned long long)s->tally.census.chunks,
                (unsigned long long)s->tally.census.degraded,
                (unsigned long long)s->tally.census.lost);
    k->surveyed = (struct census_memo){ .is_valid = true,
                                        .census = s->tally.census,
                                        .hardware = view->hardware,
                                        .contents = view->contents,
                                        .began_ns = view->began_ns,
                                        .ended_ns = now_ns(),
                                        .work_ns = s->work_ns };
    k->void_until_ns = 0;
    for (unsigned n = 0; k->source == view->source && n <= NODES_MAX; n++)
        if (view->held[n].run != 0)
            node_proof_surveyed(&k->proof[n], &view->held[n], s->tally.missing[n]);
    if (s->tally.lost.len != k->lost.len ||
        (k->lost.len > 0 && memcmp(s->tally.lost.data, k->lost.data, k->lost.len) != 0))
        free(vs_take(&k->lost_text));
    vs_buf_close(&k->lost);
    k->lost = s->tally.lost;
    s->tally.lost = (struct vs_buf){ 0 };
    k->is_description_due = k->lost.len > 0 && k->config.describe_lost != NULL;
    if (k->is_description_due)
        vs_worker_wake(&k->worker, 0);
}

/* The caller holds k->lock. */
static void survey_end(struct census_survey *s)
{
    struct census_keeper *k = s->keeper;

    if (k->survey != s)
        return;
    k->survey = NULL;
    if (s->tally.is_void)
        survey_rest(k, s->work_ns);
    else if (s->is_complete)
        survey_record(s);
    pthread_cond_broadcast(&k->changed);
}

int census_survey_step(struct census_survey *s, int64_t *ret_pause_ns)
{
    struct census_keeper *k = s->keeper;
    const int64_t began_ns = now_ns();
    int64_t took_ns;
    int r;

    VS_ASSERT(!s->is_complete);
    r = census_walk_page(&s->walk);
    took_ns = now_ns() - began_ns;
    s->work_ns += took_ns;
    s->is_complete = r == 0;
    *ret_pause_ns = r > 0 && s->work_ns > k->config.slice_ns ? took_ns : 0;
    VS_LOCK_SCOPE(&k->lock);
    if (s->is_complete || s->tally.is_void) {
        survey_end(s);
    } else if (k->survey == s && *ret_pause_ns > 0 && !k->is_survey_paced) {
        vs_info("checking the fragments of all chunks");
        k->is_survey_paced = true;
        pthread_cond_broadcast(&k->changed);
    }
    return r;
}

void census_survey_free(struct census_survey *s)
{
    if (s == NULL)
        return;
    pthread_mutex_lock(&s->keeper->lock);
    survey_end(s);
    pthread_mutex_unlock(&s->keeper->lock);
    vs_buf_close(&s->tally.lost);
    free(s);
}

/* ---- the keeper's worker ---- */

static bool survey_is_needed(struct census_survey *s)
{
    struct census_keeper *k = s->keeper;
    VS_LOCK_SCOPE(&k->lock);

    return k->survey == s && k->is_survey_needed;
}

static void survey_run(struct census_keeper *k)
{
    struct census_survey *s;
    int64_t pause_ns;

    if (census_survey_begin(k, NULL, &s) < 0) {
        VS_LOCK_SCOPE(&k->lock);

        k->is_survey_wanted = false;
        survey_rest(k, 0);
        pthread_cond_broadcast(&k->changed);
        return;
    }
    while (survey_is_needed(s) && census_survey_step(s, &pause_ns) > 0 &&
           vs_worker_sleep(&k->worker, pause_ns))
        ;
    census_survey_free(s);
}

/* The caller holds k->lock, which is released meanwhile. */
static void lost_describe(struct census_keeper *k)
{
    const int64_t began_ns = vs_now_ns(&vs_clock_system);
    struct vs_buf ids = { 0 };
    int64_t ended_ns;
    char *text;
    bool is_current;

    k->is_description_due = false;
    k->lost_text_expires_ns = INT64_MAX;
    if (vs_buf_append(&ids, k->lost.data, k->lost.len, SIZE_MAX) < 0)
        return;
    pthread_mutex_unlock(&k->lock);
    text = k->config.describe_lost(k->config.arg, (const void *)ids.data,
                                   ids.len / sizeof(struct vs_id));
    ended_ns = vs_now_ns(&vs_clock_system);
    pthread_mutex_lock(&k->lock);
    is_current =
        ids.len > 0 && ids.len == k->lost.len && memcmp(ids.data, k->lost.data, ids.len) == 0;
    vs_buf_close(&ids);
    free(k->lost_text);
    k->lost_text = is_current ? vs_take(&text) : NULL;
    k->lost_text_expires_ns = ended_ns + CENSUS_REST * (ended_ns - began_ns);
    free(text);
}

void census_survey_work(struct vs_worker *w)
{
    struct census_keeper *k = vs_container_of(w, struct census_keeper, worker);
    bool is_wanted;

    pthread_mutex_lock(&k->lock);
    if (k->is_description_due)
        lost_describe(k);
    is_wanted = k->is_survey_wanted;
    pthread_mutex_unlock(&k->lock);
    if (is_wanted)
        survey_run(k);
}
