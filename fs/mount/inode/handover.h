/* handover: the state of a mount that outlives its worker process (fs/daemon/supervisor.h).
 *
 * It is a memory file (memfd) that the supervisor holds and each worker maps. The worker keeps one
 * record in it for each inode object, open handle, alias and change of a name in progress. The next
 * worker reads these records (fs/mount/fuse/takeover.h). Stored content is never in it.
 *
 * A worker can die between any two stores, so a record counts only once its `kind` is set, and a
 * flag is set before the kernel gets the reply that depends on it. Workers of different releases
 * share the layout: append fields to the header, add kinds and flags, and change HANDOVER_VERSION
 * for anything else, which makes `vstackfs restart` refuse the new program.
 *
 * Without a supervisor (in unit tests) there are no records; every function allows a NULL record.
 * There is one per process. Threads: any; a record belongs to the object that it describes. */
#ifndef VS_FS_MOUNT_INODE_HANDOVER_H
#define VS_FS_MOUNT_INODE_HANDOVER_H

#include <stddef.h>
#include <stdint.h>

/* Version 2, that of release 1.2, has the same layout. Version 3 says that the kernel leaves the
 * file locks of a cluster to the worker, so a worker of version 2 must not take over. The other
 * direction works. */
#define HANDOVER_VERSION     3
#define HANDOVER_VERSION_MIN 2
#define HANDOVER_NAME_BYTES  255
#define HANDOVER_INIT_BYTES  256
#define HANDOVER_ANNOUNCERS  8
#define HANDOVER_ERROR_BYTES 512

/*            id           target                  parent       count
 * INODE      node id      file of an inbox node   directory    the kernel's lookups
 * FILE, DIR  handle       file that is open       node id      request that opened it
 * CHANGE     request      inode that had or gets  directory    birth time of a new inode, in ns
 *                         the name
 * ALIAS      -            published file          directory    expiry, by the monotonic clock
 * PLACE      -            published file          directory    -
 * TEXT       node id      offset of `name` in it  its time, s  its length
 * LOCK       holder       file that is locked     node id      the kernel's lock owner */
enum handover_kind {
    HANDOVER_FREE,
    HANDOVER_INODE,
    HANDOVER_FILE,
    HANDOVER_DIR,
    HANDOVER_CHANGE,
    HANDOVER_ALIAS,
    HANDOVER_PLACE, /* the library name of an alias */
    HANDOVER_TEXT,  /* a piece of an open file of .vstack/ (fs/mount/report/control_text.h) */
    HANDOVER_LOCK,  /* a holder of file locks (fs/mount/peers/lock_holders.h) */
};

enum handover_flag {
    /* Of an inode. The second to fourth mirror fields of struct inode. */
    HANDOVER_UNCOMMITTED = 1 << 0, /* acknowledged changes exist only in the worker */
    HANDOVER_WRITE_FAILED = 1 << 1,
    HANDOVER_DISPLACED = 1 << 2,
    HANDOVER_RELINKED = 1 << 3,
    HANDOVER_ALLOCATED = 1 << 4, /* a writer that has it open has called fallocate(2) */
    /* Of a file handle. The first three mirror fields of struct file. */
    HANDOVER_WRITER = 1 << 8,
    HANDOVER_WROTE = 1 << 9,
    HANDOVER_CHANGED = 1 << 10,
    HANDOVER_CREATED = 1 << 11, /* the handle has created its file */
    HANDOVER_LOST = 1 << 12,    /* with the next worker every use of the handle fails */
    /* Of a holder of locks. They mirror its fields. */
    HANDOVER_EXCLUSIVE = 1 << 16,
    HANDOVER_IN_DOUBT = 1 << 17,
    HANDOVER_RELEASED = 1 << 18,
};

struct handover_record {
    _Atomic uint32_t kind, flags;
    _Atomic uint64_t id, target, parent, count;
    uint32_t uid, gid; /* of the opener of a file; in a CHANGE, `uid` is the worker's number */
    uint8_t name_len;
    char name[HANDOVER_NAME_BYTES];
};

struct handover_header {
    uint32_t version;
    uint32_t worker_number; /* counts the workers of this mount, from 0 */
    int64_t ended_ns;       /* when the last worker that served has ended (CLOCK_MONOTONIC) */
    _Atomic uint64_t last_handle;
    /* resent requests that this worker has read and not answered; the supervisor resets it */
    _Atomic uint32_t resent_unanswered;
    uint32_t fails_resent; /* whether resent requests get EIO, because one of them kills workers */
    /* the kernel's INIT request, which each worker replays to libfuse */
    uint32_t init_len;
    uint8_t init[HANDOVER_INIT_BYTES];
    /* process ids of the last announcers (fs/mount/inode/announce.h), a ring */
    _Atomic uint32_t announcer_count;
    _Atomic int32_t announcers[HANDOVER_ANNOUNCERS];
    uint32_t cluster_format; /* of the program that has mounted; 0 up to version 1.2 */
    /* Why the web page does not run. The supervisor writes the text only while the flag is 0. */
    _Atomic uint32_t has_page_error;
    char page_error[HANDOVER_ERROR_BYTES];
};

/* Create and map the memory, in the supervisor. Returns its descriptor or a negative errno. */
int handover_create(void);
/* Map the memory in a worker that follows another one. -EPROTO: it has another version. */
int handover_attach(int fd);
/* Collect the records of the previous worker, which has ended. */
int handover_load(void);

struct handover_header *handover_header(void); /* NULL without a supervisor */
bool handover_is_takeover(void);               /* whether this worker follows another one */

/* Return the records of the previous worker. Those that are not needed must be freed. */
struct handover_record **handover_inherited(size_t *ret_count);
/* Say whether the inherited records are not restored yet, so that open files are unknown. */
bool handover_is_pending(void);
void handover_restored(void);

/* Make a record. *ret is NULL without a supervisor. -ENOMEM. */
int handover_new(struct handover_record **ret, enum handover_kind kind, uint64_t id);
void handover_free(struct handover_record *r);
/* Replace the flags in `mask` by those in `flags`. */
void handover_set_flags(struct handover_record *r, uint32_t mask, uint32_t flags);
void handover_set_name(struct handover_record *r, uint64_t parent, const char *name, size_t len);

static inline bool handover_has(const struct handover_record *r, uint32_t flags)
{
    return r != NULL && (r->flags & flags) != 0;
}

/* ---- the change of a name that the calling thread carries out (fs/mount/fuse/resent.h) ---- */

void handover_change_begin(struct handover_record *change); /* NULL ends it. */
/* A lookup has found a stored name. The first one of the name that is being removed counts. */
void handover_change_found(uint64_t parent, const char *name, size_t len, uint64_t ino);
/* The journal is about to create an inode with this birth time. */
void handover_change_creates(int64_t birth_ns);

#endif
