/* granted: reads grants, and names the folders of a person. */
#include "fs/mount/folders/granted.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/codec.h"
#include "meta/model/acl.h"
#include "meta/model/name.h"
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define SHARED_CACHE_NS (5 * VS_NS_PER_S)

static_assert(GRANTS_TEXT_BYTES == FOLDER_VALUE_BYTES, "grants are a setting");

struct inodes {
    uint64_t *v;
    size_t count, cap;
};

/* The folders with any setting. Finding them scans the attributes of all files. */
static struct {
    _Atomic uint64_t changes;
    pthread_mutex_t lock; /* guards the rest, and is held during a scan */
    uint64_t known_changes;
    int64_t until_ns;
    struct inodes folders;
} cache = { .lock = PTHREAD_MUTEX_INITIALIZER };

void granted_note_change(void)
{
    cache.changes++;
}

static int add_inode(void *inodes, const struct ns_attr *dir)
{
    struct inodes *all = inodes;

    if (vs_array_room(all->v, all->count, all->cap) < 0)
        return -ENOMEM;
    all->v[all->count++] = dir->ino;
    return 0;
}

/* Copy the cached list. The caller frees ret->v, also after an error. */
static int candidates_get(struct vsfs *fs, struct inodes *ret)
{
    const uint64_t changes = cache.changes;
    const int64_t now_ns = vs_now_ns(fs->clock);
    int r = 0;

    VS_LOCK_SCOPE(&cache.lock);
    if (changes > cache.known_changes || now_ns >= cache.until_ns) {
        cache.folders.count = 0;
        cache.known_changes = changes;
        cache.until_ns = fs->shared ? now_ns + SHARED_CACHE_NS : INT64_MAX;
        r = folder_each(fs->meta, add_inode, &cache.folders);
    }
    if (r < 0)
        cache.until_ns = INT64_MIN;
    for (size_t n = 0; r == 0 && n < cache.folders.count; n++)
        r = add_inode(ret, &(struct ns_attr){ .ino = cache.folders.v[n] });
    return r;
}

/* ---- one folder ---- */

/* -ENOENT: it is deleted, or has no grant. */
static int read_grants(struct vsfs *fs, uint64_t folder, struct ns_attr *ret_attr,
                       char ret[GRANTS_TEXT_BYTES])
{
    struct meta_req q = { .op = META_GETATTR, .ino = folder };
    int r = folder_setting_read(fs->meta, folder, FOLDER_GRANTS, ret);

    if (r == 0)
        r = meta_call(fs->meta, &q);
    if (r < 0)
        return r == -ENODATA ? -ENOENT : r;
    *ret_attr = q.attr;
    return S_ISDIR(q.attr.mode) && q.attr.nlink > 0 ? 0 : -ENOENT;
}

int granted_attr(struct vsfs *fs, uint64_t folder, struct ns_attr *ret)
{
    char text[GRANTS_TEXT_BYTES];

    return read_grants(fs, folder, ret, text);
}

static void write_acl_entry(struct vs_wr *w, uint16_t tag, uint16_t allows, uint32_t id)
{
    vs_wr_u16(w, tag);
    vs_wr_u16(w, allows);
    vs_wr_u32(w, id);
}

int granted_acl(struct vsfs *fs, uint64_t folder, struct vs_buf *ret)
{
    const uint16_t enters = ACL_READ | ACL_EXECUTE;
    const uint32_t no_id = (uint32_t)ACL_UNDEFINED_ID;
    struct vs_wr w = vs_wr_init(ret, ACL_BYTES_MAX);
    char text[GRANTS_TEXT_BYTES];
    const char *pos = text;
    struct ns_attr attr;
    struct grant g;
    const int r = read_grants(fs, folder, &attr, text);

    if (r < 0)
        return r;
    vs_wr_u32(&w, POSIX_ACL_XATTR_VERSION);
    write_acl_entry(&w, ACL_USER_OBJ, enters, no_id);
    while (grants_next(&pos, &g)) /* The kernel takes them in any order. */
        write_acl_entry(&w, ACL_USER, enters, g.uid);
    write_acl_entry(&w, ACL_GROUP_OBJ, 0, no_id);
    write_acl_entry(&w, ACL_MASK, enters, no_id);
    write_acl_entry(&w, ACL_OTHER, 0, no_id);
    return w.err;
}

int granted_revoke_all(struct vsfs *fs, uint64_t folder)
{
    char text[GRANTS_TEXT_BYTES];
    const int r = folder_setting_read(fs->meta, folder, FOLDER_GRANTS, text);

    if (r == -ENODATA || r == -ENOENT)
        return 0;
    return r < 0 ? r : folder_setting_write(fs, folder, FOLDER_GRANTS, GRANTS_NONE);
}

int granted_name_of(struct vsfs *fs, uint64_t dir, char ret[NS_NAME_BYTES_MAX + 1])
{
    char path[FOLDER_PATH_BYTES];
    const int r = folder_path(fs, dir, path);
    const char *name;

    if (r < 0)
        return r;
    name = strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
    snprintf(ret, NS_NAME_BYTES_MAX + 1, "%.255s", dir == NS_INO_ROOT ? GRANTED_TOP_NAME : name);
    return 0;
}

/* ---- the folders of a person ---- */

/* Call `fn` for each grant of the uid, until it fails. */
typedef int grant_fn(struct vsfs *fs, uint64_t folder, const struct grant *g, void *arg);
static int each_grant(struct vsfs *fs, uint32_t uid, grant_fn *fn, void *arg)
{
    struct inodes all = { 0 };
    int r = candidates_get(fs, &all);

    for (size_t n = 0; r == 0 && n < all.count; n++) {
        char text[GRANTS_TEXT_BYTES];
        const char *pos = text;
        struct ns_attr attr;
        struct grant g;

        r = read_grants(fs, all.v[n], &attr, text);
        while (r == 0 && grants_next(&pos, &g))
            r = g.uid == uid ? fn(fs, all.v[n], &g, arg) : 0;
        if (r == -ENOENT)
            r = 0;
    }
    free(all.v);
    return r;
}

static const struct granted_folder *find_name(const struct granted_folders *all, const char *name)
{
    for (size_t n = 0; n < all->count; n++)
        if (strcmp(all->v[n].name, name) == 0)
            return &all->v[n];
    return NULL;
}

/* Programs take the first two names at the top of a library for its own. */
static bool is_taken(const struct granted_folders *all, const char *name)
{
    return strcmp(name, ".vstack") == 0 || strcmp(name, "inbox") == 0 ||
           find_name(all, name) != NULL;
}

static int add_folder(struct vsfs *fs, uint64_t folder, const struct grant *g, void *folders)
{
    struct granted_folders *all = folders;
    struct granted_folder f = { .ino = folder, .access = g->access };
    char own[NS_NAME_BYTES_MAX + 1];
    const int r = granted_name_of(fs, folder, own);

    if (r < 0)
        return r;
    memcpy(f.name, own, sizeof(own));
    for (unsigned n = 2; is_taken(all, f.name); n++) {
        if (n > NS_NAME_NUMBER_MAX)
            return -EEXIST;
        f.name[ns_name_numbered(own, strlen(own), n, f.name)] = '\0';
    }
    if (vs_array_room(all->v, all->count, all->cap) < 0)
        return -ENOMEM;
    all->v[all->count++] = f;
    return 0;
}

int granted_list(struct vsfs *fs, uint32_t uid, struct granted_folders *ret)
{
    *ret = (struct granted_folders){ 0 };
    return each_grant(fs, uid, add_folder, ret);
}

int granted_find(struct vsfs *fs, uint32_t uid, const char *name, struct granted_folder *ret)
{
    struct granted_folders all;
    int r = granted_list(fs, uid, &all);
    const struct granted_folder *found = r == 0 ? find_name(&all, name) : NULL;

    if (found != NULL)
        *ret = *found;
    else if (r == 0)
        r = -ENOENT;
    free(all.v);
    return r;
}

static int check_name(struct vsfs *fs, uint64_t folder, const struct grant *g, void *name)
{
    (void)fs;
    (void)folder;
    return strcmp(g->name, name) == 0 ? 0 : -EACCES;
}

int granted_check_name(struct vsfs *fs, uint32_t uid, const char *name)
{
    return each_grant(fs, uid, check_name, (void *)name);
}
