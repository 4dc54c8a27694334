/* library: see the header. */
#include "fs/admin/copy/library.h"
#include "common/base/cleanup.h"
#include "common/base/hex.h"
#include "common/base/sha.h"
#include "common/os/device.h"
#include "fs/mount/report/safe.h"
#include "fs/mount/report/schemes.h"
#include "fs/mount/write/statfs.h"
#include "meta/model/placement.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/vfs.h>
#include <sys/xattr.h>

#define CLOCK_MARGIN_S 2 /* File times are coarser than the mount's clock. */

int copy_library_open(struct copy_library *l, const char *path)
{
    struct stat st;

    *l = (struct copy_library){ 0 };
    if (!cli_mount_of(path, l->mount) || stat(l->mount, &st) < 0)
        return cli_fail("%s: not a directory in a V-Stack mount", path);
    l->device = st.st_dev;
    l->status = cli_read_status(l->mount);
    if (l->status != NULL && cli_state_is(l->status, "down"))
        return cli_fail("%s: the library is down; see vstackfs status", l->mount);
    return l->status == NULL;
}

void copy_library_close(struct copy_library *l)
{
    vs_json_free(vs_take(&l->status));
}

/* ---- nodes ---- */

static const struct vs_json *first_node(const struct copy_library *l)
{
    return vs_json_first(vs_json_get(l->status, "nodes"));
}

/* NULL: the node is down, a bucket, or reached over the network. */
static const char *node_directory(const struct vs_json *node)
{
    const char *path = vs_json_get_text(node, "path");

    return path != NULL && path[0] == '/' && !cli_state_is(node, "down") ? path : NULL;
}

/* Subvolumes and datasets have device numbers of their own, but share one pool of free space.
 * Returns 0 if the node has no directory here. */
static uint64_t node_pool(const struct vs_json *node)
{
    const char *path = node_directory(node);
    VS_AUTO_FD int fd = path != NULL ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    struct device_identity device;
    struct stat st;

    if (fd < 0) /* Only its owner may read a node. */
        return path != NULL && stat(path, &st) == 0 ? st.st_dev : 0;
    device_identify(fd, &device);
    return device.pool;
}

bool copy_library_uses(const struct copy_library *l, uint64_t pool, uint64_t *ret_bytes)
{
    bool is_used = false;

    *ret_bytes = 0;
    for (const struct vs_json *n = first_node(l); n != NULL; n = vs_json_next(n))
        if (node_pool(n) == pool) {
            *ret_bytes += cli_number(n, "fragment_bytes");
            is_used = true;
        }
    return is_used;
}

static uint64_t directory_bytes(const char *path)
{
    DIR *dir = opendir(path);
    const struct dirent *e;
    uint64_t bytes = 0;
    struct stat st;

    if (dir == NULL)
        return 0;
    while ((e = readdir(dir)) != NULL)
        if (fstatat(dirfd(dir), e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode))
            bytes += (uint64_t)st.st_blocks * S_BLKSIZE;
    closedir(dir);
    return bytes;
}

uint64_t copy_library_allocated_bytes(const struct copy_library *l, uint64_t pool)
{
    uint64_t bytes = 0;

    for (const struct vs_json *n = first_node(l); n != NULL; n = vs_json_next(n))
        if (node_pool(n) == pool)
            bytes += directory_bytes(node_directory(n));
    return bytes;
}

const char *copy_library_node_in_memory(const struct copy_library *l)
{
    struct statfs fs;

    for (const struct vs_json *n = first_node(l); n != NULL; n = vs_json_next(n))
        if (node_directory(n) != NULL && statfs(node_directory(n), &fs) == 0 &&
            (fs.f_type == TMPFS_MAGIC || fs.f_type == RAMFS_MAGIC))
            return node_directory(n);
    return NULL;
}

static bool node_is_full(const struct vs_json *node)
{
    bool is_full;

    return vs_json_get_bool(node, "full", &is_full) == 0 && is_full;
}

/* Return the room for the scheme that new files get while no node is full. */
static uint64_t unnarrowed_room(const struct copy_library *l, const struct statfs_store *stores,
                                unsigned count)
{
    const struct vs_redundancy configured = schemes_configured(vs_json_get(l->status, "space"));
    const struct vs_redundancy usual = { VS_RED_RS, 3, 2 };
    const struct vs_redundancy red =
        placement_form(configured.kind != VS_RED_NONE ? &configured : &usual, count, count);

    return statfs_room(stores, count, &red);
}

uint64_t copy_library_capacity(const struct copy_library *l, const uint64_t *pools,
                               const uint64_t *freed, unsigned count)
{
    const uint64_t now = cli_number(vs_json_get(l->status, "space"), "room_bytes");
    const uint64_t trash = cli_number(vs_json_get(l->status, "trash"), "bytes");
    const uint64_t archived = cli_number(vs_json_get(l->status, "space"), "archive_trash_bytes");
    struct statfs_store stores[NODES_MAX];
    bool is_in_place = false, frees_full_node = false;
    struct vs_form form;
    unsigned used = 0;
    uint64_t later, unnarrowed;

    for (const struct vs_json *n = first_node(l); n != NULL && used < NODES_MAX;
         n = vs_json_next(n)) {
        struct statfs_store *s = &stores[used];
        const uint64_t pool = node_pool(n);

        if (!cli_state_is(n, "up"))
            continue;
        *s = (struct statfs_store){ used + 1, UINT64_MAX - used, cli_number(n, "free_bytes"), 0 };
        used++;
        if (pool == 0)
            continue;
        s->device = pool;
        for (unsigned i = 0; i < count; i++)
            if (pools[i] == pool) {
                s->free_bytes += freed[i];
                is_in_place = true;
                frees_full_node |= node_is_full(n);
            }
    }
    if (!is_in_place || vs_form_from_text(cli_text(l->status, "new_files_stored_as"), &form) < 0)
        return now;
    /* A full node narrows the scheme of new files only until the move has freed space on it. */
    unnarrowed = frees_full_node ? unnarrowed_room(l, stores, used) : 0;
    later = statfs_room(stores, used, &form.red);
    later = (unnarrowed > later ? unnarrowed : later) + (trash > archived ? trash - archived : 0);
    return later > now ? later : now;
}

/* ---- evidence ---- */

static int read_text(int fd, const char *name, char ret[SAFE_TEXT_BYTES])
{
    char key[64];
    ssize_t len;

    snprintf(key, sizeof(key), "user.vstack.%s", name);
    len = fgetxattr(fd, key, ret, SAFE_TEXT_BYTES - 1);
    ret[len < 0 ? 0 : len] = '\0';
    return len < 0 ? -errno : 0;
}

bool copy_library_is_same_file(int fd, int other)
{
    char a[SAFE_TEXT_BYTES], b[SAFE_TEXT_BYTES];

    return read_text(fd, "created", a) == 0 && read_text(other, "created", b) == 0 &&
           strcmp(a, b) == 0;
}

int copy_library_check_redundancy(int fd, bool must_survive_disk, char why[VS_WHY_BYTES])
{
    char text[SAFE_TEXT_BYTES];
    const int r = read_text(fd, "durable", text);

    if (r < 0)
        return vs_explain(r, why, "cannot check the copy: %s", strerror(-r));
    if (must_survive_disk && strcmp(text, SAFE_SHARED_DISK_TEXT) == 0)
        return vs_explain(-EROFS, why,
                          "the copy would not survive the loss of a disk, because several nodes "
                          "share one; --force moves it anyway");
    if (strcmp(text, "yes") == 0 || strncmp(text, "yes:", 4) == 0)
        return 0;
    return vs_explain(-EROFS, why, "the copy is not safe (%s); see vstackfs status", text);
}

int copy_library_damage(const char *path, struct vs_json **ret)
{
    VS_AUTO_FREE char *text = NULL;
    const int r = cli_get_attr(path, "damage", &text);

    return r < 0 ? r : vs_json_parse(text, strlen(text), ret);
}

int copy_library_check_writers(int fd, char why[VS_WHY_BYTES])
{
    char text[SAFE_TEXT_BYTES];
    struct statx fresh;
    int r = read_text(fd, "open_elsewhere", text);

    if (r == 0 && statx(fd, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC, STATX_BASIC_STATS, &fresh) < 0)
        r = -errno;
    if (r < 0)
        return vs_explain(r == -ENODATA || r == -EOPNOTSUPP ? -ENODATA : -EROFS, why,
                          "it was copied, but may be in use on another mount: %s", strerror(-r));
    return strcmp(text, "no") == 0
               ? 0
               : vs_explain(-EBUSY, why, "it is open for writing on another mount");
}

/* A node keeps its newest data in the page cache, and would serve a read from there. */
static int evict_node(const char *path, int64_t since_s)
{
    DIR *dir = opendir(path);
    const struct dirent *e;
    int r = 0;

    if (dir == NULL)
        return -errno;
    while (r == 0 && (e = readdir(dir)) != NULL) {
        VS_AUTO_FD int fd = -1;
        struct stat st;

        if (strncmp(e->d_name, "sb-", 3) != 0 ||
            (fstatat(dirfd(dir), e->d_name, &st, 0) == 0 && st.st_mtime < since_s))
            continue;
        fd = openat(dirfd(dir), e->d_name, O_RDONLY | O_CLOEXEC);
        if (fd >= 0)
            r = -posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
        else if (errno != ENOENT)
            r = -errno;
    }
    closedir(dir);
    return r;
}

static int evict_file(const struct copy_library *l, int fd, char why[VS_WHY_BYTES])
{
    char text[SAFE_TEXT_BYTES];

    if (read_text(fd, "chunks", text) == 0 && strcmp(text, "0") == 0)
        return 0;
    (void)read_text(fd, "created", text);
    for (const struct vs_json *n = first_node(l); n != NULL; n = vs_json_next(n)) {
        const char *path = node_directory(n);
        const int r = path ? evict_node(path, strtoll(text, NULL, 10) - CLOCK_MARGIN_S) : 0;

        if (r < 0)
            return vs_explain(-EROFS, why, "cannot bypass the cache of the node %s: %s", path,
                              strerror(-r));
    }
    return 0;
}

/* Verify the data and parity fragments from *offset on, for a moment, and advance *offset. */
static int verify_fragments(const struct copy_library *l, ino_t inode, uint64_t *offset,
                            char why[VS_WHY_BYTES])
{
    CLI_AUTO_JSON struct vs_json *command = cli_request("verify", NULL), *answer = NULL;
    uint64_t damaged, skipped;

    vs_json_set_u64(command, "inode", inode);
    vs_json_set_u64(command, "from", *offset);
    if (cli_command_ask(l->mount, command, &answer) != 0 ||
        vs_json_get_u64(answer, "damaged", &damaged) < 0 ||
        vs_json_get_u64(answer, "skipped", &skipped) < 0)
        return vs_explain(-EROFS, why, "the nodes cannot verify the copy; see vstackfs status");
    if (damaged > 0)
        return vs_explain(-EUCLEAN, why, "%" PRIu64 " fragments of the copy are damaged", damaged);
    if (skipped > 0)
        return vs_explain(-EROFS, why,
                          "%" PRIu64 " fragments of the copy are unreachable; see vstackfs status",
                          skipped);
    if (vs_json_get_u64(answer, "next", offset) < 0)
        *offset = UINT64_MAX;
    return 0;
}

/* The two checks alternate, so that the second finds what the first has just read from the disks.
 */
int copy_library_read_back(const struct copy_library *l, int fd, const struct vs_buf *digests,
                           const atomic_bool *is_stopped, char why[VS_WHY_BYTES])
{
    uint64_t verified = 0, offset = 0;
    struct stat st;
    int r = fstat(fd, &st) < 0 ? vs_explain(-EIO, why, "cannot check the copy")
                               : evict_file(l, fd, why);

    for (size_t at = 0; r == 0 && at < digests->len; at += VS_SHA256_BYTES) {
        char name[32], text[SAFE_TEXT_BYTES], hex[2 * VS_SHA256_BYTES + 1], want[SAFE_TEXT_BYTES];

        snprintf(name, sizeof(name), "digest.%" PRIu64, offset);
        offset += SAFE_RANGE_BYTES;
        while (r == 0 && verified < offset)
            r = verify_fragments(l, st.st_ino, &verified, why);
        if (r < 0)
            return r;
        if (*is_stopped)
            return vs_explain(-ECANCELED, why, "interrupted");
        r = read_text(fd, name, text);
        if (r < 0)
            return vs_explain(r, why, "cannot read the copy back: %s", strerror(-r));
        vs_hex(digests->data + at, VS_SHA256_BYTES, hex);
        snprintf(want, sizeof(want), " %lld %s", (long long)st.st_size, hex);
        if (strcmp(text + strcspn(text, " "), want) != 0)
            return vs_explain(-EILSEQ, why, "the copy differs when it is read back");
    }
    return r;
}
