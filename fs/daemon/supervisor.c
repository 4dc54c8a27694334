/* supervisor: the event loop. It waits for signals, messages of its workers, requests to restart,
 * and deadlines. The end of a worker is the end of its link. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/log_file.h"
#include "common/os/min_timeout.h"
#include "common/os/sd_notify.h"
#include "fs/daemon/supervisor_state.h"
#include "fs/mount/fuse/wire.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/start/stop_limit.h"
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>

/* VSTACK_MIN_TIMEOUT raises these. */
#define PREPARE_MS   30000  /* for a new program to respond */
#define HAND_OVER_MS 120000 /* for the old worker to commit its files */
#define START_MS     300000 /* for a later worker to serve */
#define STOP_MS      (STOP_LIMIT_MS + 500)

#define END_TEXT_BYTES (RESTART_RESPONSE_BYTES / 2 + 64)

static int64_t now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

static int64_t after_ms(unsigned ms)
{
    return now_ns() + vs_timeout_ms(ms) * VS_NS_PER_MS;
}

static const char *mountpoint(const struct supervisor *s)
{
    return s->config.options->fs.mountpoint;
}

static void describe_end(const struct worker *w, int status, char ret[END_TEXT_BYTES])
{
    if (w->failure[0] != '\0')
        snprintf(ret, END_TEXT_BYTES, "could not start: %s", w->failure);
    else if (w->has_timed_out)
        snprintf(ret, END_TEXT_BYTES, "did not respond");
    else if (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL)
        snprintf(ret, END_TEXT_BYTES, "was killed");
    else if (WIFSIGNALED(status))
        snprintf(ret, END_TEXT_BYTES, "crashed (%s)", strsignal(WTERMSIG(status)));
    else
        snprintf(ret, END_TEXT_BYTES, "exited with status %d", WEXITSTATUS(status));
}

/* ---- planned restarts ---- */

/* Answer the request in progress, and end the worker that it has started in vain. */
static void restart_finish(struct supervisor *s, const char *failure)
{
    if (s->next.pid != 0) {
        kill(s->next.pid, SIGKILL);
        (void)supervisor_reap(s, &s->next);
    }
    supervisor_close_fd(&s->next_fd);
    if (s->requester >= 0 && failure != NULL)
        vs_warn("mount %s: not restarted: %s", mountpoint(s), failure);
    if (s->requester >= 0)
        restart_socket_respond(s->requester, failure);
    s->requester = -1;
    s->restart_failure[0] = '\0';
}

static void note_restart_failure(struct supervisor *s, const char *what)
{
    snprintf(s->restart_failure, sizeof(s->restart_failure),
             "%.500s %.1200s; the mount continues with the previous program", s->installed, what);
}

static void restart_begin(struct supervisor *s)
{
    char what[END_TEXT_BYTES];
    int r;

    s->requester = restart_socket_accept(s->listener);
    if (s->requester < 0) {
        s->requester = -1;
        return;
    }
    s->next_fd = open(s->installed, O_PATH | O_CLOEXEC);
    r = s->next_fd >= 0 ? supervisor_spawn(s, s->next_fd, &s->next) : -errno;
    s->next.deadline_ns = after_ms(PREPARE_MS);
    if (r == 0)
        return;
    snprintf(what, sizeof(what), "cannot be executed: %s", strerror(-r));
    note_restart_failure(s, what);
    restart_finish(s, s->restart_failure);
}

static void on_next_message(struct supervisor *s)
{
    enum link_type type = link_receive(s->next.link, &s->message);
    char what[END_TEXT_BYTES];

    if (type == LINK_PREPARED) {
        s->next.deadline_ns = 0;
        s->current.deadline_ns = after_ms(HAND_OVER_MS);
        (void)link_send_text(s->current.link, LINK_HAND_OVER, "");
    } else if (type == LINK_FAILED) {
        snprintf(s->next.failure, sizeof(s->next.failure), "%.1000s", s->message.data);
    } else if (type == LINK_CLOSED) {
        describe_end(&s->next, supervisor_reap(s, &s->next), what);
        note_restart_failure(s, what);
        if (s->current.deadline_ns == 0) /* Otherwise the old worker is about to exit. */
            restart_finish(s, s->restart_failure);
    }
}

static bool is_same_file(int a, int b)
{
    struct stat x, y;

    return fstat(a, &x) == 0 && fstat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

/* Make the program of `next` the current one. */
static void adopt_next(struct supervisor *s)
{
    s->current = s->next;
    s->next = (struct worker){ .link = -1 };
    if (!is_same_file(s->next_fd, s->program_fd)) {
        supervisor_close_fd(&s->previous_fd);
        s->previous_fd = s->program_fd;
        s->program_fd = s->next_fd;
        s->next_fd = -1;
        s->is_upgrading = true;
    }
    supervisor_close_fd(&s->next_fd);
}

static void fall_back(struct supervisor *s)
{
    vs_warn("mount %s: the new program does not work -> returning to the previous one",
            mountpoint(s));
    close(s->program_fd);
    s->program_fd = s->previous_fd;
    s->previous_fd = -1;
    s->is_upgrading = false;
    s->crashes = (struct crash_policy){ 0 };
}

/* ---- stopping ---- */

/* Let go of the connection, so that it ends with the worker's descriptor. */
static void stop_begin(struct supervisor *s)
{
    if (s->is_stopping)
        return;
    s->is_stopping = true;
    supervisor_close_fd(&s->listener);
    restart_finish(s, "the mount is stopping");
    supervisor_close_fd(&s->fuse_fd);
    if (s->is_mounted)
        (void)vs_sd_notify("STOPPING=1");
}

static void stop(struct supervisor *s)
{
    stop_begin(s);
    s->is_done = s->current.pid == 0;
    s->current.deadline_ns = after_ms(STOP_MS);
    if (s->current.pid != 0) /* A second signal does not wait for the worker. */
        kill(s->current.pid, s->was_signalled ? SIGKILL : SIGTERM);
    s->was_signalled = true;
}

static void on_signal(struct supervisor *s)
{
    struct signalfd_siginfo info;

    while (read(s->signal_fd, &info, sizeof(info)) == sizeof(info)) {
        if (info.ssi_signo == SIGCHLD) {
            supervisor_collect(s);
            supervisor_collect_page(s);
        } else if (info.ssi_signo == SIGHUP) {
            log_file_reopen();
            if (s->current.pid != 0)
                kill(s->current.pid, SIGHUP);
        } else {
            stop(s);
        }
    }
}

/* Only the first worker unmounts by itself. The path may lead to another mount by now. */
static void unmount_if_ours(const struct supervisor *s)
{
    struct mount_identity id;

    if (s->is_mounted && mount_copy_identify(mountpoint(s), &id) &&
        id.device == s->identity.device && strcmp(id.data, s->identity.data) == 0)
        (void)mount_point_detach(mountpoint(s), true); /* The next mount removes a dead one. */
}

/* ---- the end of a worker ---- */

static void start_worker(struct supervisor *s)
{
    struct handover_header *header = handover_header();
    int r = s->current.pid == 0 ? supervisor_spawn(s, s->program_fd, &s->current) : 0;

    s->start_ns = 0;
    if (r < 0) {
        vs_error("mount %s: cannot start a worker: %s -> the mount ends; mount it again",
                 mountpoint(s), vs_err_text(r));
        s->exit_code = 1;
        s->is_done = true;
        return;
    }
    header->worker_number++;
    header->resent_unanswered = 0;
    s->current.deadline_ns = after_ms(START_MS);
    (void)link_send_text(s->current.link, LINK_START, "");
}

/* Decide about the next worker. False: there is none. */
static bool recover(struct supervisor *s, int status)
{
    const struct worker *w = &s->current;
    const struct crash crash = {
        .was_killed = WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL && !w->has_timed_out,
        .was_ready = w->ready_ns != 0,
        .left_resent = handover_header()->resent_unanswered > 0,
        .served_ms = (now_ns() - w->ready_ns) / VS_NS_PER_MS,
    };
    struct crash_decision d = crash_policy_decide(&s->crashes, &crash);
    bool falls_back = (s->is_upgrading && !crash.was_killed) || (d.gives_up && s->previous_fd >= 0);
    const char *result = d.fails_resent ? "restarting it; its requests fail" : "restarting it";
    bool goes_on = false;
    char what[END_TEXT_BYTES];

    describe_end(w, status, what);
    if (d.gives_up && !falls_back)
        result = "the mount ends, because this keeps happening; mount it again";
    else if (crash.was_ready && fuse_wire_resend(s->fuse_fd) < 0)
        result = "the mount ends (surviving a crash needs Linux 6.9); mount it again";
    else
        goes_on = true;
    vs_error("mount %s: the worker %s -> %s", mountpoint(s), what, result);
    if (s->is_upgrading && falls_back)
        note_restart_failure(s, what);
    if (goes_on && falls_back)
        fall_back(s);
    handover_header()->fails_resent = d.fails_resent;
    s->start_ns = now_ns() + (falls_back ? 0 : d.delay_ms) * VS_NS_PER_MS;
    return goes_on;
}

static bool connection_has_ended(const struct supervisor *s)
{
    struct pollfd p = { .fd = s->fuse_fd };

    return poll(&p, 1, 0) == 1 && (p.revents & POLLERR) != 0;
}

static void on_worker_end(struct supervisor *s)
{
    int status = supervisor_reap(s, &s->current);
    bool handed_over = WIFEXITED(status) && WEXITSTATUS(status) == LINK_EXIT_HANDED_OVER;
    bool was_idle = s->is_mounted && (handed_over || s->current.ready_ns == 0);
    char what[END_TEXT_BYTES];

    if (s->is_stopping || !s->is_mounted || connection_has_ended(s)) {
        describe_end(&s->current, status, what);
        if (WIFSIGNALED(status) && s->current.ready_ns != 0)
            vs_error("mount %s: the worker %s while the mount was ending", mountpoint(s), what);
        if (!was_idle)
            s->exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        s->is_done = true;
        return;
    }
    if (s->current.ready_ns != 0)
        handover_header()->ended_ns = now_ns();
    if (handed_over) {
        handover_header()->fails_resent = false;
        s->start_ns = now_ns();
    } else if (!recover(s, status)) {
        s->exit_code = 1;
        s->is_done = true;
        return;
    }
    if (s->next.pid != 0)
        adopt_next(s);
}

/* ---- messages of the current worker ---- */

static void start_guard(struct supervisor *s)
{
    int r = mount_copy_identify(mountpoint(s), &s->identity)
                ? mount_guard_start(&s->guard, mountpoint(s), s->identity.device)
                : -ENOENT;

    if (r < 0)
        vs_info("mount %s: cannot prepare to abort its connection in /sys/fs/fuse/connections: %s "
                "-> after a crash, programs may hang until umount -f",
                mountpoint(s), vs_err_text(r));
}

static void on_mounted(struct supervisor *s)
{
    VS_AUTO_FREE char *page = NULL;
    VS_AUTO_FREE char *greeting = NULL;

    log_file_reopen(); /* The worker may have rotated the log. */
    s->is_mounted = true;
    start_guard(s);
    if (s->is_stopping) {
        supervisor_close_fd(&s->message.fds[0]);
        return;
    }
    s->fuse_fd = s->message.fds[0];
    /* Leave the terminal only now: autofs lets its own process group alone reach a mount point that
     * waits for its mount. */
    if (!s->config.options->fs.foreground)
        setsid();
    supervisor_start_page(s, &page);
    s->listener = restart_socket_listen(&s->identity);
    if (s->listener < 0)
        vs_warn("mount %s: no socket for vstackfs restart: %s -> an upgrade needs a new mount",
                mountpoint(s), vs_err_text(s->listener));
    if (asprintf(&greeting, "%s%s", s->message.data, page != NULL ? page : "") < 0)
        greeting = NULL;
    s->config.mounted(s->config.arg, greeting != NULL ? greeting : "");
    if (s->config.options->fs.foreground)
        (void)vs_sd_notify("READY=1");
    if (mount_watchdog_start(&s->watchdog, mountpoint(s)) < 0)
        vs_warn("mount %s: no thread for its watchdog -> systemd may restart it", mountpoint(s));
}

static void on_replaced(struct supervisor *s)
{
    VS_AUTO_FREE char *page = NULL;

    if ((s->is_upgrading || s->page_retry_ns != 0) && !s->is_stopping) {
        vs_child_end(&s->page);
        supervisor_start_page(s, &page);
    }
    s->is_upgrading = false;
    restart_finish(s, s->restart_failure[0] != '\0' ? s->restart_failure : NULL);
}

static void on_current_message(struct supervisor *s)
{
    struct link_message *m = &s->message;
    enum link_type type = link_receive(s->current.link, m);

    if ((type == LINK_READY || type == LINK_REFUSED) && !s->is_stopping)
        s->current.deadline_ns = 0;
    switch (type) {
    case LINK_KEY:
        if (s->key == NULL && m->len == sizeof(*s->key))
            s->key = crypt_key_new((const struct crypt_key *)m->data);
        explicit_bzero(m->data, m->len);
        break;
    case LINK_READY:
        s->current.ready_ns = now_ns();
        if (s->is_mounted)
            on_replaced(s);
        else
            on_mounted(s);
        break;
    case LINK_FAILED:
        snprintf(s->current.failure, sizeof(s->current.failure), "%.1000s", m->data);
        break;
    case LINK_REFUSED:
        restart_finish(s, m->data);
        break;
    case LINK_STOPPING:
        if (s->is_stopping) /* The worker is alive, and knows whether it must wait for disks. */
            s->current.deadline_ns = after_ms(STOP_MS + STORE_SPIN_UP_MS);
        stop_begin(s);
        break;
    case LINK_CLOSED:
        on_worker_end(s);
        break;
    default:
        break;
    }
}

/* ---- deadlines ---- */

static int64_t earlier(int64_t a_ns, int64_t b_ns)
{
    return a_ns == 0 || (b_ns != 0 && b_ns < a_ns) ? b_ns : a_ns;
}

/* Kill a worker that has missed its deadline. Returns when to call this again, or 0. */
static int64_t enforce(struct worker *w, int64_t deadline_ns)
{
    if (w->pid == 0 || w->has_timed_out || deadline_ns == 0)
        return 0;
    if (deadline_ns > now_ns())
        return deadline_ns;
    w->has_timed_out = true;
    kill(w->pid, SIGKILL);
    return 0;
}

/* Under systemd a worker that hangs is replaced after half of WatchdogSec=, before systemd would
 * kill the whole mount. Returns when to call this again, or 0. */
static int64_t enforce_watchdog(struct supervisor *s)
{
    int64_t limit_ns = vs_watchdog_limit_ns(), asked_ns = s->watchdog.asked_ns;

    if (limit_ns == 0 || !s->is_mounted || s->is_stopping)
        return 0;
    if (s->current.pid == 0 || s->current.ready_ns == 0) /* A start has its own deadline. */
        (void)vs_sd_notify("WATCHDOG=1");
    else if (asked_ns != 0)
        (void)enforce(&s->current,
                      (asked_ns > s->current.ready_ns ? asked_ns : s->current.ready_ns) +
                          vs_timeout_ns(limit_ns / 2));
    return now_ns() + limit_ns / 16;
}

/* Returns when to call this again, or 0. The next worker that is ready tries it, too. */
static int64_t retry_page(struct supervisor *s)
{
    const bool is_serving = s->current.pid != 0 && s->current.ready_ns != 0 && !s->is_stopping;
    VS_AUTO_FREE char *lines = NULL;

    if (!is_serving || s->page_retry_ns == 0)
        return 0;
    if (s->page_retry_ns > now_ns())
        return s->page_retry_ns;
    if (!handover_header()->has_page_error)
        vs_warn("mount %s: the web page has exited -> starting it again", mountpoint(s));
    supervisor_start_page(s, &lines);
    return s->page_retry_ns;
}

/* Do what is due, and return the milliseconds until the next deadline, or -1. */
static int run_timers(struct supervisor *s)
{
    int64_t next_ns;

    if (s->start_ns != 0 && s->start_ns <= now_ns())
        start_worker(s);
    next_ns = earlier(s->start_ns, enforce(&s->current, s->current.deadline_ns));
    next_ns = earlier(next_ns, enforce(&s->next, s->next.deadline_ns));
    next_ns = earlier(next_ns, enforce_watchdog(s));
    next_ns = earlier(next_ns, retry_page(s));
    if (next_ns == 0)
        return -1;
    next_ns = (next_ns - now_ns()) / VS_NS_PER_MS + 1;
    return next_ns < 0 ? 0 : next_ns > INT_MAX ? INT_MAX : (int)next_ns;
}

/* Wait for one event, and handle it. */
static void step(struct supervisor *s)
{
    int timeout_ms = run_timers(s);
    bool may_restart = s->requester < 0 && s->current.pid != 0 && s->current.ready_ns != 0;
    struct pollfd p[] = { { s->signal_fd, POLLIN, 0 },
                          { s->current.link, POLLIN, 0 },
                          { s->next.link, POLLIN, 0 },
                          { may_restart ? s->listener : -1, POLLIN, 0 } };

    if (s->is_done || poll(p, sizeof(p) / sizeof(p[0]), timeout_ms) <= 0)
        return;
    if (p[0].revents != 0)
        on_signal(s);
    else if (p[1].revents != 0)
        on_current_message(s);
    else if (p[2].revents != 0)
        on_next_message(s);
    else
        restart_begin(s);
}

int supervisor_run(struct supervisor *s)
{
    int code;

    while (!s->is_done)
        step(s);
    supervisor_close_fd(&s->listener);
    restart_finish(s, "the mount has ended; see its log, and mount it again");
    supervisor_close_fd(&s->fuse_fd);
    mount_guard_stop(&s->guard); /* first, because the other children may wait for the mount */
    mount_watchdog_stop(&s->watchdog);
    vs_child_end(&s->page); /* before the end of this process, so that the port is free by then */
    /* After a failure the dead mount stays, because media servers forget an empty library. */
    if (s->is_stopping)
        unmount_if_ours(s);
    code = s->exit_code;
    crypt_key_free(s->key);
    free(s);
    return code;
}
