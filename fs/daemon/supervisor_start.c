/* supervisor_start: starts and collects the child processes of the supervisor. */
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "common/os/child.h"
#include "common/os/text_file.h"
#include "fs/daemon/path_memo.h"
#include "fs/daemon/supervisor_state.h"
#include "fs/mount/inode/handover.h"
#include "fs/web/process/web.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>

#define FD_PATH_BYTES  32
#define STAT_BYTES_MAX 4096
#define REAP_WAIT_MS   100
#define REAP_KILL_MS   10000
#define PAGE_RETRY_NS  (10 * VS_NS_PER_S)

void supervisor_close_fd(int *fd)
{
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

/* ---- the first worker ---- */

void supervisor_bind_worker(int link)
{
    struct ucred peer = { .pid = 0 };
    socklen_t len = sizeof(peer);

    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    (void)prctl(PR_SET_NAME, LINK_WORKER_NAME);
    /* The supervisor may have died before that. */
    if (getsockopt(link, SOL_SOCKET, SO_PEERCRED, &peer, &len) < 0 || peer.pid != getppid())
        _exit(1);
}

static int supervisor_init(struct supervisor *s, const struct supervisor_config *config)
{
    sigset_t signals;

    s->config = *config;
    s->fuse_fd = s->listener = s->previous_fd = s->next_fd = s->requester = s->next.link = -1;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGHUP);
    sigaddset(&signals, SIGCHLD);
    signal(SIGCHLD, SIG_DFL); /* If it is ignored, exit codes are discarded. */
    sigprocmask(SIG_BLOCK, &signals, &s->mask_before);
    s->signal_fd = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
    s->program_fd = open("/proc/self/exe", O_PATH | O_CLOEXEC);
    if (s->signal_fd < 0 || s->program_fd < 0 ||
        readlink("/proc/self/exe", s->installed, sizeof(s->installed) - 1) < 0)
        return -errno;
    s->handover_fd = handover_create();
    return s->handover_fd < 0 ? s->handover_fd : 0;
}

int supervisor_fork(struct supervisor **ret, const struct supervisor_config *config)
{
    VS_AUTO_FREE struct supervisor *s = calloc(1, sizeof(*s));
    int link, r = s != NULL ? supervisor_init(s, config) : -ENOMEM;

    if (r < 0)
        return r;
    fflush(NULL);
    s->current.pid = vs_child_fork(SOCK_SEQPACKET, &link);
    if (s->current.pid < 0)
        return s->current.pid;
    if (s->current.pid > 0) {
        s->current.link = link;
        *ret = vs_take(&s);
        return 0;
    }
    close(s->signal_fd);
    close(s->program_fd);
    supervisor_bind_worker(link);
    sigprocmask(SIG_SETMASK, &s->mask_before, NULL);
    *ret = NULL;
    return link;
}

/* ---- later workers ---- */

static int execute(struct supervisor *s, int program_fd, int link, pid_t *ret)
{
    VS_AUTO_FREE char **argv = calloc((size_t)s->config.argc + 4, sizeof(char *));
    char path[FD_PATH_BYTES], link_text[16];
    sigset_t mask = s->mask_before;
    const struct vs_spawn spawn = { .program = path,
                                    .argv = (const char *const *)argv,
                                    .env = environ,
                                    .fds = { { link, link } },
                                    .fd_count = 1,
                                    .blocked = &mask,
                                    .inherits_fds = true };

    if (argv == NULL)
        return -ENOMEM;
    snprintf(path, sizeof(path), "/proc/self/fd/%d", program_fd);
    snprintf(link_text, sizeof(link_text), "%d", link);
    argv[0] = s->installed;
    argv[1] = LINK_WORKER_WORD;
    argv[2] = link_text;
    memcpy(argv + 3, s->config.argv, (size_t)s->config.argc * sizeof(char *));
    sigaddset(&mask, SIGHUP); /* until it has a handler */
    return vs_child_spawn(&spawn, ret);
}

int supervisor_spawn(struct supervisor *s, int program_fd, struct worker *ret)
{
    const struct data_dir *data = s->config.data;
    const int fds[] = { [LINK_FD_FUSE] = s->fuse_fd,
                        [LINK_FD_HANDOVER] = s->handover_fd,
                        [LINK_FD_DATA] = data->data.fd,
                        [LINK_FD_LOCK] = data->lock_fd };
    size_t len;
    const char *paths = path_memo_export(&len);
    pid_t pid = 0;
    int pair[2], r;

    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
        return -errno;
    r = link_send(pair[0], LINK_SETUP, paths, len, fds,
                  data->lock_fd >= 0 ? LINK_FDS_MAX : LINK_FD_LOCK);
    if (r == 0)
        r = link_send(pair[0], LINK_KEY, s->key, s->key != NULL ? sizeof(*s->key) : 0, NULL, 0);
    if (r == 0)
        r = execute(s, program_fd, pair[1], &pid);
    close(pair[1]);
    if (r < 0)
        close(pair[0]);
    else
        *ret = (struct worker){ .pid = pid, .link = pair[0] };
    return r;
}

/* Say whether the main thread of a process has ended, and return its wait status. */
static bool is_zombie(pid_t pid, int *ret_status)
{
    VS_AUTO_FREE char *text = NULL;
    char path[FD_PATH_BYTES], *name_end;
    size_t len;

    snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
    if (text_file_load(path, STAT_BYTES_MAX, &text, &len) < 0)
        return true;
    name_end = strrchr(text, ')');
    if (name_end == NULL || strncmp(name_end, ") Z ", 4) != 0)
        return false;
    *ret_status = (int)strtol(strrchr(text, ' '), NULL, 10); /* proc(5): exit_code */
    return true;
}

int supervisor_reap(struct supervisor *s, struct worker *w)
{
    int status = SIGKILL;

    supervisor_close_fd(&w->link);
    /* The link is closed a moment before the process ends. But a thread that waits for the next
     * worker (fs/mount/fuse/ops.c) keeps it from being collected until then. */
    for (unsigned ms = 0; waitpid(w->pid, &status, WNOHANG) == 0; ms++) {
        if (ms >= REAP_KILL_MS)
            kill(w->pid, SIGKILL);
        if ((ms >= REAP_WAIT_MS && is_zombie(w->pid, &status)) || ms > REAP_KILL_MS) {
            s->uncollected[s->uncollected_count++ % UNCOLLECTED_MAX] = w->pid;
            break;
        }
        usleep(1000);
    }
    w->pid = 0;
    return status;
}

void supervisor_collect(struct supervisor *s)
{
    for (unsigned n = 0; n < UNCOLLECTED_MAX; n++)
        if (s->uncollected[n] != 0 && waitpid(s->uncollected[n], NULL, WNOHANG) != 0)
            s->uncollected[n] = 0;
}

/* ---- the web page ---- */

void supervisor_collect_page(struct supervisor *s)
{
    siginfo_t info = { .si_pid = 0 };

    if (s->page.pid == 0 ||
        waitid(P_PID, (id_t)s->page.pid, &info, WEXITED | WNOHANG | WNOWAIT) < 0)
        return;
    if (info.si_pid == 0)
        return;
    vs_child_end(&s->page);
    s->page_retry_ns = vs_now_ns(&vs_clock_system) + PAGE_RETRY_NS;
}

static void note_page_failure(struct supervisor *s, const char *why, char **ret_lines)
{
    struct handover_header *header = handover_header();
    const bool is_known =
        header->has_page_error && strncmp(header->page_error, why, HANDOVER_ERROR_BYTES - 1) == 0;

    s->page_retry_ns = vs_now_ns(&vs_clock_system) + PAGE_RETRY_NS;
    if (is_known)
        return;
    header->has_page_error = false;
    snprintf(header->page_error, HANDOVER_ERROR_BYTES, "%.*s", HANDOVER_ERROR_BYTES - 1, why);
    header->has_page_error = true;
    vs_error("mount %s: %s -> no web page; retrying", s->config.options->fs.mountpoint, why);
    if (asprintf(ret_lines, "V-Stack: the library is mounted without its web page: %s\n", why) < 0)
        *ret_lines = NULL;
}

void supervisor_start_page(struct supervisor *s, char **ret_lines)
{
    const struct mount_options *o = s->config.options;
    char usual[USERS_PATH_BYTES], program[FD_PATH_BYTES], why[VS_WHY_BYTES];
    VS_AUTO_FREE char *listen = NULL;
    struct web_config config = { .mountpoint = o->fs.mountpoint,
                                 .listen = o->web,
                                 .beyond_loopback = o->insecure_lan,
                                 .users_file = o->web_users != NULL ? o->web_users : usual,
                                 .always_sign_in = o->web_users != NULL,
                                 .manages = o->web_manage,
                                 .hosts = o->web_hosts,
                                 .tls = o->web_tls };
    int host_len;

    *ret_lines = NULL;
    if (o->web == NULL || o->web[0] == '\0')
        return;
    host_len = strrchr(o->web, ':') != NULL ? (int)(strrchr(o->web, ':') - o->web) : 0;
    if (s->page_port != 0 && asprintf(&listen, "%.*s:%u", host_len, o->web, s->page_port) >= 0)
        config.listen = listen; /* The option may name port 0. */
    users_default_path(usual);
    snprintf(program, sizeof(program), "/proc/self/fd/%d", s->program_fd);
    if (web_child_start(&s->page, program, &config, &s->page_port, why) < 0) {
        note_page_failure(s, why, ret_lines);
        return;
    }
    s->page_retry_ns = 0;
    handover_header()->has_page_error = false;
    if (why[0] != '\0')
        vs_warn("mount %s: %s", config.mountpoint, why);
    if (asprintf(ret_lines, "V-Stack: the web page is at http%s://%.*s:%u/\n%s%s",
                 config.tls != NULL ? "s" : "", host_len, o->web, s->page_port, why,
                 why[0] != '\0' ? "\n" : "") < 0)
        *ret_lines = NULL;
}
