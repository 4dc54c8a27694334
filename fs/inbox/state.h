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
#include <string.h>

#define INBOX_DIRS_MAX     (1u << 20)
#define INBOX_EXPECTED_MAX 4096
#define INBOX_WAITING_MAX  65536
#define INBOX_PATH_MAX     4096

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
    unsigned children;           /* number of directories in `dirs` whose parent it is */
    bool emptied;                /* whether it is hidden in listings and will be removed */
    UT_hash_handle hh;
};

/* A file of the inbox that inbox_settle() publishes, leaves, or lets wait. */
struct inbox_settle {
    uint64_t ino;
    struct inbox_name at;
    uint64_t due_version; /* the version whose wait has ended, which is published unchanged */
    bool recover;         /* set at the start of the mount, when not much may be read */
    /* set by a command: publish whatever the name or state is; -EBUSY while the file is written */
    bool at_once;
};

/* A call on fs->ops, usually of inbox_settle(). A task with a delay is *waiting*. */
struct inbox_task {
    int (*fn)(struct vsfs *fs, const struct inbox_settle *s);
    struct inbox_settle s;
    enum inbox_why why;   /* INBOX_FOR_NOTHING if the file waits because it is empty */
    uint64_t whole_bytes; /* least size of the complete file, by its header; 0 when unknown */
    /* inbox_task_start() sets the rest. A sidecar file's wait is extended up to `latest_ns`. */
    int64_t due_ns, latest_ns;
    struct inbox *inbox;
    struct vs_list link; /* in b->waiting, or empty */
    struct vs_job job;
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
    pthread_cond_t changed; /* signalled when a task or a publish has ended */
    bool stopping;
    unsigned tasks; /* number of tasks, waiting ones included; the stop waits for them */
    _Atomic int64_t last_use_ns;
    struct inbox_dir *dirs;
    struct inbox_alias *aliases;
    struct inbox_video *videos;
    struct vs_list expected, waits, waiting;
    unsigned expected_count, waiting_count;
    struct inbox_result results[INBOX_RESULTS_MAX]; /* a ring */
    unsigned result_count;                          /* number of results since the start */
};

#endif
