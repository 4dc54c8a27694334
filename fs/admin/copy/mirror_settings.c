/* mirror_settings: see the header. */
#include "fs/admin/copy/mirror_settings.h"
#include "common/base/cleanup.h"
#include "fs/admin/copy/mirror_owners.h"
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#define TEXT_BYTES 8192

/* A missing attribute is "". */
static int read_text(int fd, const char *name, char ret[TEXT_BYTES])
{
    const ssize_t len = fgetxattr(fd, name, ret, TEXT_BYTES - 1);

    ret[len > 0 ? len : 0] = '\0';
    return len < 0 && errno != ENODATA ? -errno : 0;
}

static int update_text(int fd, const char *name, const char *text)
{
    char old[TEXT_BYTES];

    if (read_text(fd, name, old) == 0 && strcmp(old, text) == 0)
        return 0;
    mirror_make_writable(fd);
    if (text[0] == '\0')
        return fremovexattr(fd, name) < 0 ? -errno : 0;
    return fsetxattr(fd, name, text, strlen(text), 0) < 0 ? -errno : 0;
}

int mirror_settings_open_top(int root)
{
    const int fd = copy_open_directory(root, COPY_MIRROR_DIRECTORY "/" SETTINGS_TOP_NAME, false);

    return fd == -ENOENT ? copy_open_directory(root, "", false) : fd;
}

struct vs_json *mirror_settings_load(int fd, const char *name)
{
    struct vs_json *j = NULL;
    char text[TEXT_BYTES];

    if (read_text(fd, name, text) < 0 || vs_json_parse(text, strlen(text), &j) < 0)
        return NULL;
    return j;
}

int mirror_settings_save_own(int source, const struct stat *st, int copy, char why[VS_WHY_BYTES])
{
    char text[TEXT_BYTES];
    int r;

    if (!S_ISREG(st->st_mode) && !S_ISDIR(st->st_mode))
        return 0;
    r = read_text(source, SETTINGS_OF_INODE, text);
    if (r == -ENOENT || r == -ESTALE) /* It was deleted during the run. */
        return 0;
    if (r == 0)
        r = update_text(copy, SETTINGS_OF_COPY, text);
    return r < 0 ? vs_explain(r, why, "cannot copy its settings: %s", strerror(-r)) : 0;
}

/* Only root can copy another user's ownership. Without it, the directory is removed. */
static int save_inbox(int source, int state)
{
    VS_AUTO_FD int inbox = copy_open_directory(source, SETTINGS_INBOX_NAME, false), copy = -1;
    char why[VS_WHY_BYTES];
    struct stat st;

    if (inbox < 0 || fstat(inbox, &st) < 0)
        return 0;
    if (mkdirat(state, SETTINGS_INBOX_NAME, 0700) < 0 && errno != EEXIST)
        return -errno;
    copy = copy_open_directory(state, SETTINGS_INBOX_NAME, false);
    if (copy < 0)
        return copy;
    if (!copy_attributes_match(inbox, &st, copy) && copy_attributes(inbox, &st, copy, why) < 0)
        (void)unlinkat(state, SETTINGS_INBOX_NAME, AT_REMOVEDIR);
    return 0;
}

int mirror_settings_save_library(int source, const char *folder, int root, int state)
{
    CLI_AUTO_JSON struct vs_json *settings = mirror_settings_load(source, SETTINGS_OF_LIBRARY);
    VS_AUTO_FREE char *text = NULL;
    int r;

    if (settings == NULL)
        return -EIO;
    vs_json_set_text(settings, "folder", folder);
    text = vs_json_print(settings, false);
    r = text != NULL ? update_text(root, SETTINGS_OF_MIRROR, text) : -ENOMEM;
    if (r == 0)
        r = mirror_owners_save(state);
    if (r == 0 && folder[0] == '\0')
        r = save_inbox(source, state);
    return r;
}
