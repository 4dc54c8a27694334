/* trash_table: keeps and reads the index of the trash (meta/trash_index/trash_key.h).
 *
 * Happy path: each change of a record passes through trash_table_update(). The records of a log
 * that is older than its index get their keys from trash_table_extend(), in order. The caller
 * stores `x` in the same batch, so that work is resumed after a crash, and readers know what they
 * must scan instead.
 *
 * Errors are those of the store, and -VS_ECORRUPT. Threads: one for each batch; any for reads. */
#ifndef VS_META_TRASH_INDEX_TRASH_TABLE_H
#define VS_META_TRASH_INDEX_TRASH_TABLE_H

#include "meta/kv/kv.h"
#include "meta/model/trash.h"

/* ---- changes. Without an index, the first three do nothing ---- */

/* Make the keys follow the change of a record. `was` is NULL for a new record. */
void trash_table_update(struct kv_batch *b, struct trash_indexed *x, const struct trash_record *was,
                        const struct trash_record *t);
/* The record leaves the log. */
void trash_table_drop(struct kv_batch *b, struct trash_indexed *x, const struct trash_record *t);
/* The record is about to get another time, so the log must be indexed again. */
void trash_table_outdate(struct kv_batch *b, struct trash_indexed *x, const struct trash_record *t);
/* Index the next TRASH_SCAN_MAX records that may lack their keys. The batch must not add or drop a
 * record. */
int trash_table_extend(struct kv *kv, struct kv_batch *b, struct trash_indexed *x,
                       uint64_t next_seq);

/* ---- reading ---- */

/* Answer TRASH_READ_INDEX or TRASH_READ_CUT. 1: the name is another one. -EINVAL. */
int trash_table_read(struct kv *kv, const char *name, size_t len, struct vs_buf *ret);

#endif
