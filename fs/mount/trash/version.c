/* version: compares the chunks of a file and its versions in the trash. The rules of the journal
 * cannot, because the lists of chunks are in registers. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/read/content.h"
#include "fs/mount/trash/plan.h"
#include "fs/mount/tree/file_acl.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* The segments and chunks of one content, ascending. */
struct id_set {
    struct vs_id *ids;
    size_t count;
};

static int id_cmp(const void *a, const void *b)
{
    return vs_id_cmp(a, b);
}

static bool set_has(const struct id_set *s, const struct vs_id *id)
{
    return s->count > 0 && bsearch(id, s->ids, s->count, sizeof(*id), id_cmp) != NULL;
}

static int set_load(struct plan *p, uint64_t ino, struct id_set *ret, struct ns_attr *ret_attr)
{
    VS_AUTO_FREE struct mf_chunk *chunks = NULL;
    struct content *c = NULL;
    size_t count = 0;
    int r = content_load_wait(p->fs->meta, ino, &c, ret_attr);

    *ret = (struct id_set){ .count = 0 };
    if (r == 0 && c->kind == NS_CONTENT_CHUNKS) {
        r = content_chunks_wait(c, &chunks, &count);
        ret->ids = r == 0 ? calloc(count + c->head.segment_count + 1, sizeof(*ret->ids)) : NULL;
        r = r == 0 && ret->ids == NULL ? -ENOMEM : r;
    }
    if (ret->ids != NULL) {
        for (size_t n = 0; n < count; n++)
            if (!vs_id_is_zero(&chunks[n].id))
                ret->ids[ret->count++] = chunks[n].id;
        for (uint32_t n = 0; n < c->head.segment_count; n++)
            ret->ids[ret->count++] = c->head.segments[n].id;
        qsort(ret->ids, ret->count, sizeof(*ret->ids), id_cmp);
    }
    content_put(c);
    return r;
}

/* -EMLINK if another version of the file has one of these ids. */
static int check_alone(struct plan *p, const struct trash_record *t, const struct id_set *mine)
{
    int r = 0;

    for (size_t n = 0; r == 0 && mine->count > 0 && n < p->record_count; n++) {
        const struct trash_record *other = &p->records[n];
        struct ns_attr attr;
        struct id_set set;

        if (other == t || other->ino != t->ino || other->kind != TRASH_REWRITTEN ||
            (other->flags & TRASH_F_KEPT) == 0)
            continue;
        r = set_load(p, other->version_ino, &set, &attr);
        for (size_t k = 0; r == 0 && k < set.count; k++)
            r = set_has(mine, &set.ids[k]) ? -EMLINK : 0;
        free(set.ids);
        r = r == -ENOENT ? 0 : r;
    }
    return r;
}

static int refuse_rewrite(struct trash_scan *s, const struct trash_record *t)
{
    return t->kind == TRASH_REWRITTEN && t->ino == *(const uint64_t *)s->arg ? -ESTALE : 0;
}

/* Say whether the file was changed after the log was loaded, which may have made a version. */
static int check_unchanged(struct plan *p, uint64_t ino)
{
    struct trash_scan s = { .from = p->state.next_seq, .to = UINT64_MAX, .arg = &ino };

    return trash_log_scan(p->fs->meta, &s, refuse_rewrite);
}

int version_prepare(struct plan *p, const struct action *a, struct trash_version *ret)
{
    struct id_set old = { .count = 0 }, current;
    struct ns_attr attr;
    size_t only_current = 0;
    int r = set_load(p, a->ino, &current, &attr);

    *ret = (struct trash_version){ .ino = a->ino, .seq = a->record->seq, .mtime = a->mtime };
    if (r == 0) {
        ret->current_version = attr.version;
        r = set_load(p, a->record->version_ino, &old, &attr);
    }
    ret->ids = old.ids;
    ret->id_count = old.count;
    ret->current_ids = current.ids;
    if (r < 0)
        return r == -ENOENT ? -ENODATA : r;
    for (size_t n = 0; n < current.count; n++)
        if (!set_has(&old, &current.ids[n]))
            current.ids[only_current++] = current.ids[n];
    if (a->kind == ACTION_REVERT) {
        ret->current_id_count = only_current;
        return old.count > NS_RELEASED_MAX || only_current > NS_RELEASED_MAX ? -EFBIG : 0;
    }
    /* One with more ids than an entry takes is copied too. */
    if (only_current < current.count || old.count > NS_RELEASED_MAX)
        return -EMLINK;
    r = check_alone(p, a->record, &old);
    return r < 0 ? r : check_unchanged(p, a->ino);
}

int version_check(struct plan *p, const struct action *a)
{
    struct trash_version version;
    const int r = version_prepare(p, a, &version);

    free(version.ids);
    free(version.current_ids);
    return r;
}

/* Whether the version may admit somebody whom its file does not. */
static bool may_be_wider(const struct ns_attr *version, const struct ns_attr *file)
{
    if (version->uid != file->uid || version->gid != file->gid)
        return true;
    return ((version->flags | file->flags) & NS_F_ACL) != 0 ||
           (version->mode & ~file->mode & (S_IRWXG | S_IRWXO | S_ISUID | S_ISGID)) != 0;
}

static int copy_acl(struct vsfs *fs, const struct ns_attr *from, uint64_t to)
{
    struct ns_entry e = { .ino = to,
                          .name = ACL_ACCESS_XATTR,
                          .name_len = strlen(ACL_ACCESS_XATTR) };
    struct vs_buf acl = { 0 };
    int r = file_acl_load(fs, from, NS_F_ACL, &acl);

    e.kind = acl.len > 0 ? NS_E_SETXATTR : NS_E_REMOVEXATTR;
    e.value = acl.data;
    e.value_len = acl.len;
    if (r == 0)
        r = vsfs_change(fs, &e, NULL);
    vs_buf_close(&acl);
    return r;
}

/* The version has no name yet, so the log does not record this, and nobody sees it half done. */
int version_restrict(struct plan *p, const struct trash_record *t)
{
    struct ns_entry e = { .kind = NS_E_SETATTR,
                          .ino = t->version_ino,
                          .set = NS_SET_MODE | NS_SET_UID | NS_SET_GID };
    struct ns_attr version;
    int r = plan_getattr(p, t->ino, &e.attr);

    if (r == 0)
        r = plan_getattr(p, t->version_ino, &version);
    if (r < 0 || !may_be_wider(&version, &e.attr))
        return r;
    if (((version.flags | e.attr.flags) & NS_F_ACL) != 0)
        r = copy_acl(p->fs, &e.attr, t->version_ino);
    /* Old content does not get the privileges of the new one. */
    e.attr.mode &= version.mode | ~(uint32_t)(S_ISUID | S_ISGID);
    return r < 0 ? r : vsfs_change(p->fs, &e, NULL);
}

bool version_is_current(struct plan *p, const struct trash_record *t)
{
    struct meta_req old = { .op = META_CONTENT, .ino = t->version_ino };
    struct meta_req now = { .op = META_CONTENT, .ino = t->ino };
    bool is_same =
        plan_check(p, meta_call(p->fs->meta, &old)) == 0 &&
        plan_check(p, meta_call(p->fs->meta, &now)) == 0 && old.attr.content == now.attr.content &&
        old.bytes.len == now.bytes.len &&
        (old.bytes.len == 0 || memcmp(old.bytes.data, now.bytes.data, old.bytes.len) == 0);

    vs_buf_close(&old.bytes);
    vs_buf_close(&now.bytes);
    return is_same;
}

/* `cp -p` sets the time of the new content before it closes the file. */
struct ns_time version_mtime(const struct plan *p, const struct trash_record *t)
{
    for (size_t n = (size_t)(t - p->records); (t->flags & TRASH_F_MTIME_SET) != 0 && n-- > 0;) {
        const struct trash_record *before = &p->records[n];

        if (before->ino == t->ino && before->kind == TRASH_ATTR &&
            (before->flags & TRASH_F_MTIME_SET) != 0)
            return before->mtime;
    }
    return t->mtime;
}
