/* plan: one command on the trash: the log, what the caller may do, and the changes to make.
 *
 * Threads: one. */
#ifndef VS_FS_MOUNT_TRASH_PLAN_H
#define VS_FS_MOUNT_TRASH_PLAN_H

#include "fs/mount/trash/trash.h"

enum action_kind {
    /* These change names. */
    ACTION_LINK,
    ACTION_UNLINK,
    ACTION_MOVE,
    ACTION_EXTRACT,
    ACTION_MKDIR, /* like one that has moved away; `record` has its attributes */
    /* These come after them, in this order. */
    ACTION_REVERT,
    ACTION_XATTR,
    ACTION_ATTR,
    ACTION_DIR_TIME, /* not reported */
};

#define ACTION_DUE 1 /* in place of a status */

struct action {
    enum action_kind kind;
    /* ACTION_DUE, 0 or an error. -ENODATA: the content has left the trash; -ECANCELED: kept,
     * because what it has replaced is gone; -EMLINK: a version shares chunks with another one;
     * -EHOSTUNREACH: a mount that does not respond may be writing the file. */
    int status;
    uint64_t ino;
    uint64_t order;                    /* among actions on names, higher ones come first */
    const struct trash_record *record; /* has the attributes or the version to restore */
    struct trash_place from, to;       /* `to.path` is reported, or for UNLINK `from.path` */
    struct ns_time mtime;              /* EXTRACT, REVERT, DIR_TIME */
    uint32_t set;                      /* ATTR: enum ns_set */
    bool is_final;                     /* UNLINK: the trash does not keep the file */
    bool is_parked;                    /* MOVE: it has a temporary name, to break a cycle */
};

/* A directory, which may be in the trash. */
struct plan_dir {
    uint64_t ino;
    const struct trash_record *removed; /* its newest removal, or NULL */
    bool is_loaded, is_reachable;       /* reachable: the caller may search all above it */
    int status;                         /* of loading */
    struct ns_attr attr;
    /* restore: the directory that takes its files from the path `target_of`; 0: not decided yet */
    uint64_t target;
    struct trash_place target_of;
    bool is_restored;
    bool has_mtime; /* whether `mtime` is known: that before the first change that is undone */
    struct ns_time mtime;
};

struct plan {
    struct vsfs *fs;
    struct trash_index *index;
    const struct trash_caller *who;
    const struct trash_request *q;
    size_t path_len;
    struct trash_state state;
    struct trash_record *records; /* those that the command needs, ascending by seq */
    size_t record_count, record_cap;
    void **owned; /* memory that records and actions point to */
    size_t owned_count, owned_cap;
    void *dirs; /* tsearch(3) tree of struct plan_dir */
    struct action *actions;
    size_t action_count, action_cap;
    int error; /* the first failure of the metadata or of memory, which ends the command */
};

/* ---- fs/mount/trash/plan.c ---- */

/* Load the records. The caller has set `fs`, `index`, `who`, `q` and `path_len`. */
int plan_open(struct plan *p);
void plan_close(struct plan *p);
/* Keep `r` in p->error unless it is a result about a file, such as -ENOENT. Returns `r`. */
int plan_check(struct plan *p, int r);
/* Return zeroed memory that lives as long as the plan. NULL sets p->error. */
void *plan_alloc(struct plan *p, size_t bytes);
void plan_add(struct plan *p, struct action a);
int plan_getattr(struct plan *p, uint64_t ino, struct ns_attr *ret);
int plan_lookup(struct plan *p, uint64_t dir, const char *name, size_t len, struct ns_attr *ret);
/* Find what has this path now. `ret_at` points into `path`. */
int plan_resolve(struct plan *p, const char *path, size_t len, struct trash_place *ret_at,
                 struct ns_attr *ret);
/* Find a directory without loading it. NULL sets p->error. */
struct plan_dir *plan_dir(struct plan *p, uint64_t ino);
/* Remember the time that the directory of a place had, if the record is its first one. */
void plan_note_dir_time(struct plan *p, const struct trash_place *at);
/* Give each directory that is to be restored its old time. */
void plan_add_dir_times(struct plan *p);

/* Say whether the path is `folder` or below it. */
bool path_is_within(const char *path, size_t len, const char *folder, size_t folder_len);
bool plan_covers(const struct plan *p, const struct trash_place *at);

/* `access` is a set of R_OK, W_OK and X_OK. */
bool plan_permits(struct plan *p, const struct ns_attr *attr, unsigned access);
bool caller_has_group(const struct trash_caller *who, uint32_t gid);
/* Say whether the caller may list the directory, or could before it was removed. */
bool plan_may_list(struct plan *p, uint64_t dir);
/* Say whether the caller may add and remove names of this record's inode in the directory. */
bool plan_may_change(struct plan *p, uint64_t dir, const struct trash_record *t);

/* ---- fs/mount/trash/load.c ---- */

/* Fill in `state` and `records`. If a record of an inode is loaded, all of them are, except for
 * TRASH_RELEASE, which gets the held ones, and TRASH_LIST, which does not get the creation. */
int plan_load(struct plan *p);

/* ---- fs/mount/trash/removed.c ---- */

/* Set TRASH_F_RESTORED and TRASH_F_PURGED in the loaded removals for each name of a file. */
void plan_mark_removed(struct plan *p);
/* Order pointers to records by inode, then by seq. */
int plan_record_cmp(const void *a, const void *b);

/* ---- the commands ---- */

void plan_restore(struct plan *p); /* fs/mount/trash/restore.c */
void plan_undo(struct plan *p);    /* fs/mount/trash/undo.c */
/* Refuse the actions on files that are open for writing: fs/mount/trash/busy.c. */
void plan_skip_busy(struct plan *p);
/* Make the changes, and set the status of each: fs/mount/trash/apply.c. */
void plan_apply(struct plan *p);

/* ---- fs/mount/trash/version.c ---- */

/* Fill in the base version and the lists of ids of a REVERT or EXTRACT. The caller frees
 * e->collected and e->content.released, also after an error, which is the status of the action. */
int version_prepare(struct plan *p, const struct action *a, struct ns_entry *e);
/* Say whether the file has the content of this version now. */
bool version_is_current(struct plan *p, const struct trash_record *t);
/* Return the modification time of the version. */
struct ns_time version_mtime(const struct plan *p, const struct trash_record *t);

#endif
