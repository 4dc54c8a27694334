/* crew: the threads wait until all of them exist, and then begin together. */
#include "fs/admin/bench/crew.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/thread.h"
#include <stdlib.h>

enum crew_gate { GATE_CLOSED, GATE_OPEN, GATE_CANCELLED };

struct crew {
    pthread_mutex_t lock;
    pthread_cond_t moved;
    enum crew_gate gate; /* under the lock */
    crew_fn *fn;
    void *arg;
};

struct crew_member {
    struct crew *crew;
    unsigned i;
    pthread_t thread;
};

static void *member_run(void *arg)
{
    const struct crew_member *m = arg;
    struct crew *c = m->crew;
    enum crew_gate gate;

    pthread_mutex_lock(&c->lock);
    while (c->gate == GATE_CLOSED)
        pthread_cond_wait(&c->moved, &c->lock);
    gate = c->gate;
    pthread_mutex_unlock(&c->lock);
    if (gate == GATE_OPEN)
        c->fn(c->arg, m->i);
    return NULL;
}

int crew_run(unsigned count, crew_fn *fn, void *arg)
{
    VS_AUTO_FREE struct crew_member *members = calloc(count, sizeof(*members));
    struct crew crew = { .lock = PTHREAD_MUTEX_INITIALIZER, .fn = fn, .arg = arg };
    unsigned started = 0;
    int r = 0;

    if (members == NULL)
        return -ENOMEM;
    vs_cond_init(&crew.moved);
    while (started < count && r == 0) {
        struct crew_member *m = &members[started];

        *m = (struct crew_member){ .crew = &crew, .i = started };
        r = vs_thread_start(&m->thread, member_run, m);
        started += r == 0;
    }
    pthread_mutex_lock(&crew.lock);
    crew.gate = r == 0 ? GATE_OPEN : GATE_CANCELLED;
    pthread_cond_broadcast(&crew.moved);
    pthread_mutex_unlock(&crew.lock);
    for (unsigned i = 0; i < started; i++)
        pthread_join(members[i].thread, NULL);
    pthread_cond_destroy(&crew.moved);
    return r;
}
