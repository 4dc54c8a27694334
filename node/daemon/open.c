/* open: locks and checks the directory of a storage node, and opens its store.
 *
 * Happy path: lock the directory, read which node it belongs to, open its store. Failure modes:
 * each has a sentence that says what is wrong with the directory and what to do; nothing is written
 * to a directory of another node. */
#include "node/daemon/open.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/base/rand.h"
#include "common/os/dir.h"
#include "common/os/text_file.h"
#include "node/daemon/known_id.h"
#include "node/directory/hidden_node.h"
#include "node/directory/node_dir.h"
#include "node/directory/node_file.h"
#include "node/directory/node_readme.h"
#include "node/disk/store.h"
#include "node/s3/s3_store.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define NAME_FILE_BYTES_MAX 4096
#define LOCK_WAIT_MS        10000
#define IO_THREADS          4u
#define GATHER_US           500u
#define BUCKET_WAIT_NS      (10 * VS_NS_PER_S)

/* ---- the directory ---- */

/* Check that an empty directory is not the mount point of a missing disk. */
static int check_new(const struct node_options *o, char *why)
{
    const int r = s3_place_is(o->data) ? 0 : node_dir_check_disk(o->data, why);

    if (r < 0)
        return r;
    if (node_id_is_known(o))
        return vs_explain(-EEXIST, why,
                          "%.200s is empty, but %.63s is the id of another node; no node was "
                          "created: mount its disk, or give a new disk an --id of its own",
                          o->data, o->id);
    return 0;
}

/* Open the directory. Unless it must exist, make it; its parent must exist. */
static int dir_open(struct pinned_dir *dir, const char *path, bool existing, char *why)
{
    int r;

    if (!existing && mkdir(path, 0700) < 0 && errno != EEXIST) {
        r = -errno;
        vs_why_printf(why,
                      "cannot create the directory %.200s: %s; create it, or give another --data",
                      path, vs_err_text(r));
        return r;
    }
    r = pinned_dir_open(dir, path);
    if (r == 0)
        return dir->fd;
    vs_why_printf(why, "cannot open the directory %.200s: %s; %s", path, vs_err_text(r),
                  r == -ENOENT    ? "is its disk mounted?"
                  : r == -ENOTDIR ? "give a directory as --data"
                                  : "run this as its owner");
    return r;
}

/* Lock the directory, because only one process may use it. An earlier process may still be closing,
 * so this waits. */
static int dir_lock(int fd, const char *path, char *why)
{
    const int r = vs_dir_lock(fd, LOCK_WAIT_MS);

    if (r < 0)
        vs_why_printf(why,
                      "another process uses %.200s (%s); stop it first, or give another --data",
                      path, vs_err_text(r));
    return r;
}

/* ---- the name of the node ---- */

/* Check that the directory belongs to this node. A store without a name gets ours: the start that
 * made it was interrupted. */
static int name_check(const struct node *node, const struct node_options *o, char *why)
{
    char path[PATH_MAX], ours[NODE_NAME_BYTES_MAX + 2];
    VS_AUTO_FREE char *name = NULL;
    size_t len;
    int r = 0;

    snprintf(path, sizeof(path), "%s/" NODE_DIR_NAME_FILE, node->dir.path);
    if (text_file_load(path, NAME_FILE_BYTES_MAX, &name, &len) == 0)
        name[strcspn(name, "\n")] = '\0';
    if (name == NULL || name[0] == '\0') {
        snprintf(ours, sizeof(ours), "%s\n", o->id);
        r = text_file_save(path, ours, 0600);
        /* A full or read-only disk is served without the name file; the next start tries again. */
        if (r == -ENOSPC || r == -EDQUOT || r == -EROFS)
            r = 0;
        if (r < 0)
            vs_why_printf(why, "cannot write in %.200s: %s", o->data, vs_err_text(r));
    } else if (strcmp(name, o->id) != 0) {
        vs_why_printf(
            why,
            "%.200s is the directory of node %.63s, not of %.63s; mount the right disk, or "
            "start it with --id %.63s",
            o->data, name, o->id, name);
        r = -ESTALE;
    }
    return r;
}

/* ---- the store of the node ---- */

static void why_store(int r, const char *path, char *why)
{
    switch (r) {
    case -ENOENT:
        vs_why_printf(
            why,
            "%.200s is not empty and holds no node data; give an empty directory, or mount "
            "the disk that belongs there",
            path);
        break;
    case -EOPNOTSUPP:
        vs_why_printf(why,
                      "%.200s: this file system cannot release space (no hole punching); use ext4, "
                      "xfs, btrfs or tmpfs",
                      path);
        break;
    case -VS_ENEWER:
        vs_why_printf(why, "%.200s was written by a newer version of V-Stack; use that version",
                      path);
        break;
    default:
        vs_why_printf(why, "cannot open the node in %.200s: %s", path, vs_err_text(r));
    }
}

/* Choose the ids of a new store. Without --cluster it gets a random cluster id. */
static void ids_make(struct node *node, const struct node_options *o)
{
    if (vs_id_from_text(o->cluster, &node->cluster) < 0)
        vs_rand_system(&node->cluster, sizeof(node->cluster));
    vs_rand_system(&node->uuid, sizeof(node->uuid));
}

/* Make a new store in an empty directory. */
static int store_make(struct vs_io *io, struct node *node, const struct node_options *o)
{
    ids_make(node, o);
    return sb_store_format(io, &node->cluster, &node->uuid);
}

static int store_open(struct node *node, const struct node_options *o, struct vs_io *io)
{
    struct sb_store_config config = {
        .io = io,
        .cluster = node->cluster,
        .node = node->uuid,
        .file_bytes = o->superblock_bytes,
        .reserve_percent = node->reserve_percent,
        .io_threads = IO_THREADS,
        .gather_us = GATHER_US,
        .scrub_bytes_s = o->scrub.bytes_s,
        .scrub_period_s = o->scrub.period_s,
        .scrub_window = o->scrub.window,
    };
    struct sb_recovery rec;
    int r = sb_store_open(&node->store, &config, &rec);

    if (r == 0)
        node_readme_write(o->data);
    if (r == 0 && (!rec.clean || rec.corrupt > 0 || rec.unknown > 0))
        vs_info("node %s: recovered %" PRIu64 " fragments from %" PRIu64 " files, %" PRIu64
                " damaged records, %" PRIu64 " unfinished ones -> serving",
                node->name, rec.fragments, rec.files, rec.corrupt, rec.unknown);
    return r;
}

/* Check that the store belongs to the cluster that --cluster names. */
static int cluster_check(const struct node *node, const struct node_options *o, char *why)
{
    char uuid[VS_ID_TEXT_BYTES];
    struct vs_id said;

    if (vs_id_from_text(o->cluster, &said) < 0 || vs_id_cmp(&said, &node->cluster) == 0)
        return 0;
    vs_id_to_text(&node->cluster, uuid);
    vs_why_printf(why,
                  "the node in %.200s belongs to cluster %s, not to %.32s; mount the right disk",
                  o->data, uuid, o->cluster);
    return -ESTALE;
}

static int store_find(struct node *node, const struct node_options *o, int dir, char *why)
{
    bool is_new = node_dir_is_unused(dir, ".", NULL) == 1;
    struct vs_io *io;
    int r;

    if (is_new && o->existing) {
        vs_why_printf(
            why,
            "%.200s is empty, but should hold node %.63s; is its disk mounted? To create a new, "
            "empty node, omit --existing",
            o->data, o->id);
        return -ENOENT;
    }
    if (is_new && o->metas_count > 0 && o->cluster[0] == '\0') {
        vs_why_printf(why,
                      "a new node in %.200s needs the uuid of its cluster; add --cluster UUID (see "
                      "cluster.json, or GET /health of a metadata replica)",
                      o->data);
        return -EINVAL;
    }
    r = is_new ? check_new(o, why) : 0;
    if (r < 0)
        return r;
    r = node_file_io_new(&io, node->dir.path);
    if (r == 0) {
        r = is_new ? store_make(io, node, o) : sb_store_identify(io, &node->cluster, &node->uuid);
        if (r < 0)
            vs_io_free(io);
    }
    if (r < 0) {
        why_store(r, o->data, why);
        return r;
    }
    r = cluster_check(node, o, why);
    if (r == 0)
        r = name_check(node, o, why);
    if (r < 0) {
        vs_io_free(io);
        return r;
    }
    r = store_open(node, o, io);
    if (r < 0)
        why_store(r, o->data, why);
    return r;
}

/* ---- a node whose store is in a bucket ---- */

/* Open the store in the bucket --data, and make it if there is none. It has no directory, so
 * nothing is locked. */
static int bucket_open(struct node *node, const struct node_options *o, char *why)
{
    struct s3_store_config config = { .place = o->data };
    int r = s3_store_identify(o->data, &node->cluster, &node->uuid, why);

    if (r == -ENOENT && o->existing)
        return vs_explain(r, why,
                          "%.200s has no node data, but should hold node %.63s; to create a new "
                          "node, omit --existing",
                          o->data, o->id);
    if (r == -ENOENT) {
        ids_make(node, o);
        r = check_new(o, why);
        if (r == 0)
            r = s3_store_format(o->data, &node->cluster, &node->uuid, why);
    }
    if (r == 0)
        r = cluster_check(node, o, why);
    if (r < 0)
        return r;
    config.cluster = node->cluster;
    config.store = node->uuid;
    r = s3_store_open(&node->store, &config, why);
    if (r == 0)
        chunk_store_health_wait(node->store, chunk_store_health_ask(node->store),
                                vs_now_ns(&vs_clock_system) + BUCKET_WAIT_NS);
    return r;
}

static bool is_hidden_node(const char *path)
{
    struct vs_id uuid;

    return node_dir_identify(path, &uuid) == -ENOENT && hidden_node_find(path, &uuid);
}

int node_open(struct node *node, const struct node_options *o, int *ret_lock_fd,
              char why[VS_WHY_BYTES])
{
    int fd, r;

    *node = (struct node){ .reserve_percent = (unsigned)o->reserve_percent, .superblocks = true };
    snprintf(node->name, sizeof(node->name), "%s", o->id);
    snprintf(node->domain, sizeof(node->domain), "%s", o->domain);
    snprintf(node->data, sizeof(node->data), "%s", o->data);
    if (s3_place_is(o->data)) {
        node->superblocks = false;
        *ret_lock_fd = -1;
        return bucket_open(node, o, why);
    }
    if (o->existing && is_hidden_node(o->data))
        return vs_explain(-ENOENT, why,
                          "another disk was mounted over %.200s, and hides the node there; unmount "
                          "that disk, and give it another mount point",
                          o->data);
    fd = dir_open(&node->dir, o->data, o->existing, why);
    if (fd < 0)
        return fd;
    r = dir_lock(fd, o->data, why);
    if (r == 0)
        r = store_find(node, o, fd, why);
    if (r < 0) {
        pinned_dir_close(&node->dir);
        return r;
    }
    *ret_lock_fd = fd;
    return 0;
}
