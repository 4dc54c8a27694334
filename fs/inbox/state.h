/* state: the structs of the inbox, for the files of fs/inbox.
 *
 * They are only in memory. State that must survive a crash is in the namespace (names below the
 * inbox, NS_F_FLUSHED, mirror). Lock: b->lock is taken inside inode->names and inode->lock; while
 * it is held, only functions of the inode table are called. */
#ifndef VS_FS_INBOX_STATE_H
#define VS_FS_INBOX_STATE_H

#include "common/base/list.h"
#include "fs/inbox/inbox.h"
#include "fs/inbox/rules.h"

#define INBOX_DIRS_MAX     (1u << 20)
#define INBOX_EXPECTED_MAX 4096
#define INBOX_WAITING_MAX  65536
#define INBOX_PATH_MAX     4096

/* The inbox, or a directory in it. The kernel looks up a directory before it uses anything in it,
 * so every directory in use is in this table. */
struct inbox_dir {
    uint64_t ino, parent;
    uint64_t mirror; /* directory of the tree in which its files are published; 0 when unknown */
    /* counts the names that were made in it, to notice a new one while the directory is read */
    uint64_t uses;
    int64_t active_ns, batch_ns; /* last activity in it, and start of the current batch */
    bool videos_listed;          /* whether this batch has read the names in `mirror` */
    unsigned children;           /* number of directories in `dirs` whose parent it is */
    bool emptied;                /* whether it is hidden in listings and will be removed */
    uint8_t name_len;
    char name[NS_NAME_BYTES_MAX];
    UT_hash_handle hh;
};

struct inbox_key {
    uint64_t parent;
    char name[NS_NAME_BYTES_MAX];
};

/* The alias of a published film, or of one that is being published. */
struct inbox_alias {
    struct inbox_key key;
    unsigned key_len;
    uint64_t ino;
    /* whether the publish is in progress, and `dir` and `dir_name` are unknown */
    bool publishing;
    int64_t until_ns;
    uint64_t dir; /* place of the film in the tree */
    uint8_t dir_name_len;
    char dir_name[NS_NAME_BYTES_MAX];
    UT_hash_handle hh;
};

/* A file that close() has stored, and that will be published as (dir, name) of the tree. */
struct inbox_expected {
    struct vs_list link;
    uint64_t ino, dir;
    uint8_t name_len;
    char name[NS_NAME_BYTES_MAX];
};

/* A file that will be published at `due_ns`, if it still has this version then. */
struct inbox_waiting {
    struct vs_list link;
    int64_t due_ns;
    uint64_t ino, parent, version;
    uint64_t whole_bytes; /* least size of the complete file, by its header; 0 when unknown */
    uint8_t why;          /* enum inbox_why; INBOX_FOR_NOTHING means that the file is empty */
    int64_t latest_ns;    /* activity in its directory extends the wait up to this time */
    uint8_t name_len;
    char name[NS_NAME_BYTES_MAX];
};

/* The result for a file, which `inbox ls` shows. */
struct inbox_result {
    uint64_t ino; /* that the file had in the inbox; 0: it was not published */
    struct ns_time at;
    char name[INBOX_PATH_MAX], path[INBOX_PATH_MAX]; /* path in the inbox, and path in the tree */
    const char *what;                                /* static text */
    int err;
};

struct inbox {
    struct vsfs *fs;
    pthread_mutex_t lock;
    pthread_cond_t changed; /* signalled when a job or a publish has ended */
    bool stopping;
    unsigned jobs; /* running or queued jobs, `tick_job` included; the stop waits for them */
    /* The timer. `ticking` means that it is set for `tick_due_ns`, or runs (`tick_runs`). While it
     * runs, `tick_due_ns` is the earliest time that was requested meanwhile. */
    struct vs_job tick_job;
    bool ticking, tick_runs;
    int64_t tick_due_ns;
    uint64_t ticks; /* number of runs of the timer, for which tests wait */
    _Atomic int64_t last_use_ns;
    bool swept; /* whether no directory was emptied since emptied ones were last removed */
    struct inbox_dir *dirs;
    struct inbox_alias *aliases;
    struct inbox_video *videos;
    struct vs_list expected, waits;
    struct vs_list waiting; /* ordered by `due_ns` */
    unsigned expected_count, waiting_count;
    struct inbox_result *results; /* a ring of INBOX_RESULTS_MAX results */
    unsigned result_count;        /* number of results since the start */
};

#endif
