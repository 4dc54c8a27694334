/* file_id: built from the inode number and two attributes of the mount. */
#include "fs/web/file_id.h"
#include "fs/confine/sandbox.h"
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#define ATTRIBUTE_BYTES 96

static int get_attribute(int fd, const char *name, char ret[ATTRIBUTE_BYTES])
{
    char path[WEB_FD_PATH_BYTES];
    const ssize_t len = getxattr(web_fd_path(fd, path), name, ret, ATTRIBUTE_BYTES - 1);

    if (len < 0)
        return -errno;
    ret[len] = '\0';
    return 0;
}

int file_id_get(int fd, bool with_version, char ret[FILE_ID_BYTES])
{
    char created[ATTRIBUTE_BYTES], identity[ATTRIBUTE_BYTES];
    const char *version = "";
    struct stat st;
    int r;

    if (fstat(fd, &st) < 0)
        return -errno;
    if (!S_ISREG(st.st_mode))
        return S_ISDIR(st.st_mode) ? -EISDIR : -EACCES;
    r = get_attribute(fd, "user.vstack.created", created);
    if (r == 0 && with_version)
        r = get_attribute(fd, "user.vstack.identity", identity);
    if (r < 0)
        return r;
    if (with_version)
        version = strrchr(identity, '-');
    if (version == NULL)
        return -EINVAL;
    snprintf(ret, FILE_ID_BYTES, "%" PRIx64 "-%.32s%.17s", (uint64_t)st.st_ino, created, version);
    return 0;
}

int file_id_check(int fd, const char *id)
{
    const bool has_version = strchr(id, '-') != strrchr(id, '-');
    char actual[FILE_ID_BYTES];
    const int r = file_id_get(fd, has_version, actual);

    if (r == -EBUSY || r == -EISDIR)
        return -ENOENT;
    if (r < 0)
        return r;
    return strcmp(actual, id) == 0 ? 0 : -ENOENT;
}

uint64_t file_id_inode(const char *id)
{
    return strtoull(id, NULL, 16);
}
