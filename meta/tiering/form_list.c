/* form_list: see the header. */
#include "meta/tiering/form_list.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "meta/client/trash_read.h"
#include "meta/client/tree_walk.h"
#include "meta/model/record.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct reading {
    struct meta_client *meta;
    const struct vs_buf *settings;
    struct form_item top; /* of the tree that is being read */
    struct vs_buf items;  /* of struct form_item */
    bool is_partial;
    bool finds_links, has_links; /* whether to look for files with several names; the result */
};

/* ---- sorted items ---- */

static struct form_item *items_of(const struct vs_buf *b)
{
    return (struct form_item *)(void *)b->data;
}

static size_t count_of(const struct vs_buf *b)
{
    return b->len / sizeof(struct form_item);
}

static int by_inode(const void *a, const void *b)
{
    const struct form_item *x = a, *y = b;

    return (x->ino > y->ino) - (x->ino < y->ino);
}

/* The item that counts for an inode comes first: published, and with the most parity. */
static int by_inode_and_parity(const void *a, const void *b)
{
    const struct form_item *x = a, *y = b;
    int r = by_inode(x, y);

    if (r == 0)
        r = x->is_in_inbox - y->is_in_inbox;
    if (r == 0)
        r = y->set.red.m - x->set.red.m;
    return r != 0 ? r : memcmp(&y->set, &x->set, sizeof(x->set));
}

static struct form_item *item_of(const struct vs_buf *b, uint64_t ino)
{
    const struct form_item key = { .ino = ino };

    return b->len == 0 ? NULL : bsearch(&key, b->data, count_of(b), sizeof(key), by_inode);
}

static int item_append(struct vs_buf *b, const struct form_item *item)
{
    return vs_buf_append(b, item, sizeof(*item), SIZE_MAX);
}

static void items_sort(struct vs_buf *b)
{
    struct form_item *items = items_of(b);
    size_t count = count_of(b), kept = 0;

    if (count > 0)
        qsort(items, count, sizeof(*items), by_inode_and_parity);
    for (size_t i = 0; i < count; i++)
        if (kept == 0 || items[kept - 1].ino != items[i].ino)
            items[kept++] = items[i];
    b->len = kept * sizeof(*items);
}

/* Insert ascending items that `b` lacks. This merges from the end, where new inodes belong. */
static int items_merge(struct vs_buf *b, const struct form_item *added, size_t count)
{
    size_t old = count_of(b);
    int r = vs_buf_append(b, added, count * sizeof(*added), SIZE_MAX);
    struct form_item *items = items_of(b);

    while (r == 0 && count > 0) {
        struct form_item *to = &items[old + count - 1];

        *to = old > 0 && items[old - 1].ino > added[count - 1].ino ? items[--old] : added[--count];
    }
    return r;
}

/* ---- reading settings and names ---- */

/* Go on without an inode that was removed or cannot be read; not without the metadata. */
static int pass_over(struct reading *r, int err)
{
    if (err >= 0 || err == -VS_EDOWN || err == -ENOMEM)
        return err < 0 ? err : 0;
    if (err != -ENOENT && !r->is_partial)
        vs_warn("redundancy: a folder or setting cannot be read: %s -> files without a known "
                "setting keep their scheme; run `vstackfs fsck`",
                vs_err_text(err));
    r->is_partial = r->is_partial || err != -ENOENT;
    return 0;
}

static int setting_read(struct reading *r, uint64_t ino, struct vs_form *ret)
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = ino,
                          .name = REDUNDANCY_XATTR,
                          .name_len = strlen(REDUNDANCY_XATTR) };
    int err = meta_call(r->meta, &q);

    *ret = (struct vs_form){ .place = VS_PLACE_ANY };
    if (err == 0)
        err = redundancy_set_parse((const char *)q.bytes.data, q.bytes.len, ret);
    vs_buf_close(&q.bytes);
    return err == -ENODATA ? 0 : pass_over(r, err);
}

static int settings_read(struct reading *r, struct vs_buf *ret)
{
    VS_AUTO_FREE uint64_t *inos = calloc(META_LIST_MAX, sizeof(*inos));
    int n = inos != NULL ? META_LIST_MAX : -ENOMEM, err = 0;

    for (uint64_t after = 0; n > 0 && err == 0; after = n > 0 ? inos[n - 1] : 0) {
        n = meta_scan_u64(r->meta, META_SCAN_FORMS, after, inos, META_LIST_MAX);
        for (int i = 0; err == 0 && i < n; i++) {
            struct form_item s = { .ino = inos[i] };

            err = setting_read(r, s.ino, &s.set);
            if (err == 0 && s.set.red.kind != VS_RED_NONE) /* "auto" is the same as no setting */
                err = item_append(ret, &s);
        }
    }
    return err < 0 ? err : n;
}

/* An inode with a setting of its own is left out, since that one counts for it. */
static int add_heir(void *arg, struct tree_walk_entry *entry)
{
    struct reading *r = arg;
    const struct ns_attr *a = &entry->dirent->attr;
    struct form_item item = r->top;

    entry->is_pruned = a->ino == NS_INO_INBOX || item_of(r->settings, a->ino) != NULL;
    if (entry->is_pruned)
        return 0;
    r->has_links = r->has_links || (S_ISREG(a->mode) && a->nlink > 1);
    item.ino = a->ino;
    return item_append(&r->items, &item);
}

static int pass_over_directory(void *arg, int err)
{
    return pass_over(arg, err);
}

/* Add an inode and all that inherits from it. */
static int tree_read(struct reading *r, const struct form_item *top)
{
    const struct tree_walk walk = { .meta = r->meta,
                                    .with_attr = r->finds_links,
                                    .visit = add_heir,
                                    .on_error = pass_over_directory,
                                    .arg = r };
    const int err = item_append(&r->items, top);

    r->top = *top;
    return err < 0 ? err : tree_walk_run(&walk, top->ino);
}

/* ---- the trash ---- */

/* A file, version or directory in the trash, and the directory that it was in. */
struct trashed {
    uint64_t ino, dir;
    uint64_t content_ino; /* 0 for a directory */
};

static int trashed_cmp(const void *a, const void *b)
{
    const struct trashed *x = a, *y = b;

    return (x->ino > y->ino) - (x->ino < y->ino);
}

static int trashed_read(struct reading *r, struct vs_buf *ret)
{
    bool has_more = true;
    int err = 0;

    for (uint64_t after = 0; err == 0 && has_more;) {
        struct vs_buf page;
        struct vs_rd rd;

        err = trash_page_read(r->meta, TRASH_READ_LOG, after, &page);
        has_more = page.len > 0;
        for (rd = vs_rd_init(page.data, page.len); err == 0 && vs_rd_left(&rd) > 0;) {
            struct trash_record t;
            struct trashed item;
            size_t len;
            const uint8_t *bytes = vs_rd_blob(&rd, page.len, &len);

            err = rd.err < 0 ? rd.err : ns_record_decode(NS_T_TRASH_LOG, bytes, len, &t);
            if (err < 0)
                break;
            after = t.seq;
            item =
                (struct trashed){ t.ino, t.place.dir, t.version_ino != 0 ? t.version_ino : t.ino };
            item.content_ino = S_ISDIR(t.mode) ? 0 : item.content_ino;
            if ((t.flags & TRASH_F_KEPT) != 0 && (S_ISDIR(t.mode) || t.bytes > 0))
                err = vs_buf_append(ret, &item, sizeof(item), SIZE_MAX);
        }
        vs_buf_close(&page);
    }
    return err;
}

static int add_trashed(struct reading *r, const struct trashed *all, size_t count,
                       const struct trashed *file)
{
    const struct form_item *s = item_of(r->settings, file->ino);
    struct trashed at = { .ino = file->dir };

    /* The records are from different times, so they may form a cycle. */
    for (size_t removed_left = count + 1; s == NULL && at.ino != 0 && removed_left > 0;) {
        const struct trashed *removed = bsearch(&at, all, count, sizeof(at), trashed_cmp);
        struct meta_req q = { .op = META_GETATTR, .ino = at.ino };

        s = item_of(r->settings, at.ino);
        removed_left -= removed != NULL;
        if (s == NULL && removed == NULL && meta_call(r->meta, &q) < 0)
            return pass_over(r, q.status);
        at.ino = removed != NULL ? removed->dir : q.attr.parent;
    }
    if (s == NULL)
        return 0;
    return item_append(&r->items, &(struct form_item){ .ino = file->content_ino, .set = s->set });
}

/* The trash keeps the setting of the folder that it came from, so that a deletion converts
 * nothing, and fetches nothing from a bucket. */
static int add_trash(struct reading *r)
{
    struct vs_buf list = { 0 };
    int err = pass_over(r, trashed_read(r, &list));
    struct trashed *all = (struct trashed *)(void *)list.data;
    const size_t count = list.len / sizeof(*all);

    if (count > 0)
        qsort(all, count, sizeof(*all), trashed_cmp);
    for (size_t n = 0; err == 0 && n < count; n++)
        err = all[n].content_ino != 0 ? add_trashed(r, all, count, &all[n]) : 0;
    vs_buf_close(&list);
    return err;
}

/* ---- the list ---- */

int form_list_read(struct form_list *ret, struct meta_client *meta)
{
    struct form_list l = { .is_partial = false };
    struct reading r = { .meta = meta, .settings = &l.settings };
    struct form_item inbox = { .ino = NS_INO_INBOX, .is_in_inbox = true };
    int err = settings_read(&r, &l.settings);
    const struct form_item *above = item_of(&l.settings, NS_INO_INBOX);

    if (above == NULL)
        above = item_of(&l.settings, NS_INO_ROOT);
    if (above != NULL)
        inbox.set = above->set;
    for (size_t i = 0; err == 0 && i < count_of(&l.settings); i++)
        if (items_of(&l.settings)[i].ino != NS_INO_INBOX)
            err = tree_read(&r, &items_of(&l.settings)[i]);
    if (err == 0)
        err = tree_read(&r, &inbox);
    if (err == 0 && l.settings.len > 0)
        err = add_trash(&r);
    items_sort(&r.items);
    l.items = r.items;
    l.is_partial = r.is_partial;
    if (err == 0)
        *ret = l;
    else
        form_list_close(&l);
    return err;
}

void form_list_close(struct form_list *l)
{
    vs_buf_close(&l->settings);
    vs_buf_close(&l->items);
}

struct form_item form_list_find(const struct form_list *l, uint64_t ino)
{
    const struct form_item *item = item_of(&l->items, ino);

    return item != NULL ? *item : (struct form_item){ .ino = ino, .is_unknown = l->is_partial };
}

int form_list_compare(const struct form_list *a, const struct form_list *b, struct vs_buf *ret)
{
    const struct form_list *both[] = { a, b };
    int err = 0;

    for (unsigned side = 0; side < 2; side++) {
        for (size_t i = 0; err == 0 && i < count_of(&both[side]->items); i++) {
            const struct form_item *item = &items_of(&both[side]->items)[i];
            const struct form_item *other = item_of(&both[!side]->items, item->ino);

            if (other == NULL ? item->set.red.kind != VS_RED_NONE
                              : side == 0 && !vs_form_same(&item->set, &other->set))
                err = vs_buf_append(ret, &item->ino, sizeof(item->ino), SIZE_MAX);
        }
    }
    return err;
}

/* ---- following changes ---- */

/* Put the items of a tree that was moved into the list. */
static int tree_merge(struct form_list *l, struct vs_buf *tree, struct vs_buf *changed,
                      struct vs_buf *published)
{
    size_t added = 0;
    int err = 0;

    items_sort(tree);
    for (size_t i = 0; err == 0 && i < count_of(tree); i++) {
        const struct form_item item = items_of(tree)[i], old = form_list_find(l, item.ino);
        struct form_item *listed = item_of(&l->items, item.ino);

        if (!vs_form_same(&old.set, &item.set))
            err = vs_buf_append(changed, &item.ino, sizeof(item.ino), SIZE_MAX);
        else if (old.is_in_inbox && !item.is_in_inbox)
            err = vs_buf_append(published, &item.ino, sizeof(item.ino), SIZE_MAX);
        if (listed == NULL)
            items_of(tree)[added++] = item;
        else if (err == 0)
            *listed = item;
    }
    return err < 0 || added == 0 ? err : items_merge(&l->items, items_of(tree), added);
}

int form_list_named(struct form_list *l, struct meta_client *meta, uint64_t dir, uint64_t ino,
                    struct vs_buf *changed, struct vs_buf *published)
{
    const struct form_item *own = item_of(&l->settings, ino), old = form_list_find(l, ino);
    struct reading r = { .meta = meta, .settings = &l->settings, .finds_links = true };
    struct meta_req q = { .op = META_GETATTR, .ino = ino };
    struct form_item item = form_list_find(l, dir);
    int err;

    item.ino = ino;
    if (own != NULL)
        item = *own;
    if (vs_form_same(&old.set, &item.set) && old.is_in_inbox == item.is_in_inbox)
        return 0;
    err = meta_call(meta, &q);
    if (err == 0) {
        r.has_links = !S_ISDIR(q.attr.mode) && q.attr.nlink > 1;
        err = S_ISDIR(q.attr.mode) ? tree_read(&r, &item) : item_append(&r.items, &item);
    }
    err = pass_over(&r, err);
    /* Another name of a file may be below a setting with more parity. */
    if (err == 0 && (r.is_partial || (r.has_links && l->settings.len > 0)))
        err = 1;
    if (err == 0)
        err = tree_merge(l, &r.items, changed, published);
    vs_buf_close(&r.items);
    return err;
}

int form_list_attributed(const struct form_list *l, struct meta_client *meta, uint64_t ino)
{
    const struct form_item *own = item_of(&l->settings, ino);
    struct reading r = { .meta = meta };
    struct vs_form set;
    int err = setting_read(&r, ino, &set);

    if (err < 0)
        return err;
    return own != NULL ? !vs_form_same(&own->set, &set) : set.red.kind != VS_RED_NONE;
}

int form_list_versioned(struct form_list *l, uint64_t ino)
{
    if (l->settings.len == 0 || item_of(&l->items, ino) != NULL)
        return 0;
    return items_merge(&l->items, &(struct form_item){ .ino = ino, .is_unknown = true }, 1);
}
