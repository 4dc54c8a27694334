/* roots: the directories of a copy, and the boundaries that it does not cross. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/os/device.h"
#include "common/os/free_space.h"
#include "common/os/mount_table.h"
#include "fs/admin/copy/copy.h"
#include "fs/mount/point/mount_point.h"
#include "node/disk/format.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <sys/xattr.h>

#define DEPTH_MAX          2048
#define NODE_RESERVE_SHARE 100 /* of a disk, which an export leaves to the node on it */

static bool has_name(int dir, const char *name)
{
    return faccessat(dir, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

static bool is_same_inode(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

static bool is_at(const struct stat *st, const char *directory, const char *below)
{
    char path[2 * CLI_PATH_BYTES];
    struct stat other;

    snprintf(path, sizeof(path), "%s/%s", directory, below);
    return stat(path, &other) == 0 && is_same_inode(st, &other);
}

/* Nodes and data directories are recognised by their content, so those of other libraries count
 * too. A bind mount can show a part of the data directory without the rest. */
static const char *storage_kind(const struct copy *c, int fd)
{
    static const char *const parts[] = { "", "meta", "meta/acceptor", "meta/namespace", "staging" };
    const char *data = vs_json_get_text(c->library.status, "data");
    struct stat st;

    if (fstat(fd, &st) < 0 || st.st_dev == c->library.device)
        return NULL;
    if (has_name(fd, SB_IDENT_NAME))
        return "the directory of a node";
    for (size_t i = 0; data != NULL && i < sizeof(parts) / sizeof(parts[0]); i++)
        if (is_at(&st, data, parts[i]))
            return "a data directory of V-Stack";
    return has_name(fd, "meta/acceptor/CURRENT") || has_name(fd, "acceptor/CURRENT")
               ? "a data directory of V-Stack"
               : NULL;
}

/* The device number does not reveal a bind mount, and differs between btrfs subvolumes. */
static long mount_number(int fd)
{
    char path[48], text[256] = "";
    VS_AUTO_FD int info = -1;
    const char *field;

    snprintf(path, sizeof(path), "/proc/self/fdinfo/%d", fd);
    info = open(path, O_RDONLY | O_CLOEXEC);
    field = info >= 0 && read(info, text, sizeof(text) - 1) > 0 ? strstr(text, "mnt_id:") : NULL;
    return field != NULL ? strtol(field + strlen("mnt_id:"), NULL, 10) : -1;
}

const char *copy_boundary(const struct copy *c, int parent, int fd, enum copy_event *ret_event)
{
    const char *kind = storage_kind(c, fd);
    const long mount = mount_number(fd);
    struct mirror_mark mark;

    *ret_event = COPY_SKIPPED;
    if (kind != NULL)
        return kind;
    if (c->deletes_source && mirror_mark_read(fd, &mark) == 0)
        return "a mirror";
    *ret_event = COPY_LEFT;
    return mount < 0 || mount != mount_number(parent) ? "a mount point" : NULL;
}

uint64_t copy_free_bytes(const struct copy_root *root)
{
    const struct free_space space = free_space_of(root->fd);
    const uint64_t reserve = root->is_in_place ? space.total_bytes / NODE_RESERVE_SHARE : 0;

    return space.free_bytes > reserve ? space.free_bytes - reserve : 0;
}

/* ---- opening ---- */

static int has_device(void *arg, const struct mount_line *mount)
{
    return makedev(mount->device[0], mount->device[1]) == *(const dev_t *)arg;
}

static bool is_of_type(dev_t device, const char *type)
{
    return mount_table_each(MOUNT_TABLE_OWN, type, has_device, &device) > 0;
}

/* A mirror has one destination, so it cannot take all branches. */
static int refuse_pool(const struct copy *c, const struct copy_root *root, const char *path)
{
    char branch[CLI_PATH_BYTES] = "", source[CLI_QUOTED_BYTES], quoted[CLI_QUOTED_BYTES];
    const bool is_mirror_destination = c->is_mirror && root == c->destinations;

    if (!is_mirror_destination && !c->is_restore)
        return cli_fail("%s: a mergerfs pool may overlap the other side; name its branches instead",
                        path);
    if (fgetxattr(root->fd, "user.mergerfs.fullpath", branch, sizeof(branch) - 1) <= 0)
        snprintf(branch, sizeof(branch), "DIRECTORY");
    if (c->is_restore)
        return cli_fail(
            "%s: a mirror is on one disk of this mergerfs pool; name it there, as in %s", path,
            cli_quote(branch, quoted));
    return cli_fail("%s: a mirror needs one file system, and this is a mergerfs pool. Give each of "
                    "its disks the folders that fit, or mirror everything to one: vstackfs mirror "
                    "%s %s",
                    path, cli_quote(c->sources->path, source), cli_quote(branch, quoted));
}

static int root_open(const struct copy *c, struct copy_root *root, const char *path)
{
    struct device_identity device;
    char missing[PATH_MAX];
    struct stat st;

    root->path = realpath(path, NULL);
    root->fd = root->path != NULL ? open(root->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (root->fd < 0 || fstat(root->fd, &st) < 0)
        return cli_fail("%s: %s; it must be an existing directory", path, strerror(errno));
    root->device = st.st_dev;
    device_identify(root->fd, &device);
    root->pool = device.pool;
    if (mount_table_disk_is_missing(root->path, missing))
        return cli_fail("%s: its disk is not mounted; run mount %s", path, missing);
    /* A pool hides which disk has a file, who has it open, and whether it is the copy itself. */
    if (is_of_type(st.st_dev, MOUNT_TABLE_MERGERFS) ||
        fgetxattr(root->fd, "user.mergerfs.fullpath", NULL, 0) >= 0)
        return refuse_pool(c, root, path);
    return 0;
}

/* Check a plain directory and those above it. */
static int check_ancestors(const struct copy *c, const struct copy_root *root,
                           const struct copy_root *plain, unsigned count)
{
    VS_AUTO_FD int fd = openat(root->fd, ".", O_PATH | O_CLOEXEC);
    struct stat st, below = { 0 }, other;

    for (unsigned depth = 0; depth < DEPTH_MAX && fd >= 0 && fstat(fd, &st) == 0; depth++) {
        const char *kind = storage_kind(c, fd);
        int above;

        if (depth > 0 && is_same_inode(&st, &below))
            return 0;
        if (kind != NULL)
            return cli_fail("%s: it is, or is inside, %s", root->path, kind);
        for (unsigned i = 0; i < count; i++)
            if (&plain[i] != root && fstat(plain[i].fd, &other) == 0 && is_same_inode(&st, &other))
                return cli_fail("%s and %s overlap", root->path, plain[i].path);
        above = openat(fd, "..", O_PATH | O_CLOEXEC);
        close(fd);
        fd = above;
        below = st;
    }
    return cli_fail("%s: cannot examine the directories above it", root->path);
}

static int check_plain(struct copy *c, struct copy_root *root, const struct copy_root *inside)
{
    struct statfs fs;
    uint64_t bytes;

    if (root->device == c->library.device || copy_path_is_within(inside->path, root->path))
        return cli_fail("%s and %s overlap; name a directory outside the library, and not above it",
                        root->path, inside->path);
    if (!c->is_import && c->deletes_source &&
        (fstatfs(root->fd, &fs) < 0 || fs.f_type == TMPFS_MAGIC || fs.f_type == RAMFS_MAGIC))
        return cli_fail("%s: it is in memory, so a copy there is not durable", root->path);
    root->is_in_place = c->deletes_source && copy_library_uses(&c->library, root->pool, &bytes);
    return 0;
}

static int check_inside(struct copy *c, const struct copy_root *root)
{
    VS_AUTO_FD int control = -1;
    const char *below, *in_memory;

    if (copy_library_open(&c->library, root->path) != 0)
        return 1;
    if (root->device != c->library.device || !is_of_type(root->device, MOUNT_POINT_FSTYPE))
        return cli_fail("%s: not a directory in a V-Stack mount", root->path);
    below = root->path + strlen(c->library.mount);
    if (copy_path_is_within(below, "/inbox") || copy_path_is_within(below, "/.vstack"))
        return cli_fail("%s: the mount manages this directory; name another one", root->path);
    if (!c->is_import || !c->deletes_source)
        return 0;
    in_memory = copy_library_node_in_memory(&c->library);
    if (in_memory != NULL)
        return cli_fail("%s: this node is in memory, so a copy there is not durable", in_memory);
    control = cli_open_control(c->library.mount, "control", O_RDWR);
    return control < 0
               ? cli_fail("--move must verify the nodes; run it as root, or as the owner of "
                          "the mount")
               : 0;
}

/* ---- mirrors ---- */

/* Whether a mirror has made this directory, and updates it. `ret_top` gets the mirror's path. */
static bool belongs_to_mirror(const struct copy_root *root, char ret_top[CLI_PATH_BYTES])
{
    char origin[MIRRORS_IDENTITY_BYTES];

    snprintf(ret_top, CLI_PATH_BYTES, "%s", root->path);
    for (char *end = ret_top + strlen(ret_top); end != NULL; end = strrchr(ret_top, '/')) {
        VS_AUTO_FD int fd = -1;
        struct mirror_mark mark;

        *end = '\0';
        fd = open(ret_top, O_PATH | O_CLOEXEC);
        if (fd >= 0 && mirror_mark_read(fd, &mark) == 0 &&
            (strcmp(ret_top, root->path) == 0 || mirror_origin(mark.id, root->fd, origin)))
            return true;
    }
    return false;
}

/* Whether the directory is, or is inside, the one in which a mirror has its staged and kept files.
 * Those expire, whoever has put them there. `ret_top` gets the mirror's path. */
static bool is_in_mirror_state(const struct copy_root *root, char ret_top[CLI_PATH_BYTES])
{
    for (const char *slash = root->path; slash != NULL; slash = strchr(slash + 1, '/')) {
        if (!copy_path_is_within(slash + 1, COPY_MIRROR_DIRECTORY))
            continue;
        snprintf(ret_top, CLI_PATH_BYTES, "%.*s", (int)(slash - root->path), root->path);
        return true;
    }
    return false;
}

/* A move would take a mirror's copy for the file's new home, which the next run deletes. */
static int check_destination_mirror(const struct copy *c, const struct copy_root *root)
{
    char top[CLI_PATH_BYTES];

    if (!is_in_mirror_state(root, top) && !belongs_to_mirror(root, top))
        return 0;
    if (c->deletes_source)
        return cli_fail("%s: it belongs to the mirror %s, which deletes what the library no longer "
                        "has; nothing was moved. Create a new directory, such as %s/exported, and "
                        "move the files there",
                        root->path, top, top);
    (void)cli_fail("warning: %s belongs to the mirror %s; files that are already there are deleted "
                   "when the library no longer has them",
                   root->path, top);
    return 0;
}

static int check_source_mirror(const struct copy *c, struct copy_root *root)
{
    char top[CLI_PATH_BYTES];
    int r;

    if (c->deletes_source && belongs_to_mirror(root, top))
        return cli_fail("%s: it belongs to the mirror %s, and --move would empty that backup; copy "
                        "without --move, or run vstackfs mirror --restore %s LIBRARY",
                        root->path, top, top);
    root->is_mirror = mirror_mark_read(root->fd, &root->mark) == 0;
    if (!root->is_mirror && c->is_restore)
        return cli_fail("%s: it is not a mirror; name the mirror first, and mount its disk. "
                        "vstackfs import copies other directories",
                        root->path);
    r = root->is_mirror ? mirror_staged_load(root->fd, root->mark.id, &root->staged) : 0;
    if (r < 0)
        return cli_fail("%s/" MIRROR_STAGED_PATH ": %s; it may have the newest files, so run this "
                        "as the owner of the mirror",
                        root->path, strerror(-r));
    return 0;
}

static int check_mirrors(struct copy *c)
{
    int code = 0;

    for (unsigned i = 0; code == 0 && i < c->source_count; i++)
        code = check_source_mirror(c, &c->sources[i]);
    for (unsigned i = 0; code == 0 && i < c->destination_count; i++)
        code = check_destination_mirror(c, &c->destinations[i]);
    return code;
}

/* ---- all roots ---- */

int copy_confirm_system_disk(const struct copy_root *root, bool is_confirmed)
{
    VS_AUTO_FD int fd = open("/", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct device_identity system;

    if (fd < 0)
        return 0;
    device_identify(fd, &system);
    if (system.pool != root->pool)
        return 0;
    (void)cli_fail(
        "warning: %s is on the system disk; if another disk belongs there, mount it first",
        root->path);
    return cli_require_consent(is_confirmed);
}

int copy_open_roots(struct copy *c, const char *const *paths, unsigned count)
{
    struct copy_root *plain = c->is_import ? c->sources : c->destinations;
    struct copy_root *inside = c->is_import ? c->destinations : c->sources;
    const unsigned source_count = c->is_import ? count - 1 : 1;
    int code = 0;

    pthread_mutex_init(&c->lock, NULL);
    pthread_mutex_init(&c->directory_lock, NULL);
    if (count > COPY_ROOTS_MAX + 1)
        return cli_fail("at most %d disks", COPY_ROOTS_MAX);
    for (unsigned i = 0; code == 0 && i < count; i++)
        code = root_open(c,
                         i < source_count ? &c->sources[c->source_count++]
                                          : &c->destinations[c->destination_count++],
                         paths[i]);
    if (code == 0 && !c->is_mirror)
        code = check_mirrors(c);
    code = code != 0 ? code : check_inside(c, inside);
    for (unsigned i = 0; code == 0 && i < count - 1; i++) {
        code = check_plain(c, &plain[i], inside);
        code = code != 0 ? code : check_ancestors(c, &plain[i], plain, count - 1);
    }
    /* Two runs with the same sources would use the same temporary names. */
    for (unsigned i = 0; code == 0 && !c->is_mirror && i < c->source_count; i++)
        if (flock(c->sources[i].fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK)
            code = cli_fail("%s: another import, export or mirror is using it", c->sources[i].path);
    return code;
}

int copy_open_destination(struct copy *c, const char *path)
{
    struct copy_root *root = &c->destinations[c->destination_count++];

    VS_ASSERT(c->is_mirror && c->destination_count == 1);
    return root_open(c, root, path) || check_plain(c, root, c->sources) ||
           check_ancestors(c, root, root, 1);
}

static void roots_close(struct copy_root *roots, unsigned *count)
{
    for (unsigned i = 0; i < *count; i++) {
        free(roots[i].path);
        mirror_staged_close(&roots[i].staged);
        vs_cleanup_fd(&roots[i].fd);
    }
    *count = 0;
}

void copy_forget_scan(struct copy *c)
{
    HASH_CLEAR(hh, c->by_identity);
    HASH_CLEAR(by_path, c->by_path);
    while (c->first != NULL) {
        struct copy_entry *e = c->first;

        c->first = e->next;
        free(e->windows_path);
        free(e->described);
        free(e);
    }
    c->last = NULL;
    c->files = c->bytes = c->needed_bytes = 0;
}

void copy_close(struct copy *c)
{
    copy_forget_scan(c);
    roots_close(c->sources, &c->source_count);
    roots_close(c->destinations, &c->destination_count);
    mirror_freeze_close(&c->target.alarm);
    copy_library_close(&c->library);
}

void copy_report(struct copy *c, enum copy_event event, const struct copy_entry *e,
                 const char *text)
{
    VS_AUTO_FREE char *path = NULL;
    VS_LOCK_SCOPE(&c->lock);

    c->left += event == COPY_LEFT;
    c->skipped += event == COPY_SKIPPED;
    c->damaged += event == COPY_DAMAGED;
    if (asprintf(&path, "%s/%s", c->sources[e->source].path, e->path) < 0)
        path = NULL;
    c->report(c, event, path != NULL ? path : e->path, text);
}
