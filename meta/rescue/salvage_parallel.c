/* Runs a step of a salvage on many threads, so that all disks seek at the same time.
 *
 * Happy path: the threads take the indexes in order, while the caller reports the progress.
 * Failure: after an error no further call begins. If no thread can be started, the caller works. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/thread.h"
#include "meta/rescue/salvage_impl.h"
#include <stdatomic.h>

#define THREADS_MAX 64

struct workers {
    struct salvage *s;
    const struct salvage_work *work;
    _Atomic uint64_t next; /* index of the next call */
    _Atomic int error;
    pthread_mutex_t lock;
    pthread_cond_t has_finished;
    unsigned finished; /* number of threads; under `lock` */
};

static void *worker_main(void *arg)
{
    struct workers *w = arg;

    for (uint64_t i; w->error == 0 && (i = atomic_fetch_add(&w->next, 1)) < w->work->count;) {
        const int r = w->work->run(w->s, w->work->arg, i);

        if (r < 0)
            w->error = r;
    }
    VS_LOCK_SCOPE(&w->lock);
    w->finished++;
    pthread_cond_signal(&w->has_finished);
    return NULL;
}

/* Wait until the next progress report is due. Returns false once all threads have finished. */
static bool workers_wait(struct workers *w, unsigned started)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + SALVAGE_PROGRESS_MS * VS_NS_PER_MS;
    VS_LOCK_SCOPE(&w->lock);

    while (w->finished < started)
        if (!vs_cond_wait_until(&w->has_finished, &w->lock, until_ns))
            return true;
    return false;
}

static void workers_report(struct workers *w)
{
    const struct salvage_work *work = w->work;
    const uint64_t begun = w->next;

    if (work->report != NULL)
        work->report(w->s);
    else
        salvage_progress(w->s, work->phase, begun < work->count ? begun : work->count, work->count);
}

int salvage_parallel(struct salvage *s, const struct salvage_work *work)
{
    struct workers w = { .s = s, .work = work, .lock = PTHREAD_MUTEX_INITIALIZER };
    pthread_t threads[THREADS_MAX];
    unsigned started = 0;

    if (work->count == 0)
        return 0;
    vs_cond_init(&w.has_finished);
    while (started < work->count && started < THREADS_MAX &&
           vs_thread_start(&threads[started], worker_main, &w) == 0)
        started++;
    if (started == 0)
        worker_main(&w);
    do
        workers_report(&w);
    while (workers_wait(&w, started));
    while (started > 0)
        pthread_join(threads[--started], NULL);
    pthread_cond_destroy(&w.has_finished);
    return w.error;
}
