/* plan: one command on the trash: the log, what the caller may do, and the changes to make.
 *
 * Threads: one. */
#ifndef VS_FS_MOUNT_TRASH_PLAN_H
#define VS_FS_MOUNT_TRASH_PLAN_H

#include "fs/mount/trash/past/action.h"
#include "fs/mount/trash/trash.h"

/* A directory, which may be in the trash. */
struct plan_dir {
    uint64_t ino;
    const struct trash_record *removed; /* its newest removal, or NULL */
    bool is_loaded, is_reachable;       /* reachable: the caller may search all above it */
    int status;                         /* of loading */
    struct ns_attr attr;
    /* restore: the directory that takes its files from the path `target_of`; 0: not decided yet */
    uint64_t target;
    struct trash_place target_of, target_at; /* `target_at`: where that one is */
    bool is_restored;
    struct trash_place present_of, present; /* a recorded path of it, and what that is now */
    bool has_mtime; /* whether `mtime` is known: that before the first change that is undone */
    struct ns_time mtime;
};

/* The granted folder to which a person's command is confined. */
struct plan_grant {
    uint64_t folder;
    const char *path; /* in the library; "" for its top */
    const char *name; /* by which the person knows it */
};

struct plan {
    struct vsfs *fs;
    struct trash_index *index;
    const struct trash_caller *who;
    const struct trash_request *q;
    size_t path_len;
    const struct plan_grant *grant; /* or NULL */
    bool *was_elsewhere; /* with a grant: for each record, whether its path was another one then */
    bool undoes_damage;  /* The verb was TRASH_UNDO_DAMAGE. */
    struct trash_state state;
    uint64_t oldest_snapshot_seq; /* the snapshots of earlier records have expired */
    struct trash_record *records; /* those that the command needs, ascending by seq */
    size_t record_count, record_cap;
    const struct trash_record **previous; /* see accident_previous(); NULL until it is needed */
    uint64_t damaged_files;               /* that an undo of damage covers */
    uint64_t cut;                         /* UNDO: seq of the first change from that time on */
    void *dirs;                           /* tsearch(3) tree of struct plan_dir */
    struct past_live live;
    struct action_list
        list; /* It also owns the texts of the records. Its error ends the command. */
};

/* ---- fs/mount/trash/plan.c ---- */

void plan_init(struct plan *p, struct vsfs *fs, struct trash_index *index,
               const struct trash_caller *who, const struct trash_request *q);
/* Load the records. */
int plan_open(struct plan *p);
void plan_close(struct plan *p);
/* Keep `r` in p->list.error unless it is a result about a file, such as -ENOENT. Returns `r`. */
int plan_check(struct plan *p, int r);
/* Return zeroed memory that lives as long as the plan. NULL sets p->list.error. */
void *plan_alloc(struct plan *p, size_t bytes);
void plan_add(struct plan *p, struct action a);
/* Make the action that renames a file of the library. Its status says whether the caller may. */
struct action plan_rename(struct plan *p, const struct ns_attr *file,
                          const struct trash_place *from, const struct trash_place *to);
int plan_getattr(struct plan *p, uint64_t ino, struct ns_attr *ret);
int plan_lookup(struct plan *p, uint64_t dir, const char *name, size_t len, struct ns_attr *ret);
/* Find what has this path now. `ret_at` points into `path`. */
int plan_resolve(struct plan *p, const char *path, size_t len, struct trash_place *ret_at,
                 struct ns_attr *ret);
/* Find a directory without loading it. NULL sets p->list.error. */
struct plan_dir *plan_dir(struct plan *p, uint64_t ino);
/* Remember the time that the directory of a place had, if the record is its first one. */
void plan_note_dir_time(struct plan *p, const struct trash_place *at);
/* Give each directory that is to be restored its old time. */
void plan_add_dir_times(struct plan *p);

/* Say whether the path is `folder` or below it. */
bool path_is_within(const char *path, size_t len, const char *folder, size_t folder_len);
/* Whether a recorded place is within PATH, or is PATH itself: by its path of that time, or by the
 * one that renames of its directories have given it since. */
bool plan_covers(struct plan *p, const struct trash_place *at);
bool plan_is_operand(struct plan *p, const struct trash_place *at);

/* `access` is a set of R_OK, W_OK and X_OK. */
bool plan_permits(struct plan *p, const struct ns_attr *attr, unsigned access);
bool caller_has_group(const struct trash_caller *who, uint32_t gid);
/* Say whether the caller may list the directory, or could before it was removed. */
bool plan_may_list(struct plan *p, uint64_t dir);
/* Say whether the caller may know of a deletion or a version: it may list that place, and the file
 * has not moved out of its reach since. */
bool plan_may_see(struct plan *p, const struct trash_record *t);
/* Say whether the caller may read the file, both as the record has it and as it is now. */
bool plan_may_read(struct plan *p, const struct trash_record *t);
/* Say whether the caller may add and remove names of this record's inode in the directory. */
bool plan_may_change(struct plan *p, uint64_t dir, const struct trash_record *t);

/* ---- fs/mount/trash/load.c ---- */

/* Fill in `state`, `cut` and `records`. If a record of an inode is loaded, all of them are, except
 * that TRASH_LIST may lack the creation, and a release of everything gets only the held ones. */
int plan_load(struct plan *p);

/* ---- fs/mount/trash/confine.c ---- */

/* Give the places in the granted folder their present paths, and erase all others. */
void plan_confine(struct plan *p);

/* ---- fs/mount/trash/path_json.c ---- */

/* JSON cannot hold bytes that are not UTF-8, so a "path" that is not ASCII also gets "path_hex". */
void plan_path_json(const struct plan *p, struct vs_json *j, const char *key,
                    const struct trash_place *at);

/* ---- fs/mount/trash/person.c ---- */

/* trash_run() for a person: LIST, RESTORE, and reading the retention and a policy. */
int trash_run_for_person(struct vsfs *fs, struct trash_index *index, const struct trash_caller *who,
                         const struct trash_request *q, struct vs_json *response,
                         char why[VS_WHY_BYTES]);

/* ---- fs/mount/trash/trash.c ---- */

/* Run such a command, whose path is one of the library. A listing is appended to `entries`. */
int trash_run_confined(struct plan *p, struct vs_json *entries, struct vs_json *response);

/* ---- fs/mount/trash/removed.c ---- */

/* Set TRASH_F_RESTORED and TRASH_F_PURGED in the loaded removals for each name of a file. */
void plan_mark_removed(struct plan *p);

/* ---- fs/mount/trash/accident.c: all records are among those of the plan ---- */

/* Return the record of the same inode before this one, or NULL. */
const struct trash_record *accident_previous(struct plan *p, const struct trash_record *t);
/* Whether two changes are so close in time that one accident may have made both. */
bool accident_has_both(const struct trash_record *a, const struct trash_record *b);
/* Return the first change of the file that belongs to this deletion or overwrite. */
const struct trash_record *accident_begin(struct plan *p, const struct trash_record *loss);
/* Return the place with the name that the owner of the file knew. */
const struct trash_place *accident_own_place(struct plan *p, const struct trash_record *loss);

/* ---- the commands ---- */

void plan_restore(struct plan *p); /* fs/mount/trash/restore.c */
/* -ENOENT: nothing has had the path since that time: fs/mount/trash/undo.c. */
int plan_undo(struct plan *p);
/* If the plan renames the video at PATH, rename its sidecars too: fs/mount/trash/sidecars.c. */
void sidecars_follow_undo(struct plan *p);
/* Only add the actions that take back these changes, wherever they were made. */
void plan_undo_records(struct plan *p, const struct trash_record *records, size_t count);
/* Set `last_copy_bytes` in the actions of an undo. Call it before plan_apply(). */
void plan_mark_last_copies(struct plan *p);
void plan_undo_damage(struct plan *p); /* fs/mount/trash/damage.c */
/* Before plan_apply(): the content that came with the damage or after it is to raise no alarm,
 * whose remedy would bring it back. */
void plan_expect_damage(struct plan *p);
/* Whether the log has lost changes from the time of an undo on. */
bool plan_lacks_history(const struct plan *p);
/* Add a failed action for each file whose content at the time of an undo was not kept. Call it
 * after plan_apply(): fs/mount/trash/unkept.c. */
void plan_report_unkept(struct plan *p);
/* Refuse the actions on files that are open for writing: fs/mount/trash/busy.c. */
void plan_skip_busy(struct plan *p);
/* Order and make the changes, and set the status of each: fs/mount/trash/apply.c. */
void plan_apply(struct plan *p);

/* ---- fs/mount/trash/copy.c ---- */

/* Before plan_apply(): copy the versions that share chunks. This takes as long as their bytes. */
void plan_copy_shared(struct plan *p);
/* After it. */
void plan_remove_unused_copies(struct plan *p);
/* Say whether the file `ino` is such a copy of the version of an EXTRACT. */
bool version_has_copy(struct plan *p, const struct action *a, uint64_t ino);

/* ---- fs/mount/trash/version.c ---- */

/* Describe the version of a REVERT or EXTRACT. The caller frees ret->ids and ret->current_ids, also
 * after an error, which is the status of the action. */
int version_prepare(struct plan *p, const struct action *a, struct trash_version *ret);
/* Return only that status. -EMLINK: the version of an EXTRACT must be copied. */
int version_check(struct plan *p, const struct action *a);
/* Before an EXTRACT: take the permissions from the version that its file no longer gives. */
int version_restrict(struct plan *p, const struct trash_record *t);
/* Say whether the file has the content of this version now. */
bool version_is_current(struct plan *p, const struct trash_record *t);
/* Return the modification time of the version. */
struct ns_time version_mtime(const struct plan *p, const struct trash_record *t);

#endif
