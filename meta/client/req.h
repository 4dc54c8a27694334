/* req: one request to the metadata: the operations, and the fields that each uses.
 *
 * The caller owns a request, everything that it points to, and the buffers of its results (vs_buf),
 * which it closes. All of it must stay in place until `done` has run. */
#ifndef VS_META_CLIENT_REQ_H
#define VS_META_CLIENT_REQ_H

#include "common/base/buf.h"
#include "common/os/exec.h"
#include "meta/model/health.h"
#include "meta/model/meta_scan.h"
#include "meta/model/types.h"

#define META_REGISTER_BATCH_MAX    1024
#define META_LIST_MAX              1024
#define META_PAGE_XATTRS_BYTES_MAX (4u << 20)
#define META_CHANGES_WAIT_MS_MAX   5000

/* Each comment has the fields of struct meta_req that the operation reads, then "->" and those that
 * it fills in. */
enum meta_op {
    META_CHANGE,  /* entry -> answer; `status` is that of the answer */
    META_LOOKUP,  /* ino (the directory), name -> attr */
    META_GETATTR, /* ino -> attr */
    META_READDIR, /* ino, cookie, dirents[dirents_max], with_attr -> dirents_count */
    META_CONTENT, /* ino -> attr, bytes (inline content, target of a symlink, or manifest head) */
    /* ino -> attr, bytes (encoded struct mf_media of the current version); -ENODATA: none yet */
    META_MEDIA,
    META_GETXATTR,  /* ino, name -> bytes; -ENODATA */
    META_LISTXATTR, /* ino -> bytes (names, each with a NUL after it) */
    /* regs[]: writes the first value of each id. This takes one phase for ids that this replica
     * owns in this incarnation, otherwise two. -VS_EEXISTS_OTHER: the register has another value (a
     * TOMB), which stays. `status` of the request is that of the first register that failed. */
    META_REG_CREATE,
    META_REG_READ, /* regs[] -> `current` and `status` of each register; -ENOENT: it has no value */
    /* regs[]: writes `value` if the current value has `expect_generation`, or is the same value
     * already. -ESTALE: it has another generation, or is a TOMB, which nothing can replace;
     * `current` is that value. Each register has its own status. */
    META_REG_CHANGE,
    META_NODES, /* nodes[nodes_max] -> nodes_count, and nodes_now[] unless it is NULL */
    META_STATS, /* -> stats */
    META_SCAN,  /* lists that the program itself needs, see enum meta_scan */
    /* dump (0: begin a new one; otherwise that of the last answer) -> dump, dump_ended, bytes: the
     * next piece of a dump of the namespace as it was at one slot (DUMP_SNAPSHOT). -ESTALE: begin
     * again; -EAGAIN: there are too many dumps. */
    META_SNAPSHOT,
    /* after, wait_ms -> slot, reset, bytes: records (meta/model/feed_change.h) of all changes
     * after the slot `after` up to `slot`. With `reset` they are not known any more, and the
     * caller must drop all that it has cached. With `allow_stale` any replica answers, which may be
     * behind, and it waits up to `wait_ms` for a newer change. */
    META_CHANGES,
    META_VIEWS, /* ino -> attr, bytes (meta/model/views.h); empty if nobody has watched the file */
    /* ino (an upload session), scan_after_id -> 0: the session is open, and the id was reserved in
     * it; -ESTALE: it is closed or never existed; -ENOENT: the id was not reserved in it */
    META_RESERVED,
    /* like META_CHANGES, but `bytes` has the entry of every slot (meta/model/tail_record.h), and
     * the replica waits only with `allow_stale` */
    META_ENTRIES,
    /* ino -> attr, bytes: the content as a blob, then hints for the first reads (docs/API.md) */
    META_OPEN,
    /* like META_ENTRIES, but `bytes` has the effects (meta/model/tail_record.h) of the slots that
     * have one */
    META_EFFECTS,
    /* like META_READDIR `with_attr`, and -> bytes: the extended attributes of the page, ascending
     * by inode, each as inode u64, name blob, value blob. Inodes that do not fit are left out. */
    META_READDIR_XATTRS,
};
#define META_OPS (META_READDIR_XATTRS + 1)

struct meta_reg {
    struct vs_id id;
    const void *value; /* REG_CREATE, REG_CHANGE: encoded value to write */
    size_t value_len;
    /* REG_CHANGE: generation of the current value; 0 if there is none; 1 for a segment */
    uint32_t expect_generation;
    int status; /* result for this register */
    /* result if `with_tickets` was asked for: the ticket for deleting fragments by the value that
     * this register has now; NULL: there is none. The caller frees it. */
    char *ticket;
    /* result: the value after a REG_READ or a refused REG_CHANGE; the caller closes it */
    struct vs_buf current;
};

struct meta_stats {
    uint64_t files, directories, symlinks;
    uint64_t logical_bytes; /* sum of the file sizes without holes */
    uint64_t stored_bytes;  /* sum of the fragments of all linked files, when they were written */
    uint64_t chunks;        /* chunks of all linked files, when they were committed */
    uint64_t applied_slot, first_slot;
    uint64_t synced_batches; /* batches that the acceptor has synced since this process started */
    uint64_t released_waiting;
    char brake[NS_BRAKE_BYTES_MAX + 1]; /* why garbage collection is stopped; "" if it is not */
};

/* Say whether the operation reads a feed of changes and waits for the next one. */
static inline bool meta_op_feed(enum meta_op op)
{
    return op == META_CHANGES || op == META_ENTRIES || op == META_EFFECTS;
}

struct meta_req;
typedef void meta_done_fn(struct meta_req *r);
struct meta_req {
    enum meta_op op;
    meta_done_fn *done;
    int status; /* result */
    /* REG_READ, CONTENT, GETXATTR, CHANGES, ENTRIES, NODES: the answer may come from any single
     * replica and lack the newest changes. A decided register is answered with its value or as
     * missing. */
    bool allow_stale;
    /* LOOKUP, GETATTR, READDIR, GETXATTR, LISTXATTR: while no majority of the replicas answers, the
     * client may answer with an older result that it has kept (meta/client/stale.h). */
    bool stale_if_down;
    /* The replica that gets this request must answer it itself, or with -EREMOTE if it cannot. A
     * replica sets this when it forwards a request. */
    bool answer_locally;
    bool was_forwarded; /* result: whether the replica forwarded the request to the leader */
    /* CHANGE of an upload session, REG_*: ask for signed tickets (meta/consensus/ticket.h). Result:
     * whether the replica gives any; there are none in a cluster without certificates. */
    bool with_tickets;
    /* CHANGE: result: the ticket for storing fragments of the ids that were reserved, or NULL. The
     * caller frees it. */
    char *ticket;

    /* CHANGE: whether the client encrypts what it stores. Without it no mount and no upload begins
     * in an encrypted store: -VS_ENEWER. */
    bool encrypts;
    const struct ns_entry *entry; /* CHANGE: the change to make */
    struct ns_answer answer;      /* CHANGE: result */

    uint64_t ino;
    const char *name; /* not NUL-terminated */
    size_t name_len;
    struct ns_attr attr; /* result */
    struct vs_buf bytes; /* result */

    uint64_t cookie; /* READDIR: the page begins after this entry; 0: with the first one */
    bool with_attr;
    bool for_lookups; /* READDIR: the entries will answer lookups, so they are kept like those */
    struct ns_dirent *dirents; /* memory for the result */
    uint32_t dirents_max, dirents_count;

    struct meta_reg *regs;
    uint32_t reg_count; /* at most META_REGISTER_BATCH_MAX */

    struct ns_node *nodes; /* memory for the result */
    /* memory for the health of each node as the answering replica sees it, or NULL */
    struct health_now *nodes_now;
    uint32_t nodes_max, nodes_count;

    struct meta_stats stats; /* result */

    enum meta_scan scan;
    uint64_t scan_after;        /* for lists of numbers: the page begins after this item */
    struct vs_id scan_after_id; /* for lists of ids: the page begins after this item */
    uint64_t *scan_u64;         /* memory for `scan_max` results */
    struct vs_id *scan_ids;     /* memory for `scan_max` results */
    uint32_t scan_max, scan_count;

    uint64_t dump;    /* SNAPSHOT: number of the dump, also a result */
    bool dump_ended;  /* SNAPSHOT: result: whether this was the last piece */
    uint64_t after;   /* CHANGES, ENTRIES: the result begins after this slot */
    uint32_t wait_ms; /* CHANGES, ENTRIES: at most META_CHANGES_WAIT_MS_MAX */
    uint64_t slot;    /* CHANGES, ENTRIES: result: last slot that was read */
    bool reset;       /* CHANGES, ENTRIES: result: whether slots after `after` are missing */

    struct vs_job job; /* private to the client from here on */
    struct vs_list link;
    void *client;
    void *waiter; /* used by meta_call() */
};

#endif
