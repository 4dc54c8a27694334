/* settings: see the header. */
#include "fs/mount/report/settings.h"
#include "common/base/err.h"
#include "fs/mount/folders/setting.h"
#include "meta/client/trash_read.h"
#include "meta/client/tree_walk.h"
#include "meta/model/redundancy_rules.h"
#include "meta/prices/prices.h"
#include "meta/tiering/redundancy_config.h"
#include <string.h>
#include <sys/stat.h>

/* A member that `j` has already stays. */
static int add_attribute(struct vsfs *fs, uint64_t ino, const char *name, const char *key,
                         struct vs_json *j)
{
    struct meta_req q = { .op = META_GETXATTR, .ino = ino, .name = name, .name_len = strlen(name) };
    const int r = meta_call(fs->meta, &q);

    if (r == 0 && q.bytes.len > 0 && vs_json_get(j, key) == NULL)
        vs_json_set_bytes(j, key, q.bytes.data, q.bytes.len);
    vs_buf_close(&q.bytes);
    return r == -ENODATA ? 0 : r;
}

static int add_own(struct vsfs *fs, uint64_t ino, struct vs_json *j, uint64_t *ret_parent)
{
    struct meta_req q = { .op = META_GETATTR, .ino = ino };
    int r = meta_call(fs->meta, &q);

    if (r == 0 && (q.attr.flags & NS_F_XATTRS) != 0)
        r = add_attribute(fs, ino, REDUNDANCY_XATTR, "redundancy", j);
    if (r < 0 || !S_ISDIR(q.attr.mode))
        return r;
    r = add_attribute(fs, ino, TRASH_POLICY_XATTR, "trash", j);
    /* A directory that was moved out of an archive has the policy without the attribute. */
    if (r == 0 && vs_json_get(j, "trash") == NULL && trash_is_archive(fs->meta, ino))
        vs_json_set_text(j, "trash", trash_policy_text(TRASH_POLICY_HOLD));
    *ret_parent = q.attr.parent;
    return r;
}

int settings_of_inode(struct vsfs *fs, uint64_t ino, struct vs_json *ret)
{
    uint64_t parent = 0;
    int r = add_own(fs, ino, ret, &parent);
    const bool is_dir = ino == NS_INO_ROOT || parent != 0;

    if (r == 0 && is_dir)
        r = folder_settings_add(fs->meta, ino, ret);
    if (r > 0)
        return 0;
    if (r == 0 && vs_json_get(ret, "trash") == NULL && vs_json_get(ret, "redundancy") == NULL)
        return -ENODATA;
    return r;
}

/* A mirror may be restored to other disks, of which the owner has stated nothing. */
static int add_rules(struct vsfs *fs, struct vs_json *j)
{
    struct redundancy_rules rules;
    struct vs_buf text = { 0 };
    int r = redundancy_config_read(fs->meta, &rules);

    if (r < 0)
        return r;
    rules.redundant_storage = false;
    r = redundancy_rules_print(&rules, &text);
    if (r == 0 && text.len > 0)
        vs_json_set_bytes(j, "rules", text.data, text.len);
    vs_buf_close(&text);
    return r;
}

int settings_of_library(struct vsfs *fs, uint64_t dir, struct vs_json *ret)
{
    struct trash_state trash;
    int r = trash_state_read(fs->meta, &trash);

    vs_json_set_u64(ret, "days", trash.days);
    if (r == 0)
        r = folder_settings_add(fs->meta, dir, ret);
    if (r > 0)
        r = 0;
    for (unsigned depth = 0; r == 0 && dir != 0 && depth < TREE_WALK_DEPTH_MAX; depth++) {
        uint64_t parent = 0;

        r = add_own(fs, dir, ret, &parent);
        dir = dir != NS_INO_ROOT ? parent : 0;
    }
    if (r == 0)
        r = add_rules(fs, ret);
    if (r == 0)
        r = add_attribute(fs, NS_INO_ROOT, PRICES_XATTR, "prices", ret);
    return r;
}
