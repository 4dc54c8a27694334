/* Finds the path of a name, with the policy of its directory, in one walk to the root. */
#include "meta/names/trash.h"

#include <string.h>
#include <sys/stat.h>

enum trash_policy ns_trash_own_policy(struct ns_tx *tx, const struct ns_inode *dir)
{
    struct ns_key key =
        ns_key_named(NS_T_XATTR, dir->attr.ino, TRASH_POLICY_XATTR, strlen(TRASH_POLICY_XATTR));
    const uint8_t *value;
    size_t len;
    int policy;

    if (dir->xattr_list_bytes == 0 || ns_tx_get(tx, &key, &value, &len) < 0)
        return TRASH_POLICY_INHERIT;
    policy = trash_policy_parse(value, len);
    return policy < 0 ? TRASH_POLICY_INHERIT : (enum trash_policy)policy;
}

enum trash_policy ns_trash_policy_of(struct ns_tx *tx, const struct ns_inode *dir)
{
    const enum trash_policy own = ns_trash_own_policy(tx, dir);

    return own == TRASH_POLICY_INHERIT && ns_trash_is_protected(tx, dir) ? TRASH_POLICY_HOLD : own;
}

/* Say whether a directory above was moved here from a place that has a trash. */
static bool was_moved_in(struct ns_tx *tx, uint64_t dir)
{
    struct ns_inode i;

    for (uint64_t depth = 0; depth <= tx->state.directories; depth++) {
        if (ns_tx_dir(tx, dir, &i) < 0 || ns_trash_policy_of(tx, &i) != TRASH_POLICY_INHERIT ||
            dir == NS_INO_ROOT)
            return false;
        if (ns_trash_inode(tx, dir).was_ordinary)
            return true;
        dir = i.attr.parent;
    }
    return false;
}

void ns_trash_place(struct ns_tx *tx, struct ns_name name, uint32_t mode, struct ns_place *ret)
{
    size_t start = sizeof(ret->path) - name.len;
    uint64_t dir = name.dir;
    const bool has_temporary_name = !S_ISDIR(mode) && trash_is_temporary(name.text, name.len);
    bool fits = true, has_trash;
    struct ns_inode i;
    struct ns_item item;

    ret->at = (struct trash_place){ .dir = name.dir, .name = name.text, .name_len = name.len };
    ret->policy = TRASH_POLICY_INHERIT;
    memcpy(ret->path + start, name.text, name.len);
    for (uint64_t depth = 0; depth <= tx->state.directories; depth++) {
        const bool inherits = ns_trash_has_subtrees(tx) && ret->policy == TRASH_POLICY_INHERIT;

        if (dir == NS_INO_INBOX || ns_tx_dir(tx, dir, &i) < 0)
            break;
        if (depth == 0)
            ret->at.dir_mtime = i.attr.mtime;
        if (inherits)
            ret->policy = ns_trash_policy_of(tx, &i);
        if (dir == NS_INO_ROOT || ns_tx_item(tx, i.attr.parent, i.cookie, &item) < 0)
            break;
        fits = fits && start > item.name_len;
        if (fits) {
            ret->path[--start] = '/';
            start -= item.name_len;
            memcpy(ret->path + start, item.name, item.name_len);
        }
        dir = i.attr.parent;
    }
    ret->at.path = ret->path + start;
    ret->at.path_len = fits && dir == NS_INO_ROOT ? sizeof(ret->path) - start : 0;
    if (ret->policy == TRASH_POLICY_OFF && (tx->is_salvaging || was_moved_in(tx, name.dir)))
        ret->policy = TRASH_POLICY_NO_HOLD;
    has_trash = dir != NS_INO_INBOX && ret->policy != TRASH_POLICY_OFF;
    ret->is_ordinary = has_trash && !has_temporary_name;
    ret->is_temporary = has_trash && has_temporary_name;
}
