/* msg_membership: encodes and decodes the messages of a change of membership: a message, and as
 * many registers as fit into a frame. docs/CHUNKPAXOS.md, "Membership", says who sends them and
 * when; meta/consensus/fence.h has the rules.
 *
 * Long lists are sent in pages: if an answer has `more`, the next request names the last id of that
 * page. Only the mark of the first page counts, because registers that change while later pages are
 * sent are above it.
 *
 * Pure: no allocation but growth of the caller's buffer. Threads: any. docs/FORMAT.md has every
 * byte. */
#ifndef VS_META_CONSENSUS_MSG_MEMBERSHIP_H
#define VS_META_CONSENSUS_MSG_MEMBERSHIP_H

#include "meta/consensus/frame.h"
#include "meta/consensus/reclaim.h"

#define MEMBERSHIP_MSG_CONFIG_BYTES_MAX 4096

enum membership_msg_kind {
    /* Request of a new member to an acceptor for its registers. Uses `records`, `rest`, `above`,
     * `after`. */
    MEMBERSHIP_MSG_COPY = 1,
    /* Answer to COPY. Uses `records`, `rest`, `mark`, `more`, and has registers. */
    MEMBERSHIP_MSG_COPIED = 2,
    /* Request of a new member to an acceptor to leave its epoch for this one. Uses `config`. */
    MEMBERSHIP_MSG_FENCE = 3,
    /* Answer to FENCE: the acceptor has left its epoch durably. Uses `whole`. */
    MEMBERSHIP_MSG_FENCED = 4,
    /* The numbers 5 and 6 are reserved. */
    /* Request of a late member to one that votes, for its registers. Uses `after`. */
    MEMBERSHIP_MSG_GATHER = 7,
    MEMBERSHIP_MSG_GATHERED = 8, /* Answer to GATHER. Uses `more`, and has registers. */
    /* Request of any process for the epoch and configuration of a replica. */
    MEMBERSHIP_MSG_WHO = 9,
    /* Answer to WHO. Uses `epoch` and `config`. `whole` says whether the replica votes in that
     * epoch, `mark` is the newest epoch that its namespace knows, and `members` are those that vote
     * with the records that they have, as bits. */
    MEMBERSHIP_MSG_STATE = 10,
    /* Request for the records of the journal from slot `above` on: of a new member to a member of
     * F, or with `whole` of a late member to one that votes. The answer is a frame of the journal,
     * JOURNAL_MSG_PROMISE or JOURNAL_MSG_NACK. */
    MEMBERSHIP_MSG_TAIL = 11,
    /* Request for the ranges of final ids that begin at or below `after`. */
    MEMBERSHIP_MSG_RANGES = 12,
    MEMBERSHIP_MSG_RANGES_PAGE =
        13, /* Answer to RANGES. Uses `more`, and has ranges, descending. */
};

/* A message. Its kind decides which fields are used; the others are 0. */
struct membership_msg {
    uint8_t kind; /* enum membership_msg_kind */
    bool records; /* whether registers are requested or sent; otherwise only the mark is */
    /* whether the registers are those of a member of F above its mark; otherwise the background
     * copy */
    bool rest;
    /* for FENCED: whether the acceptor voted in the epoch that it left; for STATE and TAIL see
     * above */
    bool whole;
    bool more; /* whether there are registers after the last one of this frame */
    /* for COPIED and GATHERED: the copy is complete only with the sender's ranges of final ids,
     * which must be requested after the last page */
    bool ranges;
    uint64_t epoch;        /* the epoch that is being entered */
    uint64_t above;        /* only registers that were changed after this batch; 0: all */
    uint64_t mark;         /* number of durable batches at the sender of the registers */
    uint32_t members;      /* the majority F as bits, by the numbers of the epoch before */
    struct vs_id after;    /* only registers after this id; zero: from the first one */
    const uint8_t *config; /* encoded configuration of the epoch, not owned */
    size_t config_len;
};

struct membership_msg_out {
    struct replica_frame_out frame;
    size_t bits_at;
};

/* Begin a frame at the end of `buf`; membership_msg_end() sets its `more`. -EINVAL: the kind is
 * unknown, or the configuration is too long; -ENOMEM. On an error nothing was written. */
int membership_msg_begin(struct membership_msg_out *o, struct vs_buf *buf,
                         const struct paxos_head *head, const struct membership_msg *move);
/* Add a register. -EMSGSIZE: the frame is full, so end it with `more`; an empty frame takes any
 * register. -EINVAL: the value exceeds its limit, or the accepted ballot is above the promise;
 * -ENOMEM. On an error the frame is unchanged. */
int membership_msg_add(struct membership_msg_out *o, const struct vs_id *id,
                       const struct paxos_reg *reg);
/* Add a range instead of a register, with the same errors. */
int membership_msg_add_range(struct membership_msg_out *o, const struct reclaim_range *range);
/* Set `ranges` in the message, which is known only after its registers were read. */
void membership_msg_set_ranges(struct membership_msg_out *o);
/* End the frame. -ENOMEM: the whole frame is removed from the buffer. */
int membership_msg_end(struct membership_msg_out *o, bool more);

struct membership_msg_in {
    struct paxos_head head;
    struct membership_msg move;
    unsigned left; /* number of registers that were not returned yet */
    struct vs_rd rest;
};

/* Open a frame, which is checked to its end. -VS_ECORRUPT: also for other kinds of frames;
 * -VS_ENEWER. */
int membership_msg_open(const void *bytes, size_t len, struct membership_msg_in *ret);
/* Return the next register, whose value points into the frame. False: there are no more. */
bool membership_msg_next(struct membership_msg_in *in, struct vs_id *ret_id, struct paxos_reg *ret);
/* Return the next range. 1: done; 0: there are no more; -VS_ECORRUPT. */
int membership_msg_next_range(struct membership_msg_in *in, struct reclaim_range *ret);

#endif
