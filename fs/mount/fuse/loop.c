/* loop: runs the threads that read requests of the kernel.
 *
 * A thread that waits for a request is woken by LOOP_WAKE_SIGNAL, which interrupts its read(). A
 * signal that arrives before the read() has no effect, so it is sent again until the thread has
 * ended. A thread that handles a request gets no signal, because it would interrupt other calls. */
#include "fs/mount/fuse/loop.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/thread.h"
#include "fs/mount/fuse/inflight.h"
#include "fs/mount/fuse/lock.h"
#include "fs/mount/fuse/reply.h"
#include "fs/mount/fuse/wire.h"
#include "fs/mount/inode/announce.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/start/disk.h"
#include "fs/mount/start/stop_limit.h"
#include <errno.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>

#define LOOP_WAKE_SIGNAL SIGUSR1
#define LOOP_WAKE_NS     (10 * VS_NS_PER_MS)

struct fuse_loop {
    struct fuse_session *se;
    _Atomic bool refusing, ending;
    pthread_mutex_t lock;
    pthread_cond_t ended; /* signalled when a thread has ended */
    /* `lock` guards the fields from here on. */
    struct loop_member {
        struct fuse_loop *loop;
        pthread_t thread;
        bool is_busy; /* whether it handles a request */
    } threads[FUSE_LOOP_THREADS_MAX];
    unsigned started, running, waiting; /* numbers of threads; `waiting` ones have no request */
    unsigned calls;                     /* number of fuse_loop_call_begin() without an end */
    int error;                          /* first error of reading requests, or 0 */
};

static thread_local struct fuse_loop *loop_here; /* the loop of this thread, or NULL */

#define LOOP_PAUSE_STEP_US 500

/* Lock order: pausing.lock, then that of the loop. */
static struct {
    _Atomic bool is_wanted;
    pthread_mutex_t lock; /* guards the fields below */
    pthread_cond_t resumed;
    struct fuse_loop *loop; /* NULL unless it runs */
    unsigned parked;        /* number of threads that wait for `resumed` */
} pausing = { .lock = PTHREAD_MUTEX_INITIALIZER, .resumed = PTHREAD_COND_INITIALIZER };

static const int loop_signals[] = { SIGINT, SIGTERM, LOOP_WAKE_SIGNAL };
#define LOOP_SIGNALS     (sizeof(loop_signals) / sizeof(loop_signals[0]))
#define LOOP_END_SIGNALS (LOOP_SIGNALS - 1)

static struct sigaction loop_signals_before[LOOP_SIGNALS];
static bool loop_signals_caught;
static sem_t loop_over; /* posted by a signal, or by a thread that finds the mount unmounted */
static _Atomic bool loop_is_told_to_end; /* set by a signal */

static void on_signal(int signal)
{
    if (signal == LOOP_WAKE_SIGNAL)
        return; /* This handler only has to interrupt read(). */
    loop_is_told_to_end = true;
    sem_post(&loop_over);
}

void fuse_loop_catch_signals(void)
{
    struct sigaction action = { .sa_handler = on_signal };

    sem_init(&loop_over, 0, 0);
    loop_is_told_to_end = false;
    for (unsigned n = 0; n < LOOP_SIGNALS; n++)
        sigaction(loop_signals[n], &action, &loop_signals_before[n]);
    loop_signals_caught = true;
}

static void release_signals(unsigned count)
{
    for (unsigned n = handover_header() != NULL ? LOOP_END_SIGNALS : 0;
         loop_signals_caught && n < count; n++)
        sigaction(loop_signals[n], &loop_signals_before[n], NULL);
}

void fuse_loop_release_signals(void)
{
    release_signals(LOOP_SIGNALS);
    loop_signals_caught = false;
}

static void *loop_thread(void *arg);

/* Start one more thread. The caller holds l->lock. */
static int loop_start_thread(struct fuse_loop *l)
{
    struct loop_member *t = &l->threads[l->started];
    int r;

    *t = (struct loop_member){ .loop = l };
    r = vs_thread_start(&t->thread, loop_thread, t);
    if (r == 0) {
        l->started++;
        l->running++;
        l->waiting++;
    }
    return r;
}

/* This thread has got a request. Start another thread if none waits for the next one. */
static void loop_busy(struct fuse_loop *l, struct loop_member *t)
{
    VS_LOCK_SCOPE(&l->lock);
    t->is_busy = true;
    if (--l->waiting == 0 && l->started < FUSE_LOOP_THREADS_MAX && !l->ending)
        (void)loop_start_thread(l); /* If this fails, the next request waits for this one. */
}

static void loop_idle(struct fuse_loop *l, struct loop_member *t)
{
    VS_LOCK_SCOPE(&l->lock);
    t->is_busy = false;
    l->waiting++;
}

bool fuse_loop_call_begin(void)
{
    struct fuse_loop *l = loop_here;
    bool may;

    if (l == NULL)
        return false;
    VS_LOCK_SCOPE(&l->lock);
    may = l->waiting > 0 && l->calls < FUSE_LOOP_CALLS_MAX;
    l->calls += may;
    return may;
}

void fuse_loop_call_end(void)
{
    VS_LOCK_SCOPE(&loop_here->lock);
    loop_here->calls--;
}

static void loop_thread_end(struct fuse_loop *l, int error)
{
    VS_LOCK_SCOPE(&l->lock);
    if (l->error == 0)
        l->error = error;
    l->running--;
    pthread_cond_signal(&l->ended);
}

/* ---- pausing ---- */

static void loop_park(void)
{
    VS_LOCK_SCOPE(&pausing.lock);
    pausing.parked++;
    while (pausing.is_wanted)
        pthread_cond_wait(&pausing.resumed, &pausing.lock);
    pausing.parked--;
}

/* Interrupt the threads that wait for a request. The caller holds l->lock. */
static void loop_wake(struct fuse_loop *l)
{
    for (unsigned n = 0; n < l->started; n++)
        if (!l->threads[n].is_busy) /* The thread was not joined yet, so its id is valid. */
            pthread_kill(l->threads[n].thread, LOOP_WAKE_SIGNAL);
}

static bool loop_is_parked(void)
{
    VS_LOCK_SCOPE(&pausing.lock);
    if (pausing.loop == NULL)
        return true;
    VS_LOCK_SCOPE(&pausing.loop->lock);
    if (pausing.parked == pausing.loop->running)
        return true;
    loop_wake(pausing.loop);
    return false;
}

bool fuse_loop_pause(unsigned timeout_ms)
{
    int64_t deadline_ns = vs_now_ns(&vs_clock_system) + timeout_ms * VS_NS_PER_MS;

    pausing.is_wanted = true;
    while (!loop_is_parked() || !fuse_is_idle()) {
        /* The release that such a request waits for cannot be read during the pause. */
        if (vs_now_ns(&vs_clock_system) > deadline_ns || fuse_locks_have_waiter())
            return false;
        usleep(LOOP_PAUSE_STEP_US);
    }
    return true;
}

void fuse_loop_resume(void)
{
    VS_LOCK_SCOPE(&pausing.lock);
    pausing.is_wanted = false;
    pthread_cond_broadcast(&pausing.resumed);
}

static void loop_set_pausable(struct fuse_loop *l)
{
    VS_LOCK_SCOPE(&pausing.lock);
    pausing.loop = l;
}

/* ---- running ---- */

static void *loop_thread(void *arg)
{
    struct loop_member *t = arg;
    struct fuse_loop *l = t->loop;
    struct fuse_buf buf = { .mem = NULL };
    sigset_t wake;
    int n = -EINTR;

    loop_here = l;
    sigemptyset(&wake);
    sigaddset(&wake, LOOP_WAKE_SIGNAL);
    pthread_sigmask(SIG_UNBLOCK, &wake, NULL);
    while (!l->ending && (n > 0 || n == -EINTR || n == -EAGAIN)) {
        if (pausing.is_wanted) {
            loop_park();
            continue;
        }
        n = fuse_session_receive_buf(l->se, &buf);
        if (n <= 0)
            continue;
        loop_busy(l, t);
        if (l->refusing)
            fuse_wire_refuse(l->se, buf.mem, buf.size);
        else
            fuse_inflight_process(buf.mem, (size_t)n);
        loop_idle(l, t);
    }
    free(buf.mem);
    if (!l->ending) /* The length 0 means that the file system was unmounted. */
        sem_post(&loop_over);
    loop_thread_end(l, n < 0 && n != -EINTR && n != -EAGAIN ? n : 0);
    return NULL;
}

static void loop_join(struct fuse_loop *l)
{
    pthread_mutex_lock(&l->lock);
    l->ending = true; /* This is set under the lock, so that no thread is started later. */
    while (l->running > 0) {
        loop_wake(l);
        vs_cond_wait_until(&l->ended, &l->lock, vs_now_ns(&vs_clock_system) + LOOP_WAKE_NS);
    }
    pthread_mutex_unlock(&l->lock);
    loop_set_pausable(NULL);
    for (unsigned n = 0; n < l->started; n++)
        pthread_join(l->threads[n].thread, NULL);
}

int fuse_loop_run(struct vsfs *fs, void (*on_end)(void *arg), void *arg)
{
    struct fuse_loop l = { .se = fs->se, .lock = PTHREAD_MUTEX_INITIALIZER };
    int r;

    vs_cond_init(&l.ended);
    loop_set_pausable(&l);
    pthread_mutex_lock(&l.lock);
    r = loop_start_thread(&l);
    pthread_mutex_unlock(&l.lock);
    while (r == 0 && sem_wait(&loop_over) < 0) /* A signal may interrupt the wait (EINTR). */
        continue;
    if (loop_is_told_to_end)
        stop_limit_start(fs->opt.mountpoint, STOP_LIMIT_MS + data_disks_spin_up_ms(fs));
    l.refusing = true;
    if (on_end != NULL)
        on_end(arg);
    announce_close(fs->announce);
    notify_close(fs->notify);
    /* The threads end when their calls are answered. A second signal does not wait for that. */
    release_signals(LOOP_END_SIGNALS);
    loop_join(&l);
    fuse_loop_release_signals();
    pthread_cond_destroy(&l.ended);
    return r < 0 ? r : l.error;
}
