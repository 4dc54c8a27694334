/* Compares and replaces the content of files for a merge of two histories. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_merge.h"
#include <string.h>

static int id_cmp(const void *a, const void *b)
{
    return vs_id_cmp(a, b);
}

static int ids_add(struct id_list *l, const struct vs_id *id)
{
    if (vs_array_room(l->ids, l->count, l->cap) < 0)
        return -ENOMEM;
    l->ids[l->count++] = *id;
    return 0;
}

static void ids_sort(struct id_list *l)
{
    if (l->count > 0)
        qsort(l->ids, l->count, sizeof(*l->ids), id_cmp);
}

static bool ids_have(const struct id_list *l, const struct vs_id *id)
{
    return l->count > 0 && bsearch(id, l->ids, l->count, sizeof(*id), id_cmp) != NULL;
}

static int ids_add_segment(const struct salvage *s, const struct vs_id *id, struct id_list *l)
{
    const struct salvage_note *n = salvage_note_find(s, id);
    struct mf_chunk chunks[MF_SEGMENT_CHUNKS];
    const int count =
        n != NULL ? mf_segment_decode(n->note.segment, n->note.segment_len, chunks) : 0;
    int r = ids_add(l, id);

    for (int i = 0; r == 0 && i < count; i++)
        if (!vs_id_is_zero(&chunks[i].id))
            r = ids_add(l, &chunks[i].id);
    return r;
}

/* `ret_is_whole` may be NULL. */
static int ids_add_head(struct salvage *s, const struct vs_buf *bytes, struct id_list *l,
                        bool *ret_is_whole)
{
    struct mf_head head;
    int r = mf_head_decode(bytes->data, bytes->len, &head);

    if (r < 0)
        return r;
    for (uint32_t i = 0; r == 0 && i < head.segment_count; i++)
        r = ids_add_segment(s, &head.segments[i].id, l);
    if (ret_is_whole != NULL)
        *ret_is_whole = salvage_head_whole(s, &head) == 0;
    mf_head_close(&head);
    return r;
}

int merge_content_read(struct salvage *s, struct kv *ns, uint64_t ino, struct merge_content *ret)
{
    struct meta_req req = { .op = META_CONTENT, .ino = ino };
    int r = ns_read(ns, &req);

    *ret = (struct merge_content){ .bytes = req.bytes, .is_whole = true };
    if (r < 0)
        return r;
    ret->content = (struct ns_new_content){ .kind = req.attr.content,
                                            .bytes = req.bytes.data,
                                            .bytes_len = req.bytes.len,
                                            .size = req.attr.size,
                                            .data_bytes = req.attr.data_bytes,
                                            .stored_bytes = req.attr.stored_bytes,
                                            .flushed = (req.attr.flags & NS_F_FLUSHED) != 0 };
    if (req.attr.content == NS_CONTENT_CHUNKS)
        r = ids_add_head(s, &ret->bytes, &ret->ids, &ret->is_whole);
    ids_sort(&ret->ids);
    return r;
}

static int content_describe(const struct salvage *s, const struct file_about *about,
                            struct ns_new_content *ret)
{
    VS_AUTO_FREE struct mf_chunk *chunks = NULL;
    struct mf_head head;
    size_t count = 0;
    int r = mf_head_decode(about->head, about->head_len, &head);

    if (r < 0)
        return r;
    r = salvage_head_chunks(s, &head, &chunks, &count);
    if (r == 0)
        *ret = salvage_commit_content(about, &head, chunks, count);
    mf_head_close(&head);
    return r;
}

int merge_content_of_commit(struct salvage *s, const struct file_about *about,
                            struct merge_content *ret)
{
    int r;

    *ret = (struct merge_content){ .is_whole = false };
    r = vs_buf_append(&ret->bytes, about->head, about->head_len, SEGMENT_NOTE_BYTES_MAX);
    if (r == 0)
        r = ids_add_head(s, &ret->bytes, &ret->ids, &ret->is_whole);
    ids_sort(&ret->ids);
    return r == 0 && ret->is_whole ? content_describe(s, about, &ret->content) : r;
}

void merge_content_close(struct merge_content *c)
{
    vs_buf_close(&c->bytes);
    free(c->ids.ids);
    *c = (struct merge_content){ .is_whole = false };
}

bool merge_content_is_same(const struct merge_content *a, const struct merge_content *b)
{
    return a->content.kind == b->content.kind && a->bytes.len == b->bytes.len &&
           (a->bytes.len == 0 || memcmp(a->bytes.data, b->bytes.data, a->bytes.len) == 0);
}

bool merge_content_overlaps(const struct merge_content *a, const struct merge_content *b)
{
    for (size_t i = 0; i < a->ids.count; i++)
        if (ids_have(&b->ids, &a->ids.ids[i]))
            return true;
    return false;
}

int merge_content_unite(struct merge_content *c, const struct merge_content *other)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < other->ids.count; i++)
        r = ids_add(&c->ids, &other->ids.ids[i]);
    ids_sort(&c->ids);
    return r;
}

static int used_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct history_merge *m = arg;
    struct meta_req req = { .op = META_CONTENT };
    struct ns_inode i;
    int r = ns_record_decode(NS_T_INODE, value, value_len, &i);

    (void)key;
    (void)key_len;
    if (r < 0 || i.attr.content != NS_CONTENT_CHUNKS)
        return r;
    req.ino = i.attr.ino;
    r = ns_read(m->s->rebuild.ns, &req);
    if (r == 0)
        r = ids_add_head(m->s, &req.bytes, &m->used, NULL);
    vs_buf_close(&req.bytes);
    return r;
}

int merge_content_sharing(struct history_merge *m, const struct merge_content *theirs,
                          const struct merge_content *replaced)
{
    const struct ns_key inodes = ns_key(NS_T_INODE);
    size_t shared = 0;

    if (theirs->ids.count > 0 && !m->has_used) {
        int r;

        m->used.count = 0;
        r = ns_read_prefix(m->s->rebuild.ns, &inodes, used_item, m);
        if (r < 0)
            return r;
        ids_sort(&m->used);
        m->has_used = true;
    }
    for (size_t i = 0; i < theirs->ids.count; i++)
        shared +=
            (ids_have(&m->used, &theirs->ids.ids[i]) || ids_have(&m->added, &theirs->ids.ids[i])) &&
            (replaced == NULL || !ids_have(&replaced->ids, &theirs->ids.ids[i]));
    return shared == 0 ? SHARES_NOTHING : shared == theirs->ids.count ? SHARES_ALL : SHARES_SOME;
}

/* Return 1 if we have released one of the ids, 0 if not, or a negative code. */
static int ids_are_released(struct salvage *s, const struct id_list *l)
{
    static const enum ns_table tables[] = { NS_T_RELEASED, NS_T_RELEASED_WHOLE };
    struct vs_buf value = { 0 };
    int r = -ENOENT;

    for (size_t i = 0; r == -ENOENT && i < l->count; i++)
        for (size_t t = 0; r == -ENOENT && t < sizeof(tables) / sizeof(tables[0]); t++) {
            const struct ns_key key = ns_key_id(tables[t], &l->ids[i]);

            r = kv_get(s->rebuild.ns, key.b, key.len, &value);
        }
    vs_buf_close(&value);
    return r == 0 ? 1 : r == -ENOENT ? 0 : r;
}

/* An id that we have deleted stays in our lists of released ids until it is gone from the nodes. */
int merge_content_is_unknown(struct history_merge *m, const struct merge_content *theirs)
{
    int r;

    if (!theirs->is_whole || theirs->ids.count == 0)
        return 0;
    r = merge_content_sharing(m, theirs, NULL);
    if (r < 0 || r == SHARES_ALL)
        return r < 0 ? r : 0;
    r = ids_are_released(m->s, &theirs->ids);
    return r < 0 ? r : r == 0;
}

int merge_content_add_used(struct history_merge *m, const struct merge_content *theirs)
{
    int r = 0;

    for (size_t i = 0; r == 0 && i < theirs->ids.count; i++)
        r = ids_add(&m->added, &theirs->ids.ids[i]);
    if (theirs->ids.count > 0)
        ids_sort(&m->added);
    return r;
}

/* ---- replacing ---- */

/* `dropped` may be NULL. With NS_SWAP_CONTINUES in `flags` the trash keeps no version. */
static int content_swap(const struct item *it, const struct merge_content *content,
                        const struct merge_content *dropped, uint32_t flags, bool keeps_times)
{
    struct id_list released = { .count = 0 };
    struct ns_entry e = { .kind = NS_E_SWAP,
                          .flags = flags,
                          .ino = it->ours,
                          .parent = it->parent->ours,
                          .name = it->name,
                          .name_len = it->name_len,
                          .keep_times = keeps_times,
                          .content = content->content };
    struct ns_attr inode;
    int r = merge_attr_read(it->m->s->rebuild.ns, it->ours, &inode);

    for (size_t i = 0; r == 0 && dropped != NULL && i < dropped->ids.count; i++)
        if (released.count < NS_RELEASED_MAX && !ids_have(&content->ids, &dropped->ids.ids[i]))
            r = ids_add(&released, &dropped->ids.ids[i]);
    if (r == 0) {
        e.base_version = inode.version;
        e.content.released = released.ids;
        e.content.released_count = released.count;
        r = salvage_apply(it->m->s, &e, NULL);
    }
    free(released.ids);
    return r;
}

struct adoption {
    uint64_t ino;
    const struct id_list *ids;
};

/* The file uses these ids again, so the purge of an old version must not release them. */
static int ids_adopt(struct ns_tx *tx, void *arg)
{
    const struct adoption *a = arg;

    for (size_t i = 0; i < a->ids->count; i++) {
        const struct ns_key key = ns_key_retired(a->ino, &a->ids->ids[i]);

        ns_tx_del(tx, &key);
    }
    return 0;
}

int merge_content_replace(const struct item *it, const struct merge_content *ours,
                          const struct merge_content *theirs)
{
    /* The trash cannot keep a version whose chunks are gone. */
    const int r = content_swap(it, theirs, ours, ours->is_whole ? 0 : NS_SWAP_CONTINUES, false);

    if (r < 0 || theirs->ids.count == 0)
        return r;
    return salvage_edit(it->m->s, ids_adopt, &(struct adoption){ it->ours, &theirs->ids });
}

int merge_content_add_version(const struct item *it, const struct merge_content *ours,
                              const struct merge_content *other)
{
    const uint64_t seq = salvage_trash_next_seq(it->m->s);
    int r = content_swap(it, other, NULL, NS_SWAP_CONTINUES, true);

    if (r < 0)
        return r;
    r = content_swap(it, ours, other, 0, true);
    if (r < 0) /* The file must not keep the other content. */
        return salvage_write_check(it->m->s, r);
    if (salvage_trash_next_seq(it->m->s) == seq)
        return -EBUSY;
    return merge_content_add_used(it->m, other);
}
