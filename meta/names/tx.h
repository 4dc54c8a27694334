/* tx: one journal entry while it is being applied. It shows the namespace as it will be after the
 * entry.
 *
 * Rules (meta/names/rules.h) read and change records through it. A rule loads a record, changes it
 * and stores it at once, so that two functions that change the same inode do not lose each other's
 * change.
 *
 * There are two kinds of failure. An errno such as -ENOENT refuses the entry. An unreadable
 * namespace sets `fail`, after which no entry is applied any more. Functions that store or delete a
 * record return nothing; their failures set `fail`, too.
 *
 * Threads: one at a time. */
#ifndef VS_META_NAMES_TX_H
#define VS_META_NAMES_TX_H

#include "meta/kv/kv.h"
#include "meta/model/fence_state.h"
#include "meta/model/record.h"
#include "meta/model/schema.h"

struct ns_tx {
    struct kv *kv;            /* not owned */
    struct kv_batch *batch;   /* the changes of this entry; not owned */
    struct ns_state state;    /* state record as it will be after the entry */
    struct fence_state fence; /* likewise, without `next_seq` */
    struct ns_time now;       /* time of the entry */
    uint8_t old_format;       /* that of the entry; see meta/names/old_log.h */
    bool is_salvaging;        /* see ns_apply_set_salvaging() */
    bool is_restoring;        /* the entry undoes a change, so it is never taken for damage */
    int64_t log_floor_s;   /* the trash logs no earlier time, because the clock is behind; or 0 */
    bool is_discarding;    /* the entry is a TRASH_OP_DISCARD */
    bool logs_discard;     /* and it has TRASH_DISCARD_LOGGED */
    struct vs_buf in, out; /* buffers for a value that is read and a record that is encoded */
    int fail;              /* 0, or the error after which no entry may be applied any more */
};

/* ---- records ---- */

/* Read the value of a key, which is valid until the next call on `tx`. -ENOENT. */
int ns_tx_get(struct ns_tx *tx, const struct ns_key *key, const uint8_t **ret, size_t *ret_len);
void ns_tx_put(struct ns_tx *tx, const struct ns_key *key, const void *value, size_t len);
void ns_tx_del(struct ns_tx *tx, const struct ns_key *key);
/* Store the value in tx->out and empty that buffer. `r` is the result of the encoder that made the
 * value. */
void ns_tx_put_encoded(struct ns_tx *tx, const struct ns_key *key, int r);
/* Read the record of a key as the struct of its table (ns_record_decode()). Memory that it points
 * to is valid until the next call on `tx`. -ENOENT: *ret is unchanged. */
int ns_tx_load(struct ns_tx *tx, const struct ns_key *key, void *ret);
void ns_tx_store(struct ns_tx *tx, const struct ns_key *key, const void *record);
/* Handle a result of the store or a decoder: every error except -ENOENT is kept in `fail`. Returns
 * `r`. */
int ns_tx_keep_error(struct ns_tx *tx, int r);
/* Call `fn` for all keys with this prefix, as they were before the entry. */
int ns_tx_scan(struct ns_tx *tx, const struct ns_key *prefix, kv_scan_fn *fn, void *arg);

/* ---- inodes ---- */

/* The only error of an intact namespace is -ENOENT. */
int ns_tx_inode(struct ns_tx *tx, uint64_t ino, struct ns_inode *ret);
void ns_tx_put_inode(struct ns_tx *tx, const struct ns_inode *i);
/* Read a directory that has a name. -ENOENT, -ENOTDIR. */
int ns_tx_dir(struct ns_tx *tx, uint64_t ino, struct ns_inode *ret);
bool ns_is_dir(const struct ns_inode *i);
/* Add a linked inode to the statistics (+1) or take it out (-1). */
void ns_tx_count(struct ns_tx *tx, const struct ns_inode *i, int sign);
/* The inode lost its last name and is an orphan until a FORGET deletes it. Changes and stores
 * `i`. */
void ns_tx_orphan(struct ns_tx *tx, struct ns_inode *i);
/* Remove one link of an inode that is no directory. Without links it becomes an orphan. `ret` is
 * the inode after the change. */
int ns_tx_unlink_inode(struct ns_tx *tx, uint64_t ino, struct ns_attr *ret);

/* ---- names ---- */

/* The only error of an intact namespace is -ENOENT. */
int ns_tx_find(struct ns_tx *tx, uint64_t dir, const char *name, size_t len, struct ns_link *ret);
/* Read the name of a directory entry by its cookie. -ENOENT. */
int ns_tx_item(struct ns_tx *tx, uint64_t dir, uint64_t cookie, struct ns_item *ret);
/* Write both keys of a name and nothing else. `type` is the S_IFMT bits or a whole mode. */
void ns_tx_set_name(struct ns_tx *tx, uint64_t dir, const char *name, size_t len,
                    const struct ns_link *link, uint32_t type);
void ns_tx_del_name(struct ns_tx *tx, uint64_t dir, const char *name, size_t len, uint64_t cookie);
/* Names in a directory were changed: set its times to now and add these differences to its
 * counts. */
int ns_tx_touch_dir(struct ns_tx *tx, uint64_t dir, int names, int subdirs);
/* Add a name for `i`. If `i` is a directory, its parent and cookie are set. The times of `dir`
 * change. */
int ns_tx_add_name(struct ns_tx *tx, uint64_t dir, const char *name, size_t len,
                   struct ns_inode *i);

/* ---- positions of directories ---- */

/* Returns 1 if `ino` is `above` or below it; otherwise 0, also if `ino` is detached. */
int ns_tx_is_below(struct ns_tx *tx, uint64_t ino, uint64_t above);

#endif
