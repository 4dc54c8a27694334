/* Opens or makes the directory of a metadata replica.
 *
 * Happy path: the directory has the metadata of this replica and this cluster, which is opened; or
 * it is empty, and new metadata is made. Failure modes: a sentence says what is wrong with the
 * directory and what to do. Nothing is written to a directory that belongs to another program or
 * cluster. */
#include "meta/daemon/open.h"

#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/os/dir.h"
#include "common/os/free_space.h"
#include "common/os/sd_notify.h"
#include "common/os/thread.h"
#include "meta/daemon/addresses.h"
#include "meta/replica/join.h"
#include "meta/replica/rejoin.h"
#include "meta/replica/replica.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define LOCK_WAIT_MS 10000
#define LOCK_STEP_MS 50
#define READ_THREADS 4

enum dir_state {
    DIR_OTHERS, /* The directory has other files. */
    DIR_EMPTY,  /* The directory has nothing but lost+found. */
    /* The directory has only acceptor/, because the first start may have been interrupted. */
    DIR_BEGUN,
};

/* Return the state of the directory. A negative result means that it cannot be read. */
static int dir_state(const char *path)
{
    static const char *const begun[] = { VS_LOST_AND_FOUND, "acceptor", NULL };
    int r = vs_dir_is_empty(AT_FDCWD, path);

    if (r != 0)
        return r < 0 ? r : DIR_EMPTY;
    r = vs_dir_has_only(AT_FDCWD, path, begun, NULL);
    return r < 0 ? r : r > 0 ? DIR_BEGUN : DIR_OTHERS;
}

/* Existing metadata can start on a full disk, from its reserve. */
static bool has_metadata(const char *dir)
{
    char path[PATH_MAX];

    return snprintf(path, sizeof(path), "%s/namespace", dir) < PATH_MAX && access(path, F_OK) == 0;
}

/* Write the sentence for a replica that has lost acknowledged changes and must not vote any
 * more. */
static void why_forgot(const struct meta_options *o, char *why)
{
    vs_why_printf(
        why,
        "%.200s is behind what it has acknowledged: an old copy, or a disk that lost writes. "
        "It must not vote any more; put the right directory back, or run vstackfs recover%s",
        o->data,
        o->peer_count == 0 ? ""
                           : ", or replace it: vstack-meta --id NEW --replace N --data "
                             "EMPTY_DIRECTORY --listen HOST:PORT --cluster UUID --peers "
                             "ID=URL,...");
}

static void why_open(int err, const struct meta_options *o, char *why)
{
    switch (err) {
    case -ENOSPC:
        vs_why_printf(
            why,
            "the disk of %.200s is full: metadata needs %d MiB to start; free some space there",
            o->data, FREE_SPACE_START_MIB);
        break;
    case -EROFS:
        vs_why_printf(
            why,
            "%.200s is on a read-only file system; remount it read-write, or give another --data",
            o->data);
        break;
    case -EAGAIN:
        vs_why_printf(why, "another process uses %.200s; stop it first, or give another --data",
                      o->data);
        break;
    case -ENOENT:
        vs_why_printf(
            why,
            "%.200s is not empty and holds no metadata; mount the disk that belongs there. If its "
            "metadata is lost, run vstackfs recover; for a new replica, give an empty directory",
            o->data);
        break;
    case -ESTALE:
        vs_why_printf(
            why,
            "the metadata in %.200s does not belong to replica %u of cluster %.32s; mount "
            "the right disk, or check --id and --cluster",
            o->data, (unsigned)o->id, o->cluster);
        break;
    case -EDOM:
        vs_why_printf(
            why,
            "%.200s was created for another number of replicas than the %u on this command "
            "line; start it with its original --peers. To add two replicas, name them in "
            "--peers, omit --new, and start them with --join",
            o->data, o->peer_count + 1);
        break;
    case -VS_ENEWER:
        vs_why_printf(why, "%.200s was written by a newer version of V-Stack; use that version",
                      o->data);
        break;
    case -VS_EFORGOT:
        why_forgot(o, why);
        break;
    default:
        vs_why_printf(
            why,
            "cannot open the metadata in %.200s: %s; if the error persists, run vstackfs recover",
            o->data, vs_err_text(err));
    }
}

/* An epoch was opened without this replica: start the process again, which then copies the state of
 * the others. */
static void left_behind(void *arg)
{
    struct meta_server *m = arg;

    atomic_store(&m->must_rejoin, true);
    kill(getpid(), SIGHUP);
}

/* Open one of several replicas. All replicas make the same first entry, because they get the same
 * uuid of the cluster, which also has the time of its creation. */
static int open_member(struct meta_server *m, const struct meta_options *o, bool create)
{
    struct meta_replica_config config = {
        .dir = m->dir.path,
        .create = create,
        .root_uid = getuid(),
        .root_gid = getgid(),
        .pid = (uint16_t)o->id,
        .member_count = m->peers.members,
        .may_grow = !o->is_new,
        .read_threads = READ_THREADS,
        .reclaim_ms = META_REPLICA_RECLAIM_MS,
        .clock = &vs_clock_system,
        .link = replica_http_link(m->peers.http),
        .count = &m->peers.count,
        .must_reopen = left_behind,
        .arg = m,
    };
    struct meta_replica *replica;
    int r;

    if (vs_id_from_text(o->cluster, &config.cluster) < 0)
        /* The options were checked before, so this does not happen. */
        return -EINVAL;
    (void)vs_uuid_born_ns(&config.cluster, &config.born_ns); /* If this fails, the time stays 0. */
    for (unsigned i = 0; i < m->peers.members; i++)
        config.members[i] = m->peers.member[i];
    r = meta_replica_open(&replica, &config);
    if (r < 0)
        return r;
    m->meta = meta_replica_client(replica);
    meta_peers_ready(&m->peers, replica, &m->meta->cluster);
    return 0;
}

static int open_alone(struct meta_server *m, const struct meta_options *o, bool create)
{
    struct meta_replica_config config = {
        .dir = m->dir.path,
        .create = create,
        .pid = (uint16_t)o->id,
        .root_uid = getuid(),
        .root_gid = getgid(),
        .read_threads = READ_THREADS,
        .reclaim_ms = META_REPLICA_RECLAIM_MS,
        .clock = &vs_clock_system,
    };
    int r;

    if (vs_id_from_text(o->cluster, &config.cluster) < 0)
        vs_rand_system(&config.cluster, sizeof(config.cluster));
    r = meta_replica_alone(&m->meta, &config);
    if (r == 0)
        meta_peers_ready(&m->peers, NULL, &m->meta->cluster);
    return r;
}

/* Open the metadata, and wait if an earlier process is still closing it. */
static int open_waiting(struct meta_server *m, const struct meta_options *o, bool create)
{
    struct timespec step = { 0, LOCK_STEP_MS * VS_NS_PER_MS };
    int r;

    for (unsigned ms = 0;; ms += LOCK_STEP_MS) {
        r = m->peers.members > 1 ? open_member(m, o, create) : open_alone(m, o, create);
        if (r != -EAGAIN || ms >= LOCK_WAIT_MS)
            return r;
        nanosleep(&step, NULL);
    }
}

/* Check that the metadata belongs to this replica and to the cluster that the options name. */
static int check_owner(const struct meta_client *meta, const struct meta_options *o, char *why)
{
    char uuid[VS_ID_TEXT_BYTES];
    struct vs_id said;

    if (meta->pid != o->id) {
        vs_why_printf(
            why,
            "%.200s is the directory of replica %u, not of %u; mount the right disk, or start "
            "it with --id %u",
            o->data, meta->pid, (unsigned)o->id, meta->pid);
        return -ESTALE;
    }
    if (vs_id_from_text(o->cluster, &said) < 0 || vs_id_cmp(&said, &meta->cluster) == 0)
        return 0;
    vs_id_to_text(&meta->cluster, uuid);
    vs_why_printf(
        why, "the metadata in %.200s belongs to cluster %s, not to %.32s; mount the right disk",
        o->data, uuid, o->cluster);
    return -ESTALE;
}

/* Copying a large library takes longer than systemd waits for a start. */
static void extend_start_timeout(void *arg, const char *step)
{
    (void)arg;
    if (strstr(step, "registers") != NULL) /* the first step of either kind of copy */
        (void)vs_sd_notify("EXTEND_TIMEOUT_USEC=86400000000"); /* one day */
}

struct join_call {
    int (*how)(const struct meta_join_config *config);
    const struct meta_join_config *config;
    int result;
};

static void *join_run(void *arg)
{
    struct join_call *call = arg;

    call->result = call->how(call->config);
    return NULL;
}

/* A join may take long, so a signal ends the process at once. The next start continues. The join
 * has its own thread, with all signals blocked, because RocksDB's threads inherit its signal mask
 * and outlive it: they would later take a SIGTERM that must stop the replica cleanly. */
static int join_interruptibly(struct join_call *call)
{
    sigset_t ends, before;
    pthread_t thread;
    const int r = vs_thread_start(&thread, join_run, call);

    if (r < 0)
        return r;
    sigemptyset(&ends);
    sigaddset(&ends, SIGTERM);
    sigaddset(&ends, SIGINT);
    pthread_sigmask(SIG_UNBLOCK, &ends, &before);
    pthread_join(thread, NULL);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return call->result;
}

/* Do what must be done before the directory is opened: replace a lost replica (meta_join), or copy
 * the state of an epoch that was opened without this replica (meta_rejoin). */
static int join(struct meta_server *m, const struct meta_options *o,
                int (*how)(const struct meta_join_config *config))
{
    static const _Atomic int go_on;
    struct meta_join_config config = { .dir = m->dir.path,
                                       .pid = (uint16_t)o->id,
                                       .lost = (uint16_t)o->replace,
                                       .is_joining = o->join,
                                       .url = o->url,
                                       .peer_count = o->peer_count,
                                       .link = replica_http_link(m->peers.http),
                                       .clock = &vs_clock_system,
                                       .step = extend_start_timeout,
                                       .is_stopping = &go_on };

    if (vs_id_from_text(o->cluster, &config.cluster) < 0)
        return -EINVAL;
    for (unsigned i = 0; i < o->peer_count; i++) {
        config.peer[i].pid = o->peer[i].id;
        snprintf(config.peer[i].url, sizeof(config.peer[i].url), "%s", o->peer[i].url);
    }
    return join_interruptibly(&(struct join_call){ .how = how, .config = &config });
}

static void why_join(int err, const struct meta_options *o, char *why)
{
    unsigned lost = (unsigned)o->replace, id = (unsigned)o->id;

    if (o->join && err != -VS_EFORGOT) {
        vs_why_printf(why, "replica %u cannot join in %.200s: %s", id, o->data,
                      err == -EINVAL
                          ? "--peers must name all current replicas, and two new ones with "
                            "the highest ids; GET /health on a replica lists the members"
                      : err == -EEXIST ? "it holds other metadata; give an empty directory"
                                       : vs_err_text(err));
        return;
    }
    switch (err) {
    case -VS_EFORGOT:
        vs_why_printf(
            why,
            "replica %u was a member before, so its id cannot be used with an empty directory; "
            "give an id that was never used: --id NEW --replace %u",
            id, id);
        break;
    case -ENOENT:
        vs_why_printf(why,
                      "replica %u is not a member of this cluster; GET /health on another replica "
                      "lists the members",
                      lost);
        break;
    case -EEXIST:
        vs_why_printf(why,
                      "%.200s holds other metadata; give an empty directory to replace replica %u",
                      o->data, lost);
        break;
    default:
        vs_why_printf(why, "cannot replace replica %u in %.200s: %s", lost, o->data,
                      vs_err_text(err));
    }
}

/* Say whether new metadata may be made. If one of several replicas has an empty directory, it may
 * have lost its promises, so a user must confirm this with --new. */
static bool may_make(const struct meta_options *o)
{
    return !o->existing && (o->peer_count == 0 || o->is_new);
}

/* Pin the directory, and create it if it may get new metadata. Returns its state, or a negative
 * errno. */
static int dir_pin(struct meta_server *m, const struct meta_options *o)
{
    bool may_create = may_make(o) || ((o->replace != 0 || o->join) && !o->existing);
    int r = may_create ? pinned_dir_make(&m->dir, o->data) : pinned_dir_open(&m->dir, o->data);

    if (r == 0)
        r = free_space_check(m->dir.path);
    if (r == -ENOSPC && has_metadata(m->dir.path))
        r = 0;
    return r < 0 ? r : dir_state(m->dir.path);
}

/* Open the metadata, or make it if there is none. */
static int open_or_make(struct meta_server *m, const struct meta_options *o, int state)
{
    int r = state == DIR_EMPTY ? -ENOENT : open_waiting(m, o, false);

    return r != -ENOENT || state == DIR_OTHERS || !may_make(o) ? r : open_waiting(m, o, true);
}

void meta_close(struct meta_server *m)
{
    addresses_close(m->peers.addresses);
    m->peers.addresses = NULL;
    meta_client_stop(m->meta);
    m->meta = NULL;
    meta_peers_end(&m->peers);
    pinned_dir_close(&m->dir);
}

int meta_open(struct meta_server *m, const struct meta_options *o, char why[VS_WHY_BYTES])
{
    int state, r;

    *m = (struct meta_server){ .id = (unsigned)o->id };
    snprintf(m->data, sizeof(m->data), "%s", o->data);
    r = state = dir_pin(m, o);
    if (state == DIR_EMPTY && o->existing)
        r = -ENOENT;
    if (r >= 0)
        r = meta_peers_begin(&m->peers, o);
    if (r == 0)
        r = addresses_open(&m->peers.addresses, o, m->dir.path, m->peers.http);
    if (r == 0 && (o->replace != 0 || o->join)) {
        r = join(m, o, meta_join);
        if (r < 0) {
            why_join(r, o, why);
            meta_close(m);
            return r;
        }
        state = DIR_OTHERS;
    }
    if (r == 0 && m->peers.members > 1)
        r = join(m, o, meta_rejoin);
    if (r == 0)
        r = open_or_make(m, o, state);
    if (r == 0)
        r = check_owner(m->meta, o, why);
    else if (r == -ENOENT && o->peer_count > 0 && state != DIR_OTHERS && !may_make(o))
        vs_why_printf(
            why,
            "%.200s has no metadata, but should hold replica %u; is its disk mounted? If it "
            "is lost, replace it under an unused id: --id NEW --replace %u. If most "
            "replicas are lost, run vstackfs recover. Use --new only to create the cluster",
            o->data, m->id, m->id);
    else if (r == -ENOENT && o->existing)
        vs_why_printf(why,
                      "%.200s has no metadata, but should hold replica %u; is its disk mounted? If "
                      "it is lost, run vstackfs recover",
                      o->data, m->id);
    else if (r == -ENOENT && state != DIR_OTHERS)
        vs_why_printf(
            why, "cannot create the directory %.200s; create its parent, or give another --data",
            o->data);
    else
        why_open(r, o, why);
    if (r == 0 && (r = addresses_start(m->peers.addresses, &m->peers, &m->meta->cluster)) < 0)
        why_open(r, o, why);
    if (r < 0)
        meta_close(m);
    return r;
}
