/* inbox_state: what a mount knows about its inbox: the directories in it, the place of an upload,
 * and recent results. Commits (fs/mount/write) need these facts; the rules that act on them are in
 * fs/mount/inbox.
 *
 * This state is only in memory. State that must survive a crash is in the namespace (names below
 * the inbox, NS_F_FLUSHED, mirror). Threads: only ops threads may call functions marked "(waits)".
 * b->lock is taken inside inode->names and inode->lock; while it is held, only functions of the
 * inode table are called. */
#ifndef VS_FS_MOUNT_INODE_INBOX_STATE_H
#define VS_FS_MOUNT_INODE_INBOX_STATE_H

#include "common/base/list.h"
#include "common/os/worker.h"
#include "common/text/name_fold.h"
#include "fs/mount/inode/inode_table.h"
#include <string.h>

#define INBOX_DIRS_MAX    (1u << 20)
#define INBOX_PATH_MAX    4096
#define INBOX_RESULTS_MAX 64 /* number of results that `inbox ls` shows */
#define INBOX_RECENT_MAX  64
#define INBOX_FOUND_MAX   64
#define INBOX_DIR_BUCKETS 4096
#define INBOX_TWIN_LOCKS  64
#define INBOX_DEPTH_MAX   256 /* number of directories in a path below the inbox */

/* A name in a directory, passed by value. `dir` and the used part of `text` are its hash key. */
struct inbox_name {
    size_t len;
    uint64_t dir; /* 0: no name */
    char text[NS_NAME_BYTES_MAX];
};
#define INBOX_KEY_BYTES(name) ((unsigned)(sizeof((name).dir) + (name).len))

static inline struct inbox_name inbox_name(uint64_t dir, const char *text, size_t len)
{
    struct inbox_name n = { .dir = len <= NS_NAME_BYTES_MAX ? dir : 0 };

    n.len = n.dir != 0 && text != NULL ? len : 0;
    memcpy(n.text, n.len > 0 ? text : "", n.len);
    return n;
}

/* A hash key like that of struct inbox_name, which is equal for *twins*: names that differ only in
 * case or in their Unicode normalization. */
struct inbox_key {
    size_t len;
    uint64_t dir;
    char text[NAME_FOLD_BYTES];
};
struct inbox_key inbox_key(uint64_t dir, const char *text, size_t len);
/* Say whether two names are equal or twins. */
bool inbox_name_equal_folded(const struct inbox_name *a, const struct inbox_name *b);

/* The inbox, or a directory in it. The kernel looks up a directory before it uses anything in it,
 * so every directory in use is in this table. */
struct inbox_dir {
    uint64_t ino;
    struct inbox_name at;
    uint64_t mirror; /* directory of the tree in which its files are published; 0 when unknown */
    /* counts the names that were made in it, to notice a new one while the directory is read */
    uint64_t uses;
    int64_t active_ns, batch_ns; /* last activity in it, and start of the current batch */
    bool videos_listed;          /* whether this batch has read the names in `mirror` */
    bool stems_listed;           /* the same for fs/mount/inbox/stem.c */
    unsigned children;           /* number of directories in `dirs` whose parent it is */
    bool is_card;                /* by its name; valid if `is_classified` */
    bool is_classified;
    int64_t tree_active_ns; /* last activity in it or below it */
    /* see fs/mount/inbox/synced.c */
    uint64_t marker_changes,
        marker_listed; /* `has_marker` is current if the second is the greater */
    bool has_marker;
    struct vs_list twin_link; /* in b->dir_buckets */
    bool emptied;             /* whether it is hidden in listings and will be removed */
    UT_hash_handle hh;
};

/* The result for a file, which `inbox ls` shows. */
struct inbox_result {
    uint64_t ino; /* that the file had in the inbox; 0: it was not published */
    struct ns_time at;
    char name[INBOX_PATH_MAX], path[INBOX_PATH_MAX]; /* path in the inbox, and path in the tree */
    const char *what;                                /* static text */
    int err;
};

/* A file that has left the inbox, and to which a later request may refer (fs/mount/inbox/remove.c).
 */
struct inbox_recent {
    struct inbox_name at, place; /* in the inbox, and in the library */
    uint64_t ino;
    bool is_in_trash; /* otherwise a program is writing its successor */
    int64_t until_ns;
};

/* The file that a process has looked up last (fs/mount/inbox/found.c). */
struct inbox_found {
    pid_t pid;
    struct inbox_name at;
    struct ns_attr attr;
    int64_t until_ns;
};

struct inbox {
    struct vsfs *fs;
    pthread_mutex_t lock;
    /* These belong to fs/mount/inbox/lease.h, and are taken in this order, outside `lock`. */
    pthread_mutex_t card_lock;
    pthread_mutex_t twin_locks[INBOX_TWIN_LOCKS];
    struct {
        pthread_mutex_t lock;
        unsigned users;
        bool is_held, is_ending; /* ending: its last user releases it */
    } all_names;
    pthread_cond_t changed; /* signalled when a task or a publish has ended */
    bool stopping;
    unsigned tasks; /* number of tasks, waiting ones included; the stop waits for them */
    struct vs_worker late_recovery; /* waits for the fence, see inbox_recover() */
    _Atomic int64_t last_use_ns;
    struct inbox_dir *dirs;
    struct vs_list dir_buckets[INBOX_DIR_BUCKETS]; /* `dirs`, by the hash of their inbox_key() */
    struct inbox_index *indexes;
    struct inbox_alias *aliases;
    struct inbox_video *videos;
    struct inbox_stem *stems;
    struct inbox_recent recent[INBOX_RECENT_MAX];
    struct inbox_found found[INBOX_FOUND_MAX];
    struct vs_list expected, waits, waiting;
    unsigned expected_count, waiting_count;
    struct inbox_result results[INBOX_RESULTS_MAX]; /* a ring */
    unsigned result_count;                          /* number of results since the start */
    int publishing_count; /* files that may have left the inbox, and have no result yet */
};

/* Return a directory of the inbox, or NULL. The caller holds b->lock. */
struct inbox_dir *inbox_dir_find(struct inbox *b, uint64_t ino);
/* The kernel is about to learn of this directory in `parent`. Remember the directory if it is in
 * the inbox. Returns whether it is. */
bool inbox_dir_seen(struct inbox *b, uint64_t parent, const char *name, size_t len,
                    const struct ns_attr *dir);
bool inbox_has_dir(struct inbox *b, uint64_t dir);
/* Return the name of a known directory of the inbox that is a twin of `at`; otherwise no name. */
struct inbox_name inbox_dir_twin(struct inbox *b, struct inbox_name at);
/* ---- functions of fs/mount/inbox/dirs.c ---- */
/* Remove a directory from the table. The caller holds b->lock. */
void inbox_dir_delete(struct inbox *b, struct inbox_dir *d);
void inbox_dir_moved(struct inbox *b, uint64_t dir, struct inbox_name to);
/* Write the path of a name relative to the inbox, such as "a/b.mkv". */
void inbox_path(struct inbox *b, struct inbox_name at, char ret[INBOX_PATH_MAX]);

/* Return the last known name of an inode. */
struct inbox_name inbox_name_of(struct inode *i);
/* Look up a stored name. On failure *ret is zero. (waits) */
int inbox_stat(struct vsfs *fs, struct inbox_name at, struct ns_attr *ret);
/* Call `fn` for each stored name below the inbox, until it returns a value other than 0. (waits) */
int inbox_walk(struct vsfs *fs, vsfs_name_fn *fn, void *arg);
/* Find the name that a stored file has in the inbox, and make it its last known name. 1: found, and
 * *ret has the attributes; 0: it has none. (waits) */
int inbox_locate(struct vsfs *fs, struct inode *i, struct ns_attr *ret);
/* 1: the file is an upload, and *ret has its attributes if it is stored; 0: it is published.
 * (waits) */
int inbox_is_upload(struct vsfs *fs, struct inode *i, struct ns_attr *ret);
/* -ESTALE: a commit may not change stored bytes, because the file was published meanwhile. (waits)
 */
int inbox_check_overwrite(struct vsfs *fs, struct inode *i);

void inbox_result_add(struct inbox *b, uint64_t ino, const char *name, const char *path,
                      const char *what, int err);
/* Add an upload that could not be stored to the results of `inbox ls`. Files outside the inbox are
 * ignored. */
void inbox_not_stored(struct vsfs *fs, struct inode *i, int err);

#endif
