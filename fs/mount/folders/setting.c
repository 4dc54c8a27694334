/* setting: the table of settings, and their attributes in the metadata. */
#include "fs/mount/folders/setting.h"
#include "common/base/assert.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "fs/mount/inode/inode_table.h"
#include "meta/client/tree_walk.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define LIMIT_BYTES_MAX (UINT64_C(1) << 53) /* JSON numbers hold no more. */
#define XATTR_BYTES     64
#define PAGE_INODES     256

int folder_limit_parse(const char *value, uint64_t *ret)
{
    uint64_t bytes;
    const int r = vs_decimal(&value, LIMIT_BYTES_MAX, &bytes);

    if (r < 0)
        return r;
    if (*value != '\0' || bytes == 0)
        return -EINVAL;
    *ret = bytes;
    return 0;
}

static bool limit_is_valid(const char *value)
{
    uint64_t bytes;

    return folder_limit_parse(value, &bytes) == 0;
}

static bool mirror_is_valid(const char *value)
{
    return strcmp(value, "no") == 0;
}

static bool disks_is_valid(const char *value)
{
    return strcmp(value, "home") == 0;
}

const struct folder_setting folder_settings[FOLDER_KEYS] = {
    [FOLDER_LIMIT] = { "limit", "none", "a size such as 500G or 8T, or none", limit_is_valid },
    [FOLDER_MIRROR] = { "mirror", "yes", "yes or no", mirror_is_valid },
    [FOLDER_DISKS] = { "disks", "all", "all or home", disks_is_valid },
};

int folder_key_parse(const char *name)
{
    for (int key = 0; key < FOLDER_KEYS; key++)
        if (strcmp(name, folder_settings[key].name) == 0)
            return key;
    return -EINVAL;
}

/* ---- attributes ---- */

static size_t xattr_name(enum folder_key key, char ret[XATTR_BYTES])
{
    VS_ASSERT(key < FOLDER_KEYS);
    return (size_t)snprintf(ret, XATTR_BYTES, META_SETTING_PREFIX "%s", folder_settings[key].name);
}

int folder_setting_read(struct meta_client *meta, uint64_t dir, enum folder_key key,
                        char ret[FOLDER_VALUE_BYTES])
{
    char name[XATTR_BYTES];
    struct meta_req q = { .op = META_GETXATTR, .ino = dir, .name = name };
    int r;

    q.name_len = xattr_name(key, name);
    r = meta_call(meta, &q);
    if (r == 0 && (q.bytes.len == 0 || q.bytes.len >= FOLDER_VALUE_BYTES))
        r = -VS_ECORRUPT;
    if (r == 0)
        snprintf(ret, FOLDER_VALUE_BYTES, "%.*s", (int)q.bytes.len, (const char *)q.bytes.data);
    vs_buf_close(&q.bytes);
    return r;
}

int folder_setting_above(struct meta_client *meta, uint64_t dir, enum folder_key key,
                         char ret[FOLDER_VALUE_BYTES])
{
    for (unsigned depth = 0; dir != 0 && depth < TREE_WALK_DEPTH_MAX; depth++) {
        struct meta_req q = { .op = META_GETATTR, .ino = dir };
        int r = meta_call(meta, &q);

        if (r < 0)
            return r;
        if ((q.attr.flags & NS_F_XATTRS) != 0) {
            r = folder_setting_read(meta, dir, key, ret);
            if (r != -ENODATA)
                return r;
        }
        dir = dir != NS_INO_ROOT ? q.attr.parent : 0;
    }
    return -ENODATA;
}

int folder_settings_add(struct meta_client *meta, uint64_t dir, struct vs_json *j)
{
    int count = 0;

    for (enum folder_key key = 0; key < FOLDER_KEYS; key++) {
        char value[FOLDER_VALUE_BYTES];
        const int r = folder_setting_read(meta, dir, key, value);

        if (r == -ENODATA)
            continue;
        if (r < 0)
            return r;
        vs_json_set_text(j, folder_settings[key].name, value);
        count++;
    }
    return count;
}

int folder_setting_write(struct vsfs *fs, uint64_t dir, enum folder_key key, const char *value)
{
    char name[XATTR_BYTES];
    struct ns_entry e = { .kind = NS_E_REMOVEXATTR, .ino = dir, .name = name };
    int r;

    e.name_len = xattr_name(key, name);
    if (strcmp(value, folder_settings[key].unset) != 0) {
        VS_ASSERT(strlen(value) < FOLDER_VALUE_BYTES && folder_settings[key].is_valid(value));
        e.kind = NS_E_SETXATTR;
        e.value = value;
        e.value_len = strlen(value);
    }
    r = vsfs_change(fs, &e, NULL);
    return r == -ENODATA ? 0 : r;
}

/* ---- finding the folders ---- */

static int visit_if_folder(struct meta_client *meta, uint64_t ino, folder_fn *fn, void *arg)
{
    struct meta_req q = { .op = META_GETATTR, .ino = ino };
    const int r = meta_call(meta, &q);

    if (r < 0)
        return r == -ENOENT ? 0 : r;
    return S_ISDIR(q.attr.mode) && q.attr.nlink > 0 ? fn(arg, &q.attr) : 0;
}

int folder_each(struct meta_client *meta, folder_fn *fn, void *arg)
{
    uint64_t page[PAGE_INODES], after = 0;
    int count;

    do {
        count = meta_scan_u64(meta, META_SCAN_SETTINGS, after, page, PAGE_INODES);
        for (int n = 0; n < count; n++) {
            const int r = visit_if_folder(meta, page[n], fn, arg);

            if (r != 0)
                return r;
            after = page[n];
        }
    } while (count == PAGE_INODES);
    return count < 0 ? count : 0;
}

/* ---- paths ---- */

static int keep_if_wanted(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct ns_dirent *wanted = arg;

    (void)fs;
    (void)dir;
    if (e->attr.ino != wanted->attr.ino)
        return 0;
    *wanted = *e;
    return 1;
}

/* The last known name saves the listing of the parent, if it is still right. */
static int find_name(struct vsfs *fs, const struct ns_attr *dir, struct ns_dirent *ret)
{
    struct inode *i = inode_find(fs->inodes, dir->ino);
    const struct inode_state known = i != NULL ? inode_state(i) : (struct inode_state){ 0 };
    struct meta_req q = {
        .op = META_LOOKUP, .ino = dir->parent, .name = known.name, .name_len = known.len
    };
    int r;

    inode_put(fs->inodes, i);
    ret->attr.ino = dir->ino;
    if (known.len > 0 && meta_call(fs->meta, &q) == 0 && q.attr.ino == dir->ino) {
        memcpy(ret->name, known.name, known.len);
        ret->name_len = (uint8_t)known.len;
        return 0;
    }
    r = vsfs_each_name(fs, dir->parent, false, keep_if_wanted, ret);
    if (r == 0)
        return -ENOENT;
    return r < 0 ? r : 0;
}

int folder_path(struct vsfs *fs, uint64_t dir, char ret[FOLDER_PATH_BYTES])
{
    size_t at = FOLDER_PATH_BYTES - 1;

    ret[at] = '\0';
    while (dir != NS_INO_ROOT) {
        struct meta_req q = { .op = META_GETATTR, .ino = dir };
        struct ns_dirent entry;
        int r = meta_call(fs->meta, &q);

        if (r == 0)
            r = find_name(fs, &q.attr, &entry);
        if (r < 0)
            return r;
        if (at < entry.name_len + 1u)
            return -ENAMETOOLONG;
        if (ret[at] != '\0')
            ret[--at] = '/';
        at -= entry.name_len;
        memcpy(ret + at, entry.name, entry.name_len);
        dir = q.attr.parent;
    }
    memmove(ret, ret + at, FOLDER_PATH_BYTES - at);
    return 0;
}
