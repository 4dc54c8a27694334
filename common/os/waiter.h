/* waiter: one event, waited for by one thread: turns an asynchronous call into a blocking one, for
 * threads that may wait (file operations, workers, commands; never a thread that runs completions).
 *
 * The struct lives on the waiter's stack: waiter_wake() does not touch it after the waiter runs. */
#ifndef VS_COMMON_OS_WAITER_H
#define VS_COMMON_OS_WAITER_H

#include "common/base/cleanup.h"

struct waiter {
    pthread_mutex_t lock;
    pthread_cond_t cond;
    bool done;
};

#define WAITER_INIT                                                                                \
    {                                                                                              \
        PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, false                                 \
    }

static inline void waiter_wake(struct waiter *w)
{
    VS_LOCK_SCOPE(&w->lock);
    w->done = true;
    /* The lock is held here, so that the waiter cannot return and free `w` during this call. */
    pthread_cond_signal(&w->cond);
}

static inline void waiter_wait(struct waiter *w)
{
    VS_LOCK_SCOPE(&w->lock);
    while (!w->done)
        pthread_cond_wait(&w->cond, &w->lock);
    w->done = false;
}

#endif
