/* mirror: keeps a directory equal to a directory of a library, with the parts of the copy engine.
 * docs/guide/BACKING_UP.md states its guarantees.
 *
 * Each copy has the identity of its source in an attribute, so a run needs only the two scans.
 * Happy path: mirror_open() checks that the two sides belong together. mirror_run() first adds:
 * new content goes to a free path, or waits in a staging directory. Only then, and only without an
 * error or a hold, does it rename, replace and delete. Failure: the next run continues, and finds
 * the staged files by their identity.
 *
 * Threads: the caller's. */
#ifndef VS_FS_ADMIN_COPY_MIRROR_H
#define VS_FS_ADMIN_COPY_MIRROR_H

#include "fs/admin/copy/copy.h"
#include "fs/mount/report/mirrors.h"

#define MIRROR_ID_BYTES 17
#define MIRROR_NEVER    INT64_MAX

enum mirror_event {
    MIRROR_FAILED,
    MIRROR_BUSY,    /* It changed during the run. Its earlier copy stays. */
    MIRROR_FOREIGN, /* The mirror did not create it, and leaves it alone. */
    MIRROR_DAMAGED, /* The copy differed from the unchanged source. */
    MIRROR_EVENTS,
};

/* A file of the source, with all its names. */
struct mirror_file {
    char identity[MIRRORS_IDENTITY_BYTES];
    bool has_copy, waits;           /* `waits`: one of its paths is still taken */
    const struct copy_entry *found; /* its copy in the scan of the destination, or NULL */
    const struct copy_entry *at;    /* a path that the copy has now; NULL: it is staged */
};

/* A name that the destination had at the start. */
struct mirror_name {
    const struct copy_entry *entry;
    char identity[MIRRORS_IDENTITY_BYTES];
    uint64_t inode; /* in the source */
    bool is_ours;
    bool is_settled;           /* It stays, or is gone. The others that are ours are obsolete. */
    struct mirror_file *owner; /* on the first link */
    struct mirror_name *same_inode;
    UT_hash_handle hh;
};

struct mirror {
    /* Set by the caller, as is `source.is_stopped`. */
    bool verifies, is_new, adopts;
    uint64_t bytes_per_s;
    int64_t keep_s, overdue_s; /* 0: as in the last run */
    void (*report)(struct mirror *m, enum mirror_event event, const char *path, const char *text);

    struct copy_root named; /* SOURCE as the user gave it, which is identified and recorded */
    struct copy source;     /* Its source is the directory that is read. */
    struct copy target; /* Its source is the destination; its library is that of the destination. */
    char id[MIRROR_ID_BYTES];
    char snapshot[64]; /* that `source` reads, or "" */
    bool has_lost_snapshot;
    struct vs_json *record;
    int root, state, stage; /* the destination, COPY_MIRROR_DIRECTORY, and the staging directory */
    char kept[64];          /* this run's directory for old files, below `state`, or "" */
    const char *hold;       /* why nothing may be deleted, besides errors, or NULL */
    struct mirror_file *files;            /* by the number of an entry of `source` */
    struct mirror_name *names, *by_inode; /* the same for `target` */
    uint64_t events[MIRROR_EVENTS], no_space;
    uint64_t copied, written_bytes, renamed, removed, verified, expired;
};

/* These return the exit code. Pair mirror_open() with mirror_close(), also after a failure. */
int mirror_open(struct mirror *m, const char *source, const char *destination);
int mirror_run(struct mirror *m);
void mirror_close(struct mirror *m);
int mirror_forget(const char *source, const char *destination);

/* ---- between the parts: mirror_record.c ---- */

/* Get the library, inode and content version of a file or directory. -EBUSY: it is being written.
 */
int mirror_identity(int fd, char ret[MIRRORS_IDENTITY_BYTES]);
/* Whether the mirror `id` has made this file or directory; then `ret` is its source's identity. */
bool mirror_origin(const char *id, int fd, char ret[MIRRORS_IDENTITY_BYTES]);
int mirror_set_origin(const struct mirror *m, int fd, const char *identity);
/* Whether `copy` has the type, size and modification time of `source`. */
bool mirror_looks_equal(const struct stat *source, const struct stat *copy);
/* Return an object with the array "mirrors" of a library, if it has any. NULL: it is unreadable. */
struct vs_json *mirror_records(const char *mount);
/* Whether the directory `path` is the mirror `id`. */
bool mirror_is_at(const char *id, const char *path);
/* Set `hold` if the source gives a reason now. */
void mirror_check_hold(struct mirror *m);
/* Save that the run was complete. Returns the exit code. */
int mirror_complete(struct mirror *m);

/* ---- mirror_snapshot.c ---- */

/* Point `source` to a snapshot of now, if the library has any. Returns the exit code. */
int mirror_open_snapshot(struct mirror *m, const char *identity);
/* Translate an error of reading the source. -EBUSY: the file was changed, and the trash does not
 * have its old content; -ECANCELED: the whole snapshot is gone, and the run must end. */
int mirror_snapshot_error(struct mirror *m, int error);

/* ---- mirror_content.c ---- */

void mirror_report(struct mirror *m, enum mirror_event event, const struct copy *side,
                   const struct copy_entry *e, const char *text);
/* Return the name of the destination with the path of `e`, or NULL. */
struct mirror_name *mirror_twin(const struct mirror *m, const struct copy_entry *e);
/* Let the owner write to a file or directory. mirror_attributes() restores its mode. */
void mirror_make_writable(int fd);
int mirror_attributes(int from, const struct stat *st, int to, char why[VS_WHY_BYTES]);
/* Find the copy of a file, or write one to the staging directory. It reports what goes wrong. */
void mirror_fetch(struct mirror *m, struct copy_entry *file);

/* ---- mirror_kept.c ---- */

/* Move `name` in `dir` to the directory `path` among the kept files, or to a library's trash. */
int mirror_retire(struct mirror *m, int dir, const char *name, const char *path);
/* These two report their failures. */
void mirror_retire_staged(struct mirror *m);
void mirror_expire(struct mirror *m);

#endif
