/* reply: functions for all callbacks of fs/mount/fuse/: they run calls on threads that may block,
 * and send attributes to the kernel with the time for which it may cache them.
 *
 * A call runs on the thread that has read it, as long as enough others read requests
 * (fs/mount/fuse/loop.h). Further calls go to a pool of threads, by what they may wait for (enum
 * fuse_pool). So a rename never waits behind an upload, and no read behind a hung change.
 *
 * Every request is counted from its callback to its reply, so that an unmount can wait for all.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_FUSE_REPLY_H
#define VS_FS_MOUNT_FUSE_REPLY_H

#define FUSE_USE_VERSION 314

#include "fs/mount/inbox/inbox.h"
#include "fs/mount/report/control.h"
#include <fuse_lowlevel.h>

#define FUSE_OPS_BYTES_MAX  (1u << 20) /* size of one read or write */
/* cache time in seconds; the kernel is told of every change before that */
#define FUSE_TREE_TIMEOUT_S 3600.0

/* ---- calls on threads that may block ---- */

struct dir;
struct fuse_call;
/* Does the work of a call. A negative result is sent as the reply. */
typedef int fuse_work_fn(struct fuse_call *c);
/* Sends the reply after the work has succeeded. */
typedef void fuse_answer_fn(struct fuse_call *c);

struct fuse_call {
    fuse_req_t req;
    uint64_t unique;                /* value of fuse_wire_unique() */
    struct handover_record *change; /* see fs/mount/fuse/resent.h; freed with the call */
    struct vsfs *fs;
    fuse_work_fn *work;
    fuse_answer_fn *answer;
    struct vs_job job;
    struct names_caller who;
    /* These fields are inputs; each operation sets those that it needs. */
    uint64_t since; /* value of cache_guard_moment() when the request arrived */
    uint64_t ino, new_ino, offset, len;
    char name[NS_NAME_BYTES_MAX + 1], new_name[NS_NAME_BYTES_MAX + 1];
    size_t name_len, new_name_len;
    uint32_t mode, rdev, set;
    unsigned flags;
    bool data; /* for lseek: true for SEEK_DATA, false for SEEK_HOLE */
    /* target of a symlink, written bytes, or value of an attribute; freed with the call */
    char *text;
    struct file *file;
    struct dir *dir;
    struct fuse_file_info fi;
    bool kills_privs; /* value of fuse_wire_kills_privs() */
    bool has_size;
    uint64_t size;
    /* These fields are results. */
    struct ns_attr attr;
    struct fuse_entry_param entry;
    struct inode *node; /* a reference that is released with the call, or NULL */
    int64_t count;
    struct vs_buf bytes;
    bool keep_pages;
};

/* Make a call and set req, fs, who and ino. NULL: there is no memory, and the kernel got the
 * error. */
struct fuse_call *fuse_call_new(fuse_req_t req, uint64_t ino);
/* Copy a name into the call. False: it is too long; the kernel got the error, and the call is
 * freed. */
bool fuse_call_name(struct fuse_call *c, const char *name);
bool fuse_call_new_name(struct fuse_call *c, const char *name);
/* Copy bytes and a NUL to c->text. False: there is no memory; the kernel got the error, and the
 * call is freed. */
bool fuse_call_text(struct fuse_call *c, const void *bytes, size_t len);

enum fuse_pool {
    FUSE_POOL_READS,    /* reads the metadata: opens for reading, listings, statfs */
    FUSE_POOL_NAMES,    /* changes the metadata */
    FUSE_POOL_REPORTS,  /* asks the nodes or the inbox: user.vstack.*, .vstack/inbox */
    FUSE_POOL_STATUS,   /* the other files of .vstack/, whose functions have a deadline */
    FUSE_POOL_COMMANDS, /* writes to .vstack/control */
    FUSE_POOL_FILES,    /* writes to the nodes: flush, release, truncate; this is fs->ops */
};
/* Run `work` and then `answer`: at once if this thread may block, otherwise on a thread of the
 * pool. Then free the call. */
void fuse_call_start(struct fuse_call *c, enum fuse_pool pool, fuse_work_fn *work,
                     fuse_answer_fn *answer);
/* Functions that answer a call: without data; with c->bytes; with c->attr, which was found as
 * c->name in c->new_ino; with c->entry, whose file is open. */
void fuse_answer_done(struct fuse_call *c);
void fuse_answer_bytes(struct fuse_call *c);
void fuse_answer_entry(struct fuse_call *c);
void fuse_answer_created(struct fuse_call *c);

/* Send a request to the metadata. r->done may run before this returns. */
void fuse_ask(struct vsfs *fs, struct meta_req *r);

int fuse_pools_start(void);
/* Call this after fuse_wait_all(). Allowed also if no thread was started. */
void fuse_pools_stop(void);

/* Count a request that has no struct fuse_call, from its callback to its reply. */
void fuse_begin(void);
void fuse_end(void);
/* Wait until every request is answered. */
void fuse_wait_all(void);
bool fuse_is_idle(void); /* whether every request is answered */

/* ---- replies ---- */

struct vsfs *fuse_fs(fuse_req_t req);
/* `r` is 0 or negative, and may be one of V-Stack's own codes. */
void fuse_reply_error(fuse_req_t req, int r);
void fuse_stat(const struct ns_attr *attr, struct stat *ret);
/* Fill in the answer to a lookup: attr.ino was found as `name` in `parent`. `nodeid` is that
 * number, or an inbox node that the caller holds; ret->ino is the node that the kernel gets. This
 * counts the lookup. `since` is the value of cache_guard_moment() before the request to the
 * metadata. The only error is -ENOMEM. */
int fuse_entry(struct vsfs *fs, uint64_t since, uint64_t parent, const char *name, size_t len,
               uint64_t nodeid, const struct ns_attr *attr, struct fuse_entry_param *ret);
/* Fill in the answer like fuse_entry(), and send it. */
void fuse_reply_found(fuse_req_t req, uint64_t since, uint64_t parent, const char *name, size_t len,
                      uint64_t nodeid, const struct ns_attr *attr);
/* True: the file is not committed yet, and only this mount has its attributes. */
bool fuse_provisional_attr(struct inode *i, struct ns_attr *ret);
/* Reply with attributes and their cache time. If the file is being written, they are updated
 * first. */
void fuse_reply_attributes(fuse_req_t req, uint64_t since, uint64_t nodeid,
                           const struct ns_attr *attr);

#endif
