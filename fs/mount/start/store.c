/* store: finds, opens and makes the stores of a mount. */
#include "fs/mount/start/store.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/base/rand.h"
#include "fs/mount/start/clean_mark.h"
#include "fs/mount/start/known_mounts.h"
#include "meta/client/sums_read.h"
#include "node/directory/hidden_node.h"
#include "node/directory/node_dir.h"
#include "node/directory/node_file.h"
#include "node/directory/node_readme.h"
#include "node/disk/store.h"
#include "node/s3/s3_store.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SMALL_BUCKET_FRAGMENTS 500 /* A file adds the list of its chunks. */

void data_store_path(const struct vsfs *fs, const struct ns_node *node, char path[DATA_PATH_BYTES])
{
    if (node->path[0] == '/' || s3_place_is(node->path))
        snprintf(path, DATA_PATH_BYTES, "%s", node->path);
    else
        data_path(fs, node->path, path);
}

int data_store_place(const struct vsfs *fs, struct ns_node *node, const char *path)
{
    char made[DATA_PATH_BYTES], link[DATA_PATH_BYTES];
    int r;

    if (strlen(path) < sizeof(node->path)) { /* always so for a bucket */
        snprintf(node->path, sizeof(node->path), "%s", path);
        return 0;
    }
    data_path_pinned(fs, DATA_STORE_LINKS, link);
    r = data_path_make(link);
    if (r < 0)
        return r;
    snprintf(node->path, sizeof(node->path), DATA_STORE_LINKS "/%s", node->name);
    data_path_pinned(fs, node->path, link);
    data_path_pinned(fs, DATA_STORE_LINKS "/new", made);
    if ((unlink(made) < 0 && errno != ENOENT) || symlink(path, made) < 0 || rename(made, link) < 0)
        return -errno;
    return 0;
}

int data_store_identify(const char *path, struct vs_id *ret_cluster, struct vs_id *ret_uuid)
{
    char why[VS_WHY_BYTES];
    struct vs_io *io;
    int r;

    if (s3_place_is(path))
        return s3_store_identify(path, ret_cluster, ret_uuid, why);
    r = node_file_io_new(&io, path);
    if (r < 0)
        return r;
    r = sb_store_identify(io, ret_cluster, ret_uuid);
    vs_io_free(io);
    return r;
}

bool data_store_is(const char *path, const struct vs_id *cluster, const struct vs_id *uuid)
{
    struct vs_id c, n;

    return data_store_identify(path, &c, &n) == 0 && vs_id_cmp(&c, cluster) == 0 &&
           vs_id_cmp(&n, uuid) == 0;
}

void data_store_locate(const struct vsfs *fs, const struct ns_node *node,
                       char path[DATA_PATH_BYTES])
{
    char recorded[DATA_PATH_BYTES];

    data_store_path(fs, node, recorded);
    for (unsigned i = 0; i < fs->opt.disk_count; i++) {
        /* A bucket is asked only if it has moved: that takes the time of a request. */
        if (s3_place_same(fs->opt.disks[i], recorded)) {
            snprintf(path, DATA_PATH_BYTES, "%s", fs->opt.disks[i]);
            return;
        }
    }
    for (unsigned i = 0; i < fs->opt.disk_count; i++) {
        char hidden[DATA_PATH_BYTES];
        const char *disk = node_dir_resolve(fs->opt.disks[i], hidden);

        if (data_store_is(disk, &fs->cluster, &node->uuid)) {
            snprintf(path, DATA_PATH_BYTES, "%s", disk);
            return;
        }
    }
    snprintf(path, DATA_PATH_BYTES, "%s", recorded);
}

bool data_store_exists(const char *path)
{
    struct vs_id cluster, uuid;
    int r = data_store_identify(path, &cluster, &uuid);

    /* A bucket that cannot be asked says why when a store is to be made in it. */
    return s3_place_is(path) ? r == 0 : r != -ENOENT && r != -ENOTDIR;
}

int data_store_unformat(const char *path, const struct vs_id *cluster)
{
    char why[VS_WHY_BYTES];
    struct vs_io *io;
    int r;

    if (s3_place_is(path)) {
        r = s3_store_unformat(path, cluster, why);
        /* Why a bucket cannot be asked is said when a store is to be made in it. */
        return r == -ENOTEMPTY || r == -ESTALE ? r : 0;
    }
    r = node_file_io_new(&io, path);
    if (r == -ENOENT || r == -ENOTDIR)
        return 0;
    if (r < 0)
        return r;
    r = sb_store_unformat(io, cluster);
    vs_io_free(io);
    return r;
}

int data_store_record(struct vsfs *fs, const struct ns_node *node)
{
    struct ns_entry e = { .kind = NS_E_NODE_PUT, .node = *node };

    return vsfs_change(fs, &e, NULL);
}

/* A bucket with few objects is listed in one request, so there is nothing to save. */
static bool may_list_late(const struct vsfs *fs, const struct ns_node *node)
{
    VS_AUTO_FREE struct chunk_sums *sums = NULL;
    struct clean_mark mark;

    return fs->opt.is_backup && clean_mark_read(fs, &mark) == 0 &&
           clean_mark_has(&mark, node->node) && node->node <= NODES_MAX &&
           meta_sums_read(fs->meta, 0, &sums) == 0 &&
           sums->node[node->node].named.count > SMALL_BUCKET_FRAGMENTS;
}

static int open_bucket(const struct vsfs *fs, const struct ns_node *node, const char *path,
                       struct chunk_store **ret, char why[VS_WHY_BYTES])
{
    const int64_t late_ns = vs_now_ns(&vs_clock_system) + VSFS_BACKUP_DELAY_NS;
    const struct s3_store_config config = { .place = path,
                                            .cluster = fs->cluster,
                                            .store = node->uuid,
                                            .first_listing_ns =
                                                may_list_late(fs, node) ? late_ns : 0 };
    char said[VS_WHY_BYTES];
    int r = s3_store_open(ret, &config, said);

    vs_why_printf(why, "%.220s%s", said, r < 0 ? " -> down" : "");
    return r;
}

/* After any other error the node's real disk may have failed, with an old copy below it. */
static bool is_hidden_node(const struct ns_node *node, const char *path, int open_error)
{
    const bool is_absent = open_error == -ENOENT || open_error == -ENOTDIR || open_error == -ESTALE;
    struct vs_id uuid;

    return is_absent && hidden_node_find(path, &uuid) && vs_id_cmp(&uuid, &node->uuid) == 0;
}

int data_store_open(struct vsfs *fs, const struct ns_node *node, const char *path,
                    struct chunk_store **ret, char why[VS_WHY_BYTES])
{
    char pinned[DATA_PATH_BYTES];
    const char *dir = data_path_reach(fs, path, pinned);
    struct sb_store_config config = { .cluster = fs->cluster,
                                      .node = node->uuid,
                                      .file_bytes = fs->opt.superblock_bytes,
                                      .reserve_percent = fs->opt.reserve_percent,
                                      .gather_us = 500,
                                      .scrub_bytes_s = fs->opt.scrub.bytes_s,
                                      .scrub_period_s = fs->opt.scrub.period_s,
                                      .scrub_window = fs->opt.scrub.window,
                                      .clock = fs->clock };
    struct sb_recovery rec;
    int r;

    if (s3_place_is(path))
        return open_bucket(fs, node, path, ret, why);
    r = node_file_io_new(&config.io, dir);
    if (r == 0)
        r = sb_store_open(ret, &config, &rec);
    if (is_hidden_node(node, path, r))
        return vs_explain(r, why, HIDDEN_NODE_WORDS " %.150s -> down; unmount the disk on top",
                          path);
    switch (r) {
    case 0:
        why[0] = '\0';
        node_readme_write(dir);
        known_mounts_add(fs, path);
        if (!rec.clean || rec.corrupt > 0)
            vs_info("node %s: recovered %llu fragments from %llu files, %llu damaged records", path,
                    (unsigned long long)rec.fragments, (unsigned long long)rec.files,
                    (unsigned long long)rec.corrupt);
        return 0;
    case -ENOENT:
    case -ENOTDIR:
        vs_why_printf(
            why, "%.110s: no node data here -> down; mount its disk, which is then used at once",
            path);
        break;
    case -ESTALE:
        vs_why_printf(
            why, "%.150s: holds the data of another node or cluster -> down; mount the right disk",
            path);
        break;
    case -VS_ENEWER:
        vs_why_printf(why,
                      "%.150s was written by a newer version of V-Stack -> down; use that version",
                      path);
        break;
    default:
        vs_why_printf(why, "%.150s: %s -> down", path, vs_err_text(r));
    }
    return r;
}

/* Explain why a directory with files is not formatted, without inviting anyone to empty it. */
static void explain_not_empty(const struct vsfs *fs, const char *path, const char *entry,
                              char why[VS_WHY_BYTES])
{
    struct vs_id cluster, uuid;
    int r = data_store_identify(path, &cluster, &uuid);

    if (r == -ENOENT)
        vs_why_printf(why, "%.150s is not empty: it has %.100s; give an empty directory", path,
                      entry);
    else
        vs_why_printf(
            why, "%.130s holds %s; nothing was changed: keep its files, and use another disk", path,
            r < 0 ? "V-Stack data that cannot be read"
            : vs_id_cmp(&cluster, &fs->cluster) == 0
                ? "a former node of this library"
                : "a node of another V-Stack library, which `vstackfs recover` can make mountable");
}

static int format_directory(const struct vsfs *fs, const char *dir, const struct vs_id *uuid,
                            char ret_entry[NAME_MAX + 1])
{
    struct vs_io *io;
    int r = node_dir_is_unused(AT_FDCWD, dir, ret_entry);

    if (r < 0)
        return r;
    if (r == 0)
        return -ENOTEMPTY;
    r = node_file_io_new(&io, dir);
    if (r < 0)
        return r;
    r = sb_store_format(io, &fs->cluster, uuid);
    vs_io_free(io);
    return r;
}

int data_store_format(struct vsfs *fs, struct ns_node *node, const char *path,
                      char why[VS_WHY_BYTES])
{
    char pinned[DATA_PATH_BYTES], entry[NAME_MAX + 1] = "other files";
    int r;

    vs_rand_system(&node->uuid, sizeof(node->uuid));
    if (s3_place_is(path))
        return s3_store_format(path, &fs->cluster, &node->uuid, why);
    if (fs->opt.mountpoint != NULL && data_path_same(path, fs->opt.mountpoint))
        return vs_explain(-ELOOP, why,
                          "%.200s is the mount point of the library; no node was created: give the "
                          "directory of a disk",
                          path);
    r = node_dir_check_disk(path, why);
    if (r == 0)
        r = known_mounts_check(fs, path, why);
    if (r < 0)
        return r;
    r = format_directory(fs, data_path_reach(fs, path, pinned), &node->uuid, entry);
    if (r == -ENOTEMPTY)
        explain_not_empty(fs, path, entry, why);
    else if (r == -ENOENT)
        vs_why_printf(
            why, "%.150s does not exist; is that disk mounted? create the directory first", path);
    else if (r == -EOPNOTSUPP)
        vs_why_printf(why,
                      "%.150s: this file system cannot release space (no hole punching); use ext4, "
                      "xfs, btrfs or tmpfs",
                      path);
    else if (r < 0)
        vs_why_printf(why, "%.150s: %s", path, vs_err_text(r));
    return r;
}
