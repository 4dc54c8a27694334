/* new_disk: keeps the former places of nodes as symbolic links DATA/disks/former-HASH, and checks
 * each --disk against them. */
#include "fs/mount/start/new_disk.h"
#include "common/base/cleanup.h"
#include "common/base/hex.h"
#include "common/base/log.h"
#include "common/base/sha.h"
#include "common/os/mount_table.h"
#include "fs/mount/start/known_mounts.h"
#include "fs/mount/start/members.h"
#include "fs/mount/start/store.h"
#include "node/directory/node_dir.h"
#include "node/s3/place.h"
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define FORMER_PREFIX "former-"
#define HASH_BYTES    8

/* ---- former places ---- */

static bool read_link(const char *path, char ret[DATA_PATH_BYTES])
{
    const ssize_t len = readlink(path, ret, DATA_PATH_BYTES - 1);

    ret[len > 0 ? len : 0] = '\0';
    return len > 0;
}

int new_disk_exclude(const struct vsfs *fs, const struct ns_node *node)
{
    char place[DATA_PATH_BYTES], link[DATA_PATH_BYTES], name[64], hex[2 * HASH_BYTES + 1];
    uint8_t hash[VS_SHA256_BYTES];
    VS_AUTO_FD int dir = -1;
    int r;

    /* A long path is recorded as a link, which is about to be replaced. */
    data_path_pinned(fs, node->path, link);
    if (strncmp(node->path, DATA_STORE_LINKS "/", sizeof(DATA_STORE_LINKS)) != 0 ||
        !read_link(link, place))
        data_store_path(fs, node, place);
    vs_sha256(place, strlen(place), hash);
    vs_hex(hash, HASH_BYTES, hex);
    snprintf(name, sizeof(name), FORMER_PREFIX "%s", hex);
    data_path_pinned(fs, DATA_STORE_LINKS, link);
    r = data_path_make(link);
    if (r < 0)
        return r;
    dir = data_path_open_dir(fs, DATA_STORE_LINKS);
    if (dir < 0)
        return dir;
    return (symlinkat(place, dir, name) < 0 && errno != EEXIST) || fsync(dir) < 0 ? -errno : 0;
}

/* Return whether the option `disk` names the node in `place`. While its disk is absent, an option
 * without /.node cannot be resolved, and must still not become a node. */
static bool option_names_place(const char *disk, const char *place)
{
    const size_t len = strlen(disk);

    if (strncmp(place, disk, len) == 0 && strcmp(place + len, "/" NODE_DIR_HIDDEN) == 0)
        return true;
    return data_path_same(place, disk);
}

static bool is_former_place(const struct vsfs *fs, const char *disk)
{
    char path[DATA_PATH_BYTES], place[DATA_PATH_BYTES];
    const struct dirent *e;
    bool is_former = false;
    DIR *dir;

    data_path_pinned(fs, DATA_STORE_LINKS, path);
    dir = opendir(path);
    if (dir == NULL)
        return false;
    while (!is_former && (e = readdir(dir)) != NULL) {
        char name[DATA_PATH_BYTES];

        snprintf(name, sizeof(name), DATA_STORE_LINKS "/%s", e->d_name);
        data_path_pinned(fs, name, path);
        is_former = strncmp(e->d_name, FORMER_PREFIX, strlen(FORMER_PREFIX)) == 0 &&
                    read_link(path, place) && option_names_place(disk, place);
    }
    closedir(dir);
    return is_former;
}

/* ---- the options ---- */

/* Return whether the directory is the place of one of these nodes, or holds a replaced one. */
static bool is_known(const struct vsfs *fs, const char *disk, const struct ns_node nodes[],
                     unsigned count)
{
    char recorded[DATA_PATH_BYTES];
    struct vs_id cluster, uuid;

    for (unsigned i = 0; i < count; i++) {
        data_store_path(fs, &nodes[i], recorded);
        if (option_names_place(disk, recorded))
            return true;
    }
    return data_store_identify(disk, &cluster, &uuid) == 0 &&
           vs_id_cmp(&cluster, &fs->cluster) == 0;
}

/* Return why no node is created in `disk`, or NULL. */
static const char *reason_to_skip(const struct vsfs *fs, const char *disk)
{
    char mount_point[PATH_MAX], why[VS_WHY_BYTES];

    if (is_former_place(fs, disk))
        return "a node was moved away from there, or replaced";
    if (!s3_place_is(disk) && mount_table_disk_is_missing(disk, mount_point))
        return "its disk in /etc/fstab is not mounted";
    if (!s3_place_is(disk) && known_mounts_check(fs, disk, why) < 0)
        return "the disk that was there is not mounted";
    return NULL;
}

int new_disks_add(struct data_dir *d, struct vsfs *fs, const struct ns_node nodes[], unsigned count,
                  char why[VS_WHY_BYTES])
{
    struct ns_node added;

    for (unsigned i = 0; i < fs->opt.disk_count; i++) {
        char hidden[DATA_PATH_BYTES];
        const char *disk = node_dir_resolve(fs->opt.disks[i], hidden), *reason;
        int r;

        if (is_known(fs, disk, nodes, count))
            continue;
        reason = reason_to_skip(fs, disk);
        if (reason != NULL) {
            vs_warn("--disk %s: %s -> no node is created; delete the option, or mount a disk there "
                    "and run `vstackfs node add`",
                    disk, reason);
            d->skipped++;
            continue;
        }
        r = data_member_change(fs, &(struct node_change){ .place = disk }, &added, why);
        if (r < 0)
            return r;
        d->added++;
    }
    return 0;
}
