/* dir: locks, opens and closes a data directory. */
#include "fs/mount/start/dir.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/foreign/foreign_file.h"
#include "common/os/dir.h"
#include "common/os/free_space.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/point/mount_point.h"
#include "fs/mount/point/mount_unit.h"
#include "fs/mount/start/cluster.h"
#include "fs/mount/start/disk.h"
#include "fs/mount/start/key.h"
#include "fs/mount/start/metas.h"
#include "fs/mount/start/new_disk.h"
#include "fs/mount/start/path.h"
#include "fs/mount/start/setup.h"
#include "fs/mount/start/store.h"
#include "meta/model/placement.h"
#include "meta/replica/replica.h"
#include "node/directory/node_dir.h"
#include "node/s3/place.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define STORES_WAIT_NS (10 * VS_NS_PER_S)
#define STAGING_NAME   "staging"
#define CLUSTER_NAME   "cluster.json"

void data_dir_explain(const char *dir, int err, char why[VS_WHY_BYTES])
{
    const char *advice = "give another one with --data DIR";

    if (err == -EROFS)
        advice =
            "make its file system writable (mount -o remount,rw), or read its library with -o ro";
    else if (err == -ENOSPC)
        advice = "free some space on its disk, or give another --data";
    else if (err == -EACCES || err == -EPERM)
        advice = "give --data a writable directory";
    vs_why_printf(why, "the data directory %s cannot be used: %s; %s", dir, vs_err_text(err),
                  advice);
}

/* ---- the lock of the directory ---- */

/* Open DATA/lock. With -o ro a read-only file system is accepted, and sets fs->is_viewer. Returns 0
 * also if such a directory has no lock. */
static int data_open_lock(struct data_dir *d, struct vsfs *fs)
{
    d->lock_fd = openat(d->data.fd, "lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (d->lock_fd >= 0 && (faccessat(d->data.fd, "meta", W_OK, 0) == 0 || errno != EROFS))
        return 0;
    if (errno != EROFS || !fs->opt.read_only)
        return -errno;
    fs->is_viewer = true;
    if (d->lock_fd < 0)
        d->lock_fd = openat(d->data.fd, "lock", O_RDONLY | O_CLOEXEC);
    return d->lock_fd >= 0 || errno == ENOENT ? 0 : -errno;
}

static int data_lock(struct data_dir *d, struct vsfs *fs, char *why)
{
    char path[DATA_PATH_BYTES], other[MOUNT_POINT_PATH_BYTES];
    int r = data_open_lock(d, fs);

    data_path(fs, "lock", path);
    if (r < 0)
        data_dir_explain(fs->opt.data_dir, r, why);
    if (r < 0 || d->lock_fd < 0)
        return r;
    r = vs_dir_lock(d->lock_fd, DATA_DIR_LOCK_WAIT_S * 1000);
    if (r == -EWOULDBLOCK && mount_unit_has_data(fs->opt.data_dir))
        return vs_explain(-EBUSY, why,
                          "%s is in use by vstackfs.service; stop that first (" MOUNT_UNIT_STOP ")",
                          fs->opt.data_dir);
    if (r == -EWOULDBLOCK)
        return vs_explain(
            -EBUSY, why,
            "%s is in use by another mount; unmount that one first (vstackfs umount %s)",
            fs->opt.data_dir, mount_point_of(fs->opt.data_dir, other) ? other : "MOUNTPOINT");
    if (r < 0)
        return vs_explain(r, why, "cannot lock %s: %s", path, vs_err_text(r));
    /* This text is only for `vstackfs down` and users. The lock protects the directory, and works
     * on a foreign file too. */
    if (own_file_is_text("lock", d->lock_fd) != 1)
        return 0;
    if (ftruncate(d->lock_fd, 0) < 0 || dprintf(d->lock_fd, "%d\n", (int)getpid()) < 0)
        vs_debug("%s: cannot write the process ID", path);
    return 0;
}

/* ---- opening an existing cluster ---- */

/* The metadata is missing. Say whether this directory was used before; `path` then names a file
 * that still exists. */
static bool data_was_used(struct vsfs *fs, char path[DATA_PATH_BYTES])
{
    struct ns_node node;

    if (fs->nodes != NULL && data_cluster_used(fs, path))
        return true;
    for (unsigned n = 1; fs->nodes == NULL && n <= data_setup_count(fs) + DATA_DIR_NODES_DEFAULT;
         n++) {
        if (n <= data_setup_count(fs)) {
            data_setup_place(fs, n, path);
        } else { /* The cluster may have been made without --disk. */
            data_setup_node(n - data_setup_count(fs), &node);
            data_store_path(fs, &node, path);
        }
        if (data_store_exists(path))
            return true;
    }
    data_path(fs, STAGING_NAME, path);
    return data_path_exists(fs, STAGING_NAME);
}

/* --data and --cluster are separate options, so they may belong to different clusters. */
static int data_check_cluster(const struct vsfs *fs, char *why)
{
    if (vs_id_cmp(&fs->cluster, &data_cluster_file(fs)->cluster) == 0)
        return 0;
    vs_why_printf(
        why,
        "the metadata in %.200s/meta belongs to another cluster than %.300s; give the right "
        "--data",
        fs->opt.data_dir, fs->opt.cluster_file);
    return -ESTALE;
}

/* Append the command that recovers the metadata. Its search may not reach these disks. */
static void add_recovery_advice(const struct vsfs *fs, char *why)
{
    size_t len = strlen(why);
    FILE *f = fmemopen(why + len, VS_WHY_BYTES - len, "w");

    if (f == NULL)
        return;
    fprintf(f, "`vstackfs recover --data '%s'", fs->opt.data_dir);
    for (unsigned i = 0; i < fs->opt.disk_count; i++) {
        char hidden[DATA_PATH_BYTES];
        const char *disk = node_dir_resolve(fs->opt.disks[i], hidden);

        if (s3_place_is(disk) || data_store_exists(disk))
            fprintf(f, " --disk '%s'", disk);
    }
    if (data_key_file(fs) != NULL)
        fprintf(f, " --key-file '%s'", data_key_file(fs));
    fputc('`', f);
    fclose(f);
}

static int data_open_meta(struct data_dir *d, struct vsfs *fs, char *why)
{
    struct meta_replica_config config = { .clock = fs->clock };
    char meta[DATA_PATH_BYTES];
    int r;

    data_path_pinned(fs, "meta", meta);
    r = pinned_dir_open(&d->meta, meta);
    data_path(fs, "meta", meta);
    config.dir = d->meta.path;
    config.reclaim_ms = fs->is_viewer ? 0 : META_REPLICA_RECLAIM_MS;
    if (r == 0)
        r = meta_replica_alone(&fs->meta, &config);
    if (r == 0 && fs->is_viewer)
        r = read_only_wrap_meta(&fs->meta);
    if (r == 0) {
        fs->cluster = fs->meta->cluster;
        if (fs->nodes != NULL)
            r = data_check_cluster(fs, why);
        return r;
    }
    if (r == -VS_ENEWER)
        return vs_explain(r, why, "%s was written by a newer version of V-Stack; use that version",
                          meta);
    if (r == -ENOSPC) {
        data_dir_explain(fs->opt.data_dir, r, why);
        return r;
    }
    if (r == -VS_EFORGOT)
        vs_why_printf(why,
                      "%s lacks changes that it has acknowledged (is it an old copy?); put the "
                      "newest copy back, or run ",
                      meta);
    else
        vs_why_printf(
            why,
            "cannot open the metadata in %s: %s; nothing was changed; if the error persists, run ",
            meta, vs_err_text(r));
    add_recovery_advice(fs, why);
    return r == -VS_ECORRUPT ? -VS_EFORGOT : r;
}

/* A store was found by its uuid in another directory than recorded. Record that directory, so that
 * the next mount finds the store without --disk. */
static void data_note_moved(struct vsfs *fs, struct ns_node *node, const char *path)
{
    char recorded[DATA_PATH_BYTES];

    data_store_path(fs, node, recorded);
    /* Of a bucket, the place of its keys may have changed. */
    if (data_path_same(recorded, path) && (!s3_place_is(path) || strcmp(recorded, path) == 0))
        return;
    if (new_disk_exclude(fs, node) < 0 || data_store_place(fs, node, path) < 0 ||
        data_store_record(fs, node) < 0)
        vs_warn("node %s: cannot record its new path -> mount with --disk again", path);
    else
        vs_info("node %s: moved from %s -> its new path is recorded", path, recorded);
}

/* Fill in the entry of one node. `o` has its store, or gets it here if the node is remote. False:
 * it is down. */
static bool data_open_store(struct vsfs *fs, struct ns_node *node, struct disk_opening *o,
                            struct store_set_entry *e)
{
    atomic_store(&e->takes,
                 node->state == NS_NODE_DRAINING ? STORE_TAKES_NOTHING : STORE_TAKES_ALL);
    atomic_store(&e->domain, node->domain[0] != '\0' ? placement_domain(node->domain) : 0);
    snprintf(e->name, sizeof(e->name), "%.63s", node->name);
    if (fs->nodes != NULL) {
        data_cluster_locate(fs, node);
        o->status = data_cluster_store(fs, node, o->path, &o->store, o->why);
    }
    snprintf(e->why, sizeof(e->why), "%.*s", (int)sizeof(e->why) - 1, o->why);
    if (o->status < 0)
        vs_error("node %s", e->why);
    else if (fs->nodes == NULL && !fs->is_viewer)
        data_note_moved(fs, node, o->path);
    store_set_put_path(&fs->stores, (unsigned)(e - fs->stores.entries), o->path);
    atomic_store(&e->store, o->store);
    return o->status == 0;
}

/* Open the nodes that were not removed, and return how many of them are up, or -ENOMEM. */
static int data_open_members(struct vsfs *fs, const struct ns_node all[], unsigned all_count)
{
    VS_AUTO_FREE struct ns_node *nodes = calloc(all_count + 1, sizeof(*nodes));
    VS_AUTO_FREE struct disk_opening *opened = NULL;
    unsigned count = 0;
    int up = 0;

    for (unsigned i = 0; nodes != NULL && i < all_count && count < STORE_SET_MAX; i++)
        if (all[i].state != NS_NODE_GONE)
            nodes[count++] = all[i];
    opened = calloc(count + 1, sizeof(*opened));
    if (nodes == NULL || opened == NULL)
        return -ENOMEM;
    if (fs->nodes == NULL)
        data_disks_open(fs, nodes, count, opened);
    for (unsigned i = 0; i < count; i++) {
        struct store_set_entry *e = &fs->stores.entries[fs->stores.count];

        e->node = nodes[i].node; /* first, because a disk that is down looks for its entry */
        fs->stores.count++;
        up += data_open_store(fs, &nodes[i], &opened[i], e);
    }
    return up;
}

/* Order nodes by name, n2 before n10, because they register in any order. */
static int node_cmp(const void *a, const void *b)
{
    const struct ns_node *x = a, *y = b;

    return strverscmp(x->name, y->name);
}

static int data_open_stores(struct data_dir *d, struct vsfs *fs, char *why)
{
    VS_AUTO_FREE struct ns_node *nodes = calloc(NS_NODE_NUMBER_MAX, sizeof(*nodes));
    struct meta_req req = { .op = META_NODES, .nodes = nodes, .nodes_max = NS_NODE_NUMBER_MAX };
    struct store_health first = { .state = STORE_DOWN };
    unsigned up;
    int r = nodes != NULL ? meta_call(fs->meta, &req) : -ENOMEM;

    if (r < 0) {
        vs_why_printf(why, "cannot read the list of nodes: %s", vs_err_text(r));
        return r;
    }
    qsort(nodes, req.nodes_count, sizeof(nodes[0]), node_cmp);
    r = data_open_members(fs, nodes, req.nodes_count);
    if (r < 0)
        return vs_explain(r, why, "cannot open the nodes: out of memory");
    up = (unsigned)r;
    if (fs->nodes != NULL)
        up = data_cluster_wait(fs);
    else
        store_set_refresh(&fs->stores, STORES_WAIT_NS); /* Buckets have not answered yet. */
    if (up > 0)
        return fs->is_viewer || handover_is_takeover()
                   ? 0
                   : new_disks_add(d, fs, nodes, req.nodes_count, why);
    if (fs->stores.count > 0)
        store_set_health(&fs->stores, 0, &first);
    vs_why_printf(why, "none of the %u nodes can be used, so nothing is mounted (the first: %s)%s",
                  fs->stores.count, fs->stores.count > 0 ? first.why : "none recorded",
                  fs->nodes == NULL ? "; if the disks are at new paths, give each with --disk"
                                    : "");
    return -VS_EDOWN;
}

void data_dir_note_devices(struct vsfs *fs)
{
    char path[STORE_SET_PATH_BYTES];
    struct disk_set shared = { 0 }; /* disks that all stores so far depend on */
    bool single = true;

    for (unsigned i = 0; single && i < fs->stores.count; i++) {
        struct disk_set disks, kept = { 0 };
        struct store_health h;

        store_set_health(&fs->stores, i, &h);
        if (!store_health_is_readable(&h))
            continue;
        disks = store_health_disks(&h);
        for (unsigned n = 0; n < disks.count; n++)
            if (shared.count == 0 || disk_set_has(&shared, disks.id[n]))
                disk_set_add(&kept, disks.id[n]);
        shared = kept;
        /* An object store keeps copies itself, on several disks. */
        single = shared.count > 0 && !s3_place_is(store_set_path(&fs->stores, i, path));
    }
    fs->single_device = single;
}

static int data_open_staging(struct vsfs *fs, char *why)
{
    char path[DATA_PATH_BYTES];
    int r;

    data_path_pinned(fs, STAGING_NAME, path);
    r = data_path_make(path);
    data_path(fs, STAGING_NAME, path);
    if (r == 0)
        r = data_path_open_dir(fs, STAGING_NAME);
    if (r < 0)
        vs_why_printf(why, "cannot use %s: %s", path, vs_err_text(r));
    else
        fs->staging_fd = r;
    return r < 0 ? r : 0;
}

int data_dir_refuse_new(const struct vsfs_options *o, char why[VS_WHY_BYTES])
{
    return vs_explain(-ENOENT, why,
                      "%s holds no library; is its disk mounted? If it is lost, run `vstackfs "
                      "recover`%s",
                      o->data_dir, o->existing ? "" : ". A new library needs a writable directory");
}

/* Open the metadata in this directory, or make it at the first start. */
static int data_open_own_meta(struct data_dir *d, struct vsfs *fs, char *why)
{
    char path[DATA_PATH_BYTES];
    int r = data_setup_pending(fs) && !fs->is_viewer ? data_setup_undo(fs, why) : 0;

    if (r < 0)
        return r;
    if (data_path_exists(fs, "meta/acceptor") || data_path_exists(fs, "meta/namespace"))
        return data_open_meta(d, fs, why);
    if (data_was_used(fs, path)) {
        vs_why_printf(
            why, "%s was in use, but its metadata is missing: %s/meta; put meta/ back, or run ",
            path, fs->opt.data_dir);
        add_recovery_advice(fs, why);
        return -VS_EFORGOT;
    }
    if (fs->opt.existing || fs->is_viewer)
        return data_dir_refuse_new(&fs->opt, why);
    r = data_setup_create(d, fs, why);
    d->created = r == 0;
    return r;
}

/* Use metadata replicas. A directory with its own metadata is refused, because that would be
 * another history of the same films. */
static int data_open_metas(struct data_dir *d, struct vsfs *fs, char *why)
{
    if (data_path_exists(fs, "meta/acceptor")) {
        vs_why_printf(
            why,
            "%.190s/meta holds the metadata of a single mount, but in %.300s replicas hold "
            "it; give another --data",
            fs->opt.data_dir, fs->opt.cluster_file);
        return -EEXIST;
    }
    return data_metas_open(fs, &d->created, why);
}

static int data_open_locked(struct data_dir *d, struct vsfs *fs, char *why)
{
    int r = 0;

    if (fs->opt.cluster_file != NULL) {
        r = data_cluster_start(fs, why);
    } else if (data_path_exists(fs, CLUSTER_NAME)) {
        vs_why_printf(
            why,
            "%s is the directory of a cluster; mount it with vstackfs --cluster %s/" CLUSTER_NAME
            " MOUNTPOINT",
            fs->opt.data_dir, fs->opt.data_dir);
        r = -EINVAL;
    }
    if (r == 0 && fs->nodes != NULL && data_cluster_file(fs)->metas_count > 0)
        r = data_open_metas(d, fs, why);
    else if (r == 0)
        r = data_open_own_meta(d, fs, why);
    if (r == 0)
        r = data_key_open(fs, why);
    if (r == 0)
        r = data_open_stores(d, fs, why);
    if (r == 0)
        r = data_open_staging(fs, why);
    if (r == 0)
        data_dir_note_devices(fs);
    return r;
}

int data_dir_check_path(const char *path, char why[VS_WHY_BYTES])
{
    if (strlen(path) <= DATA_PATH_DIR_BYTES_MAX)
        return 0;
    vs_why_printf(why, "the path %.300s is too long (%d bytes at most)", path,
                  DATA_PATH_DIR_BYTES_MAX);
    return -ENAMETOOLONG;
}

/* Pin the data directory. Unless it must exist, create it first. */
static int data_pin(struct data_dir *d, struct vsfs *fs, char *why)
{
    int r = fs->opt.existing ? 0 : data_path_make(fs->opt.data_dir);

    if (r == 0)
        r = pinned_dir_open(&d->data, fs->opt.data_dir);
    if (r == 0)
        fs->data_pinned = d->data.path;
    else
        data_dir_explain(fs->opt.data_dir, r, why);
    return r;
}

static int data_open_shadow(struct data_dir *d, struct vsfs *fs, char *why)
{
    int r = shadow_create(d->data.path, d->shadow);

    if (r < 0)
        return vs_explain(r, why,
                          "%s is read-only, and the logs of its metadata cannot be copied to a "
                          "temporary directory: %s; set TMPDIR to a writable one",
                          fs->opt.data_dir, vs_err_text(r));
    fs->data_pinned = d->shadow;
    return 0;
}

int data_dir_lock(struct data_dir *d, struct vsfs *fs, char why[VS_WHY_BYTES])
{
    int r = data_dir_check_path(fs->opt.data_dir, why);

    *d = (struct data_dir){ .lock_fd = -1 };
    for (unsigned i = 0; r == 0 && i < fs->opt.disk_count; i++)
        r = data_dir_check_path(fs->opt.disks[i], why);
    if (r < 0)
        return r;
    d->opened = true;
    fs->staging_fd = -1;
    r = data_pin(d, fs, why);
    if (r == 0)
        r = data_lock(d, fs, why);
    if (r < 0)
        data_dir_close(d, fs);
    return r;
}

int data_dir_inherit(struct data_dir *d, struct vsfs *fs, int dir_fd, int lock_fd,
                     char why[VS_WHY_BYTES])
{
    char path[32];
    int r;

    *d = (struct data_dir){ .opened = true, .lock_fd = -1 };
    fs->staging_fd = -1;
    snprintf(path, sizeof(path), "/proc/self/fd/%d", dir_fd);
    r = pinned_dir_open(&d->data, path);
    close(dir_fd);
    if (r == 0)
        r = data_open_lock(d, fs); /* This finds out whether the directory is read-only. */
    if (r < 0) {
        data_dir_explain(fs->opt.data_dir, r, why);
        return r;
    }
    if (d->lock_fd >= 0)
        close(d->lock_fd);
    d->lock_fd = lock_fd;
    fs->data_pinned = d->data.path;
    return 0;
}

int data_dir_open(struct data_dir *d, struct vsfs *fs, char why[VS_WHY_BYTES])
{
    int r = data_dir_lock(d, fs, why);

    return r < 0 ? r : data_dir_open_locked(d, fs, why);
}

int data_dir_open_locked(struct data_dir *d, struct vsfs *fs, char why[VS_WHY_BYTES])
{
    int r = fs->is_viewer ? data_open_shadow(d, fs, why) : 0;

    /* A directory that was used before starts from the reserve of its metadata. */
    if (r == 0 && free_space_check(fs->data_pinned) < 0 && !data_path_exists(fs, STAGING_NAME)) {
        r = -ENOSPC;
        data_dir_explain(fs->opt.data_dir, r, why);
    }
    if (r == 0)
        r = data_open_locked(d, fs, why);
    if (r < 0)
        data_dir_close(d, fs);
    return r;
}

void data_dir_close(struct data_dir *d, struct vsfs *fs)
{
    if (!d->opened)
        return;
    d->opened = false;
    store_set_hurry(&fs->stores); /* A disk that is being reopened looks at all stores. */
    store_set_close(&fs->stores);
    data_metas_close(fs);
    meta_client_stop(fs->meta);
    fs->meta = NULL;
    if (fs->staging_fd >= 0)
        close(fs->staging_fd);
    fs->staging_fd = -1;
    data_cluster_stop(fs);
    crypt_key_free(fs->key);
    fs->key = NULL;
    fs->data_pinned = NULL;
    shadow_remove(d->shadow);
    pinned_dir_close(&d->meta);
    pinned_dir_close(&d->data);
    if (d->lock_fd >= 0)
        close(d->lock_fd);
    d->lock_fd = -1;
}
