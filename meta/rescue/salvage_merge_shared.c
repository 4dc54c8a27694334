/* Keeps a content of another history that shares chunks with ours. Every chunk has one owner, so it
 * cannot be a file of its own.
 *
 * Happy path: one of our files, with its old versions, has all the shared chunks. The content
 * becomes another old version of that file, which `trash restore` copies out. A salvage writes
 * nothing to the nodes, so it cannot copy the bytes: it turns on a trash that is off, and if
 * several files have the chunks, the others become versions of the first, too. Failure: -EBUSY if
 * the content is incomplete. */
#include "common/base/array.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/model/trash_op.h"
#include "meta/names/read.h"
#include "meta/names/trash.h"
#include "meta/rescue/salvage_merge.h"
#include <stdlib.h>
#include <sys/stat.h>

/* ---- the chunks of a file and its versions ---- */

/* The records that keep the old versions of a file, the newest first. */
struct versions {
    struct salvage *s;
    uint64_t ino;
    struct version {
        uint64_t seq, ino;
    } * at;
    size_t count, cap;
};

/* The key ends with the complement of the record's seq. */
static int version_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct versions *l = arg;
    struct vs_buf texts = { 0 };
    struct trash_record t;
    struct ns_key record;
    int r;

    (void)value;
    (void)value_len;
    if (key_len != 1 + 8 + 8)
        return -VS_ECORRUPT;
    record = ns_key_u64(NS_T_TRASH_LOG, ~ns_key_get_u64(key, 8));
    r = ns_read_record(l->s->rebuild.ns, &record, &texts, &t);
    vs_buf_close(&texts);
    if (r == 0)
        r = vs_array_room(l->at, l->count, l->cap);
    if (r == 0)
        l->at[l->count++] = (struct version){ t.seq, t.version_ino };
    return r;
}

/* The caller frees ret->at, also after an error. */
static int versions_list(struct salvage *s, uint64_t ino, struct versions *ret)
{
    const struct ns_key all = ns_key_u64(NS_T_TRASH_VERSION, ino);

    *ret = (struct versions){ .s = s, .ino = ino };
    return ns_read_prefix(s->rebuild.ns, &all, version_item, ret);
}

static int member_add(struct salvage *s, uint64_t ino, struct merge_content *all)
{
    struct merge_content member;
    int r = merge_content_read(s, s->rebuild.ns, ino, &member);

    if (r == 0)
        r = merge_content_unite(all, &member);
    merge_content_close(&member);
    return r;
}

int merge_sharing_outside(struct history_merge *m, const struct merge_content *theirs, uint64_t ino)
{
    struct merge_content all = { .is_whole = false };
    struct versions versions;
    int r = versions_list(m->s, ino, &versions);

    if (r == 0)
        r = member_add(m->s, ino, &all);
    for (size_t n = 0; r == 0 && n < versions.count; n++)
        r = member_add(m->s, versions.at[n].ino, &all);
    if (r == 0)
        r = merge_content_sharing(m, theirs, &all);
    merge_content_close(&all);
    free(versions.at);
    return r;
}

/* ---- finding the files that have the chunks ---- */

struct owner_search {
    struct salvage *s;
    const struct merge_content *theirs;
    struct salvage_numbers *inodes;
};

static int sharer_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    struct owner_search *search = arg;
    struct merge_content ours;
    struct ns_inode i;
    int r = ns_record_decode(NS_T_INODE, value, value_len, &i);

    (void)key;
    (void)key_len;
    if (r < 0 || i.attr.content != NS_CONTENT_CHUNKS)
        return r;
    r = merge_content_read(search->s, search->s->rebuild.ns, i.attr.ino, &ours);
    if (r == 0 && merge_content_overlaps(&ours, search->theirs))
        r = salvage_numbers_add(search->inodes, i.attr.ino);
    merge_content_close(&ours);
    return r;
}

static int file_of_version_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                                size_t value_len)
{
    struct salvage_numbers *inodes = arg;
    struct trash_record t;

    (void)key;
    (void)key_len;
    if (ns_record_decode(NS_T_TRASH_LOG, value, value_len, &t) < 0)
        return 0;
    if (t.kind != TRASH_REWRITTEN || (t.flags & TRASH_F_KEPT) == 0)
        return 0;
    for (size_t n = 0; n < inodes->count; n++)
        if (inodes->at[n] == t.version_ino)
            inodes->at[n] = t.ino;
    return 0;
}

/* List the files in ascending order; one may occur several times. There is usually one, with the
 * same number in both histories. Otherwise all files are searched. */
static int owners_find(struct history_merge *m, const struct merge_content *theirs,
                       uint64_t their_ino, struct salvage_numbers *ret)
{
    const struct ns_key inodes = ns_key(NS_T_INODE), log = ns_key(NS_T_TRASH_LOG);
    struct owner_search search = { m->s, theirs, ret };
    struct kv *ns = m->s->rebuild.ns;
    struct ns_attr same;
    int r;

    if (merge_attr_read(ns, their_ino, &same) == 0 && S_ISREG(same.mode) &&
        merge_sharing_outside(m, theirs, their_ino) == SHARES_NOTHING)
        return salvage_numbers_add(ret, their_ino);
    r = ns_read_prefix(ns, &inodes, sharer_item, &search);
    if (r == 0)
        r = ns_read_prefix(ns, &log, file_of_version_item, ret);
    salvage_numbers_sort(ret);
    return r;
}

/* Choose the file that stays: the oldest one that has a name. */
static int owner_choose(struct salvage *s, const struct salvage_numbers *owners,
                        struct ns_attr *ret)
{
    if (owners->count == 0)
        return -EBUSY;
    for (size_t n = 0; n < owners->count; n++)
        if (merge_attr_read(s->rebuild.ns, owners->at[n], ret) == 0 && ret->nlink > 0)
            return 0;
    return merge_attr_read(s->rebuild.ns, owners->at[0], ret);
}

/* ---- adding the version ---- */

static int trash_ensure(struct salvage *s)
{
    const struct ns_key key = ns_key(NS_T_TRASH);
    struct ns_entry e = trash_op_config(TRASH_DAYS_DEFAULT);
    struct trash_state trash;
    int r;

    if (ns_read_record(s->rebuild.ns, &key, NULL, &trash) == 0 && trash.days > 0)
        return 0;
    r = salvage_apply(s, &e, NULL);
    if (r == 0)
        salvage_say(s, SALVAGE_CHANGED,
                    "the trash is on, to keep other versions of files: days=%u; when you have "
                    "restored them, vstackfs trash config days=0 turns it off again",
                    TRASH_DAYS_DEFAULT);
    return r;
}

static int version_add(struct history_merge *m, const struct salvage_name *name,
                       const struct merge_content *theirs)
{
    struct item dir = { .ours = name->parent };
    struct item file = {
        .parent = &dir, .name = name->name, .name_len = name->len, .ours = name->ino, .m = m
    };
    struct merge_content ours;
    int r = merge_content_read(m->s, m->s->rebuild.ns, name->ino, &ours);

    if (r == 0)
        r = merge_content_add_version(&file, &ours, theirs);
    if (r == -EBUSY) { /* Nothing is kept under a temporary name, or the policy `off`. */
        dir.ours = file.name_len = 0;
        r = merge_content_add_version(&file, &ours, theirs);
    }
    merge_content_close(&ours);
    return r;
}

/* A deleted file takes no new version. Its directory may have been private. */
static int owner_revive(struct item *it, const struct ns_attr *owner)
{
    struct ns_entry e = { .kind = NS_E_SETATTR,
                          .ino = owner->ino,
                          .set = NS_SET_MODE,
                          .attr = { .mode = owner->mode & ~(uint32_t)(S_IRWXG | S_IRWXO) } };
    const int r = merge_name_give(it, owner);

    return r == 0 && it->is_displaced ? salvage_apply(it->m->s, &e, NULL) : r;
}

/* ---- a second file that has some of the chunks ---- */

struct access_copy {
    uint64_t seq; /* of the record that keeps the version */
    struct ns_attr from;
};

/* A new version has the permissions of its file. If those of its source differ, only the owner of
 * that keeps access. */
static int version_restrict(struct ns_tx *tx, void *arg)
{
    const struct access_copy *c = arg;
    struct vs_buf texts = { 0 };
    struct trash_record was, t;
    struct trash_state trash;
    struct ns_inode version;
    int r = ns_trash_get(tx, c->seq, &texts, &was);

    if (r == 0)
        r = ns_tx_inode(tx, was.version_ino, &version);
    if (r == 0 && ns_trash_load(tx, &trash)) {
        t = was;
        t.mode = version.attr.mode = c->from.mode & (S_IFMT | S_IRWXU);
        t.uid = version.attr.uid = c->from.uid;
        ns_tx_put_inode(tx, &version);
        ns_trash_put(tx, &trash, &was, &t);
    }
    vs_buf_close(&texts);
    return r;
}

static bool has_same_access(const struct ns_attr *a, const struct ns_attr *b)
{
    const bool has_acl = ((a->flags | b->flags) & NS_F_ACL) != 0;

    return !has_acl && a->mode == b->mode && a->uid == b->uid && a->gid == b->gid;
}

/* Add the content of the inode `from` as a held version of the file `to`. */
static int version_move(struct history_merge *m, uint64_t from, const struct salvage_name *to)
{
    struct salvage *s = m->s;
    struct access_copy copy = { .seq = salvage_trash_next_seq(s) };
    struct merge_content content;
    struct ns_attr file;
    int r = merge_content_read(s, s->rebuild.ns, from, &content);

    if (r == 0)
        r = merge_attr_read(s->rebuild.ns, from, &copy.from);
    if (r == 0)
        r = merge_attr_read(s->rebuild.ns, to->ino, &file);
    if (r == 0)
        r = version_add(m, to, &content);
    merge_content_close(&content);
    if (r == 0 && !has_same_access(&copy.from, &file))
        r = salvage_edit(s, version_restrict, &copy);
    return r < 0 ? r : salvage_holds_apply_to_all(s, copy.seq);
}

static int retired_drop(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct ns_tx *tx = arg;

    (void)value;
    (void)value_len;
    kv_batch_del(tx->batch, key, key_len);
    return 0;
}

/* Purge the versions, and release none of their ids. */
static int versions_drop(struct ns_tx *tx, void *arg)
{
    const struct versions *l = arg;
    const struct ns_key retired = ns_key_u64(NS_T_TRASH_RETIRED, l->ino);
    struct vs_buf texts = { 0 };
    struct trash_record was, t;
    struct trash_state trash;
    int r = ns_trash_load(tx, &trash) ? ns_tx_scan(tx, &retired, retired_drop, tx) : -ENOENT;

    for (size_t n = 0; r == 0 && n < l->count; n++) {
        size_t released;

        r = ns_trash_get(tx, l->at[n].seq, &texts, &was);
        if (r < 0)
            break;
        t = was;
        released = ns_trash_unkeep(tx, &trash, &t, true);
        VS_ASSERT(released == 0);
        ns_trash_put(tx, &trash, &was, &t);
    }
    ns_trash_store(tx, &trash);
    vs_buf_close(&texts);
    return r;
}

/* Delete a file that has a name, and its versions, but release none of their ids. */
static int file_drop(struct salvage *s, struct versions *versions)
{
    struct ns_entry e = { .kind = NS_E_SWAP, .flags = NS_SWAP_CONTINUES, .ino = versions->ino };
    struct salvage_name name;
    struct ns_attr file;
    int r = salvage_edit(s, versions_drop, versions);

    if (r == 0)
        r = merge_attr_read(s->rebuild.ns, versions->ino, &file);
    if (r < 0)
        return r;
    e.base_version = file.version;
    r = salvage_apply(s, &e, NULL);
    while (r == 0 && (r = salvage_name_of(s, versions->ino, &name)) > 0) {
        const struct trash_place at = { .dir = name.parent,
                                        .name = name.name,
                                        .name_len = name.len };

        e = trash_op_discard(versions->ino, &at);
        r = salvage_apply(s, &e, NULL);
    }
    return r;
}

/* Make the file `ino` and its versions held versions of the file `to`. */
static int file_absorb(struct item *it, uint64_t ino, const struct salvage_name *to)
{
    char path[SALVAGE_PATH_BYTES], to_path[SALVAGE_PATH_BYTES];
    struct salvage *s = it->m->s;
    struct item interim = *it;
    struct versions versions;
    struct ns_attr file;
    int r = merge_attr_read(s->rebuild.ns, ino, &file);

    salvage_path_of(s, ino, path);
    interim.is_in_trash = true;
    if (r == 0 && file.nlink == 0)
        r = merge_name_give(&interim, &file);
    if (r < 0)
        return r;
    r = versions_list(s, ino, &versions);
    for (size_t n = versions.count; r == 0 && n-- > 0;)
        r = version_move(it->m, versions.at[n].ino, to);
    if (r == 0)
        r = version_move(it->m, ino, to);
    if (r == 0)
        r = file_drop(s, &versions);
    free(versions.at);
    if (r < 0) /* Two files may have the same chunks now, so the result must not be used. */
        return salvage_write_check(s, r);
    salvage_path_of(s, to->ino, to_path);
    salvage_say(s, SALVAGE_CHANGED,
                "%s: it is now a held version of %s, because a third version shares chunks with "
                "both; vstackfs trash restore puts each beside that file",
                path, to_path);
    return 0;
}

/* Make one file with a name the owner of all chunks that we share with `theirs`. */
static int owners_unite(struct item *it, const struct salvage_numbers *owners,
                        struct ns_attr *ret_before, struct salvage_name *ret)
{
    struct salvage *s = it->m->s;
    int r = owner_choose(s, owners, ret_before);

    if (r == 0)
        r = trash_ensure(s);
    if (r == 0 && ret_before->nlink == 0)
        r = owner_revive(it, ret_before);
    if (r == 0)
        r = salvage_name_of(s, ret_before->ino, ret);
    if (r <= 0)
        return r < 0 ? r : -EBUSY;
    r = 0;
    for (size_t n = 0; r == 0 && n < owners->count; n++) {
        const bool is_repeated = n > 0 && owners->at[n] == owners->at[n - 1];

        if (!is_repeated && owners->at[n] != ret->ino)
            r = file_absorb(it, owners->at[n], ret);
    }
    return r;
}

int merge_shared_add(struct item *it, const struct merge_content *theirs, uint64_t their_ino,
                     bool holds)
{
    struct salvage_numbers owners = { .count = 0 };
    struct salvage *s = it->m->s;
    char path[SALVAGE_PATH_BYTES];
    struct salvage_name name;
    struct ns_attr owner;
    uint64_t seq;
    int r;

    if (!theirs->is_whole)
        return -EBUSY;
    r = owners_find(it->m, theirs, their_ino, &owners);
    if (r == 0)
        r = owners_unite(it, &owners, &owner, &name);
    free(owners.at);
    if (r < 0)
        return r;
    seq = salvage_trash_next_seq(s);
    r = version_add(it->m, &name, theirs);
    if (r == 0 && holds)
        r = salvage_holds_apply_to_all(s, seq);
    if (r < 0 || (!holds && owner.nlink > 0))
        return r;
    salvage_path_of(s, owner.ino, path);
    salvage_say(s, SALVAGE_CHANGED,
                "%s: it has another version, which is in the trash; vstackfs trash restore puts "
                "that beside it",
                path);
    return 0;
}
