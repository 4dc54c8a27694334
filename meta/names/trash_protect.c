/* Follows content that has been below a directory with the policy `hold`, so that no other name or
 * handle bypasses it (meta/model/trash_guard.h).
 *
 * Happy path: the path of a change shows its policy. An inode that loses such a path is marked.
 * Only a rewrite under an unknown or second name searches the archives; if they are too large for
 * that, it is held. */
#include "meta/names/trash.h"

#include "common/base/array.h"
#include "common/base/err.h"

#include <string.h>
#include <sys/stat.h>

#define SEARCH_NAMES_MAX 65536
#define TABLE_COMPLETE   0 /* in place of a directory */

struct directories {
    struct ns_tx *tx;
    uint64_t *inodes;
    size_t count, cap;
};

static struct ns_key mark_key(const struct ns_inode *i)
{
    return ns_key_u64(ns_is_dir(i) ? NS_T_TRASH_ARCHIVE : NS_T_TRASH_PROTECTED, i->attr.ino);
}

static bool has_key(struct ns_tx *tx, struct ns_key key)
{
    const uint8_t *value;
    size_t len;

    return ns_tx_get(tx, &key, &value, &len) == 0;
}

static void set_key(struct ns_tx *tx, struct ns_key key, bool exists)
{
    if (exists)
        ns_tx_put(tx, &key, NULL, 0);
    else
        ns_tx_del(tx, &key);
}

bool ns_trash_is_protected(struct ns_tx *tx, const struct ns_inode *i)
{
    return ns_trash_has_guard(tx) && has_key(tx, mark_key(i));
}

void ns_trash_protect(struct ns_tx *tx, const struct ns_inode *i, bool is_protected)
{
    const bool has_own_policy = ns_is_dir(i) && ns_trash_own_policy(tx, i) != TRASH_POLICY_INHERIT;

    if (ns_trash_has_guard(tx) && !has_own_policy)
        set_key(tx, mark_key(i), is_protected);
}

static bool is_policy_name(const void *name, size_t len)
{
    return len == strlen(TRASH_POLICY_XATTR) && memcmp(name, TRASH_POLICY_XATTR, len) == 0;
}

void ns_trash_note_policy(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i)
{
    if (ns_trash_has_guard(tx) && ns_is_dir(i) && is_policy_name(e->name, e->name_len))
        set_key(tx, mark_key(i),
                e->kind == NS_E_SETXATTR &&
                    trash_policy_parse(e->value, e->value_len) == TRASH_POLICY_HOLD);
}

/* ---- listing the archives ---- */

static int directories_add(struct directories *d, uint64_t ino)
{
    if (vs_array_room(d->inodes, d->count, d->cap) < 0)
        return -ENOMEM;
    d->inodes[d->count++] = ino;
    return 0;
}

static int archive_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    (void)value;
    (void)value_len;
    if (key_len != 1 + 8)
        return -VS_ECORRUPT;
    return ns_key_get_u64(key, 0) != TABLE_COMPLETE ? directories_add(arg, ns_key_get_u64(key, 0))
                                                    : 0;
}

static int older_archive_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                              size_t value_len)
{
    struct directories *d = arg;
    struct ns_key archive;

    if (key_len < 1 + 8 || !is_policy_name(key + 1 + 8, key_len - 1 - 8) ||
        trash_policy_parse(value, value_len) != TRASH_POLICY_HOLD)
        return 0;
    archive = ns_key_u64(NS_T_TRASH_ARCHIVE, ns_key_get_u64(key, 0));
    if (has_key(d->tx, archive))
        return 0;
    set_key(d->tx, archive, true);
    return directories_add(d, ns_key_get_u64(key, 0));
}

/* The caller frees the list. The first call reads all extended attributes of the library. */
static struct directories list_archives(struct ns_tx *tx)
{
    struct ns_key archives = ns_key(NS_T_TRASH_ARCHIVE), xattrs = ns_key(NS_T_XATTR);
    const struct ns_key complete = ns_key_u64(NS_T_TRASH_ARCHIVE, TABLE_COMPLETE);
    struct directories d = { .tx = tx };

    (void)ns_tx_keep_error(tx, ns_tx_scan(tx, &archives, archive_item, &d));
    if (has_key(tx, complete))
        return d;
    (void)ns_tx_keep_error(tx, ns_tx_scan(tx, &xattrs, older_archive_item, &d));
    set_key(tx, complete, true);
    return d;
}

uint64_t ns_trash_count_archives(struct ns_tx *tx)
{
    struct directories d = list_archives(tx);
    uint64_t count = 0;
    struct ns_inode dir;

    for (size_t n = 0; n < d.count; n++)
        count += ns_tx_dir(tx, d.inodes[n], &dir) == 0;
    free(d.inodes);
    return count;
}

/* ---- searching them ---- */

struct search {
    struct directories left;
    uint64_t ino, dir;
    unsigned names;
    struct ns_item *found;
};

static int search_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    struct search *s = arg;
    struct ns_tx *tx = s->left.tx;
    struct ns_inode dir;
    struct ns_item item;
    int r = ns_record_decode(NS_T_COOKIE, value, value_len, &item);

    (void)key;
    (void)key_len;
    if (r < 0)
        return r;
    if (item.ino == s->ino) {
        *s->found = item;
        s->found->ino = s->dir;
        return 1;
    }
    /* A directory with the policy `hold` of its own is in the list already. */
    if (S_ISDIR(item.type) && item.ino != NS_INO_INBOX && ns_tx_dir(tx, item.ino, &dir) == 0 &&
        ns_trash_own_policy(tx, &dir) == TRASH_POLICY_INHERIT)
        r = directories_add(&s->left, item.ino);
    return r < 0 ? r : ++s->names == SEARCH_NAMES_MAX;
}

bool ns_trash_find_in_archives(struct ns_tx *tx, uint64_t ino, struct ns_item *ret)
{
    struct search s = { .left = list_archives(tx), .ino = ino, .found = ret };

    ret->ino = 0;
    while (s.left.count > 0 && ret->ino == 0 && s.names < SEARCH_NAMES_MAX && tx->fail == 0) {
        struct ns_key names;

        s.dir = s.left.inodes[--s.left.count];
        names = ns_key_u64(NS_T_COOKIE, s.dir);
        (void)ns_tx_keep_error(tx, ns_tx_scan(tx, &names, search_item, &s));
    }
    free(s.left.inodes);
    return ret->ino != 0 || s.names == SEARCH_NAMES_MAX;
}
