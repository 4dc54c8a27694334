/* setup: makes a new cluster, or undoes an interrupted attempt. */
#include "fs/mount/start/setup.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/os/text_file.h"
#include "fs/mount/start/cluster.h"
#include "fs/mount/start/path.h"
#include "fs/mount/start/store.h"
#include "meta/replica/replica.h"
#include "node/directory/node_dir.h"
#include <dirent.h>
#include <stdio.h>
#include <string.h>

#define SETUP_NAME "setup"

unsigned data_setup_count(const struct vsfs *fs)
{
    if (fs->nodes != NULL)
        return data_cluster_file(fs)->nodes_count;
    return fs->opt.disk_count > 0 ? fs->opt.disk_count : DATA_DIR_NODES_DEFAULT;
}

void data_setup_node(unsigned n, struct ns_node *node)
{
    *node = (struct ns_node){ .node = n };
    snprintf(node->name, sizeof(node->name), "n%u", n);
    snprintf(node->path, sizeof(node->path), "nodes/n%u", n);
    snprintf(node->domain, sizeof(node->domain), "n%u", n);
}

void data_setup_place(const struct vsfs *fs, unsigned n, char path[DATA_PATH_BYTES])
{
    char hidden[DATA_PATH_BYTES];
    struct ns_node node;

    data_setup_node(n, &node);
    if (fs->opt.disk_count > 0)
        snprintf(path, DATA_PATH_BYTES, "%s", node_dir_resolve(fs->opt.disks[n - 1], hidden));
    else
        data_store_path(fs, &node, path);
}

/* ---- the mark DATA/setup ---- */

bool data_setup_pending(const struct vsfs *fs)
{
    return data_path_exists(fs, SETUP_NAME);
}

/* Write DATA/setup durably, with the uuid of the cluster that is being made. */
static int setup_write(const struct vsfs *fs)
{
    char text[VS_ID_TEXT_BYTES], path[DATA_PATH_BYTES];

    vs_id_to_text(&fs->cluster, text);
    data_path_pinned(fs, SETUP_NAME, path);
    return text_file_save(path, text, 0600);
}

/* Read the uuid of the cluster that was being made. Zero: the mark is incomplete, so nothing else
 * was made yet. */
static struct vs_id setup_read(const struct vsfs *fs)
{
    VS_AUTO_FREE char *text = NULL;
    struct vs_id id = { { 0 } };
    char path[DATA_PATH_BYTES];
    size_t len;

    data_path_pinned(fs, SETUP_NAME, path);
    if (text_file_load(path, VS_ID_TEXT_BYTES - 1, &text, &len) == 0)
        vs_id_from_text(text, &id);
    return id;
}

/* ---- undoing an interrupted setup ---- */

/* Remove the files in a directory, and the directory. */
static int setup_remove_files(const char *path)
{
    DIR *dir = opendir(path);
    struct dirent *e;
    int r = 0;

    if (dir == NULL)
        return errno == ENOENT ? 0 : -errno;
    while (r == 0 && (e = readdir(dir)) != NULL)
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
            unlinkat(dirfd(dir), e->d_name, 0) < 0)
            r = -errno;
    closedir(dir);
    if (r == 0 && rmdir(path) < 0 && errno != ENOENT)
        r = -errno;
    return r;
}

/* Undo the stores before the metadata. If a store has fragments, the first start was complete, and
 * nothing may be removed. */
static int setup_undo_stores(struct vsfs *fs, char path[DATA_PATH_BYTES], char *why)
{
    struct vs_id cluster = setup_read(fs);
    char pinned[DATA_PATH_BYTES];

    if (fs->nodes != NULL && data_cluster_used(fs, path)) {
        vs_why_printf(
            why,
            "%s/setup marks an interrupted first start, but %s holds fragments; nothing was "
            "changed: if all disks are in place, remove %s/setup and mount again",
            fs->opt.data_dir, path, fs->opt.data_dir);
        return -ENOTEMPTY;
    }
    for (unsigned n = 1; fs->nodes == NULL && n <= data_setup_count(fs); n++) {
        int r;

        data_setup_place(fs, n, path);
        r = data_store_unformat(data_path_reach(fs, path, pinned), &cluster);
        if (r == -ENOTEMPTY && data_store_exists(data_path_reach(fs, path, pinned)))
            vs_why_printf(
                why,
                "%s/setup marks an interrupted first start, but the node in %s is in use; "
                "nothing was changed: if all disks are in place, remove %s/setup and mount "
                "again",
                fs->opt.data_dir, path, fs->opt.data_dir);
        else if (r == -ENOTEMPTY || r == -ESTALE)
            r = 0; /* These are files or a store of others, which the start will report. */
        if (r < 0)
            return r;
    }
    return 0;
}

int data_setup_undo(struct vsfs *fs, char why[VS_WHY_BYTES])
{
    static const char *const dirs[] = { "meta/acceptor", "meta/namespace", "meta" };
    char path[DATA_PATH_BYTES] = "", pinned[DATA_PATH_BYTES];
    int r;

    why[0] = '\0';
    r = setup_undo_stores(fs, path, why);
    for (unsigned i = 0; r == 0 && i < sizeof(dirs) / sizeof(dirs[0]); i++) {
        data_path(fs, dirs[i], path);
        r = setup_remove_files(data_path_reach(fs, path, pinned));
    }
    if (r < 0 && why[0] == '\0')
        vs_why_printf(
            why,
            "a first start was interrupted, and its files in %s cannot be removed: %s; check "
            "that disk, and mount again",
            path, vs_err_text(r));
    return r;
}

/* ---- making a new cluster ---- */

/* The nodes of a cluster have made their stores themselves, and all of them must answer. */
static int setup_nodes(struct vsfs *fs, struct ns_node *nodes, char *why)
{
    int r = 0;

    for (unsigned n = 1; r == 0 && n <= data_cluster_file(fs)->nodes_count; n++)
        r = data_cluster_node(fs, n, &nodes[n - 1], why);
    return r;
}

static int setup_stores(struct vsfs *fs, struct ns_node *nodes, char *why)
{
    char path[DATA_PATH_BYTES], pinned[DATA_PATH_BYTES];

    for (unsigned n = 1; n <= data_setup_count(fs); n++) {
        int r;

        data_setup_node(n, &nodes[n - 1]);
        data_setup_place(fs, n, path);
        r = fs->opt.disk_count > 0 ? data_store_place(fs, &nodes[n - 1], path)
                                   : data_path_make(data_path_reach(fs, path, pinned));
        if (r < 0) {
            vs_why_printf(why, "cannot create %s: %s", path, vs_err_text(r));
            return r;
        }
        r = data_store_format(fs, &nodes[n - 1], path, why);
        if (r < 0)
            return r;
    }
    return 0;
}

int data_setup_create(struct data_dir *d, struct vsfs *fs, char why[VS_WHY_BYTES])
{
    struct ns_node nodes[STORE_SET_MAX];
    struct meta_replica_config config = {
        .create = true, .root_uid = getuid(), .root_gid = getgid(), .clock = fs->clock
    };
    char meta[DATA_PATH_BYTES];
    int r;

    if (fs->nodes != NULL)
        fs->cluster = data_cluster_file(fs)->cluster;
    else
        vs_rand_system(&fs->cluster, sizeof(fs->cluster));
    data_path_pinned(fs, "meta", meta);
    r = setup_write(fs);
    if (r == 0)
        r = pinned_dir_make(&d->meta, meta);
    if (r < 0) {
        data_dir_explain(fs->opt.data_dir, r, why);
        return r;
    }
    r = fs->nodes != NULL ? setup_nodes(fs, nodes, why) : setup_stores(fs, nodes, why);
    if (r < 0)
        return r;
    config.dir = d->meta.path;
    config.cluster = fs->cluster;
    config.reclaim_ms = META_REPLICA_RECLAIM_MS;
    r = meta_replica_alone(&fs->meta, &config);
    for (unsigned n = 0; r == 0 && n < data_setup_count(fs); n++)
        r = data_store_record(fs, &nodes[n]);
    if (r == 0)
        r = data_path_remove(fs, SETUP_NAME);
    if (r < 0)
        vs_why_printf(why, "cannot create the metadata in %s/meta: %s", fs->opt.data_dir,
                      vs_err_text(r));
    return r;
}
