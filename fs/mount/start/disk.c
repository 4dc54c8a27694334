/* disk: finds and reopens the disk of a node. */
#include "fs/mount/start/disk.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/file_io.h"
#include "common/os/thread.h"
#include "fs/mount/start/dir.h"
#include "fs/mount/start/store.h"
#include "meta/rescue/wake.h"
#include "node/directory/node_dir.h"
#include "node/s3/place.h"
#include "node/store/retry_store.h"
#include <stdio.h>
#include <stdlib.h>

struct disk {
    struct vsfs *fs;
    struct ns_node node;
    unsigned entry;             /* index in fs->stores */
    char path[DATA_PATH_BYTES]; /* where the disk was looked for last */
    uint64_t listing;           /* summary of the files there; 0 before the first check */
};

/* False while the node is not in fs->stores yet. */
static bool find_entry(struct disk *d)
{
    for (d->entry = 0; d->entry < d->fs->stores.count; d->entry++)
        if (d->fs->stores.entries[d->entry].node == d->node.node)
            return true;
    return false;
}

static bool holds_disk(const struct disk *d, const char *path)
{
    char pinned[DATA_PATH_BYTES];

    return !s3_place_is(path) &&
           data_store_is(data_path_reach(d->fs, path, pinned), &d->fs->cluster, &d->node.uuid);
}

static void find_path(struct disk *d)
{
    const struct vsfs_options *o = &d->fs->opt;

    if (holds_disk(d, store_set_path(&d->fs->stores, d->entry, d->path)))
        return;
    for (unsigned i = 0; i < o->disk_count; i++) {
        char hidden[DATA_PATH_BYTES];
        const char *disk = node_dir_resolve(o->disks[i], hidden);

        if (holds_disk(d, disk)) {
            snprintf(d->path, sizeof(d->path), "%s", disk);
            return;
        }
    }
}

static int add_to_listing(void *arg, const char *name, uint64_t file_bytes)
{
    (void)name;
    *(uint64_t *)arg += file_bytes + 1;
    return 0;
}

/* Return whether the number and sizes of the files are those of the previous call. */
static bool has_settled(struct disk *d)
{
    char pinned[DATA_PATH_BYTES];
    uint64_t previous = d->listing;
    struct vs_io *io;

    d->listing = 1;
    if (vs_io_posix_new(&io, data_path_reach(d->fs, d->path, pinned)) == 0) {
        (void)vs_io_list(io, add_to_listing, &d->listing); /* The open reports an error. */
        vs_io_free(io);
    }
    return d->listing == previous;
}

static int disk_reopen(void *arg, bool is_requested, struct chunk_store **ret,
                       char why[VS_WHY_BYTES])
{
    struct disk *d = arg;

    if (!find_entry(d))
        return -EAGAIN;
    find_path(d);
    if (!is_requested && !has_settled(d))
        return -EAGAIN;
    return data_store_open(d->fs, &d->node, d->path, ret, why);
}

static void disk_reopened(void *arg)
{
    struct disk *d = arg;

    d->listing = 0;
    store_set_reopened(&d->fs->stores, d->entry, d->path);
    data_dir_note_devices(d->fs);
}

int data_disk_open(struct vsfs *fs, const struct ns_node *node, const char *path,
                   struct chunk_store **ret, char why[VS_WHY_BYTES])
{
    struct retry_store_config config = { .open = disk_reopen, .opened = disk_reopened };
    struct chunk_store *store = NULL;
    struct disk *d;
    int opened, r;

    *ret = NULL;
    if (s3_place_is(path)) /* A bucket reconnects by itself. */
        return data_store_open(fs, node, path, ret, why);
    config.arg = d = calloc(1, sizeof(*d));
    if (d == NULL)
        return vs_explain(-ENOMEM, why, "%.150s: out of memory -> down", path);
    d->fs = fs;
    d->node = *node;
    opened = data_store_open(fs, node, path, &store, why);
    r = retry_store_new(ret, &config, store, why);
    return r < 0 ? vs_explain(r, why, "%.150s: %s -> down", path, vs_err_text(r)) : opened;
}

static void open_job(struct vs_job *job)
{
    struct disk_opening *o = vs_container_of(job, struct disk_opening, job);

    o->status = data_disk_open(o->fs, o->node, o->path, &o->store, o->why);
}

/* Start one thread per disk. NULL: the disks must take turns. */
static struct vs_exec *start_threads(const char *name, unsigned count)
{
    struct vs_exec *exec = NULL;

    if (count > 1 &&
        vs_exec_start(&exec, name, count < VS_EXEC_THREADS_MAX ? count : VS_EXEC_THREADS_MAX) < 0)
        return NULL;
    return exec;
}

/* Spin up the disks together, because the search for a node reads one after the other. */
static void wake_disks(const struct vsfs *fs, const struct ns_node nodes[], unsigned count)
{
    char path[DATA_PATH_BYTES];
    struct vs_exec *exec = NULL;

    for (unsigned i = 0; i < count; i++) {
        data_store_path(fs, &nodes[i], path);
        wake_disk(&exec, path);
    }
    for (unsigned i = 0; i < fs->opt.disk_count; i++)
        wake_disk(&exec, fs->opt.disks[i]);
    vs_exec_stop(exec);
}

void data_disks_open(struct vsfs *fs, const struct ns_node nodes[], unsigned count,
                     struct disk_opening ret[])
{
    struct vs_exec *exec;

    if (fs->opt.disk_count > 0)
        wake_disks(fs, nodes, count);
    exec = start_threads("open", count);
    for (unsigned i = 0; i < count; i++) {
        ret[i] = (struct disk_opening){ .fs = fs, .node = &nodes[i] };
        data_store_locate(fs, &nodes[i], ret[i].path);
        if (exec != NULL && !s3_place_is(ret[i].path))
            vs_exec_run(exec, &ret[i].job, open_job);
        else
            open_job(&ret[i].job);
    }
    vs_exec_stop(exec);
}

struct disk_closing {
    struct vs_job job;
    struct chunk_store *store;
};

static void close_job(struct vs_job *job)
{
    chunk_store_stop(vs_container_of(job, struct disk_closing, job)->store);
}

void data_disks_close(struct store_set *stores)
{
    VS_AUTO_FREE struct disk_closing *c = calloc(stores->count + 1, sizeof(*c));
    struct vs_exec *exec = c != NULL ? start_threads("close", stores->count) : NULL;
    char path[STORE_SET_PATH_BYTES];

    for (unsigned i = 0; exec != NULL && i < stores->count; i++) {
        if (store_set_path(stores, i, path)[0] != '/')
            continue;
        c[i].store = atomic_exchange(&stores->entries[i].store, NULL);
        vs_exec_run(exec, &c[i].job, close_job);
    }
    vs_exec_stop(exec);
    store_set_close(stores);
}

static void *await_waking(void *exec)
{
    vs_exec_stop(exec);
    return NULL;
}

void data_disks_wake(struct vsfs *fs)
{
    char path[STORE_SET_PATH_BYTES], pinned[DATA_PATH_BYTES];
    struct vs_exec *exec = NULL;
    pthread_t thread;

    for (unsigned i = 0; fs->nodes == NULL && i < fs->stores.count; i++) {
        struct store_health h;

        store_set_health(&fs->stores, i, &h);
        if (h.is_idle)
            wake_disk(&exec, data_path_reach(fs, store_set_path(&fs->stores, i, path), pinned));
    }
    if (exec == NULL)
        return;
    if (vs_thread_start(&thread, await_waking, exec) == 0)
        pthread_detach(thread);
    else
        vs_exec_stop(exec);
}

unsigned data_disks_spin_up_ms(struct vsfs *fs)
{
    struct store_health h = { .is_idle = false };

    for (unsigned i = 0; i < fs->stores.count && !h.is_idle; i++)
        store_set_health(&fs->stores, i, &h);
    return h.is_idle ? STORE_SPIN_UP_MS : 0;
}
