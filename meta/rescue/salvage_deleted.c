/* Removes the files that were deleted for good after the last change that the salvage knows.
 *
 * Happy path: a file of which no node has anything loses its names, and an item whose chunk lists
 * are gone leaves the trash. Only the new namespace changes, so a later salvage with more nodes can
 * still find them. Failure: a file that cannot be removed stays, and is reported as lost with the
 * other incomplete ones (salvage_regs.c). */
#include "common/base/array.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/names/read.h"
#include "meta/names/trash.h"
#include "meta/rescue/salvage_impl.h"
#include <stdlib.h>

/* With more missing stores, a file without any fragment may still exist. */
#define STORES_LOST_MAX 2

/* A node that was removed while it was down may have had some of its fragments. They are lost, so
 * they matter only as long as the store of another node is missing, too. */
bool salvage_may_be_elsewhere(const struct salvage *s)
{
    return s->absent_count > 0 && s->missing_count > STORES_LOST_MAX;
}

static int u64_cmp(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

bool salvage_numbers_have(const struct salvage_numbers *l, uint64_t number)
{
    return l->count > 0 && bsearch(&number, l->at, l->count, sizeof(number), u64_cmp) != NULL;
}

int salvage_numbers_add(struct salvage_numbers *l, uint64_t number)
{
    if (vs_array_room(l->at, l->count, l->cap) < 0)
        return -ENOMEM;
    l->at[l->count++] = number;
    return 0;
}

/* ---- files ---- */

/* An old version shares segments with its successor, so one missing segment suffices in the trash.
 */
static bool was_deleted(const struct salvage *s, const struct ns_attr *attr,
                        const struct mf_head *head)
{
    uint32_t missing = 0;

    for (uint32_t i = 0; i < head->segment_count; i++)
        missing += salvage_note_find(s, &head->segments[i].id) == NULL;
    if (missing == 0 || salvage_may_be_elsewhere(s))
        return false;
    return attr->nlink == 0 ||
           (missing == head->segment_count && !salvage_inode_seen(s, attr->ino));
}

static int names_remove(struct salvage *s, uint64_t ino)
{
    char path[SALVAGE_PATH_BYTES];
    struct salvage_name n;
    int r;

    salvage_path_of(s, ino, path);
    while ((r = salvage_name_of(s, ino, &n)) > 0) {
        struct ns_entry e = {
            .kind = NS_E_UNLINK, .parent = n.parent, .name = n.name, .name_len = n.len
        };

        r = salvage_apply(s, &e, NULL);
        if (r < 0)
            return r;
    }
    if (r == 0)
        salvage_say(s, SALVAGE_INFO, "%s: removed after the metadata snapshot; it stays removed",
                    path);
    return r;
}

/* 1: the file was deleted, and has no name any more; 0: it exists. */
static int file_remove_if_deleted(struct salvage *s, uint64_t ino)
{
    struct meta_req req = { .op = META_CONTENT, .ino = ino };
    struct ns_entry forget = { .kind = NS_E_FORGET, .ino = ino };
    struct mf_head head;
    bool is_deleted;
    int r = ns_read(s->rebuild.ns, &req);

    if (r == 0)
        r = mf_head_decode(req.bytes.data, req.bytes.len, &head);
    vs_buf_close(&req.bytes);
    if (r < 0)
        return r;
    is_deleted = was_deleted(s, &req.attr, &head);
    mf_head_close(&head);
    if (!is_deleted)
        return 0;
    if (req.attr.nlink > 0)
        r = names_remove(s, ino);
    if (r < 0)
        return r;
    r = salvage_apply(s, &forget, NULL);
    return r == 0 || r == -ENOENT ? 1 : r; /* -ENOENT: only the trash has the inode. */
}

/* ---- the trash ---- */

uint64_t salvage_trash_inode(const struct trash_record *t)
{
    if ((t->flags & TRASH_F_KEPT) == 0)
        return 0;
    return t->kind == TRASH_REWRITTEN ? t->version_ino : t->ino;
}

struct record_search {
    const struct salvage_numbers *inodes;
    struct salvage_numbers seqs;
};

static int record_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    struct record_search *search = arg;
    struct trash_record t;

    (void)key;
    (void)key_len;
    if (ns_record_decode(NS_T_TRASH_LOG, value, value_len, &t) < 0 ||
        !salvage_numbers_have(search->inodes, salvage_trash_inode(&t)))
        return 0;
    return salvage_numbers_add(&search->seqs, t.seq);
}

/* The record stays without its content, as when the trash yields space. No journal entry does this
 * for a single record. */
static int record_purge(struct salvage *s, struct ns_tx *tx, const struct salvage_numbers *deleted,
                        uint64_t seq)
{
    const struct ns_key key = ns_key(NS_T_STATE);
    struct vs_buf texts = { 0 };
    struct trash_record was, t;
    struct trash_state trash;
    int r = ns_tx_load(tx, &key, &tx->state);

    if (r == 0)
        r = ns_trash_load(tx, &trash) ? ns_trash_get(tx, seq, &texts, &was) : -ENOENT;
    if (r == 0) {
        VS_ASSERT(salvage_numbers_have(deleted, salvage_trash_inode(&was)));
        t = was;
        (void)ns_trash_unkeep(tx, &trash, &t, true);
        ns_trash_put(tx, &trash, &was, &t);
        ns_trash_store(tx, &trash);
        ns_tx_store(tx, &key, &tx->state);
        r = tx->fail < 0 ? tx->fail : salvage_write_check(s, kv_write(tx->kv, tx->batch, false));
    }
    kv_batch_clear(tx->batch);
    tx->fail = 0;
    vs_buf_close(&texts);
    return r;
}

static int trash_purge(struct salvage *s, const struct salvage_numbers *deleted)
{
    const struct ns_key log = ns_key(NS_T_TRASH_LOG);
    struct record_search search = { .inodes = deleted };
    struct ns_tx tx = { .kv = s->rebuild.ns };
    int r = kv_batch_new(&tx.batch);

    if (r == 0)
        r = ns_read_prefix(s->rebuild.ns, &log, record_item, &search);
    for (size_t i = 0; r == 0 && i < search.seqs.count; i++) {
        r = record_purge(s, &tx, deleted, search.seqs.at[i]);
        if (r == 0 || salvage_is_fatal(r))
            continue;
        salvage_say(s, SALVAGE_LOST, "record %llu of the trash has lost its content: %s",
                    (unsigned long long)search.seqs.at[i], vs_err_text(r));
        r = 0;
    }
    free(search.seqs.at);
    kv_batch_free(tx.batch);
    vs_buf_close(&tx.in);
    vs_buf_close(&tx.out);
    return r < 0 ? r : salvage_applier_renew(s);
}

int salvage_deleted_remove(struct salvage *s, const struct salvage_numbers *inodes,
                           struct salvage_numbers *deleted)
{
    for (size_t i = 0; i < inodes->count; i++) {
        int r = inodes->at[i] != NS_INO_COPY ? file_remove_if_deleted(s, inodes->at[i]) : 0;

        salvage_progress(s, "finding deleted files", i, inodes->count);
        if (r > 0)
            r = salvage_numbers_add(deleted, inodes->at[i]);
        if (salvage_is_fatal(r))
            return r;
    }
    s->result->deleted = deleted->count;
    return deleted->count > 0 ? trash_purge(s, deleted) : 0;
}
