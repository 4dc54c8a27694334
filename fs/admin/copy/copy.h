/* copy: the engine that merges source directories into destination directories, with ordinary
 * system calls. One side is in a library. docs/reference/COPYING.md states its guarantees.
 *
 * Happy path: copy_open_roots() checks the directories, copy_scan() lists the sources, and
 * copy_run() handles each inode with all its names: it writes a temporary file, verifies it, gives
 * it its names, and only then deletes the source. There is no journal: each run derives the
 * remaining work from the two trees. Failure: the source stays, and is reported.
 *
 * Threads: the caller's, and during copy_run() one per plain directory. */
#ifndef VS_FS_ADMIN_COPY_COPY_H
#define VS_FS_ADMIN_COPY_COPY_H

#include "common/base/table.h"
#include "fs/admin/copy/library.h"
#include "fs/admin/copy/mirror_freeze.h"
#include "fs/admin/copy/mirror_staged.h"
#include "fs/admin/copy/names.h"
#include "fs/admin/copy/portable.h"
#include "fs/admin/copy/rules.h"
#include "fs/admin/copy/volume.h"
#include <pthread.h>

#define COPY_ROOTS_MAX 64

struct copy_root {
    char *path; /* absolute, without symbolic links */
    int fd;
    dev_t device;
    uint64_t pool;    /* see struct device_identity */
    bool is_in_place; /* see struct copy_lane */
    /* Of a destination of an export; see fs/admin/copy/probe.h. */
    unsigned limits; /* enum copy_limit */
    bool is_read_only;
    /* Of a source that is in place: what deleting its files cannot free, and what was deleted. */
    uint64_t shared_bytes;
    _Atomic uint64_t deleted_bytes;
    /* Of a source that is the top of a mirror. */
    bool is_mirror;
    struct mirror_mark mark;
    struct mirror_staged_list staged;
};

enum copy_state { COPY_WAITING, COPY_RUNNING, COPY_DONE, COPY_FAILED };

/* A name in a source. The first name of an inode stands for the file. */
struct copy_entry {
    struct copy_entry *next, *previous; /* in the order of the scan: parents first */
    struct copy_entry *parent;          /* NULL for a root */
    struct copy_entry *first_link, *next_link;
    struct copy_entry *earlier; /* the same path in the nearest earlier source */
    uint64_t number, identity[2], size, allocated_bytes;
    struct timespec mtime;
    mode_t mode;
    uint8_t source, state;
    bool is_left_out;   /* of a directory: a mirror does not have its content */
    int8_t destination; /* the one that already has one of its names, or -1 */
    uint64_t made_on;   /* of a directory: the destinations where it is ready, as bits */
    const char *name;   /* the end of `path` */
    const char *staged; /* its name in MIRROR_STAGED_PATH, if the source has it there; or NULL */
    char *windows_path; /* its path in destinations with COPY_WINDOWS_NAMES, or NULL */
    struct listing_record *described; /* without its name; NULL if the scan has not described it */
    UT_hash_handle hh, by_path;
    char path[]; /* relative to its root */
};

enum copy_event {
    COPY_LEFT,     /* It failed, and the source is still there. */
    COPY_RENAMED,  /* It was stored under another name. */
    COPY_SKIPPED,  /* It belongs to V-Stack, or to the source's kind of file system. */
    COPY_DAMAGED,  /* A mirror knows that this copy is damaged. It is copied all the same. */
    COPY_REPAIRED, /* A restore has repaired this file of the library. */
    COPY_LOST,     /* It has found no copy for that. */
    COPY_SETTING,  /* It has not applied a setting. */
    COPY_EVENTS,
};

struct copy {
    /* Set by the caller. The callbacks run under `lock`. */
    bool is_import, deletes_source;
    bool is_mirror;                    /* see fs/admin/mirror/mirror.h */
    bool is_restore;                   /* an import of only what a mirror has made */
    bool is_forced;                    /* Go on when deleting frees no space. */
    bool must_survive_disk;            /* see copy_library_check_redundancy() */
    enum copy_description description; /* of what the scan finds */
    void (*report)(struct copy *c, enum copy_event event, const char *path, const char *text);
    /* Whether the scan takes `name` in `dir`, which is open as `fd`. NULL: it takes all. */
    bool (*selects)(struct copy *c, struct copy_entry *dir, int fd, const char *name);
    /* Whether it has filled `ret`, so that `dir` need not be read. It may be NULL. */
    bool (*recalls)(struct copy *c, const struct copy_entry *dir, struct copy_names *ret);
    void (*tick)(struct copy *c); /* several times a second */
    atomic_bool *is_stopped;      /* set by a signal, or by an error that would repeat */

    struct {
        bool is_empty, was_mirrored;
        struct mirror_freeze alarm; /* of its trash */
    } target;                       /* of a restore */
    struct copy_library library;
    struct copy_root sources[COPY_ROOTS_MAX], destinations[COPY_ROOTS_MAX];
    unsigned source_count, destination_count;
    struct copy_entry *first, *last, *by_identity, *by_path;
    struct copy_volumes volumes;
    uint64_t files, bytes; /* found by the scan */
    uint64_t needed_bytes; /* for what the destinations do not have yet */
    _Atomic uint64_t done_bytes, written_bytes, copied, identical, deleted, left, skipped;
    _Atomic uint64_t damaged, trashed;         /* `trashed`: an export could not bypass the trash */
    _Atomic uint64_t repaired, lost, verified; /* `verified`: it matched the checksum of a mirror */
    pthread_mutex_t directory_lock;            /* guards `made_on`; taken before `lock` */
    pthread_mutex_t lock;                      /* guards `state` */
};

/* Open the directories, and refuse those that overlap or belong to V-Stack. These three return the
 * exit code; files that are left do not count. Pair with copy_close(), also after a failure. */
int copy_open_roots(struct copy *c, const char *const *paths, unsigned count);
int copy_scan(struct copy *c);
int copy_run(struct copy *c);
void copy_close(struct copy *c);
/* For a mirror, which gives copy_open_roots() only its source. Returns the exit code. */
int copy_open_destination(struct copy *c, const char *path);
/* Drop the entries, so that another scan can follow. */
void copy_forget_scan(struct copy *c);

/* Return how many bytes the destinations can take, including what the deletions will free. */
uint64_t copy_capacity(const struct copy *c);

/* Warn if a destination is on the system disk, as the mount point of a missing disk is, and ask
 * unless `is_confirmed`. Returns the exit code. */
int copy_confirm_system_disk(const struct copy_root *root, bool is_confirmed);

/* For a dry run: report the names that the limits of a destination would change. */
void copy_report_planned_names(struct copy *c);
bool copy_any_has_limit(const struct copy *c, enum copy_limit limit);

/* ---- between the parts of the engine ---- */

void copy_report(struct copy *c, enum copy_event event, const struct copy_entry *e,
                 const char *text);
/* Return why the directory `fd` must not be entered, or NULL. `parent` is the one above it. */
const char *copy_boundary(const struct copy *c, int parent, int fd, enum copy_event *ret_event);
/* Return the bytes that an export may still write there. */
uint64_t copy_free_bytes(const struct copy_root *root);

/* Exclude the entries that no destination can hold, and choose `windows_path`. -ENOMEM. */
int copy_adapt(struct copy *c);
bool copy_has_limit(const struct copy_root *root, enum copy_limit limit);
bool copy_can_hold(const struct copy_root *root, const struct copy_entry *e);
/* Return the name that an entry gets in a destination, unless another file has it. */
const char *copy_stored_name(const struct copy_root *root, const struct copy_entry *e);
/* Open the copy of a directory, as copy_open_directory() does. */
int copy_open_stored(const struct copy_root *root, const struct copy_entry *dir, bool syncs);

/* Open a file or directory of a source, as copy_open() does. */
int copy_open_source(const struct copy *c, const struct copy_entry *e, struct stat *ret);
/* Whether it has nothing but what a new library or file system has. */
bool copy_directory_is_empty(int fd);
/* Create a directory and its parents in a destination. Returns a descriptor. */
int copy_directory_make(struct copy *c, struct copy_entry *dir, unsigned destination,
                        char why[VS_WHY_BYTES]);
/* If the source is a mirror, give the destinations the attributes of its top directory, which may
 * be all that keeps others out. Returns the exit code. */
int copy_directory_top(struct copy *c);
/* Give all directories their final attributes, and delete the sources that are empty. */
void copy_directories_finish(struct copy *c);
/* Create an empty private file of the type of `source`, whose status is `like`, or a symbolic link
 * with its target. Returns a descriptor. */
int copy_create(int source, const struct stat *like, int dir, const char *name);
bool copy_is_same_link(int a, int b);
/* Copy or move a file with all its names. `meter` counts its bytes. Returns a negative errno. */
int copy_transfer(struct copy *c, struct copy_entry *file, unsigned destination,
                  struct copy_meter meter, char why[VS_WHY_BYTES]);

#endif
