/* content: even a read-only mount can write to a disk, so the top directory of a file system that
 * is not mounted is read with that file system's debugger. */
#include "fs/admin/disks/content.h"
#include "common/base/cleanup.h"
#include "common/os/dir.h"
#include "fs/admin/copy/mirror_staged.h"
#include "fs/admin/disks/blank.h"
#include "fs/admin/disks/format.h"
#include "fs/admin/host/program.h"
#include "meta/rescue/node_search.h"
#include "node/directory/node_dir.h"
#include "node/disk/format.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>

/* ---- mounted ---- */

/* A mounted node that a process serves can be looked at without waking its disk. */
static bool holds_node(const char *dir)
{
    char hidden[PATH_MAX], identity[PATH_MAX + sizeof(SB_IDENT_NAME)];
    struct node_search search = { 0 };
    int count;

    snprintf(identity, sizeof(identity), "%s/" SB_IDENT_NAME, node_dir_resolve(dir, hidden));
    if (access(identity, F_OK) == 0)
        return true;
    count = node_search_path(&search, dir);
    node_search_close(&search);
    return count > 0;
}

void disk_content_read_directory(struct host_disk *d)
{
    const char *dir = host_disk_directory(d);
    char mirror[PATH_MAX];
    struct statvfs st;
    int r;

    snprintf(mirror, sizeof(mirror), "%s/" COPY_MIRROR_DIRECTORY, dir);
    if (access(mirror, F_OK) == 0) {
        host_disk_describe(d, DISK_MIRROR, "a V-Stack mirror, at %s", dir);
        return;
    }
    if (holds_node(dir)) {
        host_disk_describe(d, DISK_NODE, "a V-Stack node, at %s", dir);
        return;
    }
    r = node_dir_is_unused(AT_FDCWD, dir, NULL);
    if (r < 0)
        host_disk_describe(d, DISK_REFUSED, "unreadable: %s: %s", dir, vs_err_text(r));
    else if (r == 1)
        host_disk_describe(d, DISK_EMPTY, "empty, at %s", dir);
    else
        host_disk_describe(d, DISK_FILES, "files, at %s", dir);
    if (d->content == DISK_FILES && statvfs(dir, &st) == 0)
        d->used_bytes = (uint64_t)(st.f_blocks - st.f_bfree) * st.f_frsize;
}

/* ---- not mounted ---- */

struct top_directory {
    bool is_listed, has_node, has_mirror, has_others;
};

static void note_entry(struct top_directory *top, const char *name)
{
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
        top->is_listed = true;
    else if (strcmp(name, SB_IDENT_NAME) == 0 || strcmp(name, NODE_DIR_HIDDEN) == 0)
        top->has_node = true;
    else if (strcmp(name, COPY_MIRROR_DIRECTORY) == 0)
        top->has_mirror = true;
    else if (strcmp(name, VS_LOST_AND_FOUND) != 0)
        top->has_others = true;
}

/* xfs_db prints "COOKIE INODE TYPE HASH LENGTH NAME (good)", and debugfs "/INODE/MODE/U/G/NAME/".
 */
static struct top_directory read_top_directory(const struct host_disk *d)
{
    const bool is_xfs = strcmp(d->fs_type, "xfs") == 0;
    const char *const xfs_db[] = { "xfs_db", "-r", "-c", "ls /", d->fs_device, NULL };
    const char *const debugfs[] = { "debugfs", "-c", "-R", "ls -p /", d->fs_device, NULL };
    struct top_directory top = { .is_listed = false };
    char why[VS_WHY_BYTES], name[NAME_MAX + 1], *line;
    VS_AUTO_FREE char *output = NULL;

    if (d->fs_device[0] == '\0' || (!is_xfs && strcmp(d->fs_type, "ext4") != 0))
        return top;
    if (program_run(is_xfs ? xfs_db : debugfs, NULL, &output, why) < 0)
        return top;
    for (char *rest = output; (line = strsep(&rest, "\n")) != NULL;) {
        if (is_xfs && sscanf(line, "%*u %*u %*s %*x %*u %255s", name) == 1)
            note_entry(&top, name);
        if (!is_xfs && sscanf(line, "/%*u/%*o/%*u/%*u/%255[^/]", name) == 1)
            note_entry(&top, name);
    }
    return top;
}

static void describe_used_disk(struct host_disk *d, const char *signature, const char *reason)
{
    const struct top_directory top = read_top_directory(d);
    const bool is_empty = top.is_listed && !top.has_others;

    if (top.has_mirror)
        host_disk_describe(d, DISK_MIRROR, "a V-Stack mirror");
    else if (top.has_node)
        host_disk_describe(d, DISK_NODE, "a V-Stack node");
    else if (is_empty && strcmp(d->fs_label, DISK_FS_LABEL) == 0)
        host_disk_describe(d, DISK_EMPTY, "empty");
    else if (signature[0] != '\0')
        host_disk_describe(d, DISK_REFUSED, "not blank: %s", signature);
    else
        host_disk_describe(d, DISK_REFUSED, "%s", reason);
}

static int check_blank(const struct host_disk *d, bool is_brief, char *why)
{
    struct disk_format f;
    int r = disk_format_open(&f, d->device, d->sequence, false, why);

    if (r == 0)
        r = is_brief ? blank_check_briefly(&f.claim, &f.image, why) : disk_format_check(&f, why);
    disk_format_close(&f);
    return r;
}

void disk_content_read_device(struct host_disk *d, const char *signature)
{
    char why[VS_WHY_BYTES];
    const int r = check_blank(d, true, why);

    d->is_used = r == -ENOTEMPTY;
    if (r == 0)
        host_disk_describe(d, DISK_BLANK, "blank");
    else if (r == -ENOTEMPTY)
        describe_used_disk(d, signature, why);
    else
        host_disk_describe(d, DISK_REFUSED, "%s", why);
}

static void *confirm_blank(void *disk)
{
    struct host_disk *d = disk;
    char why[VS_WHY_BYTES];
    const int r = check_blank(d, false, why);

    d->is_used = r == -ENOTEMPTY;
    if (r < 0)
        host_disk_describe(d, DISK_REFUSED, "%s", why);
    return NULL;
}

static bool seems_blank(const struct host_disk *d)
{
    return d->content == DISK_BLANK;
}

void disk_content_confirm_blank(struct disk_list *list)
{
    disk_list_visit(list, "Checking which disks are blank; this takes up to a minute.", seems_blank,
                    confirm_blank);
}
