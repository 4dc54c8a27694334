/* trash_policy: see the header. */
#include "fs/mount/trash/keeper/trash_policy.h"
#include "meta/client/trash_read.h"
#include "meta/client/tree_walk.h"
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

/* https://bford.info/cachedir/ */
#define CACHE_TAG_NAME      "CACHEDIR.TAG"
#define CACHE_TAG_SIGNATURE "Signature: 8a477f597d28d172789f06886806bc55"

/* 0: it is the root, or cannot be read. */
static uint64_t parent_of(struct meta_client *meta, uint64_t dir)
{
    struct meta_req q = { .op = META_GETATTR, .ino = dir };

    return dir != NS_INO_ROOT && meta_call(meta, &q) == 0 ? q.attr.parent : 0;
}

int trash_policy_own(struct meta_client *meta, uint64_t dir)
{
    struct meta_req q = { .op = META_GETXATTR, .ino = dir, .name = TRASH_POLICY_XATTR };
    int r;

    q.name_len = strlen(q.name);
    r = meta_call(meta, &q);
    if (r == 0)
        r = trash_policy_parse(q.bytes.data, q.bytes.len);
    vs_buf_close(&q.bytes);
    if (r != -ENODATA)
        return r;
    return trash_is_archive(meta, dir) ? TRASH_POLICY_HOLD : TRASH_POLICY_INHERIT;
}

enum trash_policy trash_policy_above(struct meta_client *meta, uint64_t dir)
{
    for (unsigned depth = 0; dir != 0 && depth < TREE_WALK_DEPTH_MAX; depth++) {
        const int policy = trash_policy_own(meta, dir);

        if (policy > TRASH_POLICY_INHERIT)
            return (enum trash_policy)policy;
        dir = policy < 0 ? 0 : parent_of(meta, dir);
    }
    return TRASH_POLICY_AUTO;
}

static bool is_cache_tag(struct meta_client *meta, const struct ns_attr *file)
{
    struct meta_req q = { .op = META_CONTENT, .ino = file->ino };
    const size_t len = strlen(CACHE_TAG_SIGNATURE);
    bool is_tag = false;

    if (S_ISREG(file->mode) && meta_call(meta, &q) == 0 && q.attr.content == NS_CONTENT_INLINE)
        is_tag = q.bytes.len >= len && memcmp(q.bytes.data, CACHE_TAG_SIGNATURE, len) == 0;
    vs_buf_close(&q.bytes);
    return is_tag;
}

int64_t trash_policy_cache_since(struct meta_client *meta, uint64_t dir)
{
    for (unsigned depth = 0; dir != 0 && depth < TREE_WALK_DEPTH_MAX; depth++) {
        struct meta_req q = { .op = META_LOOKUP,
                              .ino = dir,
                              .name = CACHE_TAG_NAME,
                              .name_len = strlen(CACHE_TAG_NAME) };

        if (meta_call(meta, &q) == 0 && is_cache_tag(meta, &q.attr))
            return q.attr.ctime.s;
        dir = parent_of(meta, dir);
    }
    return INT64_MAX;
}
