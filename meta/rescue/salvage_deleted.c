/* Removes the files that another history has deleted for good, and the items of the trash whose
 * purge the log lacks.
 *
 * Happy path: a file whose deletion is on record (salvage_evidence.c), and of which no node has
 * anything, loses its names. Failure: any other file stays, and is reported as lost with the
 * incomplete ones (salvage_regs.c). A later salvage with more nodes completes it. */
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

void salvage_numbers_sort(struct salvage_numbers *l)
{
    if (l->count > 0)
        qsort(l->at, l->count, sizeof(*l->at), u64_cmp);
}

int salvage_numbers_add(struct salvage_numbers *l, uint64_t number)
{
    if (vs_array_room(l->at, l->count, l->cap) < 0)
        return -ENOMEM;
    l->at[l->count++] = number;
    return 0;
}

/* ---- files ---- */

static bool has_copies(const struct salvage *s, const struct vs_id *segment)
{
    uint64_t copies = 0;

    for (unsigned i = 0; copies == 0 && i < s->store_count; i++)
        (void)sb_scan_find(&s->stores[i].scan, segment, NULL, &copies);
    return copies > 0;
}

static bool segment_was_deleted(const struct salvage *s, const struct ns_inode *inode,
                                const struct vs_id *segment)
{
    const bool is_in_trash = inode->attr.nlink == 0;

    if (has_copies(s, segment)) /* They may all be damaged. */
        return false;
    /* The trash is the record of this deletion. Full nodes do not wait for the log of its purge. */
    if (is_in_trash && s->absent_count == 0)
        return true;
    return salvage_evidence_has_deletion(s, segment, stamp_or_root(inode->stamp, s->history.root));
}

/* An old version shares segments with its successor, so one deleted segment suffices in the trash.
 */
static bool was_deleted(const struct salvage *s, const struct ns_inode *inode,
                        const struct mf_head *head)
{
    uint32_t deleted = 0;

    for (uint32_t i = 0; i < head->segment_count; i++)
        if (salvage_note_find(s, &head->segments[i].id) == NULL)
            deleted += segment_was_deleted(s, inode, &head->segments[i].id);
    if (deleted == 0)
        return false;
    if (inode->attr.nlink == 0)
        return true;
    return deleted == head->segment_count && !salvage_inode_seen(s, inode->attr.ino);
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
        salvage_say(s, SALVAGE_INFO, "%s: another history has deleted it for good", path);
    return r;
}

/* 1: the file was deleted, and has no name any more; 0: it exists. */
static int file_remove_if_deleted(struct salvage *s, uint64_t ino)
{
    struct meta_req req = { .op = META_CONTENT, .ino = ino };
    struct ns_entry forget = { .kind = NS_E_FORGET, .ino = ino };
    const struct ns_key key = ns_key_u64(NS_T_INODE, ino);
    struct ns_inode inode;
    struct mf_head head;
    bool is_deleted;
    int r = ns_read_record(s->rebuild.ns, &key, NULL, &inode);

    if (r == 0)
        r = ns_read(s->rebuild.ns, &req);
    if (r == 0)
        r = mf_head_decode(req.bytes.data, req.bytes.len, &head);
    vs_buf_close(&req.bytes);
    if (r < 0)
        return r;
    is_deleted = was_deleted(s, &inode, &head);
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

struct record_purge {
    const struct salvage_numbers *deleted;
    uint64_t seq;
};

/* The record stays without its content, as when the trash yields space. No journal entry does this
 * for a single record. */
static int record_purge(struct ns_tx *tx, void *arg)
{
    const struct record_purge *purge = arg;
    struct vs_buf texts = { 0 };
    struct trash_record was, t;
    struct trash_state trash;
    const int r = ns_trash_load(tx, &trash) ? ns_trash_get(tx, purge->seq, &texts, &was) : -ENOENT;

    if (r == 0) {
        VS_ASSERT(salvage_numbers_have(purge->deleted, salvage_trash_inode(&was)));
        t = was;
        (void)ns_trash_unkeep(tx, &trash, &t, true);
        ns_trash_put(tx, &trash, &was, &t);
        ns_trash_store(tx, &trash);
    }
    vs_buf_close(&texts);
    return r;
}

static int trash_purge(struct salvage *s, const struct salvage_numbers *deleted)
{
    const struct ns_key log = ns_key(NS_T_TRASH_LOG);
    struct record_search search = { .inodes = deleted };
    int r = ns_read_prefix(s->rebuild.ns, &log, record_item, &search);

    for (size_t i = 0; r == 0 && i < search.seqs.count; i++) {
        r = salvage_edit(s, record_purge, &(struct record_purge){ deleted, search.seqs.at[i] });
        if (r == 0 || salvage_is_fatal(r))
            continue;
        salvage_say(s, SALVAGE_LOST, "record %llu of the trash has lost its content: %s",
                    (unsigned long long)search.seqs.at[i], vs_err_text(r));
        r = 0;
    }
    free(search.seqs.at);
    return r;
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
