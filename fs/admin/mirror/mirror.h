/* mirror: keeps a directory equal to a directory of a library, with the parts of the copy engine.
 * docs/reference/COPYING.md states its guarantees.
 *
 * Each copy has the identity of its source in an attribute, so a run needs only the two scans.
 * Happy path: opening checks that the two sides belong together. mirror_run() first adds:
 * new content goes to a free path, or waits in a staging directory. Only then, and only without an
 * hold, does it rename, replace and delete; only whole directories are renamed first.
 * Failure: a file that fails keeps its earlier copies.
 * The next run continues, and finds the staged files by their identity.
 *
 * Threads: the caller's, one that scans the destination, and the lanes of mirror_add.c. */
#ifndef VS_FS_ADMIN_MIRROR_MIRROR_H
#define VS_FS_ADMIN_MIRROR_MIRROR_H

#include "fs/admin/copy/copy.h"
#include "fs/admin/copy/mirror_freeze.h"
#include "fs/admin/copy/mirror_paths.h"
#include "fs/admin/copy/mirror_rules.h"
#include "fs/admin/mirror/mirror_folders.h"
#include "fs/admin/mirror/mirror_record.h"

#define MIRROR_NEVER             INT64_MAX
#define MIRROR_OVERDUE_S_DEFAULT (INT64_C(7) * 86400)
#define MIRROR_KEEP_S_UNKNOWN    (INT64_C(40000) * 86400) /* more than --keep accepts */
#define MIRROR_TRASH_HOLD_TEXT   "the library has a trash hold; see vstackfs trash ls"

enum mirror_event {
    MIRROR_FAILED,
    MIRROR_BUSY,    /* It changed during the run. Its earlier copy stays. */
    MIRROR_FOREIGN, /* It is not the mirror's own (enum mirror_claim), and stays. */
    MIRROR_DAMAGED, /* The copy differed from the unchanged source. */
    MIRROR_EXPIRED, /* The kept files of one run were deleted. */
    MIRROR_PLANNED, /* A dry run would change this. */
    MIRROR_INEXACT, /* Its copy lacks a user attribute or the time, which the disk cannot store. */
    MIRROR_EVENTS,
};

/* A file of the source, with all its names. */
struct mirror_file {
    char identity[MIRRORS_IDENTITY_BYTES];
    struct mirror_name *twin;       /* see mirror_twin(); each name has its own */
    bool has_copy, waits;           /* `waits`: one of its paths is still taken */
    const struct copy_entry *found; /* its copy in the scan of the destination, or NULL */
    const struct copy_entry *at;    /* a path that the copy has now; NULL: it is staged */
};

/* A name that the destination had at the start. */
struct mirror_name {
    const struct copy_entry *entry;
    const struct copy_entry *source; /* what the source has at this path, or NULL */
    char identity[MIRRORS_IDENTITY_BYTES];
    uint64_t inode; /* in the source */
    enum mirror_claim claim;
    bool has_origin, is_damaged;
    bool is_settled; /* It stays, or is gone. Other own names are obsolete. */
    bool is_gone;
    bool is_touched;           /* of a directory: the run may have changed it, or its names */
    struct mirror_file *owner; /* on the first link */
    /* Likewise: this copy is damaged, and that file has the content that it had. */
    const struct mirror_file *original;
    struct mirror_name *same_inode;
    UT_hash_handle hh;
};

static inline bool mirror_name_counts_as_damaged(const struct mirror_name *n)
{
    return n->is_damaged && n->claim == MIRROR_CLAIM_OWN && !n->is_gone;
}

struct mirror {
    /* Set by the caller, as is `source.is_stopped`. */
    bool verifies, is_new, adopts, is_dry_run;
    bool seeks_losses;       /* The second library lacks chunks, so it is asked about each copy. */
    bool is_confirmed;       /* Ask no questions. */
    bool may_decrypt;        /* The copies of an encrypted library may be plain. */
    bool is_keep_in_minutes; /* The user may have meant months. */
    bool is_first_pass;
    const struct mirror_sources *sources;
    const struct mirror_encrypted
        *encrypted;   /* the library that was mounted for this run, or NULL */
    bool takes_turns; /* with the other disks that have this flag */
    uint64_t bytes_per_s;
    int64_t keep_s, overdue_s; /* 0: as in the last run */
    void (*report)(struct mirror *m, enum mirror_event event, const char *path, const char *text);

    struct copy_root named; /* SOURCE as the user gave it, which is identified and recorded */
    char identity[MIRRORS_IDENTITY_BYTES]; /* of `named` */
    struct copy source;                    /* Its source is the directory that is read. */
    struct copy target; /* Its source is the destination; its library is that of the destination. */
    const struct copy_entry *examined; /* the last directory that mirror_selects() has seen */
    struct mirror_mark mark;
    struct mirror_settings settings;
    struct mirror_paths paths; /* as of the start */
    struct mirror_share share; /* of the copies that it reads */
    uint64_t began_ms;         /* before its snapshot */
    bool is_called_off;        /* by the user, or because another run is at work */
    char snapshot[64];         /* that `source` reads, or "" */
    atomic_bool has_lost_snapshot, has_lost_disk;
    struct vs_json *record;
    int root, state, stage; /* the destination, COPY_MIRROR_DIRECTORY, and the staging directory */
    char kept[64];          /* this run's directory for old files, below `state`, or "" */
    const char *_Atomic hold; /* why nothing may be deleted, or NULL */
    bool has_failed;          /* An error concerns more than one file, so nothing may be deleted. */
    struct mirror_freeze freeze;
    struct mirror_recall *recall;         /* see mirror_move.c */
    uint64_t frozen;                      /* obsolete copies that stay for that */
    struct mirror_file *files;            /* by the number of an entry of `source` */
    struct mirror_name *names, *by_inode; /* the same for `target` */
    uint64_t events[MIRROR_EVENTS], no_space, missing_bytes; /* the last two: what did not fit */
    uint64_t copied, written_bytes, renamed, removed, expired, without_checksum;
    _Atomic uint64_t verified;
};

/* These three are called in turn, and return the exit code. Call mirror_close() also after a
 * failure. */
int mirror_open_source(struct mirror *m);
int mirror_open_destination(struct mirror *m, const char *path);
int mirror_run(struct mirror *m);
void mirror_close(struct mirror *m);
/* In place of these: check the mirror at `path` without its library. */
int mirror_verify_alone(struct mirror *m, const char *path);
/* Let the status of the library show a run that was "refused", has "failed" or found its disk
 * "full". NULL takes that back. It concerns all disks that take turns at `destination`. */
void mirror_record_failure(const char *source, const char *destination, const char *failure);
/* Say how to get space on a full destination. */
void mirror_advise_on_space(struct mirror *m);
/* The library keeps only the number of its runs, so that the disk can return. */
int mirror_forget(const char *source, const char *destination);

/* ---- between the parts: mirror_open.c ---- */

/* Return the path of the source from the root of its library. */
const char *mirror_folder(const struct mirror *m);
/* Return the name of the destination in the status. */
const char *mirror_destination(const struct mirror *m);
/* Report that an empty directory has had a mirror. Returns the exit code. */
int mirror_fail_absent(const char *path);
/* Set `hold`, or add to `freeze`, if the source gives a reason now. */
void mirror_check_hold(struct mirror *m);

/* ---- mirror.c ---- */

/* Fail the run if the disk of its encrypted destination is gone, and return whether it is. That
 * library still takes names, and would let the run wait for each file and each deletion. */
bool mirror_check_lost_disk(struct mirror *m);
/* Give the source's `e` its name. A path that is still taken is no error before the last pass. */
void mirror_place(struct mirror *m, struct copy_entry *e, bool is_last);
bool mirror_may_delete(const struct mirror *m);
bool mirror_is_obsolete(const struct mirror_name *n);
void mirror_report_if_not_own(struct mirror *m, const struct mirror_name *n);

/* ---- mirror_claim.c ---- */

/* Allocate `files` and `names`, and decide the claim of each name. Returns the exit code. */
int mirror_claim_names(struct mirror *m);
/* Free them, and `paths`. */
void mirror_forget_claims(struct mirror *m);
/* Save the list of paths. Unless `is_final`, it also claims the names that the run may create. */
int mirror_save_paths(const struct mirror *m, bool is_final);
/* Return what the source has at this path, or NULL. */
struct copy_entry *mirror_source_entry(const struct mirror *m, const char *path);

/* ---- mirror_move.c ---- */

/* Rename the copies of renamed directories, then scan and claim again. Returns the exit code. */
int mirror_move_directories(struct mirror *m);

/* ---- mirror_add.c and mirror_preview.c ---- */

void mirror_add_all(struct mirror *m);
void mirror_preview(struct mirror *m);

/* ---- mirror_snapshot.c ---- */

/* Point `source` to a snapshot of now, if the library has any. Returns the exit code. */
int mirror_open_snapshot(struct mirror *m);
/* Translate an error of reading the source. -EBUSY: the file was changed, and the trash does not
 * record it; -ENODATA: its content has yielded; -ECANCELED: the whole snapshot is gone, and the run
 * must end. */
int mirror_snapshot_error(struct mirror *m, int error);

/* ---- mirror_kept.c ---- */

/* Move `name` in `dir` to the directory `path` among the kept files, or to a library's trash. */
int mirror_retire(struct mirror *m, int dir, const char *name, const char *path);
/* Apply `keep_s` to `settings`, with the warnings and the question that it needs. Returns the exit
 * code. */
int mirror_choose_keep(struct mirror *m);
/* Note the time of this run in `settings`. `running_s` is that of the library; 0: unknown. */
void mirror_observe_clock(struct mirror *m, uint64_t running_s);
/* These two report their failures. */
void mirror_retire_staged(struct mirror *m);
void mirror_expire(struct mirror *m);

#endif
