/* Keeps a content of another history that shares chunks with ours. Every chunk has one owner, so it
 * cannot be a file of its own.
 *
 * Happy path: one of our files, with its old versions, has all the shared chunks. The content
 * becomes another old version of that file, which `trash restore` copies out. Failure: -EBUSY if
 * the trash is off, or the chunks are those of several files. */
#include "common/base/err.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_merge.h"
#include <sys/stat.h>

/* ---- the chunks of a file and its versions ---- */

struct family {
    struct salvage *s;
    struct merge_content *all;
};

static int member_add(const struct family *f, uint64_t ino)
{
    struct merge_content member;
    int r = merge_content_read(f->s, f->s->rebuild.ns, ino, &member);

    if (r == 0)
        r = merge_content_unite(f->all, &member);
    merge_content_close(&member);
    return r;
}

/* The key ends with the complement of the record's seq. */
static int version_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    const struct family *f = arg;
    struct vs_buf texts = { 0 };
    struct trash_record t;
    struct ns_key record;
    int r;

    (void)value;
    (void)value_len;
    if (key_len != 1 + 8 + 8)
        return -VS_ECORRUPT;
    record = ns_key_u64(NS_T_TRASH_LOG, ~ns_key_get_u64(key, 8));
    r = ns_read_record(f->s->rebuild.ns, &record, &texts, &t);
    vs_buf_close(&texts);
    return r < 0 ? r : member_add(f, t.version_ino);
}

int merge_sharing_outside(struct history_merge *m, const struct merge_content *theirs, uint64_t ino)
{
    const struct ns_key versions = ns_key_u64(NS_T_TRASH_VERSION, ino);
    struct merge_content all = { .is_whole = false };
    struct family f = { m->s, &all };
    int r = member_add(&f, ino);

    if (r == 0)
        r = ns_read_prefix(m->s->rebuild.ns, &versions, version_item, &f);
    if (r == 0)
        r = merge_content_sharing(m, theirs, &all);
    merge_content_close(&all);
    return r;
}

/* ---- finding that file ---- */

struct owner_search {
    struct salvage *s;
    const struct merge_content *theirs;
    uint64_t ino;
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
    if (r == 0 && merge_content_overlaps(&ours, search->theirs)) {
        search->ino = i.attr.ino;
        r = 1;
    }
    merge_content_close(&ours);
    return r;
}

static int file_of_version_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                                size_t value_len)
{
    struct owner_search *search = arg;
    struct trash_record t;

    (void)key;
    (void)key_len;
    if (ns_record_decode(NS_T_TRASH_LOG, value, value_len, &t) < 0)
        return 0;
    if (t.kind != TRASH_REWRITTEN || (t.flags & TRASH_F_KEPT) == 0 || t.version_ino != search->ino)
        return 0;
    search->ino = t.ino;
    return 1;
}

/* The file usually has the same number in both histories. Otherwise all files are searched. */
static int owner_find(struct history_merge *m, const struct merge_content *theirs,
                      uint64_t their_ino, struct ns_attr *ret)
{
    const struct ns_key inodes = ns_key(NS_T_INODE), log = ns_key(NS_T_TRASH_LOG);
    struct owner_search search = { m->s, theirs, 0 };
    struct kv *ns = m->s->rebuild.ns;
    int r;

    if (merge_attr_read(ns, their_ino, ret) == 0 && S_ISREG(ret->mode) &&
        merge_sharing_outside(m, theirs, their_ino) == SHARES_NOTHING)
        return 0;
    r = ns_read_prefix(ns, &inodes, sharer_item, &search);
    if (r > 0)
        r = ns_read_prefix(ns, &log, file_of_version_item, &search);
    if (r < 0 || search.ino == 0)
        return r < 0 ? r : -EBUSY;
    r = merge_sharing_outside(m, theirs, search.ino);
    if (r != SHARES_NOTHING)
        return r < 0 ? r : -EBUSY;
    return merge_attr_read(ns, search.ino, ret);
}

/* ---- adding the version ---- */

static bool has_trash(const struct salvage *s)
{
    const struct ns_key key = ns_key(NS_T_TRASH);
    struct trash_state trash;

    return ns_read_record(s->rebuild.ns, &key, NULL, &trash) == 0 && trash.days > 0;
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

int merge_shared_add(struct item *it, const struct merge_content *theirs, uint64_t their_ino,
                     bool holds)
{
    struct salvage *s = it->m->s;
    char path[SALVAGE_PATH_BYTES];
    struct salvage_name name;
    struct ns_attr owner;
    uint64_t seq;
    int r;

    if (!theirs->is_whole || !has_trash(s))
        return -EBUSY;
    r = owner_find(it->m, theirs, their_ino, &owner);
    if (r == 0 && owner.nlink == 0)
        r = owner_revive(it, &owner);
    if (r == 0)
        r = salvage_name_of(s, owner.ino, &name);
    if (r <= 0)
        return r < 0 ? r : -EBUSY;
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
