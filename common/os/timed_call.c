/* timed_call: one detached thread for each call. All groups share a lock, so that a thread touches
 * no memory of its group after it has been counted as ended. */
#include "common/os/timed_call.h"
#include "common/base/cleanup.h"
#include "common/os/thread.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t returned;
static pthread_once_t once = PTHREAD_ONCE_INIT;

static void init(void)
{
    vs_cond_init(&returned);
}

static void *call_main(void *arg)
{
    struct timed_call *c = arg;

    pthread_setname_np(pthread_self(), "timed-call");
    c->run(c);
    VS_LOCK_SCOPE(&lock);
    c->is_done = true;
    c->group->running--;
    c->group->abandoned -= c->is_abandoned;
    if (c->is_abandoned)
        c->discard(c);
    pthread_cond_broadcast(&returned);
    return NULL;
}

void timed_call_start(struct timed_calls *group, struct timed_call *c, unsigned abandoned_max)
{
    pthread_t thread;

    pthread_once(&once, init);
    VS_LOCK_SCOPE(&lock);
    c->is_done = c->is_abandoned = false;
    c->group = NULL;
    if (group->abandoned >= abandoned_max || vs_thread_start(&thread, call_main, c) < 0)
        return;
    pthread_detach(thread);
    c->group = group;
    group->running++;
}

bool timed_call_wait(struct timed_call *c, int64_t until_ns)
{
    VS_LOCK_SCOPE(&lock);

    if (c->group == NULL) {
        c->discard(c);
        return false;
    }
    while (!c->is_done && vs_cond_wait_until(&returned, &lock, until_ns))
        ;
    c->is_abandoned = !c->is_done;
    c->group->abandoned += c->is_abandoned;
    return c->is_done;
}

void timed_calls_end(struct timed_calls *group)
{
    VS_LOCK_SCOPE(&lock);

    group->is_ending = true;
    while (group->running > 0)
        pthread_cond_wait(&returned, &lock);
}
