/* thread: starting a thread, and waiting on a condition until a time.
 *
 * A signal to the process must reach a thread that waits for signals: delivered to another thread,
 * it would not interrupt the system call that it is meant to end. So threads started here have
 * every signal blocked. Times are of the monotonic clock (common/base/clock.h): setting the
 * system's clock neither ends a wait nor prolongs it.
 *
 * Threads: any. */
#ifndef VS_COMMON_OS_THREAD_H
#define VS_COMMON_OS_THREAD_H

#include <pthread.h>
#include <stdint.h>

/* Run `run(arg)` on a new thread, which the caller joins. -EAGAIN: the system has no thread to
 * spare. */
int vs_thread_start(pthread_t *ret, void *(*run)(void *arg), void *arg);

/* Initialise a condition for vs_cond_wait_until(); pair with pthread_cond_destroy(). Cannot fail on
 * Linux. */
void vs_cond_init(pthread_cond_t *cond);

/* Wait as pthread_cond_wait() does, but until `until_ns` of vs_now_ns(&vs_clock_system) at most;
 * INT64_MAX is no limit. False: that time has come. True may be a spurious wake-up, as with any
 * condition. */
bool vs_cond_wait_until(pthread_cond_t *cond, pthread_mutex_t *lock, int64_t until_ns);

#endif
