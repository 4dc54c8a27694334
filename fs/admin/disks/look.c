/* look: wipefs, without options that change anything, lists all signatures of a volume. blkid has
 * the same exit status for "none" as for an error. */
#include "fs/admin/disks/look.h"
#include "common/base/cleanup.h"
#include "common/base/codec.h"
#include "common/base/disk_json.h"
#include "common/os/dir.h"
#include "fs/admin/copy/mirror_staged.h"
#include "fs/admin/disks/view.h"
#include "fs/admin/host/program.h"
#include "fs/admin/support/command.h"
#include "fs/mount/start/store.h"
#include "node/disk/format.h"
#include "node/disk/format_state.h"
#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#define DEPTH_MAX                 256
#define BTRFS_DEVICE_COUNT_OFFSET 0x10088 /* num_devices of its superblock */

/* The first metadata area of an LVM physical volume: mda_header in lvm2's format_text/layout.h. */
#define LVM_AREA_OFFSET  4096
#define LVM_MAGIC        " LVM2 x[5A%r0N*>"
#define LVM_MAGIC_OFFSET 4
#define LVM_TEXT_OFFSET  40 /* of the field that says where in the area the text begins */

/* ---- the files of a file system ---- */

struct walk {
    struct disk_look *look;
    struct look_volume *volume;
    const char *parity_uuid;
};

static int walk_directory(const struct walk *w, int fd, int library_fd, unsigned depth);

static void note_top_name(struct look_volume *v, const char *name)
{
    static const char more[] = ", ...";
    const size_t len = strlen(v->top_names);
    char printable[LOOK_NAMES_BYTES / 2];

    if (strcmp(name, VS_LOST_AND_FOUND) == 0 || strstr(v->top_names, more) != NULL)
        return;
    disk_label_copy(printable, sizeof(printable), name);
    if (len + strlen(", ") + strlen(printable) + sizeof(more) > sizeof(v->top_names))
        memcpy(v->top_names + len, more, sizeof(more));
    else
        snprintf(v->top_names + len, sizeof(v->top_names) - len, "%s%s", len > 0 ? ", " : "",
                 printable);
}

static int note_node(struct disk_look *look, int fd)
{
    struct erase_node *node = &look->nodes[look->node_count];
    char path[VIEW_DEVICE_BYTES];

    if (look->node_count == LOOK_NODES_MAX)
        return -ENOBUFS;
    look->node_count++;
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    node->is_identified = data_store_identify(path, &node->library, &node->uuid) == 0;
    node->has_removed_mark = faccessat(fd, SB_REMOVED_NAME, F_OK, 0) == 0;
    return 0;
}

/* `library_fd` is the directory with the same path in the library, or -1. */
static int walk_entry(const struct walk *w, int fd, int library_fd, const char *name,
                      unsigned depth)
{
    const int flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    VS_AUTO_FD int counterpart = -1;
    struct stat st, copy;
    int below;

    if (fstatat(fd, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return -errno;
    if (S_ISDIR(st.st_mode)) {
        counterpart = openat(library_fd, name, flags);
        below = openat(fd, name, flags);
        return below < 0 ? -errno : walk_directory(w, below, counterpart, depth + 1);
    }
    w->volume->files++;
    w->volume->file_bytes += (uint64_t)st.st_size;
    if (fstatat(library_fd, name, &copy, AT_SYMLINK_NOFOLLOW) == 0 && !S_ISDIR(copy.st_mode))
        w->volume->files_in_library += copy.st_size == st.st_size;
    return 0;
}

/* This closes `fd`. */
static int walk_directory(const struct walk *w, int fd, int library_fd, unsigned depth)
{
    DIR *dir = depth < DEPTH_MAX ? fdopendir(fd) : NULL;
    bool is_node = false;
    int r = 0;

    if (dir == NULL) {
        close(fd);
        return depth < DEPTH_MAX ? -EIO : -ENAMETOOLONG;
    }
    while (r == 0) {
        const struct dirent *entry;

        errno = 0;
        entry = readdir(dir);
        if (entry == NULL) {
            r = -errno;
            break;
        }
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
            continue;
        if (depth == 0)
            note_top_name(w->volume, entry->d_name);
        /* A node that has lost its identity still has its fragments. */
        is_node |= strcmp(entry->d_name, SB_IDENT_NAME) == 0 || sb_name_parse(entry->d_name) != 0;
        w->look->has_mirror |= strcmp(entry->d_name, COPY_MIRROR_DIRECTORY) == 0;
        r = walk_entry(w, fd, library_fd, entry->d_name, depth);
    }
    if (r == 0 && is_node)
        r = note_node(w->look, fd);
    closedir(dir);
    return r;
}

static int count_files(const struct walk *w, const char *device, const char *fs_type,
                       int library_fd, char *why)
{
    const int fd = disk_view_mount(device, fs_type, why);
    struct statvfs st;
    int r;

    if (fd < 0)
        return -EUCLEAN;
    if (fstatvfs(fd, &st) == 0)
        w->volume->used_bytes = (uint64_t)(st.f_blocks - st.f_bfree) * st.f_frsize;
    r = walk_directory(w, fd, library_fd, 0);
    if (r < 0)
        return vs_explain(-EUCLEAN, why, "its %s is unreadable: %s", fs_type, vs_err_text(r));
    w->volume->obstacle = NULL;
    return 0;
}

/* ---- volumes ---- */

/* The programs that look for signatures there do not report a failed read. */
static int read_ends(struct disk_claim *c, const struct look_volume *v, char *why)
{
    const uint64_t tail = v->start + (v->bytes > DISK_MIB ? v->bytes - DISK_MIB : 0);
    int r = disk_claim_read(c, v->start - v->start % DISK_BLOCK_BYTES, DISK_MIB, why);

    if (r >= 0)
        r = disk_claim_read(c, tail - tail % DISK_BLOCK_BYTES, DISK_MIB, why);
    return r < 0 ? r : 0;
}

/* Returns 0 if it cannot be read. */
static uint64_t read_number(int view_fd, off_t offset)
{
    uint8_t field[sizeof(uint64_t)];
    struct vs_rd rd = vs_rd_init(field, sizeof(field));

    if (pread(view_fd, field, sizeof(field), offset) != (ssize_t)sizeof(field))
        return 0;
    return vs_rd_u64(&rd);
}

/* One disk of a pool cannot be mounted, or would bring in the others, which are writable. */
static bool is_pool_member(int view_fd, const char *type)
{
    if (strcmp(type, "btrfs") != 0)
        return strcmp(type, "zfs_member") == 0;
    return read_number(view_fd, BTRFS_DEVICE_COUNT_OFFSET) > 1;
}

/* Return why the files behind a signature cannot be counted, or NULL if it can be mounted. */
static const char *find_obstacle(int view_fd, const char *type, const char *usage)
{
    if (strcmp(usage, "crypto") == 0)
        return "it is encrypted";
    if (strcmp(type, "LVM2_member") == 0)
        return "they are in logical volumes, which are not active";
    if (strcmp(usage, "raid") == 0)
        return "it is a member of an array, which is not assembled";
    if (is_pool_member(view_fd, type))
        return "it is a member of a pool, which is not mounted";
    if (strcmp(usage, "filesystem") != 0)
        return "it has no file system";
    return NULL;
}

/* blkid has no label for a physical volume, but its owner knows it by its volume group. The text of
 * the metadata begins with that name. */
static void read_volume_group(int view_fd, char ret[DISK_LABEL_BYTES])
{
    const uint64_t text_offset = read_number(view_fd, LVM_AREA_OFFSET + LVM_TEXT_OFFSET);
    char magic[sizeof(LVM_MAGIC)] = "", text[DISK_LABEL_BYTES] = "";

    if (pread(view_fd, magic, sizeof(magic) - 1, LVM_AREA_OFFSET + LVM_MAGIC_OFFSET) < 0)
        return;
    if (strcmp(magic, LVM_MAGIC) != 0 || text_offset == 0 || text_offset > UINT32_MAX)
        return;
    if (pread(view_fd, text, sizeof(text) - 1, (off_t)(LVM_AREA_OFFSET + text_offset)) < 0)
        return;
    text[strcspn(text, " ")] = '\0';
    disk_label_copy(ret, DISK_LABEL_BYTES, text);
}

static void note_signature(struct look_volume *v, const struct vs_json *signature)
{
    const size_t len = strlen(v->kind);

    if (strstr(v->kind, cli_text(signature, "type")) != NULL)
        return;
    snprintf(v->kind + len, sizeof(v->kind) - len, "%s%s", len > 0 ? " and " : "",
             cli_text(signature, "type"));
    if (v->label[0] == '\0')
        disk_label_copy(v->label, sizeof(v->label), vs_json_get_text(signature, "label"));
    if (v->uuid[0] == '\0')
        disk_label_copy(v->uuid, sizeof(v->uuid), vs_json_get_text(signature, "uuid"));
}

static int look_into_volume(struct disk_claim *c, const struct walk *w, int library_fd, char *why)
{
    CLI_AUTO_JSON struct vs_json *output = NULL;
    const char *fs_type = NULL;
    char device[VIEW_DEVICE_BYTES];
    VS_AUTO_FD int view = disk_view_open(c, w->volume->start, w->volume->bytes, device, why);

    if (view < 0 || read_ends(c, w->volume, why) < 0)
        return -EIO;
    if (program_run_json(PROGRAM_ARGV("wipefs", "--json", "--output=TYPE,LABEL,UUID,USAGE", device),
                         &output, why) < 0)
        return -EIO;
    w->volume->obstacle = "it has no file system that is known here";
    for (const struct vs_json *signature = vs_json_first(vs_json_get(output, "signatures"));
         signature != NULL; signature = vs_json_next(signature)) {
        const char *type = cli_text(signature, "type"), *usage = cli_text(signature, "usage");
        const char *obstacle;

        if (strcmp(usage, "partition-table") == 0) {
            w->volume->has_partition_table = true;
            continue;
        }
        note_signature(w->volume, signature);
        if (strcmp(type, "LVM2_member") == 0 && w->volume->label[0] == '\0')
            read_volume_group(view, w->volume->label);
        obstacle = find_obstacle(view, type, usage);
        if (obstacle != NULL) {
            w->volume->obstacle = obstacle;
            continue;
        }
        if (fs_type != NULL && strcmp(fs_type, type) != 0)
            return vs_explain(-EIO, why, "it has the signatures of both %s and %s", fs_type, type);
        fs_type = type;
    }
    if (w->parity_uuid != NULL && strcmp(w->volume->uuid, w->parity_uuid) == 0) {
        w->volume->obstacle = "it is not readable as a file system";
        return 0;
    }
    return fs_type != NULL ? count_files(w, device, fs_type, library_fd, why) : 0;
}

/* The table on the disk counts, not what the kernel remembers of it. */
static int find_partitions(const struct disk_claim *c, struct disk_look *look, char *why)
{
    CLI_AUTO_JSON struct vs_json *output = NULL;
    char device[VIEW_DEVICE_BYTES];
    VS_AUTO_FD int view = disk_view_open(c, 0, c->bytes, device, why);
    const struct vs_json *partition;

    if (view < 0 || program_run_json(PROGRAM_ARGV("sfdisk", "--json", device), &output, why) < 0)
        return -EIO;
    partition = vs_json_first(vs_json_get(vs_json_get(output, "partitiontable"), "partitions"));
    for (; partition != NULL; partition = vs_json_next(partition)) {
        const uint64_t disk_sectors = c->bytes / c->sector_bytes;
        const uint64_t first = cli_number(partition, "start");
        uint64_t sectors = cli_number(partition, "size");

        if (first == 0 || first >= disk_sectors || sectors == 0)
            continue;
        if (sectors > disk_sectors - first)
            sectors = disk_sectors - first;
        if (look->volume_count == LOOK_VOLUMES_MAX)
            return vs_explain(-ENOBUFS, why, "it has too many partitions");
        look->volumes[look->volume_count++] =
            (struct look_volume){ .start = first * c->sector_bytes,
                                  .bytes = sectors * c->sector_bytes };
    }
    return 0;
}

int disk_look_into(struct disk_claim *c, const struct look_request *request, struct disk_look *ret,
                   char why[VS_WHY_BYTES])
{
    VS_AUTO_FD int library_fd = -1;
    const struct look_volume *whole = &ret->volumes[0];
    struct walk w = { ret, &ret->volumes[0], request->parity_uuid };
    int r;

    if (request->library != NULL)
        library_fd = open(request->library, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    memset(ret, 0, sizeof(*ret));
    ret->volumes[ret->volume_count++].bytes = c->bytes;
    r = look_into_volume(c, &w, library_fd, why);
    if (r == 0 && whole->has_partition_table)
        r = find_partitions(c, ret, why);
    /* A node whose partition table is lost is still there. */
    if (ret->volume_count == 1 && whole->kind[0] == '\0')
        ret->volumes[ret->volume_count++] =
            (struct look_volume){ .start = IMAGE_PARTITION_START,
                                  .bytes = c->bytes - IMAGE_PARTITION_START };
    for (unsigned i = 1; r == 0 && i < ret->volume_count; i++) {
        w.volume = &ret->volumes[i];
        r = look_into_volume(c, &w, library_fd, why);
    }
    return r;
}

const struct look_volume *disk_look_find(const struct disk_look *look, const char *uuid)
{
    for (unsigned i = 0; i < look->volume_count; i++)
        if (strcmp(look->volumes[i].uuid, uuid) == 0)
            return &look->volumes[i];
    return NULL;
}

const char *look_volume_describe(const struct look_volume *v, char ret[DISK_NOTE_BYTES])
{
    char name[2 * DISK_LABEL_BYTES + 8], names[LOOK_NAMES_BYTES + 4] = "", size[CLI_SIZE_BYTES];

    if (v->label[0] != '\0')
        snprintf(name, sizeof(name), "%s, \"%s\"", v->kind, v->label);
    else
        snprintf(name, sizeof(name), "%s", v->kind[0] != '\0' ? v->kind : "unknown data");
    if (v->top_names[0] != '\0')
        snprintf(names, sizeof(names), " (%s)", v->top_names);
    if (v->obstacle == NULL)
        snprintf(ret, DISK_NOTE_BYTES, "%.128s: %" PRIu64 " file%s, %s%s", name, v->files,
                 v->files == 1 ? "" : "s", cli_size(v->file_bytes, size), names);
    else
        snprintf(ret, DISK_NOTE_BYTES, "%.128s: %s; no files could be counted: %s", name,
                 cli_size(v->bytes, size), v->obstacle);
    return ret;
}

/* ---- the disks of a list ---- */

static void *look_for_files(void *disk)
{
    VS_AUTO_FREE struct disk_look *look = malloc(sizeof(*look));
    char why[VS_WHY_BYTES] = "out of memory", note[DISK_NOTE_BYTES];
    struct disk_claim claim = { .buffer = NULL };
    struct host_disk *d = disk;
    const struct look_volume *v;
    int r = look != NULL ? disk_claim_open(&claim, d->device, d->sequence, false, why) : -ENOMEM;

    if (r == 0)
        r = disk_look_into(&claim, &(struct look_request){}, look, why);
    disk_claim_close(&claim);
    if (r != 0) {
        host_disk_add_note(d, why);
        return NULL;
    }
    d->was_read = true;
    v = disk_look_find(look, d->fs_uuid);
    if (look->node_count > 0 || look->has_mirror) {
        host_disk_add_note(d, "it has a V-Stack node or mirror");
    } else if (v != NULL && v->top_names[0] != '\0') {
        host_disk_describe(d, DISK_FILES, "%s", look_volume_describe(v, note));
        d->used_bytes = v->used_bytes;
    }
    return NULL;
}

static bool may_have_files(const struct host_disk *d)
{
    return d->content == DISK_REFUSED && d->is_used && d->fs_device[0] != '\0';
}

void disk_look_for_files(struct disk_list *list)
{
    disk_list_visit(list, "Counting the files of the used disks; nothing is written to them.",
                    may_have_files, look_for_files);
}
