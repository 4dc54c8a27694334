/* mirror_freeze: see the header. */
#include "fs/admin/copy/mirror_freeze.h"
#include "common/base/cleanup.h"
#include "common/base/hex.h"
#include "fs/admin/copy/trash.h"
#include "fs/mount/trash/request.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>

#define NUMBER_BYTES     24
#define WHOLE_PATH_BYTES ((size_t)2 * CLI_PATH_BYTES)

static int compare_texts(const void *a, const void *b)
{
    return strcmp(a, b);
}

static bool set_has(void *const *set, const char *text)
{
    return tfind(text, set, compare_texts) != NULL;
}

/* False: out of memory. */
static bool set_add(void **set, const char *text)
{
    char *copy;

    if (set_has(set, text))
        return true;
    copy = strdup(text);
    if (copy != NULL && tsearch(copy, set, compare_texts) != NULL)
        return true; /* NOLINT(clang-analyzer-unix.Malloc): the tree owns it. */
    free(copy);
    return false;
}

static void cut_to_subtree(char *path)
{
    char *slash = strchr(path, '/');

    *(slash != NULL ? slash : path) = '\0';
}

static int add_entry(struct mirror_freeze *f, const struct vs_json *entry)
{
    const char *hex = vs_json_get_text(entry, "path_hex");
    const bool is_mass_change = strcmp(cli_text(entry, "alarm"), "mass_change") == 0;
    char path[sizeof((struct trash_request){ 0 }.path)] = "", inode[NUMBER_BYTES];

    if (hex == NULL)
        snprintf(path, sizeof(path), "%s", cli_text(entry, "path"));
    else if (strlen(hex) / 2 >= sizeof(path) ||
             vs_hex_bytes(hex, (uint8_t *)path, strlen(hex) / 2) < 0)
        return -EBADMSG;
    snprintf(inode, sizeof(inode), "%llu", cli_number(entry, "inode"));
    if (!set_add(&f->paths, path) || !set_add(&f->inodes, inode))
        return -ENOMEM;
    cut_to_subtree(path);
    return is_mass_change && !set_add(&f->subtrees, path) ? -ENOMEM : 0;
}

int mirror_freeze_add(struct mirror_freeze *f, const char *mount)
{
    CLI_AUTO_JSON struct vs_json *totals = copy_trash_ask(
                                     mount,
                                     &(struct trash_request){ .verb = TRASH_CONFIG, .days = -1 }),
                                 *list = NULL;
    const struct vs_json *trash = vs_json_get(totals, "trash");
    /* A missing count is no evidence that the holds are harmless. */
    const bool knows_alarms =
        cli_number(trash, "held_files") == 0 || vs_json_get(trash, "alarm_files") != NULL;
    int r = 0;

    if (trash == NULL || !knows_alarms)
        return -EIO;
    if (cli_number(trash, "alarm_files") == 0)
        return 0;
    list = copy_trash_ask(mount, &(struct trash_request){ .verb = TRASH_LIST });
    if (vs_json_get(list, "entries") == NULL)
        return -EIO;
    for (const struct vs_json *e = vs_json_first(vs_json_get(list, "entries")); r == 0 && e != NULL;
         e = vs_json_next(e))
        if (vs_json_get(e, "alarm") != NULL)
            r = add_entry(f, e);
    return r;
}

void mirror_freeze_close(struct mirror_freeze *f)
{
    tdestroy(vs_take(&f->paths), free);
    tdestroy(vs_take(&f->subtrees), free);
    tdestroy(vs_take(&f->inodes), free);
}

static void path_join(const char *folder, const char *path, char ret[WHOLE_PATH_BYTES])
{
    snprintf(ret, WHOLE_PATH_BYTES, "%s%s%s", folder, folder[0] != '\0' ? "/" : "", path);
}

bool mirror_freeze_names(const struct mirror_freeze *f, const char *folder, const char *path,
                         uint64_t inode)
{
    char whole[WHOLE_PATH_BYTES], number[NUMBER_BYTES];

    snprintf(number, sizeof(number), "%" PRIu64, inode);
    path_join(folder, path, whole);
    return set_has(&f->inodes, number) || set_has(&f->paths, whole);
}

bool mirror_freeze_covers(const struct mirror_freeze *f, const char *folder, const char *path,
                          uint64_t inode)
{
    char subtree[WHOLE_PATH_BYTES];

    path_join(folder, path, subtree);
    cut_to_subtree(subtree);
    return set_has(&f->subtrees, subtree) || mirror_freeze_names(f, folder, path, inode);
}

void mirror_announce_deletion(const char *mount, uint64_t inode)
{
    VS_AUTO_FD int fd = cli_open_control(mount, TRASH_FILE_NAME, O_RDONLY);
    const struct trash_request q = { .verb = TRASH_EXPECT, .inode = inode };

    if (fd >= 0)
        (void)ioctl(fd, TRASH_IOCTL, &q);
}
