/* checkpoint: the index on disk, so that a start need not walk every file.
 *
 * A full checkpoint is written to a new file, synced and then renamed; the last two are kept. Most
 * checkpoints of a large store are increments in its journal (node/disk/journal.h). The store
 * serves meanwhile: first the covered length of each file is noted, then the entries are copied.
 * Records of later changes are after the covered part, and the next start walks them. */
#ifndef VS_NODE_DISK_CHECKPOINT_H
#define VS_NODE_DISK_CHECKPOINT_H

#include "node/disk/impl.h"

enum sb_ckpt_when { SB_CKPT_SERVING, SB_CKPT_AT_START, SB_CKPT_AT_STOP };

/* The state that a checkpoint describes, apart from the entries. */
struct sb_ckpt_state {
    struct sb_ckpt_head head;
    struct sb_ckpt_file *files;
    struct sb_dead *dead;
    struct sb_changes changes;
};

/* Write a checkpoint. The caller holds s->maint_lock and is not the commit thread, because waiting
 * TOMBs are committed first. -ENOSPC, -ENOMEM: no checkpoint was written, and nothing is lost;
 * other errors are fatal for the store. */
int sb_checkpoint_write(struct sb_store *s, enum sb_ckpt_when when);
/* Say whether enough log has accumulated for a checkpoint. Needs s->lock. */
bool sb_checkpoint_is_due(const struct sb_store *s);
/* Write a checkpoint if one is due, as sb_checkpoint_write() does. Long maintenance calls this
 * between its steps. The only error is -VS_EDOWN. */
int sb_checkpoint_if_due(struct sb_store *s);

/* The files that a checkpoint describes, by ascending id. */
struct sb_ckpt_files {
    struct sb_ckpt_file *v;
    uint32_t count, cap;
};

/* Load the newest valid checkpoint with its journal: the entries into s->index (flag SB_LIVE), the
 * dead ranges into s->dead. Returns 1, or 0 when there is none; -ENOMEM, -VS_ENEWER. */
int sb_checkpoint_load(struct sb_store *s, struct sb_ckpt_head *ret_head,
                       struct sb_ckpt_files *ret_files);
/* Verify the checkpoints on the disk. Damaged ones are added to `*bad`, and new ones are written.
 * -VS_EDOWN, -ENOMEM. The caller holds no lock. */
int sb_checkpoint_repair(struct sb_store *s, unsigned *bad);

/* Return the state of file `sb` in the checkpoint, or NULL. */
const struct sb_ckpt_file *sb_ckpt_files_find(const struct sb_ckpt_files *files, uint64_t sb);
/* Add or replace the state of a file. The only error is -ENOMEM. */
int sb_ckpt_files_set(struct sb_ckpt_files *files, const struct sb_ckpt_file *file);

#endif
