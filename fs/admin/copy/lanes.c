/* lanes: see the header. */
#include "fs/admin/copy/lanes.h"
#include "common/base/assert.h"
#include "common/os/thread.h"

static void *run_lane(void *arg)
{
    struct copy_worker *w = arg;
    struct copy_lanes *l = w->lanes;

    pthread_mutex_lock(l->lock);
    while (w->file != NULL || !l->is_over) {
        struct copy_entry *file = w->file;

        if (file == NULL) {
            pthread_cond_wait(&w->given, l->lock);
            continue;
        }
        pthread_mutex_unlock(l->lock);
        l->work(l->arg, (unsigned)(w - l->workers), file);
        pthread_mutex_lock(l->lock);
        w->file = NULL;
        pthread_cond_signal(&l->finished);
    }
    pthread_mutex_unlock(l->lock);
    return NULL;
}

int copy_lanes_start(struct copy_lanes *l, unsigned count, pthread_mutex_t *lock,
                     copy_work_fn *work, void *arg)
{
    VS_ASSERT(count <= COPY_LANES_MAX);
    *l = (struct copy_lanes){ .lock = lock, .work = work, .arg = arg };
    vs_cond_init(&l->finished);
    for (; l->count < count; l->count++) {
        struct copy_worker *w = &l->workers[l->count];
        int r;

        w->lanes = l;
        vs_cond_init(&w->given);
        r = vs_thread_start(&w->thread, run_lane, w);
        if (r < 0) {
            pthread_cond_destroy(&w->given);
            return r;
        }
    }
    return 0;
}

void copy_lanes_stop(struct copy_lanes *l)
{
    pthread_mutex_lock(l->lock);
    l->is_over = true;
    for (unsigned i = 0; i < l->count; i++)
        pthread_cond_signal(&l->workers[i].given);
    pthread_mutex_unlock(l->lock);
    for (unsigned i = 0; i < l->count; i++) {
        pthread_join(l->workers[i].thread, NULL);
        pthread_cond_destroy(&l->workers[i].given);
    }
    pthread_cond_destroy(&l->finished);
    l->count = 0;
}

void copy_lanes_give(struct copy_lanes *l, unsigned lane, struct copy_entry *file)
{
    VS_ASSERT(lane < l->count && l->workers[lane].file == NULL && !l->is_over);
    l->workers[lane].file = file;
    pthread_cond_signal(&l->workers[lane].given);
}

void copy_lanes_wait(struct copy_lanes *l, int64_t until_ns)
{
    (void)vs_cond_wait_until(&l->finished, l->lock, until_ns);
}
