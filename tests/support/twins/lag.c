/* lag: holds up single threads of the programs, as a busy machine does, so that a race shows in
 * most runs instead of a few. VARIANT=lag links it with --wrap.
 *
 * What no caller waits for is always late: the release of a writer, and the round of a worker. Each
 * process also draws which of its background threads are slow, whether some of the places that
 * take a lock are, and whether it starts late. */
#include <errno.h>
#include <linux/futex.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <string.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "common/base/mix.h"

#define NS_PER_MS INT64_C(1000000)
#define BURST_MS  4000
#define PLACES    4096

/* A pause lasts up to `max_ms`. After a first burst, a place pauses for only one part in `share` of
 * the time, so that a busy one does not slow down the whole test. */
struct pace {
    int64_t max_ms, share;
};

static const struct pace release_pace = { 300, 1 }, worker_pace = { 200, 12 },
                         thread_pace = { 150, 4 }, lock_pace = { 40, 12 };

/* One in so many is chosen. Slow locks hide a late release, so most processes have none. */
#define SLOW_THREADS        2
#define PROCESSES_WITH_SLOW 3
#define SLOW_LOCKS          32
#define LATE_STARTS         25
#define START_MS            1500

static const char *const background_threads[] = { "announce",  "care",         "fence",
                                                  "heal",      "inflight",     "locks",
                                                  "notify",    "registry",     "removal",
                                                  "vs-follow", "vs-membership" };

static uint64_t seed;
static thread_local bool is_slow_thread;

/* The sandboxes allow futex(2), and no other way to sleep. */
static void pause_ms(int64_t ms)
{
    const struct timespec t = { .tv_sec = ms / 1000, .tv_nsec = ms % 1000 * NS_PER_MS };
    const int saved = errno;
    int never = 0;

    (void)syscall(SYS_futex, &never, FUTEX_WAIT_PRIVATE, 0, &t, NULL, 0);
    errno = saved;
}

/* *paid_ms is the time at which the place has made up for its pauses. */
static void lag(_Atomic int64_t *paid_ms, struct pace pace)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);

    const int64_t now = t.tv_sec * 1000 + t.tv_nsec / NS_PER_MS;
    const int64_t paid = *paid_ms > now ? *paid_ms : now;
    const int64_t ms = (int64_t)(vs_mix64(seed + (uint64_t)paid) % (uint64_t)pace.max_ms);

    if (paid - now > BURST_MS)
        return;
    *paid_ms = paid + ms * pace.share;
    pause_ms(ms);
}

[[gnu::constructor]] static void lag_start(void)
{
    if (getrandom(&seed, sizeof(seed), 0) > 0 && seed % LATE_STARTS == 0)
        pause_ms((int64_t)(vs_mix64(seed) % START_MS));
}

/* Weak, because only the mount has files. */
#define WRAP(type, name, parameters)                                                               \
    [[gnu::weak]] type __real_##name parameters;                                                   \
    type __wrap_##name parameters;                                                                 \
    type __wrap_##name parameters

WRAP(int, pthread_mutex_lock, (pthread_mutex_t * lock))
{
    static _Atomic int64_t paid_ms[PLACES];
    static thread_local _Atomic int64_t thread_paid_ms;
    const uint64_t place = vs_mix64(seed ^ (uintptr_t)__builtin_return_address(0));

    if (is_slow_thread)
        lag(&thread_paid_ms, thread_pace);
    else if (seed % PROCESSES_WITH_SLOW == 0 && place % SLOW_LOCKS == 0)
        lag(&paid_ms[place / SLOW_LOCKS % PLACES], lock_pace);
    return __real_pthread_mutex_lock(lock);
}

/* Each thread names itself, and a worker does so before each round. */
WRAP(int, pthread_setname_np, (pthread_t thread, const char *name))
{
    static _Atomic int64_t paid_ms[PLACES];

    for (size_t n = 0; n < sizeof(background_threads) / sizeof(background_threads[0]); n++)
        if (strcmp(name, background_threads[n]) == 0)
            is_slow_thread = vs_mix64(seed + n) % SLOW_THREADS == 0;
    if (strcmp(name, "vs-worker") == 0)
        is_slow_thread = false;
    else
        lag(&paid_ms[vs_mix64((uintptr_t)name) % PLACES], worker_pace);
    return __real_pthread_setname_np(thread, name);
}

WRAP(int, files_close_writer, (void *fs, void *inode, bool *ret_last))
{
    static _Atomic int64_t paid_ms;

    lag(&paid_ms, release_pace);
    return __real_files_close_writer(fs, inode, ret_last);
}
