/* short_waits: makes timed waits follow the clocks of shifted_clock.c. Link both into one library.
 *
 * The kernel knows only the real clocks. So each wait is cut into slices, and ends when the shifted
 * clock has reached its deadline. A test that advances that clock by 2 s per slice runs a minute of
 * background work in about a second. */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_MS        INT64_C(1000000)
#define NS_PER_S         INT64_C(1000000000)
#define SLICE_NS         (40 * NS_PER_MS)
/* A condition variable does not reveal its clock. Only the wall clock has run for 30 years. */
#define WALL_CLOCK_MIN_S 1000000000
#define DEADLINE_MAX_S   (INT64_MAX / NS_PER_S - 1)

static int64_t nanoseconds_of(const struct timespec *ts)
{
    if (ts->tv_sec >= DEADLINE_MAX_S)
        return DEADLINE_MAX_S * NS_PER_S;
    return ts->tv_sec * NS_PER_S + ts->tv_nsec;
}

static struct timespec timespec_of(int64_t ns)
{
    return (struct timespec){ .tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S };
}

static int64_t shifted_now_ns(clockid_t clock)
{
    struct timespec now = { 0 };

    (void)clock_gettime(clock, &now);
    return nanoseconds_of(&now);
}

/* The real time to wait next, which is 0 once the deadline has passed. */
static int64_t next_slice_ns(clockid_t clock, int64_t deadline_ns)
{
    const int64_t left_ns = deadline_ns - shifted_now_ns(clock);

    if (left_ns < 0)
        return 0;
    return left_ns < SLICE_NS ? left_ns : SLICE_NS;
}

static int next_slice_ms(int64_t deadline_ns)
{
    return (int)((next_slice_ns(CLOCK_MONOTONIC, deadline_ns) + NS_PER_MS - 1) / NS_PER_MS);
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name) */

/* The end of a slice is reported as a spurious wakeup, because it may have consumed a signal. */
int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *lock,
                           const struct timespec *deadline)
{
    const clockid_t clock = deadline->tv_sec > WALL_CLOCK_MIN_S ? CLOCK_REALTIME : CLOCK_MONOTONIC;
    const int64_t deadline_ns = nanoseconds_of(deadline);
    struct timespec real = { 0 };
    int r;

    (void)syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &real);
    real = timespec_of(nanoseconds_of(&real) + next_slice_ns(clock, deadline_ns));
    r = pthread_cond_clockwait(cond, lock, CLOCK_MONOTONIC, &real);
    if (r == ETIMEDOUT && next_slice_ns(clock, deadline_ns) > 0)
        return 0;
    return r;
}

int poll(struct pollfd *fds, nfds_t count, int timeout_ms)
{
    const int64_t deadline_ns = shifted_now_ns(CLOCK_MONOTONIC) + timeout_ms * NS_PER_MS;
    int64_t slice_ns;
    int ready;

    if (timeout_ms < 0)
        return ppoll(fds, count, NULL, NULL);
    do {
        struct timespec slice;

        slice_ns = next_slice_ns(CLOCK_MONOTONIC, deadline_ns);
        slice = timespec_of(slice_ns);
        ready = ppoll(fds, count, &slice, NULL);
    } while (ready == 0 && slice_ns > 0);
    return ready;
}

int epoll_wait(int fd, struct epoll_event *events, int count, int timeout_ms)
{
    const int64_t deadline_ns = shifted_now_ns(CLOCK_MONOTONIC) + timeout_ms * NS_PER_MS;
    int slice_ms, ready;

    if (timeout_ms < 0)
        return epoll_pwait(fd, events, count, -1, NULL);
    do {
        slice_ms = next_slice_ms(deadline_ns);
        ready = epoll_pwait(fd, events, count, slice_ms, NULL);
    } while (ready == 0 && slice_ms > 0);
    return ready;
}

/* RocksDB computes its deadlines with this, and would spin if they were in the past. */
int gettimeofday(struct timeval *restrict ret, void *restrict zone)
{
    const int64_t now_ns = shifted_now_ns(CLOCK_REALTIME);

    (void)zone;
    ret->tv_sec = now_ns / NS_PER_S;
    ret->tv_usec = now_ns % NS_PER_S / 1000;
    return 0;
}

/* Python sleeps until an absolute time. */
int clock_nanosleep(clockid_t clock, int flags, const struct timespec *time, struct timespec *left)
{
    struct timespec duration = *time;

    if (flags == TIMER_ABSTIME) {
        const int64_t ns = nanoseconds_of(time) - shifted_now_ns(clock);

        duration = timespec_of(ns > 0 ? ns : 0);
    }
    return syscall(SYS_clock_nanosleep, clock, 0, &duration, left) < 0 ? errno : 0;
}

unsigned sleep(unsigned seconds)
{
    const bool was_interrupted = poll(NULL, 0, (int)seconds * 1000) < 0;

    return was_interrupted ? 1 : 0;
}

/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
