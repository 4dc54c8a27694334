/* replica_link: the vtable by which a metadata replica sends to the others: over HTTP between
 * processes, or within one process in tests.
 *
 * A frame (meta/consensus/frame.h) can be sent in two ways. "Tell" has no answer, and the frame may
 * be lost; the journal uses it. "Ask" ends exactly once, with the frames of the answer or an error;
 * registers and membership use it. A client's request (meta/client/wire.h) that only the leader can
 * answer is forwarded by an ask, too. The receiver gets the sender's pid from the link. Over HTTP
 * that is only the pid in the head of the frame, so the network must be trusted (docs/API.md).
 *
 * Threads: any may call these functions, which never block. `done` runs on a thread of the link,
 * never within replica_link_ask() and without a lock; it must be short. */
#ifndef VS_META_REPLICA_REPLICA_LINK_H
#define VS_META_REPLICA_REPLICA_LINK_H

#include "common/base/buf.h"
#include "common/base/list.h"
#include <stddef.h>
#include <stdint.h>

enum replica_link_kind {
    REPLICA_LINK_FRAME = 1,   /* frames between replicas */
    REPLICA_LINK_REQUEST = 2, /* a client's request, forwarded to the leader */
};

/* One ask, which must stay in place until `done` has run. */
struct replica_link_ask {
    enum replica_link_kind kind;
    const void *bytes; /* must stay valid until `done` */
    size_t len;
    size_t answer_max;   /* limit of the answer; a longer one is -EMSGSIZE */
    unsigned timeout_ms; /* at least 1 */
    void (*done)(struct replica_link_ask *a);
    /* result: 0; -ETIMEDOUT, -ECONNRESET: it is unknown whether the ask has arrived; -ECONNREFUSED,
     * -EAGAIN: it has not; -ENOENT: there is no such replica; -EOPNOTSUPP: its version cannot
     * decode the forwarded request */
    int status;
    struct vs_buf answer; /* result, which the caller closes */
    void *state;          /* private to the link from here on */
    struct vs_list link;
};

struct history_gate;
struct replica_link;

struct replica_link_ops {
    void (*tell)(struct replica_link *l, uint32_t to, const void *frame, size_t len);
    void (*ask)(struct replica_link *l, uint32_t to, struct replica_link_ask *a);
    /* Use this address, which is copied, for a replica from now on. NULL if the link needs no
     * addresses. */
    void (*learn)(struct replica_link *l, uint32_t pid, const char *url);
    /* Exchange histories with the replicas that respond soon. Unlike the others, this call blocks.
     * NULL if the link has no `history`. */
    void (*greet)(struct replica_link *l);
};

struct replica_link {
    const struct replica_link_ops *ops;
    struct history_gate *history; /* NULL if the link does not compare histories */
};

/* Send a frame, which is copied, to the replica with the pid `to`. It may be lost. */
static inline void replica_link_tell(struct replica_link *l, uint32_t to, const void *frame,
                                     size_t len)
{
    l->ops->tell(l, to, frame, len);
}

static inline void replica_link_ask(struct replica_link *l, uint32_t to, struct replica_link_ask *a)
{
    l->ops->ask(l, to, a);
}

static inline void replica_link_learn(struct replica_link *l, uint32_t pid, const char *url)
{
    if (l->ops->learn != NULL)
        l->ops->learn(l, pid, url);
}

static inline void replica_link_greet(struct replica_link *l)
{
    if (l->history != NULL)
        l->ops->greet(l);
}

#endif
