/* mirror_owners: see the header. */
#include "fs/admin/copy/mirror_owners.h"
#include "common/base/cleanup.h"
#include "common/os/text_file.h"
#include "fs/admin/copy/file.h"
#include "fs/admin/copy/mirror_staged.h"
#include "fs/admin/support/account_list.h"
#include "fs/mount/point/mount_unit.h"
#include "meta/model/acl.h"
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define RECORD_BYTES_MAX  (1u << 20)
#define RECORD_PATH_BYTES (COPY_FD_PATH_BYTES + sizeof("/" MIRROR_OWNERS_NAME))

static struct {
    bool is_active;
    struct renumbering ids;
    dev_t library;
} translation;

bool mirror_owners_apply(void)
{
    return geteuid() == 0 && access(MOUNT_UNIT_ANSWERS, F_OK) == 0;
}

static const char *record_path(int state, char ret[RECORD_PATH_BYTES])
{
    char directory[COPY_FD_PATH_BYTES];

    snprintf(ret, RECORD_PATH_BYTES, "%s/" MIRROR_OWNERS_NAME, copy_fd_path(state, directory));
    return ret;
}

int mirror_owners_save(int state)
{
    VS_AUTO_FREE char *text = NULL, *saved = NULL;
    char path[RECORD_PATH_BYTES];
    struct vs_json *record;
    size_t len;

    if (!mirror_owners_apply()) {
        /* Another machine's record would not describe the copies of this run. */
        (void)unlinkat(state, MIRROR_OWNERS_NAME, 0);
        return 0;
    }
    record = vs_json_object();
    account_list_add(record);
    text = vs_json_print(record, false);
    vs_json_free(record);
    if (text == NULL)
        return -ENOMEM;
    record_path(state, path);
    if (text_file_load(path, RECORD_BYTES_MAX, &saved, &len) == 0 && strcmp(saved, text) == 0)
        return 0;
    return text_file_save(path, text, 0600);
}

int mirror_owners_load(int root, struct vs_json **ret)
{
    VS_AUTO_FD int state = copy_open_directory(root, COPY_MIRROR_DIRECTORY, false);
    VS_AUTO_FREE char *text = NULL;
    char path[RECORD_PATH_BYTES];
    size_t len;
    int r;

    if (state < 0)
        return state;
    r = text_file_load(record_path(state, path), RECORD_BYTES_MAX, &text, &len);
    return r < 0 ? r : vs_json_parse(text, len, ret);
}

void mirror_owners_translate(const struct renumbering *ids, dev_t library)
{
    translation.is_active = ids->maps[ID_USER].count + ids->maps[ID_GROUP].count > 0;
    translation.ids = *ids;
    translation.library = library;
}

int mirror_owners_stat(int fd, struct stat *ret)
{
    if (fstat(fd, ret) < 0)
        return -1;
    if (translation.is_active && ret->st_dev != translation.library) {
        ret->st_uid = renumbering_map(&translation.ids, ID_USER, ret->st_uid);
        ret->st_gid = renumbering_map(&translation.ids, ID_GROUP, ret->st_gid);
    }
    return 0;
}

void mirror_owners_map_xattr(int fd, const char *name, void *value, size_t len)
{
    struct stat st;

    if (!translation.is_active || acl_flag(name, strlen(name)) == 0)
        return;
    if (fstat(fd, &st) == 0 && st.st_dev != translation.library)
        renumbering_map_acl(&translation.ids, value, len);
}
