/* worker: serves, and talks to the supervisor on a thread of its own.
 *
 * Failure: a later worker that cannot start reports why, and exits without a stop, which would
 * close files that are still open in the kernel. */
#include "fs/daemon/worker.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/base/version.h"
#include "common/http/cluster_format.h"
#include "common/os/conf.h"
#include "common/os/log_file.h"
#include "common/os/log_queue.h"
#include "common/os/memory_size.h"
#include "common/os/thread.h"
#include "fs/admin/support/command.h"
#include "fs/daemon/link.h"
#include "fs/daemon/machine_keeper.h"
#include "fs/daemon/path_memo.h"
#include "fs/daemon/renumber.h"
#include "fs/daemon/supervisor.h"
#include "fs/mount/fuse/loop.h"
#include "fs/mount/fuse/ops.h"
#include "fs/mount/fuse/takeover.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/report/alert_check.h"
#include "fs/mount/report/history.h"
#include "fs/mount/report/status.h"
#include "fs/mount/start/disk.h"
#include "fs/mount/start/vsfs_start.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include <fcntl.h>
#include <limits.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>

#define MOUNT_FILES_MAX         65536
#define MOUNT_MALLOC_MMAP_TIGHT (128 << 10) /* M_MMAP_THRESHOLD if memory is tight */
#define MOUNT_MALLOC_ARENAS     8
#define MOUNT_MALLOC_TOP        (64u << 20)

void worker_set_limits(void)
{
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max < MOUNT_FILES_MAX ? files.rlim_max : MOUNT_FILES_MAX;
        setrlimit(RLIMIT_NOFILE, &files);
    }
    signal(SIGPIPE, SIG_IGN);
    /* Reuse the memory of chunk buffers instead of mapping new pages each time. */
    mallopt(M_MMAP_THRESHOLD, memory_is_tight() ? MOUNT_MALLOC_MMAP_TIGHT : 32 << 20);
    if (!memory_is_ample()) /* Each arena keeps the memory that its threads have freed. */
        mallopt(M_ARENA_MAX, (int)memory_scale(MOUNT_MALLOC_ARENAS, 1));
    mallopt(M_TRIM_THRESHOLD, (int)memory_scale(MOUNT_MALLOC_TOP, 0));
    umask(0077);
}

/* ---- serving ---- */

struct listener {
    struct vsfs *fs;
    int link;
    struct link_message message;
};

static void *listen_to_supervisor(void *arg)
{
    struct listener *l = arg;
    enum link_type type;

    while ((type = link_receive(l->link, &l->message)) != LINK_CLOSED) {
        const char *obstacle = type == LINK_HAND_OVER ? fuse_takeover_prepare(l->fs) : "unknown";

        if (obstacle == NULL)
            _exit(LINK_EXIT_HANDED_OVER);
        (void)link_send_text(l->link, LINK_REFUSED, obstacle);
    }
    return NULL;
}

/* Requests in progress, the metadata log and the close would each wake their disks in turn. */
static void begin_stop(void *arg)
{
    struct listener *l = arg;

    (void)link_send_text(l->link, LINK_STOPPING, "");
    data_disks_wake(l->fs);
}

int worker_serve(struct vsfs *fs, int link, const char *greeting)
{
    static struct listener listener;
    bool is_first = !handover_is_takeover(), is_listening;
    int fd = fuse_ops_fd(fs), r = 0;
    struct machine_keeper keeper;
    pthread_t thread;

    renumber_translate_trash(fs);
    listener.fs = fs;
    listener.link = link;
    is_listening = vs_thread_start(&thread, listen_to_supervisor, &listener) == 0;
    if (is_first && fs->key != NULL)
        r = link_send(link, LINK_KEY, fs->key, sizeof(*fs->key), NULL, 0);
    if (r == 0 && is_listening)
        r = link_send(link, LINK_READY, greeting, strlen(greeting), &fd, is_first);
    if (r < 0 || !is_listening) {
        vs_error("mount %s: cannot communicate with its supervisor -> exiting", fs->opt.mountpoint);
        _exit(1);
    }
    if (alerts_start(fs->alerts, alert_check_mount, fs) < 0)
        vs_error("mount %s: cannot start the threads for alerts -> none will be sent",
                 fs->opt.mountpoint);
    if (!alerts_have_receiver(fs->alerts))
        trash_keeper_note_no_receiver(fs->trash);
    if (history_start(fs) < 0)
        vs_warn("mount %s: no thread for the history of metrics -> charts stay empty",
                fs->opt.mountpoint);
    machine_keeper_start(&keeper, fs);
    r = fuse_loop_run(fs, begin_stop, &listener);
    shutdown(link, SHUT_RD);
    pthread_join(thread, NULL);
    fuse_ops_unmount(fs);
    machine_keeper_stop(&keeper);
    history_stop();
    alerts_stop(fs->alerts);
    return r < 0 ? 1 : 0;
}

/* ---- a worker that follows another one ---- */

struct successor {
    int link, fds[LINK_FDS_MAX];
    struct mount_options options;
    struct vsfs fs;
    struct data_dir data;
    char why[VS_WHY_BYTES];
    struct link_message message;
};

/* All members of a cluster change their format together. A format may also need what the kernel
 * negotiates only for a new mount, such as shared locks. */
static int check_cluster_format(struct successor *w)
{
    if (w->options.fs.cluster_file == NULL || handover_header()->cluster_format == CLUSTER_FORMAT)
        return 0;
    return vs_explain(-VS_EOTHER_FORMAT, w->why,
                      "it has another cluster format; install it on every machine, restart all "
                      "replicas and nodes, and then unmount and mount again");
}

/* Do all that is possible while the previous worker still serves. */
static int successor_prepare(struct successor *w, int argc, char **argv)
{
    struct link_message *m = &w->message;
    int r;

    if (link_receive(w->link, m) != LINK_SETUP)
        return -EPROTO;
    memcpy(w->fds, m->fds, sizeof(w->fds));
    path_memo_import(m->data, m->len);
    if (link_receive(w->link, m) != LINK_KEY)
        return -EPROTO;
    if (m->len == sizeof(*w->fs.key))
        w->fs.key = crypt_key_new((const struct crypt_key *)m->data);
    explicit_bzero(m->data, m->len);
    if (m->len > 0 && w->fs.key == NULL)
        return -ENOMEM;
    r = handover_attach(w->fds[LINK_FD_HANDOVER]);
    if (r == -EPROTO)
        snprintf(w->why, sizeof(w->why), "release %s needs a new mount", vs_version());
    if (r == 0)
        r = mount_options_parse(&w->options, argc, argv, w->why);
    if (r == 0)
        r = check_cluster_format(w);
    w->options.key.may_ask = false;
    w->fs.opt = w->options.fs;
    w->fs.opt.existing = true;
    w->fs.clock = &vs_clock_system;
    return r;
}

static int successor_start(struct successor *w)
{
    sigset_t hangup;
    int r = handover_load();

    log_file_find();
    log_file_on_hangup();
    sigemptyset(&hangup);
    sigaddset(&hangup, SIGHUP);
    sigprocmask(SIG_UNBLOCK, &hangup, NULL);
    if (alerts_new(&w->fs.alerts, &w->options.alerts, w->why) < 0)
        vs_error("mount %s: %s -> no alerts will be sent", w->fs.opt.mountpoint, w->why);
    w->why[0] = '\0';
    if (r == 0)
        r = data_dir_inherit(&w->data, &w->fs, w->fds[LINK_FD_DATA], w->fds[LINK_FD_LOCK], w->why);
    if (r == 0)
        r = vsfs_start_locked(&w->fs, &w->data, w->why);
    if (r == 0) /* The last worker may have been of an earlier release. */
        trash_keeper_init_library(&w->fs);
    return r < 0 ? r : fuse_ops_take_over(&w->fs, w->fds[LINK_FD_FUSE]);
}

int worker_main(int argc, char **argv)
{
    static struct successor w;
    struct alerts *alerts;
    uint64_t link;
    int r;

    if (argc < 1 || vs_conf_number(argv[0], 0, INT_MAX, &link) < 0 ||
        fcntl((int)link, F_SETFD, FD_CLOEXEC) < 0)
        return cli_fail(LINK_WORKER_WORD " is only for the supervisor of a mount");
    w.link = (int)link;
    supervisor_bind_worker(w.link);
    worker_set_limits();
    r = successor_prepare(&w, argc - 1, argv + 1);
    if (r == 0)
        r = link_send_text(w.link, LINK_PREPARED, "");
    if (r == 0)
        r = link_receive(w.link, &w.message) == LINK_START ? successor_start(&w) : -EPROTO;
    if (r < 0) {
        (void)link_send_text(w.link, LINK_FAILED, w.why[0] != '\0' ? w.why : vs_err_text(r));
        _exit(1);
    }
    (void)log_queue_start(); /* Without it lines are written directly. */
    vs_info("mount %s: worker %d (%s) has taken over after %lld ms", w.fs.opt.mountpoint,
            (int)getpid(), vs_version(),
            (long long)((vs_now_ns(w.fs.clock) - handover_header()->ended_ns) / VS_NS_PER_MS));
    alerts = w.fs.alerts;
    r = worker_serve(&w.fs, w.link, "");
    vsfs_stop(&w.fs, &w.data);
    vs_info("mount %s: stopped", w.fs.opt.mountpoint);
    alerts_free(alerts);
    return r;
}
