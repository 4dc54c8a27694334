/* selection: the inodes whose records a command may need, rather too many than too few. So it costs
 * in proportion to its PATH and TIME, and not to the log.
 *
 * Happy path: the index has the events of a folder. The part of the log that the index has
 * forgotten is read a few times instead, but not kept. Threads: one. */
#ifndef VS_FS_MOUNT_TRASH_SELECTION_H
#define VS_FS_MOUNT_TRASH_SELECTION_H

#include "fs/mount/trash/plan.h"

/* Set the first two members, and pair it with selection_close(). */
struct selection {
    struct plan *p;
    uint64_t indexed_from; /* as in struct trash_window */
    void *inodes;          /* an inode set: all that were ever selected */
    /* What was selected since the last round of loading: */
    void *new_inodes; /* an inode set, only if the index lacks records */
    uint64_t *seqs;   /* their indexed records, in any order; some occur twice */
    size_t seq_count, seq_cap;
    struct trash_events of_inode;
};

/* An inode set is a tsearch(3) tree, and NULL if it is empty. Adding returns 1 for a new inode, 0,
 * or -ENOMEM. */
int inode_set_add(void **set, uint64_t ino);
bool inode_set_has(void *const *set, uint64_t ino);
void inode_set_clear(void **set);

int selection_add(struct selection *s, uint64_t ino);
void selection_close(struct selection *s);

/* Returns 0 to go on, or an error. */
typedef int selection_event_fn(void *arg, const struct trash_event *e);
/* Visit the events from the seq `from` on, in order: all, or only those that the index lacks. */
int selection_each_event(struct selection *s, uint64_t from, selection_event_fn *fn, void *arg);
int selection_each_unindexed(struct selection *s, uint64_t from, selection_event_fn *fn, void *arg);
/* Visit the indexed events that trash_index_find() returns for this key. */
int selection_each_found(struct selection *s, enum trash_key key, uint64_t ino,
                         selection_event_fn *fn, void *arg);

/* ---- fs/mount/trash/selection_folders.c: all paths are hashes (trash_index_path()) ---- */

#define FOLDERS_MAX 64

struct folders {
    uint64_t v[FOLDERS_MAX];
    size_t count;
};

/* Find the folders that cover each earlier path of what is at or below PATH now. */
int folders_find(struct selection *s, struct folders *ret);
/* The same for each path since the cut of what is in the scope of an undo. */
int folders_find_scope(struct selection *s, struct folders *ret);
/* Whether the path may be at or below one of them; at or above. */
bool folders_cover(const struct folders *f, uint64_t path);
bool folders_lead_through(const struct folders *f, uint64_t path);

/* ---- selecting ---- */

/* Select what was lost at or below PATH, under any path that its directories have had:
 * fs/mount/trash/selection_losses.c. */
int selection_add_losses(struct selection *s);
/* Select what has changed in the scope of an undo: fs/mount/trash/selection_undo.c. */
int selection_add_changes(struct selection *s);

#endif
