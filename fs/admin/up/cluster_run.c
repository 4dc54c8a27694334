/* cluster_run: starts and ends the processes of a local cluster, whose directory the header
 * shows. */
#include "fs/admin/up/cluster_run.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/os/dir.h"
#include "fs/admin/up/cluster_mounts.h"
#include "fs/admin/up/cluster_new.h"
#include "fs/admin/up/cluster_tls.h"
#include "fs/mount/start/path.h"
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define NODE_PROGRAM "vstack-node"
#define META_PROGRAM "vstack-meta"
#define SETUP_NAME   CLUSTER_NEW_SETUP
#define LOCK_WAIT_MS 10000u
#define POLL_MS      50u
#define READY_MS     60000
/* A new replica first copies all registers, which takes long. */
#define REPLACE_MS   (24 * INT64_C(3600000))
#define PEERS_BYTES  ((size_t)CLUSTER_METAS_MAX * (CLUSTER_ID_BYTES + CLUSTER_URL_BYTES))

static void sleep_ms(unsigned ms)
{
    nanosleep(&(struct timespec){ ms / 1000, ms % 1000 * VS_NS_PER_MS }, NULL);
}

static void below(const struct cluster_run *c, const char *name,
                  char path[CLUSTER_RUN_DIR_BYTES_MAX + 64])
{
    snprintf(path, CLUSTER_RUN_DIR_BYTES_MAX + 64, "%s/%s", c->dir, name);
}

static bool below_exists(const struct cluster_run *c, const char *name)
{
    char path[CLUSTER_RUN_DIR_BYTES_MAX + 64];

    below(c, name, path);
    return access(path, F_OK) == 0;
}

/* ---- opening the directory of a cluster ---- */

static int run_lock(struct cluster_run *c, char *why)
{
    char path[CLUSTER_RUN_DIR_BYTES_MAX + 64];

    below(c, "up.lock", path);
    c->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (c->lock_fd >= 0 && vs_dir_lock(c->lock_fd, LOCK_WAIT_MS) < 0)
        return vs_explain(
            -EBUSY, why,
            "another vstackfs up or down is running in %s; try again when it has finished", c->dir);
    if (c->lock_fd >= 0)
        return 0;
    return vs_explain(-errno, why,
                      "cannot write to %s: %s; run this as the owner of that directory", path,
                      strerror(errno));
}

/* ---- the first start, which makes replicas and stores ---- */

struct cluster_member cluster_run_member(const char *dir, const char *folder, const char *letter,
                                         unsigned n)
{
    struct cluster_member m = { .pid = 0 };

    snprintf(m.id, sizeof(m.id), "%s%u", letter, n);
    snprintf(m.data, sizeof(m.data), "%.190s/%s/%s%u", dir, folder, letter, n);
    return m;
}

static int run_create(struct cluster_run *c, const struct cluster_run_new *fresh, char *why)
{
    uint8_t chance[VS_UUID_CHANCE_BYTES];
    int r;

    vs_rand_system(chance, sizeof(chance));
    c->file.cluster = vs_uuid_make(vs_real_ns(&vs_clock_system), chance);
    c->file.metas_count = fresh->metas;
    for (unsigned i = 0; i < fresh->metas; i++)
        c->file.metas[i] = cluster_run_member(c->dir, "metas", "", i + 1);
    c->file.nodes_count = fresh->nodes;
    for (unsigned i = 0; i < fresh->nodes; i++) {
        c->file.nodes[i] = cluster_run_member(c->dir, "nodes", "n", i + 1);
        snprintf(c->file.nodes[i].domain, sizeof(c->file.nodes[i].domain), "n%u", i + 1);
    }
    r = fresh->metas > 0 ? cluster_new_folders(c->dir, true, why) : 0;
    if (r == 0 && fresh->metas > 0)
        r = cluster_new_begin(c->dir, why);
    if (r == 0 && fresh->tls)
        r = cluster_tls_make(c, why);
    return r == 0 ? cluster_run_save(c, why) : r;
}

void cluster_run_list(struct cluster_run *c)
{
    char log[CLUSTER_PROC_LOG_BYTES];

    c->count = 0;
    for (unsigned i = 0; i < c->file.metas_count; i++) {
        snprintf(log, sizeof(log), "%s/log/meta-%s.log", c->dir, c->file.metas[i].id);
        cluster_proc_init(&c->procs[c->count++], &c->file.metas[i], META_PROGRAM, "replica", log);
    }
    for (unsigned i = 0; i < c->file.nodes_count; i++) {
        snprintf(log, sizeof(log), "%s/log/%s.log", c->dir, c->file.nodes[i].id);
        cluster_proc_init(&c->procs[c->count++], &c->file.nodes[i], NODE_PROGRAM, "node", log);
    }
}

/* Read cluster.json. Returns 1 if there is none and one may be made. Writes nothing. */
static int run_load(struct cluster_run *c, bool may_make, char *why)
{
    int r = cluster_file_read(c->path, &c->file, why);

    if (r != -ENOENT)
        return r;
    if (may_make) {
        r = cluster_new_check(c->dir, why);
        return r < 0 ? r : 1;
    }
    return vs_explain(r, why,
                      "%s does not exist: no cluster was started in this --dir; use the directory "
                      "given to vstackfs up",
                      c->path);
}

/* Check whether DIR was renamed. Then the data of the first node is in DIR, but cluster.json still
 * looks for it in the old place. */
static int check_moved(const struct cluster_run *c, char *why)
{
    const struct cluster_member *m = &c->file.nodes[0];
    char here[CLUSTER_RUN_DIR_BYTES_MAX + CLUSTER_ID_BYTES + 8];
    size_t len = strlen(m->data), n;

    n = (size_t)snprintf(here, sizeof(here), "%s/nodes/%s", c->dir, m->id) - strlen(c->dir);
    if (len <= n || strcmp(m->data + len - n, here + strlen(c->dir)) != 0 ||
        access(m->data, F_OK) == 0 || access(here, F_OK) < 0)
        return 0;
    len -= n;
    vs_why_printf(
        why,
        "%s was moved from %.*s, and cluster.json still refers to that path; move it back, or "
        "run: sed -i 's|%.*s/|%s/|' %s",
        c->dir, (int)len, m->data, (int)len, m->data, c->dir, c->path);
    return -ESTALE;
}

static int run_open(struct cluster_run *c, const struct cluster_run_new *fresh, char *why)
{
    /* This comes first, so that no lock file is made in a wrong directory. */
    int r = run_load(c, fresh != NULL, why);

    if (r >= 0)
        r = run_lock(c, why);
    if (r == 0)
        r = run_load(c, fresh != NULL, why);
    if (r == 1)
        r = run_create(c, fresh, why);
    if (r == 0 && fresh != NULL)
        r = check_moved(c, why);
    if (r == 0 && fresh != NULL)
        r = cluster_new_folders(c->dir, c->file.metas_count > 0, why);
    c->nodes_made = c->file.nodes_count;
    if (r < 0)
        return r;
    cluster_run_list(c);
    return fresh != NULL ? cluster_tls_choose(c, fresh->tls, why) : cluster_tls_load(c, why);
}

static bool is_directory(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

int cluster_run_open(struct cluster_run *c, const char *dir, const struct cluster_run_new *fresh,
                     char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *real = NULL;
    int r = fresh != NULL ? data_path_make(dir) : 0;

    *c = (struct cluster_run){ .lock_fd = -1 };
    real = r == 0 ? realpath(dir, NULL) : NULL;
    if (real == NULL || !is_directory(real)) {
        r = r < 0 ? r : real == NULL ? -errno : -ENOTDIR;
        return vs_explain(r, why, "--dir '%.300s' cannot be %s: %s; %s", dir,
                          fresh != NULL ? "made" : "opened", vs_err_text(r),
                          fresh != NULL ? "choose a writable directory"
                                        : "use the directory given to vstackfs up");
    }
    if (strlen(real) > CLUSTER_RUN_DIR_BYTES_MAX)
        return vs_explain(-ENAMETOOLONG, why, "--dir %.300s... is %zu bytes long; the limit is %d",
                          real, strlen(real), CLUSTER_RUN_DIR_BYTES_MAX);
    snprintf(c->dir, sizeof(c->dir), "%s", real);
    snprintf(c->path, sizeof(c->path), "%s/cluster.json", real);
    r = run_open(c, fresh, why);
    if (r < 0)
        cluster_run_close(c);
    return r;
}

void cluster_run_close(struct cluster_run *c)
{
    if (c->dir[0] == '\0')
        return;
    for (unsigned i = 0; i < c->count; i++)
        cluster_proc_close(&c->procs[i]);
    c->count = 0;
    if (c->lock_fd >= 0)
        close(c->lock_fd);
    c->lock_fd = -1;
    c->dir[0] = '\0';
}

int cluster_run_save(struct cluster_run *c, char why[VS_WHY_BYTES])
{
    return cluster_file_save(c->path, &c->file, why);
}

/* ---- starting the processes ---- */

static bool is_meta(const struct cluster_run *c, unsigned i)
{
    return i < c->file.metas_count;
}

/* Say whether the first start has finished. From then on an empty data directory means a missing
 * disk. */
static bool was_made(const struct cluster_run *c)
{
    return c->file.metas_count > 0 ? !below_exists(c, SETUP_NAME) : below_exists(c, "meta");
}

/* Write "ID=URL,..." for all replicas, or only the URLs. */
static void list_metas(const struct cluster_run *c, bool ids, char text[PEERS_BYTES])
{
    size_t len = 0;

    for (unsigned i = 0; i < c->file.metas_count; i++)
        len +=
            (size_t)snprintf(text + len, PEERS_BYTES - len, "%s%s%s%s", i > 0 ? "," : "",
                             ids ? c->file.metas[i].id : "", ids ? "=" : "", c->file.metas[i].url);
}

/* Start a process, with its certificates if the cluster has them. */
static int start_member(const struct cluster_run *c, struct cluster_proc *p,
                        const char *argv[CLUSTER_PROC_ARGS_MAX], char *why)
{
    char name[CLUSTER_ID_BYTES + 8], folder[CLUSTER_RUN_DIR_BYTES_MAX + 128];
    unsigned argc = 1;
    int r;

    while (argv[argc] != NULL)
        argc++;
    if (c->file.tls[0] == '\0') {
        argv[argc] = "--trust-local-users";
        return cluster_proc_start(p, argv, why);
    }
    snprintf(name, sizeof(name), "%s/%s", strcmp(p->program, META_PROGRAM) == 0 ? "meta" : "node",
             p->member->id);
    r = cluster_tls_member(c, name, folder, why);
    if (r < 0)
        return r;
    argv[argc] = "--tls";
    argv[argc + 1] = folder;
    return cluster_proc_start(p, argv, why);
}

static int node_start(struct cluster_run *c, struct cluster_proc *p, char *why)
{
    const struct cluster_member *m = p->member;
    char cluster[VS_ID_TEXT_BYTES], metas[PEERS_BYTES] = "";
    bool has_store = was_made(c) && p->member - c->file.nodes < (ptrdiff_t)c->nodes_made;
    const char *existing = has_store ? "--existing" : NULL;
    const char *argv[CLUSTER_PROC_ARGS_MAX] = { NULL,
                                                "--id",
                                                m->id,
                                                "--listen",
                                                cluster_proc_listen(p),
                                                "--data",
                                                m->data,
                                                "--domain",
                                                m->domain,
                                                "--cluster",
                                                cluster,
                                                "--metas",
                                                metas,
                                                c->allow_faults ? "--allow-faults" : existing,
                                                c->allow_faults ? existing : NULL };
    unsigned argc = 1;

    while (argv[argc] != NULL)
        argc++;
    if (c->scrub_window != NULL) {
        argv[argc++] = "--scrub-window";
        argv[argc++] = c->scrub_window;
    }
    if (c->scrub_period != NULL) {
        argv[argc++] = "--scrub-period";
        argv[argc++] = c->scrub_period;
    }
    vs_id_to_text(&c->file.cluster, cluster);
    list_metas(c, false, metas);
    return start_member(c, p, argv, why);
}

static int meta_start(struct cluster_run *c, struct cluster_proc *p, char *why)
{
    const struct cluster_member *m = p->member;
    char cluster[VS_ID_TEXT_BYTES], peers[PEERS_BYTES], after[16];
    const char *argv[CLUSTER_PROC_ARGS_MAX] = { NULL,
                                                "--id",
                                                m->id,
                                                "--listen",
                                                cluster_proc_listen(p),
                                                "--data",
                                                m->data,
                                                "--peers",
                                                peers,
                                                "--cluster",
                                                cluster,
                                                m->replaces[0] != '\0' ? "--replace"
                                                : was_made(c)          ? "--existing"
                                                                       : "--new",
                                                m->replaces[0] != '\0' ? m->replaces : NULL };
    unsigned argc = 1;

    vs_id_to_text(&c->file.cluster, cluster);
    list_metas(c, true, peers);
    while (argv[argc] != NULL)
        argc++;
    if (c->repair_after_s > 0) {
        snprintf(after, sizeof(after), "%u", c->repair_after_s);
        argv[argc++] = "--repair-after";
        argv[argc] = after;
    }
    return start_member(c, p, argv, why);
}

/* Choose addresses for the processes that do not run. Replicas know each other's address, and
 * mounts know all: an address may change only while nobody who knows it runs. */
static int settle_addresses(struct cluster_run *c, const bool *runs, char *why)
{
    pid_t mounts[CLUSTER_MOUNTS_MAX];
    bool metas_run = false, mounted = cluster_mounts_all(c->dir, mounts) > 0;
    int r = 0;

    for (unsigned i = 0; i < c->file.metas_count; i++)
        metas_run = metas_run || runs[i];
    for (unsigned i = 0; r == 0 && i < c->count; i++)
        if (!runs[i])
            r = cluster_proc_address(&c->procs[i], !mounted && !(is_meta(c, i) && metas_run), why);
    return r;
}

static bool is_replacement(const struct cluster_run *c, unsigned i)
{
    return is_meta(c, i) && c->file.metas[i].replaces[0] != '\0';
}

static int start_all(struct cluster_run *c, char *why)
{
    bool runs[CLUSTER_METAS_MAX + CLUSTER_NODES_MAX] = { false };
    char program[CLUSTER_PROC_PATH_BYTES];
    int r = 0;

    for (unsigned i = 0; r >= 0 && i < c->count; i++) {
        /* An interrupted `up` left this replica. When it starts again, it continues its copy. */
        if (is_replacement(c, i))
            cluster_procs_end(&c->procs[i], 1, false);
        r = cluster_proc_program(&c->procs[i], program, why);
        if (r == 0)
            r = cluster_proc_runs(&c->procs[i], why);
        runs[i] = r == 1;
    }
    r = r < 0 ? r : settle_addresses(c, runs, why);
    /* Save first: a process at an address that is not written down could not be found again. */
    if (r == 0)
        r = cluster_run_save(c, why);
    for (unsigned i = 0; r == 0 && i < c->count; i++)
        if (!runs[i])
            r = is_meta(c, i) ? meta_start(c, &c->procs[i], why) : node_start(c, &c->procs[i], why);
    /* Save the process numbers, so that the next `up` or `down` finds them even if this one is
     * killed. */
    return r == 0 ? cluster_run_save(c, why) : r;
}

/* ---- replacing a lost replica ---- */

static bool meta_is_gone(const struct cluster_member *m)
{
    char path[CLUSTER_DATA_BYTES + 16];

    snprintf(path, sizeof(path), "%s/acceptor", m->data);
    return access(path, F_OK) < 0 && errno == ENOENT;
}

/* Replace the error from the log of a replica by one that names the command that helps. */
static void explain_gone(const struct cluster_run *c, const struct cluster_member *m, char *why)
{
    unsigned gone = 0, count = c->file.metas_count;

    for (unsigned i = 0; i < count; i++)
        gone += meta_is_gone(&c->file.metas[i]);
    if (gone * 2 < count)
        vs_why_printf(
            why,
            "replica %s has no metadata in %s: is its disk mounted? If it is lost, replace it: "
            "vstackfs up --dir %s --replace-meta %s, or vstackfs recover --dir %s; to continue "
            "without it, add --degraded",
            m->id, m->data, c->dir, m->id, c->dir);
    else
        vs_why_printf(
            why,
            "%u of %u replicas have no metadata (%s): are their disks mounted? If they are "
            "lost, run: vstackfs recover --dir %s",
            gone, count, m->data, c->dir);
}

/* ---- starting all processes together ---- */

static bool enough_up(const struct cluster_run *c, unsigned metas_up, unsigned nodes_up)
{
    return nodes_up > 0 && (c->file.metas_count == 0 || metas_up > c->file.metas_count / 2);
}

static int await_one(struct cluster_run *c, unsigned i, int64_t ms, char *why)
{
    int64_t deadline_ns = vs_now_ns(&vs_clock_system) + ms * VS_NS_PER_MS;

    return c->procs[i].out >= 0 ? cluster_proc_await(&c->procs[i], deadline_ns, why) : 0;
}

int cluster_run_start_last(struct cluster_run *c, char why[VS_WHY_BYTES])
{
    struct cluster_proc *p = &c->procs[c->count - 1];
    int r = cluster_proc_address(p, true, why);

    r = r < 0 ? r : cluster_run_save(c, why);
    r = r < 0 ? r : node_start(c, p, why);
    r = r < 0 ? r : await_one(c, c->count - 1, READY_MS, why);
    return r < 0 ? r : cluster_run_save(c, why);
}

/* Wait for the new replicas. This comes last, because they copy the registers from a majority of
 * the others. */
static int await_replacements(struct cluster_run *c, char *why)
{
    int r = 0;

    for (unsigned i = 0; r == 0 && i < c->file.metas_count; i++) {
        if (!is_replacement(c, i))
            continue;
        r = await_one(c, i, REPLACE_MS, why);
        if (r == 0)
            c->file.metas[i].replaces[0] = '\0';
    }
    return r;
}

int cluster_run_start(struct cluster_run *c, bool degraded, char why[VS_WHY_BYTES])
{
    int64_t end_ns = vs_now_ns(&vs_clock_system) + READY_MS * VS_NS_PER_MS;
    unsigned up[2] = { 0, 0 }; /* how many nodes and how many replicas are up */
    int r = start_all(c, why), failed = 0;
    bool fresh = !was_made(c) && c->file.metas_count > 0;

    for (unsigned i = 0; r == 0 && i < c->count; i++) {
        int64_t left_ms = (end_ns - vs_now_ns(&vs_clock_system)) / VS_NS_PER_MS;
        int e = is_replacement(c, i) ? 0 : await_one(c, i, left_ms, why);

        if (is_replacement(c, i))
            continue;
        if (e < 0) {
            if (is_meta(c, i) && c->file.metas_count > 1 && !fresh &&
                meta_is_gone(c->procs[i].member))
                explain_gone(c, c->procs[i].member, why);
            cluster_procs_end(&c->procs[i], 1, true);
            failed = failed < 0 ? failed : e;
            if (!degraded || fresh)
                r = e;
            else
                fprintf(stderr, "vstackfs: %s\n", why);
        }
        up[is_meta(c, i)] += e == 0;
    }
    if (r == 0 && !enough_up(c, up[1], up[0]))
        r = failed;
    if (r == 0)
        r = await_replacements(c, why);
    if (r == 0 && fresh)
        r = cluster_new_end(c->dir, why);
    return r == 0 ? cluster_run_save(c, why) : r;
}

/* ---- ending the processes ---- */

void cluster_run_resume(struct cluster_run *c)
{
    for (unsigned i = 0; i < c->count; i++)
        (void)cluster_proc_signal(&c->procs[i], SIGCONT); /* it may have ended */
}

int cluster_run_stop(struct cluster_run *c, char why[VS_WHY_BYTES])
{
    unsigned metas = c->file.metas_count;
    unsigned left = cluster_procs_end(c->procs + metas, c->count - metas, false);

    left += cluster_procs_end(c->procs, metas, false);
    if (left > 0) {
        vs_why_printf(why,
                      "%u processes of %s do not exit even after SIGKILL, because a disk is not "
                      "responding; see dmesg",
                      left, c->dir);
        return -EBUSY;
    }
    return cluster_run_save(c, why);
}

void cluster_run_undo(struct cluster_run *c)
{
    char why[VS_WHY_BYTES];
    bool any = false;

    for (unsigned i = 0; i < c->count; i++)
        any = any || c->procs[i].started > 0;
    cluster_procs_end(c->procs, c->count, true);
    if (any)
        /* A failure does no harm: process numbers that are out of date are recognised. */
        (void)cluster_run_save(c, why);
}

/* ---- waiting for mounts to end ---- */

pid_t cluster_run_mount_pid(const struct cluster_run *c, const char *mountpoint)
{
    char name[CLUSTER_MOUNTS_NAME_BYTES];

    if (c->file.metas_count == 0)
        return cluster_mounts_holder(c->dir, ".");
    cluster_mounts_name(mountpoint, name);
    return cluster_mounts_holder(c->dir, name);
}

int cluster_run_mounts_wait(const struct cluster_run *c, unsigned timeout_ms)
{
    pid_t pids[CLUSTER_MOUNTS_MAX];

    for (unsigned ms = 0; cluster_mounts_all(c->dir, pids) > 0; ms += POLL_MS) {
        if (ms >= timeout_ms)
            return -ETIMEDOUT;
        sleep_ms(POLL_MS);
    }
    return 0;
}
