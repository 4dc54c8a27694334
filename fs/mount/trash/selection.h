/* selection: the inodes whose records a command may need, rather too many than too few. So it costs
 * in proportion to its PATH and TIME, and not to the log.
 *
 * Happy path: the index (meta/client/trash_index.h) has the records of a folder. Threads: one. */
#ifndef VS_FS_MOUNT_TRASH_SELECTION_H
#define VS_FS_MOUNT_TRASH_SELECTION_H

#include "fs/mount/trash/plan.h"

/* Pair selection_init() with selection_close(). */
struct selection {
    struct plan *p;
    void *inodes; /* an inode set: all that were ever selected */
    /* What was selected since the last round of loading: */
    void *new_inodes; /* an inode set */
    struct trash_lookup new_records;
};

/* An inode set is a tsearch(3) tree, and NULL if it is empty. Adding returns 1 for a new inode, 0,
 * or -ENOMEM. */
int inode_set_add(void **set, uint64_t ino);
bool inode_set_has(void *const *set, uint64_t ino);
void inode_set_clear(void **set);

void selection_init(struct selection *s, struct plan *p);
void selection_close(struct selection *s);
int selection_add(struct selection *s, uint64_t ino);
/* Forget which inodes are new. */
void selection_end_round(struct selection *s);

/* `path` is that of the event's place. Returns 0 to go on, or an error. */
typedef int selection_event_fn(void *arg, const struct trash_event *e,
                               const struct trash_path *path);
/* Visit the events of trash_lookup_visit(). */
int selection_each_event(struct selection *s, struct trash_lookup *l, selection_event_fn *fn,
                         void *arg);

/* ---- fs/mount/trash/selection_folders.c ---- */

#define FOLDERS_MAX 64

struct folders {
    struct trash_path v[FOLDERS_MAX];
    size_t count;
};

/* Find the folders that cover each earlier path of what is at or below PATH now. */
int folders_find(struct selection *s, struct folders *ret);
/* The same for each path since the cut of what is in the scope of an undo. */
int folders_find_scope(struct selection *s, struct folders *ret);
/* Whether the path may be at or below one of them; at or above. */
bool folders_cover(const struct folders *f, const struct trash_path *path);
bool folders_lead_through(const struct folders *f, const struct trash_path *path);
bool folders_cover_all(const struct folders *f);
/* Add the keys of this kind whose paths they cover; those that they cover or lead through. */
int folders_look_up(const struct folders *f, enum trash_key_kind kind, struct trash_lookup *l);
int folders_look_up_near(const struct folders *f, enum trash_key_kind kind, struct trash_lookup *l);

/* ---- selecting ---- */

/* Select what was lost at or below PATH, under any path that its directories have had:
 * fs/mount/trash/selection_losses.c. */
int selection_add_losses(struct selection *s);
/* Select what has changed in the scope of an undo: fs/mount/trash/selection_undo.c. */
int selection_add_changes(struct selection *s);

#endif
