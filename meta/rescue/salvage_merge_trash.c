/* Merges the trash of another history ("theirs"), after its tree.
 *
 * Happy path: an item that we lack goes to our trash, as a deleted file. A held one returns to the
 * library, and takes its name back from a damaged replacement. An item that shares chunks
 * with one of our files becomes a version of that. Failure: what cannot be merged is reported as
 * lost. */
#include "common/base/err.h"
#include "meta/model/trash_age.h"
#include "meta/model/trash_op.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_merge.h"
#include <sys/stat.h>

/* One item of their trash. */
struct trash_merge {
    struct item it;
    struct trash_record t;
    const struct held_content *held; /* NULL if it is not */
    struct merge_content content;
};

/* Return 1 if we lack the content of the item, 0 if we have it or have deleted it, or a negative
 * code. Our inode for a deleted file does not suffice: they may have overwritten it first. */
static int item_is_missing(struct trash_merge *x)
{
    struct item *it = &x->it;
    struct salvage *s = it->m->s;
    struct ns_attr ours;

    if (merge_twin_find(s->rebuild.ns, &it->attr, &ours) &&
        merge_has_content(it, ours.ino, &x->content))
        return 0;
    if (it->attr.content != NS_CONTENT_CHUNKS)
        return merge_is_news(it);
    if (x->held == NULL || !merge_is_news(it))
        return merge_content_is_unknown(it->m, &x->content);
    /* A deletion of ours that has not seen their hold does not end it. */
    if (x->content.is_whole)
        return 1;
    return s->absent_count > 0 && !salvage_block_is_given_up(s, it->m->history->block);
}

/* Return whether our inode has the content that has replaced the item, and was judged damaged. */
static bool is_damaged_successor(struct trash_merge *x, uint64_t ino)
{
    struct history_merge *m = x->it.m;
    struct meta_req req = { .op = META_LOOKUP,
                            .ino = x->t.place.dir,
                            .name = x->t.place.name,
                            .name_len = x->t.place.name_len };
    struct merge_content theirs;
    bool is_same;

    if (!x->held->has_damaged_successor)
        return false;
    if (x->t.kind == TRASH_REWRITTEN)
        req.attr.ino = x->t.ino;
    else if (ns_read(m->theirs, &req) < 0)
        return false;
    is_same = merge_content_read(m->s, m->theirs, req.attr.ino, &theirs) == 0 &&
              merge_has_content(&x->it, ino, &theirs);
    merge_content_close(&theirs);
    return is_same;
}

static int version_take_place(struct trash_merge *x, const struct merge_content *ours)
{
    struct ns_entry e = { .kind = NS_E_SETATTR,
                          .ino = x->it.ours,
                          .set = NS_SET_MTIME,
                          .attr = { .mtime = x->it.attr.mtime } };
    struct salvage *s = x->it.m->s;
    int r = merge_content_replace(&x->it, ours, &x->content);

    if (r == 0)
        r = merge_content_add_used(x->it.m, &x->content);
    if (r < 0)
        return r;
    salvage_say(s, SALVAGE_CHANGED, MERGE_DAMAGED_VERSION_TEXT, (int)x->it.name_len, x->it.name);
    return salvage_apply(s, &e, NULL);
}

/* Merge a held version that shares chunks with its file. -EBUSY: we do not have that file. */
static int version_merge(struct trash_merge *x)
{
    struct history_merge *m = x->it.m;
    struct ns_attr theirs, inode;
    struct merge_content ours;
    int r;

    if (merge_attr_read(m->theirs, x->t.ino, &theirs) < 0 ||
        !merge_twin_find(m->s->rebuild.ns, &theirs, &inode) || inode.nlink == 0)
        return -EBUSY;
    x->it.ours = inode.ino;
    r = merge_content_read(m->s, m->s->rebuild.ns, inode.ino, &ours);
    if (r == 0 && x->content.is_whole && is_damaged_successor(x, inode.ino))
        r = version_take_place(x, &ours);
    else if (r == 0)
        r = merge_content_add_version(&x->it, &ours, &x->content);
    merge_content_close(&ours);
    return r;
}

/* The held item is in the library as `name`. */
static int held_file_place(struct trash_merge *x, const struct salvage_name *name)
{
    struct salvage *s = x->it.m->s;
    struct meta_req wanted = {
        .op = META_LOOKUP, .ino = name->parent, .name = x->it.name, .name_len = x->it.name_len
    };
    struct ns_entry e = { .kind = NS_E_RENAME,
                          .flags = NS_RENAME_EXCHANGE,
                          .parent = name->parent,
                          .name = name->name,
                          .name_len = name->len,
                          .new_parent = name->parent,
                          .new_name = x->it.name,
                          .new_name_len = x->it.name_len };
    const bool is_displaced = ns_read(s->rebuild.ns, &wanted) == 0 &&
                              wanted.attr.ino != x->it.ours &&
                              is_damaged_successor(x, wanted.attr.ino);

    if (!is_displaced) {
        salvage_say(
            s, SALVAGE_CHANGED,
            "%.*s: it was held in the trash of another history, and is in the library again",
            (int)name->len, name->name);
        return 0;
    }
    salvage_say(s, SALVAGE_CHANGED,
                "%.*s: another history has damaged it; the damaged version is %.*s",
                (int)x->it.name_len, x->it.name, (int)name->len, name->name);
    return salvage_apply(s, &e, NULL);
}

static int item_place(struct trash_merge *x)
{
    struct salvage *s = x->it.m->s;
    struct ns_entry e = { .kind = NS_E_TRASH, .flags = TRASH_OP_UNLINK };
    struct salvage_name name;
    int r;

    if (x->it.ours == 0 || salvage_name_of(s, x->it.ours, &name) <= 0)
        return 0;
    if (x->held != NULL)
        return held_file_place(x, &name);
    e.ino = x->it.ours;
    e.parent = name.parent;
    e.name = name.name;
    e.name_len = name.len;
    r = salvage_apply(s, &e, NULL);
    return salvage_is_fatal(r) ? r : 0; /* Without a trash the file keeps its name. */
}

static int item_add(struct trash_merge *x)
{
    int r = merge_file_add(&x->it, &x->content);

    if (r != -EBUSY)
        return r < 0 ? r : item_place(x);
    if (x->held != NULL && x->t.kind == TRASH_REWRITTEN)
        r = version_merge(x);
    return r == -EBUSY ? merge_shared_add(&x->it, &x->content, x->t.ino, x->held != NULL) : r;
}

static int record_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    static const char nameless[] = "old version";
    struct item dir = *(struct item *)arg;
    struct trash_merge x = { .it = { .parent = &dir, .is_in_trash = true, .m = dir.m } };
    struct history_merge *m = dir.m;
    const struct trash_place *at = &x.t.place;
    struct ns_attr theirs, ours;
    int r;

    (void)key;
    (void)key_len;
    if (ns_record_decode(NS_T_TRASH_LOG, value, value_len, &x.t) < 0 || !trash_is_item(&x.t))
        return 0;
    if (merge_attr_read(m->theirs, trash_kept_ino(&x.t), &x.it.attr) < 0 ||
        S_ISDIR(x.it.attr.mode) || x.it.attr.nlink > 0)
        return 0;
    x.held = held_contents_find(&m->held, m->theirs, x.t.ino, x.it.attr.ino);
    if (merge_attr_read(m->theirs, at->dir, &theirs) == 0 &&
        merge_twin_find(m->s->rebuild.ns, &theirs, &ours) && ours.nlink > 0)
        dir.ours = ours.ino;
    else
        x.it.is_displaced = true;
    if (x.it.is_displaced && x.held != NULL) /* Its directory may have been private. */
        x.it.attr.mode &= ~(uint32_t)(S_IRWXG | S_IRWXO);
    x.it.name = at->name_len > 0 ? at->name : nameless;
    x.it.name_len = at->name_len > 0 ? at->name_len : sizeof(nameless) - 1;
    r = merge_content_read(m->s, m->theirs, x.it.attr.ino, &x.content);
    if (r == 0)
        r = item_is_missing(&x);
    if (r > 0)
        r = item_add(&x);
    merge_content_close(&x.content);
    return merge_failure_report(&x.it, r);
}

int merge_trash(struct item *root)
{
    const struct ns_key log = ns_key(NS_T_TRASH_LOG);

    return ns_read_prefix(root->m->theirs, &log, record_item, root);
}
