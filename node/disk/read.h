/* read: the jobs that read a superblock store: get, stat, hold and list. For this folder only. */
#ifndef VS_NODE_DISK_READ_H
#define VS_NODE_DISK_READ_H

#include "node/disk/index.h"
#include "node/drive/read_queue.h"
#include "node/store/store_hold.h"

struct sb_store;

/* Copy the next entries of the index to `slice`. False: there are no more. */
bool sb_slice_next(struct sb_store *s, struct sb_slice *slice);

/* Run the job of a get or a hold: at once, or on a hard disk when its turn comes. */
void sb_read_submit(struct sb_store *s, struct vs_job *job, const struct frag_key *key,
                    enum store_priority priority);
void sb_get_job(struct vs_job *job);
void sb_stat_job(struct vs_job *job);
void sb_list_job(struct vs_job *job);
void sb_hold_job(struct vs_job *job);
int sb_hold_now(struct sb_store *s, struct store_hold *h);
void sb_hold_end(struct sb_store *s, struct store_hold *h);
/* Mark a fragment as damaged. False: this record is no longer in the index. Needs s->lock. */
bool sb_mark_bad(struct sb_store *s, const struct frag_key *key, uint64_t birth);

#endif
