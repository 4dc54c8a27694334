/* Merges the changes of another history ("theirs") into the salvaged namespace ("ours").
 *
 * Happy path: their tree is walked, and each inode whose stamp our lineage does not cover is
 * compared with ours of the same number and birth time. A new one is created. One that only they
 * have changed gets their content, name and attributes. If both have changed the content, both
 * files are kept, theirs under a numbered name. Their deletions are not repeated, so that nothing
 * is lost, and content that their trash holds keeps its name. Failure: what cannot be merged is
 * reported as lost.
 *
 * A repack leaves the stamp as it is, and an earlier salvage may have lacked a file's fragments. So
 * a file with chunks that we neither have nor have deleted is merged whatever its stamp.
 *
 * Inodes from before the first run have no stamp. They count as changed unless both histories share
 * that run. This may revive a deleted file, but drops none. */
#include "meta/rescue/salvage_merge.h"
#include "common/base/array.h"
#include "common/base/err.h"
#include "meta/model/name.h"
#include "meta/model/trash_op.h"
#include "meta/model/trash_subtree.h"
#include "meta/names/read.h"
#include <string.h>
#include <sys/stat.h>

#define DEPTH_MAX 2048 /* a path of PATH_MAX bytes has no more names */

static bool time_equals(struct ns_time a, struct ns_time b)
{
    return a.s == b.s && a.ns == b.ns;
}

static bool stamp_equals(struct stamp a, struct stamp b)
{
    return a.run == b.run && a.slot == b.slot;
}

/* An inode that cannot be read counts as changed. */
static struct stamp stamp_read(struct kv *ns, uint64_t ino, struct stamp root)
{
    const struct ns_key key = ns_key_u64(NS_T_INODE, ino);
    struct ns_inode i;

    if (ns_read_record(ns, &key, NULL, &i) < 0)
        return STAMP_UNLOGGED;
    return stamp_or_root(i.stamp, root);
}

static struct stamp their_stamp(const struct item *it)
{
    return stamp_read(it->m->theirs, it->attr.ino, it->m->history->root);
}

static struct stamp our_stamp(const struct history_merge *m, uint64_t ino)
{
    return stamp_read(m->s->rebuild.ns, ino, m->s->history.root);
}

bool merge_is_news(const struct item *it)
{
    const struct stamp change = their_stamp(it);

    return !stamp_equals(change, STAMP_UNLOGGED) && !lineage_covers(&it->m->s->known, change);
}

/* Return whether their history has the last change of our inode. */
static bool is_seen_by_them(const struct history_merge *m, uint64_t ino)
{
    return lineage_covers(&m->history->lineage, our_stamp(m, ino));
}

int merge_attr_read(struct kv *ns, uint64_t ino, struct ns_attr *ret)
{
    const struct ns_key key = ns_key_u64(NS_T_INODE, ino);
    struct ns_inode i;
    const int r = ns_read_record(ns, &key, NULL, &i);

    if (r == 0)
        *ret = i.attr;
    return r;
}

bool merge_twin_find(struct kv *ns, const struct ns_attr *a, struct ns_attr *ret)
{
    return merge_attr_read(ns, a->ino, ret) == 0 && (ret->mode & S_IFMT) == (a->mode & S_IFMT) &&
           (a->ino < NS_INO_FIRST || time_equals(ret->btime, a->btime));
}

/* Find our inode with this name in our directory for it->parent. */
static bool occupant_find(const struct item *it, const char *name, size_t len, struct ns_attr *ret)
{
    struct meta_req req = {
        .op = META_LOOKUP, .ino = it->parent->ours, .name = name, .name_len = len
    };
    const bool is_found = ns_read(it->m->s->rebuild.ns, &req) == 0;

    *ret = req.attr;
    return is_found;
}

/* ---- attributes ---- */

static int xattr_copy(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    const struct item *it = arg;
    const size_t prefix = 1 + 8;
    struct ns_entry e = { .kind = NS_E_SETXATTR,
                          .ino = it->ours,
                          .now = it->attr.ctime,
                          .name = (const char *)key + prefix,
                          .name_len = key_len - prefix,
                          .value = value,
                          .value_len = value_len };
    const bool is_policy = e.name_len == strlen(TRASH_POLICY_XATTR) &&
                           memcmp(e.name, TRASH_POLICY_XATTR, e.name_len) == 0;

    if (is_policy && salvage_is_archive(it->m->s->rebuild.ns, it->ours))
        return 0;
    return salvage_apply(it->m->s, &e, NULL);
}

static int attrs_copy(struct item *it)
{
    const struct ns_key xattrs = ns_key_u64(NS_T_XATTR, it->attr.ino);
    struct ns_entry e = { .kind = NS_E_SETATTR,
                          .ino = it->ours,
                          .now = it->attr.ctime,
                          .set =
                              NS_SET_MODE | NS_SET_UID | NS_SET_GID | NS_SET_ATIME | NS_SET_MTIME,
                          .attr = it->attr };
    int r = ns_read_prefix(it->m->theirs, &xattrs, xattr_copy, it);

    if (r == 0)
        r = salvage_protection_copy(it->m->s, it->m->theirs, &it->attr, it->ours);
    if (r == 0)
        r = salvage_apply(it->m->s, &e, NULL);
    return r < 0 ? r : salvage_base_stamp(it->m->s, it->ours, their_stamp(it));
}

/* Their policy `hold` also applies to a directory whose other attributes stay ours. */
static int protection_merge(const struct item *it)
{
    if (it->ours == 0 || !merge_is_news(it))
        return 0;
    return salvage_protection_copy(it->m->s, it->m->theirs, &it->attr, it->ours);
}

static const struct held_content *held_by_them(const struct history_merge *m, uint64_t ino)
{
    return held_contents_find(&m->held, m->s->rebuild.ns, ino, ino);
}

/* ---- names ---- */

/* Remove our file under their name if they have replaced it, and we have not changed it. */
static int name_clear(struct item *it)
{
    struct history_merge *m = it->m;
    struct ns_entry e = {
        .kind = NS_E_UNLINK, .parent = it->parent->ours, .name = it->name, .name_len = it->name_len
    };
    struct ns_attr ours, theirs;

    if (!occupant_find(it, it->name, it->name_len, &ours) || S_ISDIR(ours.mode) ||
        !is_seen_by_them(m, ours.ino) ||
        (merge_twin_find(m->theirs, &ours, &theirs) && theirs.nlink > 0))
        return 0;
    return held_by_them(m, ours.ino) != NULL ? 0 : salvage_apply(m->s, &e, NULL);
}

/* Apply an entry that makes their name, which it has in *name and *len. A name that is taken gets a
 * number. */
static int name_make(struct item *it, struct ns_entry *e, const char **name, size_t *len)
{
    char numbered[NS_NAME_BYTES_MAX];
    struct ns_answer answer;
    int r = it->is_in_trash ? 0 : name_clear(it);

    *name = it->name;
    *len = it->name_len;
    if (r == 0)
        r = salvage_apply(it->m->s, e, &answer);
    for (unsigned number = 2; r == -EEXIST && number < NS_NAME_NUMBER_MAX; number++) {
        *len = ns_name_numbered(it->name, it->name_len, number, numbered);
        *name = numbered;
        r = salvage_apply(it->m->s, e, &answer);
    }
    if (r == 0 && e->kind == NS_E_CREATE)
        it->ours = answer.attr.ino;
    if (r == 0 && *name == numbered && !it->is_in_trash)
        salvage_say(it->m->s, SALVAGE_CHANGED,
                    "%.*s: it differs between two histories; the other version is %.*s",
                    (int)it->name_len, it->name, (int)*len, numbered);
    *name = NULL;
    return r;
}

static int inode_create(struct item *it, const struct ns_new_content *content)
{
    struct ns_entry e = {
        .kind = NS_E_CREATE, .parent = it->parent->ours, .now = it->attr.btime, .attr = it->attr
    };
    struct ns_attr taken;
    int r;

    if (merge_attr_read(it->m->s->rebuild.ns, it->attr.ino, &taken) == -ENOENT)
        e.ino = it->attr.ino;
    if (content != NULL)
        e.content = *content;
    r = name_make(it, &e, &e.name, &e.name_len);
    if (r == -EINVAL && e.ino != 0) { /* The number was used and given up during this salvage. */
        e.ino = 0;
        r = name_make(it, &e, &e.name, &e.name_len);
    }
    return r < 0 ? r : attrs_copy(it);
}

/* Make sure that we have their directory. */
static int directory_ensure(struct item *it) /* NOLINT(misc-no-recursion): at most DEPTH_MAX */
{
    struct ns_attr ours;
    int r;

    if (it->ours != 0)
        return 0;
    r = directory_ensure(it->parent);
    if (r < 0)
        return r;
    if (!occupant_find(it, it->name, it->name_len, &ours) || !S_ISDIR(ours.mode))
        return inode_create(it, NULL);
    it->ours = ours.ino;
    return 0;
}

/* Give our inode their name. With `moves` it loses its own, if it has only one. */
static int name_give(struct item *it, const struct ns_attr *ours, bool moves)
{
    struct ns_entry e = { .kind = NS_E_TRASH, .flags = TRASH_OP_LINK, .ino = ours->ino };
    struct salvage_name old;
    struct ns_attr there;
    int r = directory_ensure(it->parent);

    if (r < 0 || (occupant_find(it, it->name, it->name_len, &there) && there.ino == ours->ino))
        return r;
    e.now = it->attr.ctime;
    if (moves && (S_ISDIR(ours->mode) || (ours->nlink == 1 && it->attr.nlink == 1)) &&
        salvage_name_of(it->m->s, ours->ino, &old) > 0) {
        e = (struct ns_entry){ .kind = NS_E_RENAME,
                               .flags = NS_RENAME_NOREPLACE,
                               .now = it->attr.ctime,
                               .parent = old.parent,
                               .name = old.name,
                               .name_len = old.len,
                               .new_parent = it->parent->ours };
        return name_make(it, &e, &e.new_name, &e.new_name_len);
    }
    e.parent = it->parent->ours;
    return name_make(it, &e, &e.name, &e.name_len);
}

int merge_name_give(struct item *it, const struct ns_attr *ours)
{
    return name_give(it, ours, false);
}

/* ---- files ---- */

bool merge_has_content(struct item *it, uint64_t ino, const struct merge_content *theirs)
{
    struct merge_content ours;
    const bool is_same = merge_content_read(it->m->s, it->m->s->rebuild.ns, ino, &ours) == 0 &&
                         merge_content_is_same(&ours, theirs);

    merge_content_close(&ours);
    return is_same;
}

int merge_file_add(struct item *it, const struct merge_content *theirs)
{
    struct history_merge *m = it->m;
    struct ns_attr there;
    int r = merge_content_sharing(m, theirs, NULL);

    if (r != SHARES_NOTHING)
        return r == SHARES_ALL ? 0 : r < 0 ? r : -EBUSY;
    r = directory_ensure(it->parent);
    if (r < 0 || (occupant_find(it, it->name, it->name_len, &there) &&
                  merge_has_content(it, there.ino, theirs)))
        return r;
    r = inode_create(it, &theirs->content);
    m->files += r == 0;
    if (r == 0 && it->is_in_trash)
        r = merge_content_add_used(m, theirs);
    if (r < 0 || it->attr.nlink < 2 || it->ours == it->attr.ino)
        return r;
    if (vs_array_room(m->links, m->link_count, m->link_cap) < 0)
        return -ENOMEM;
    m->links[m->link_count++] = (struct merge_link){ it->attr.ino, it->ours };
    return 0;
}

/* Apply their changes to our inode. */
static int file_update(struct item *it, const struct ns_attr *inode, struct merge_content *ours,
                       const struct merge_content *theirs)
{
    const bool is_same = merge_content_is_same(ours, theirs);
    int r = is_same ? SHARES_NOTHING : merge_sharing_outside(it->m, theirs, inode->ino);

    if (r != SHARES_NOTHING)
        return r < 0 ? r : -EBUSY;
    it->ours = inode->ino;
    it->m->files++;
    r = name_give(it, inode, true);
    if (r == 0 && !is_same)
        r = merge_content_replace(it, ours, theirs);
    return r < 0 ? r : attrs_copy(it);
}

/* They have overwritten our content. If their trash holds it, it keeps its name beside theirs. Two
 * contents that share chunks must be versions of one file, which has the one that is not damaged.
 */
static int file_overwrite(struct item *it, const struct ns_attr *inode, struct merge_content *ours,
                          const struct merge_content *theirs)
{
    const struct held_content *held = ours->is_whole ? held_by_them(it->m, inode->ino) : NULL;
    int r;

    if (held == NULL)
        return file_update(it, inode, ours, theirs);
    r = merge_file_add(it, theirs);
    if (r != -EBUSY)
        return r;
    if (!held->has_damaged_successor)
        return file_update(it, inode, ours, theirs);
    it->ours = inode->ino;
    r = merge_content_add_version(it, ours, theirs);
    if (r == 0)
        salvage_say(it->m->s, SALVAGE_CHANGED, MERGE_DAMAGED_VERSION_TEXT, (int)it->name_len,
                    it->name);
    return r;
}

/* Both have this content. Return whether their name and attributes replace ours. */
static bool takes_their_name(const struct item *it, const struct ns_attr *inode,
                             enum lineage_order order)
{
    const struct salvage_history *base = &it->m->s->history;
    const struct stamp theirs = their_stamp(it), ours = our_stamp(it->m, inode->ino);
    /* A salvage without their log has made our inode, and nobody has changed it since. */
    const bool is_guessed = stamp_equals(ours, STAMP_UNLOGGED) ||
                            (base->mark.is_incomplete && stamp_equals(ours, base->root));
    /* Their change outweighs our deletion, which has not seen it. */
    const bool is_revived = inode->nlink == 0 && !stamp_equals(theirs, it->m->history->root);

    if (order == LINEAGE_OURS_NEWER || stamp_equals(ours, theirs))
        return false;
    return order == LINEAGE_THEIRS_NEWER || is_guessed || is_revived;
}

static int file_compare(struct item *it, const struct ns_attr *inode,
                        const struct merge_content *theirs)
{
    struct history_merge *m = it->m;
    const enum lineage_order order = lineage_compare(&m->s->known, our_stamp(m, inode->ino),
                                                     &m->history->lineage, their_stamp(it));
    struct merge_content ours;
    int r = merge_content_read(m->s, m->s->rebuild.ns, inode->ino, &ours);
    const bool is_ours_outdated =
        !ours.is_whole && theirs->is_whole && inode->version < it->attr.version;

    if (r == 0 && merge_content_is_same(&ours, theirs)) {
        if (takes_their_name(it, inode, order))
            r = file_update(it, inode, &ours, theirs);
        else if (inode->nlink > 0 && inode->nlink < it->attr.nlink)
            r = name_give(it, inode, false);
    } else if (r == 0 && (is_seen_by_them(m, inode->ino) || is_ours_outdated)) {
        r = file_overwrite(it, inode, &ours, theirs);
    } else if (r == 0 && (theirs->is_whole || it->attr.version >= inode->version)) {
        r = merge_file_add(it, theirs); /* Otherwise we have replaced and deleted their content. */
        if (r == -EBUSY && inode->nlink == 0 && theirs->is_whole)
            r = file_update(it, inode, &ours, theirs);
    }
    merge_content_close(&ours);
    return r;
}

/* Find our inode for their file. One that was made from a commit alone has another birth time. */
static bool file_twin_find(struct item *it, const struct merge_content *theirs, struct ns_attr *ret)
{
    struct kv *ns = it->m->s->rebuild.ns;

    if (merge_twin_find(ns, &it->attr, ret))
        return true;
    return it->attr.content == NS_CONTENT_CHUNKS && merge_attr_read(ns, it->attr.ino, ret) == 0 &&
           merge_has_content(it, ret->ino, theirs);
}

static int file_merge(struct item *it)
{
    struct history_merge *m = it->m;
    struct merge_content theirs;
    struct ns_attr ours;
    int r;

    for (size_t i = 0; it->attr.nlink > 1 && i < m->link_count; i++)
        if (m->links[i].theirs == it->attr.ino) {
            r = merge_attr_read(m->s->rebuild.ns, m->links[i].ours, &ours);
            return r < 0 ? r : name_give(it, &ours, false);
        }
    r = merge_content_read(m->s, m->theirs, it->attr.ino, &theirs);
    if (r == 0 && file_twin_find(it, &theirs, &ours))
        r = file_compare(it, &ours, &theirs);
    else if (r == 0 && (theirs.is_whole || !salvage_block_is_given_up(m->s, m->history->block)))
        r = merge_file_add(it, &theirs);
    if (r == -EBUSY)
        r = merge_shared_add(it, &theirs, it->attr.ino, true);
    merge_content_close(&theirs);
    return r;
}

/* Merge a file whose stamp is no news, if its chunks show that it is new to us. */
static int file_merge_if_unknown(struct item *it)
{
    struct history_merge *m = it->m;
    struct merge_content theirs;
    struct ns_attr ours;
    const bool is_equal = merge_twin_find(m->s->rebuild.ns, &it->attr, &ours) &&
                          ours.version == it->attr.version && ours.nlink == it->attr.nlink &&
                          time_equals(ours.ctime, it->attr.ctime);
    int r;

    if (is_equal || it->attr.content != NS_CONTENT_CHUNKS)
        return 0;
    r = merge_content_read(m->s, m->theirs, it->attr.ino, &theirs);
    if (r == 0)
        r = merge_content_is_unknown(m, &theirs);
    merge_content_close(&theirs);
    return r > 0 ? file_merge(it) : r;
}

/* ---- the walk ---- */

int merge_failure_report(const struct item *it, int r)
{
    if (r >= 0 || salvage_is_fatal(r))
        return r;
    salvage_say(it->m->s, SALVAGE_LOST,
                "%.*s: it differs between two histories, and only one version is recovered: %s",
                (int)it->name_len, it->name, r == -EBUSY ? "the two share chunks" : vs_err_text(r));
    return 0;
}

static int directory_walk(struct item *it);

static int directory_merge(struct item *it) /* NOLINT(misc-no-recursion): at most DEPTH_MAX */
{
    struct history_merge *m = it->m;
    struct ns_attr ours;
    const bool is_known = merge_twin_find(m->s->rebuild.ns, &it->attr, &ours) && ours.nlink > 0;
    const bool takes = it->attr.ino >= NS_INO_FIRST && merge_is_news(it) &&
                       (!is_known || is_seen_by_them(m, ours.ino));
    int r = 0;

    it->ours = is_known ? ours.ino : 0;
    if (takes)
        r = merge_failure_report(it, is_known ? name_give(it, &ours, true) : directory_ensure(it));
    if (r == 0)
        r = it->depth < DEPTH_MAX ? directory_walk(it) : -ELOOP;
    if (r == 0)
        r = protection_merge(it);
    /* New names have changed the times of the directory. */
    return r == 0 && takes && it->ours == it->attr.ino ? attrs_copy(it) : r;
}

/* NOLINTNEXTLINE(misc-no-recursion): at most DEPTH_MAX */
static int name_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct item *dir = arg;
    const size_t prefix = 1 + 8;
    struct item it = { .parent = dir,
                       .name = (const char *)key + prefix,
                       .name_len = key_len - prefix,
                       .depth = dir->depth + 1,
                       .m = dir->m };
    struct ns_link link;
    int r = ns_record_decode(NS_T_NAME, value, value_len, &link);

    if (r == 0)
        r = merge_attr_read(it.m->theirs, link.ino, &it.attr);
    if (r == 0 && S_ISDIR(it.attr.mode))
        r = directory_merge(&it);
    else if (r == 0)
        r = merge_is_news(&it) ? file_merge(&it) : file_merge_if_unknown(&it);
    return merge_failure_report(&it, r);
}

static int directory_walk(struct item *it) /* NOLINT(misc-no-recursion): at most DEPTH_MAX */
{
    const struct ns_key names = ns_key_u64(NS_T_NAME, it->attr.ino);

    return ns_read_prefix(it->m->theirs, &names, name_item, it);
}

int salvage_merge(struct salvage *s, struct kv *theirs, const struct salvage_history *history)
{
    const uint64_t first_seq = salvage_trash_next_seq(s);
    struct history_merge m = { .s = s, .theirs = theirs, .history = history };
    struct item root = { .attr = { .ino = NS_INO_ROOT, .mode = S_IFDIR },
                         .ours = NS_INO_ROOT,
                         .m = &m };
    int r = held_contents_load(theirs, &m.held);

    if (r == 0)
        r = directory_walk(&root);
    if (r == 0)
        r = protection_merge(&root);
    if (r == 0)
        r = salvage_holds_apply_policy(s, first_seq);
    m.has_used = false; /* Old versions share chunks with the files that were merged. */
    if (r == 0)
        r = merge_trash(&root);
    if (r == 0)
        r = held_contents_apply(s, &m.held);
    if (r == 0 && m.files > 0)
        salvage_say(s, SALVAGE_INFO, "%llu files merged from another history of the metadata",
                    (unsigned long long)m.files);
    free(m.held.at);
    free(m.used.ids);
    free(m.added.ids);
    free(m.links);
    return r;
}
