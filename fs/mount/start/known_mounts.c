/* known_mounts: the file is replaced as a whole, and may have been edited. */
#include "fs/mount/start/known_mounts.h"
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "common/os/mount_table.h"
#include "common/os/text_file.h"
#include <stdio.h>
#include <string.h>

#define FILE_NAME      "mount-points"
#define FILE_BYTES_MAX (1u << 20)
#define LINE_ENDS      "\r\n"

static pthread_mutex_t file_lock = PTHREAD_MUTEX_INITIALIZER; /* Disks are opened in parallel. */

/* Return the text on the heap, or NULL if it cannot be read. A missing file is empty. */
static char *load_list(const struct vsfs *fs, char ret_file[DATA_PATH_BYTES])
{
    char *text = NULL;
    size_t len;

    data_path_pinned(fs, FILE_NAME, ret_file);
    if (text_file_load(ret_file, FILE_BYTES_MAX, &text, &len) == -ENOENT)
        return strdup("");
    return text;
}

static bool has_line(const char *text, const char *line)
{
    while (*text != '\0') {
        const size_t len = strcspn(text, LINE_ENDS);

        if (len == strlen(line) && memcmp(text, line, len) == 0)
            return true;
        text += len + strspn(text + len, LINE_ENDS);
    }
    return false;
}

static int add_line(const struct vsfs *fs, const char *line)
{
    VS_LOCK_SCOPE(&file_lock);
    char file[DATA_PATH_BYTES];
    VS_AUTO_FREE char *text = load_list(fs, file), *longer = NULL;

    if (text == NULL)
        return -EIO;
    if (has_line(text, line))
        return 0;
    if (asprintf(&longer, "%s\n%s", line, text) < 0)
        return -ENOMEM;
    return text_file_save(file, longer, 0644);
}

void known_mounts_add(const struct vsfs *fs, const char *path)
{
    struct mount_place place;
    int r;

    if (fs->is_viewer || !mount_table_locate(path, &place))
        return;
    if (mount_table_is_below(fs->opt.data_dir, place.mount_point))
        return;
    if (strpbrk(place.mount_point, LINE_ENDS) != NULL)
        return;
    r = add_line(fs, place.mount_point);
    if (r < 0)
        vs_warn("node %s: cannot record its mount point: %s -> retrying at the next start", path,
                vs_err_text(r));
}

int known_mounts_check(const struct vsfs *fs, const char *path, char why[VS_WHY_BYTES])
{
    char file[DATA_PATH_BYTES];
    VS_AUTO_FREE char *text = load_list(fs, file);
    struct mount_place place;
    const char *known;

    if (text == NULL || !mount_table_locate(path, &place))
        return 0;
    for (char *rest = text; (known = strsep(&rest, LINE_ENDS)) != NULL;) {
        const bool has_disk = mount_table_is_below(place.mount_point, known);

        if (mount_table_is_below(place.path, known) && !has_disk)
            return vs_explain(-ENODEV, why,
                              "%.300s was a disk of its own, and is not mounted now; no node was "
                              "created: mount the new disk there. If no disk belongs there any "
                              "more, remove its line from %.300s/" FILE_NAME,
                              known, fs->opt.data_dir);
    }
    return 0;
}
