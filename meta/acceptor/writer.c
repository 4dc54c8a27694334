/* writer: the thread that writes the batches of an acceptor. Locks: w->lock guards only the queue,
 * and says who uses the store: the thread, or a caller that writes its own job. */
#include "meta/acceptor/writer.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/os/thread.h"
#include "meta/acceptor/sums.h"
#include <pthread.h>
#include <stdlib.h>

#define COUNT_RECORD_NS    VS_NS_PER_S
#define BUILD_COMMIT_PAGES 64 /* A build of the sums loses at most so many pages in a restart. */

struct acceptor_writer {
    struct acceptor_store *store;
    const struct vs_clock *clock;
    /* time at which the number of synced batches was last written to its file */
    int64_t recorded_ns;
    int64_t sync_ns; /* duration of the last sync */
    unsigned last;   /* sum of the weights of the jobs in the last batch */
    /* `last` and the weights of the jobs that waited when it was durable, which is the number of
     * jobs to expect */
    unsigned expected;
    bool is_building; /* the sums are incomplete; only the thread uses this */
    unsigned built_pages;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    /* `lock` guards the fields from here on. */
    struct vs_list queue; /* struct acceptor_job, linked by `link` */
    unsigned queued;      /* sum of the weights of the waiting jobs */
    bool is_busy;         /* whether a batch is being written */
    bool is_recorded;     /* whether no batch was written since the last one was counted */
    bool is_stopping;
};

/* Write the number of synced batches to its file: under load between two batches, otherwise a
 * second after the last one. */
static void writer_record(struct acceptor_writer *w, bool now)
{
    int64_t now_ns = vs_now_ns(w->clock);

    if (!now && now_ns - w->recorded_ns < COUNT_RECORD_NS)
        return;
    acceptor_record_count(w->store);
    w->recorded_ns = now_ns;
}

/* Wait for a job, and record the number of batches when there was none for a second. The caller
 * holds w->lock. */
static void writer_sleep(struct acceptor_writer *w)
{
    while (w->is_busy || (vs_list_empty(&w->queue) && !w->is_stopping && !w->is_building)) {
        /* The condition uses the same clock. */
        int64_t until_ns =
            w->is_recorded ? INT64_MAX : vs_now_ns(&vs_clock_system) + COUNT_RECORD_NS;

        if (vs_cond_wait_until(&w->wake, &w->lock, until_ns))
            continue;
        w->is_recorded = true;
        pthread_mutex_unlock(&w->lock);
        writer_record(w, true);
        pthread_mutex_lock(&w->lock);
    }
}

static unsigned job_weight(const struct acceptor_job *job)
{
    return job->weight > 0 ? job->weight : 1;
}

/* Wait a moment for as many jobs as the last batch had. The caller holds w->lock. */
static void writer_gather(struct acceptor_writer *w)
{
    int64_t wait_ns = w->sync_ns / ACCEPTOR_WRITER_GATHER_PART, until_ns;

    if (wait_ns > ACCEPTOR_WRITER_GATHER_NS_MAX)
        wait_ns = ACCEPTOR_WRITER_GATHER_NS_MAX;
    until_ns = vs_now_ns(&vs_clock_system) + wait_ns;
    while (w->queued < w->expected && !w->is_stopping)
        if (!vs_cond_wait_until(&w->wake, &w->lock, until_ns))
            break;
}

/* Move waiting jobs to `taken`; during a build of the sums there may be none. False: the writer was
 * stopped, and no job is left. */
static bool writer_take(struct acceptor_writer *w, struct vs_list *taken)
{
    pthread_mutex_lock(&w->lock);
    w->is_busy = false;
    writer_sleep(w);
    w->is_busy = true;
    w->is_recorded = false;
    if (!vs_list_empty(&w->queue))
        writer_gather(w);
    w->last = 0;
    for (unsigned n = 0; n < ACCEPTOR_WRITER_BATCH_JOBS_MAX && !vs_list_empty(&w->queue); n++) {
        struct vs_list *link = w->queue.next;

        w->last += job_weight(vs_container_of(link, struct acceptor_job, link));
        vs_list_del(link);
        vs_list_add_tail(taken, link);
    }
    w->queued -= w->last;
    w->is_building = w->is_building && !w->is_stopping;
    pthread_mutex_unlock(&w->lock);
    return !vs_list_empty(taken) || w->is_building;
}

/* Write one batch with jobs of `taken`. Jobs that do not fit stay in the list. */
static void writer_write(struct acceptor_writer *w, struct vs_list *taken)
{
    struct vs_list doing = VS_LIST_INIT(doing);
    struct acceptor_job *job;

    while (acceptor_batch_bytes(w->store) < ACCEPTOR_WRITER_BATCH_BYTES_MAX &&
           (job = vs_list_first(taken, struct acceptor_job, link)) != NULL) {
        vs_list_del(&job->link);
        vs_list_add_tail(&doing, &job->link);
        job->err = job->fill(job, w->store);
    }
    if (!acceptor_batch_empty(w->store)) {
        int64_t began_ns = vs_now_ns(&vs_clock_system);

        acceptor_commit(w->store);
        w->sync_ns = vs_now_ns(&vs_clock_system) - began_ns;
    }
    pthread_mutex_lock(&w->lock);
    w->expected = w->last + w->queued;
    pthread_mutex_unlock(&w->lock);
    /* Invariant I4: no job is answered before the commit. */
    VS_ASSERT(acceptor_batch_empty(w->store));
    while ((job = vs_list_first(&doing, struct acceptor_job, link)) != NULL) {
        vs_list_del(&job->link);
        job->done(job, job->err); /* After this call `job` may be freed memory. */
    }
}

/* Count one page of registers between two batches. */
static void writer_build(struct acceptor_writer *w)
{
    w->is_building = acceptor_sums_build(acceptor_sums(w->store));
    if (!w->is_building || ++w->built_pages % BUILD_COMMIT_PAGES == 0)
        acceptor_commit(w->store);
}

static void *writer_main(void *arg)
{
    struct acceptor_writer *w = arg;
    struct vs_list taken = VS_LIST_INIT(taken);

    pthread_setname_np(pthread_self(), "vs-acceptor");
    while (writer_take(w, &taken)) {
        while (!vs_list_empty(&taken))
            writer_write(w, &taken);
        w->is_building = acceptor_sums_are_due(acceptor_sums(w->store));
        if (w->is_building)
            writer_build(w);
        writer_record(w, false);
    }
    return NULL;
}

int acceptor_writer_new(struct acceptor_writer **ret, struct acceptor_store *store,
                        const struct vs_clock *clock)
{
    struct acceptor_writer *w = calloc(1, sizeof(*w));
    int r;

    if (w == NULL)
        return -ENOMEM;
    w->store = store;
    w->clock = clock;
    w->is_building = acceptor_sums_are_due(acceptor_sums(store));
    w->recorded_ns = vs_now_ns(clock);
    vs_list_init(&w->queue);
    pthread_mutex_init(&w->lock, NULL); /* These calls cannot fail on Linux. */
    vs_cond_init(&w->wake);
    r = vs_thread_start(&w->thread, writer_main, w);
    if (r < 0) {
        pthread_cond_destroy(&w->wake);
        pthread_mutex_destroy(&w->lock);
        free(w);
        return r;
    }
    *ret = w;
    return 0;
}

void acceptor_writer_submit(struct acceptor_writer *w, struct acceptor_job *job)
{
    pthread_mutex_lock(&w->lock);
    VS_ASSERT(!w->is_stopping);
    vs_list_add_tail(&w->queue, &job->link);
    w->queued += job_weight(job);
    pthread_cond_signal(&w->wake);
    pthread_mutex_unlock(&w->lock);
}

bool acceptor_writer_run(struct acceptor_writer *w, struct acceptor_job *job)
{
    struct vs_list taken = VS_LIST_INIT(taken);
    bool is_free;

    pthread_mutex_lock(&w->lock);
    VS_ASSERT(!w->is_stopping);
    is_free = !w->is_busy && vs_list_empty(&w->queue) && w->expected <= job_weight(job);
    if (is_free) {
        w->is_busy = true;
        w->last = job_weight(job);
    }
    pthread_mutex_unlock(&w->lock);
    if (!is_free)
        return false;
    vs_list_add_tail(&taken, &job->link);
    writer_write(w, &taken);
    pthread_mutex_lock(&w->lock);
    w->is_busy = false;
    /* The thread writes the jobs that have come meanwhile, and counts the batches. */
    if (!vs_list_empty(&w->queue) || w->is_recorded)
        pthread_cond_signal(&w->wake);
    w->is_recorded = false;
    pthread_mutex_unlock(&w->lock);
    return true;
}

void acceptor_writer_free(struct acceptor_writer *w)
{
    if (w == NULL)
        return;
    pthread_mutex_lock(&w->lock);
    w->is_stopping = true;
    pthread_cond_signal(&w->wake);
    pthread_mutex_unlock(&w->lock);
    pthread_join(w->thread, NULL);
    pthread_cond_destroy(&w->wake);
    pthread_mutex_destroy(&w->lock);
    free(w);
}
