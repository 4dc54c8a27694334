/* node_stats: what is known of one storage node by the requests sent to it: how fast, how reliable
 * and how busy it is, and whether it should be avoided. One opinion for readers, writers, placement
 * and status.
 *
 * Happy path: each get and put is reported when it begins and when it ends; node_stats_look()
 * answers from these reports. Failure modes: a node that leaves requests unanswered for much longer
 * than usual, or cannot be reached, is suspected: its circuit breaker opens, and closes with the
 * next answer. Meanwhile one probe at a time finds out whether it answers again. A node that is
 * slow but answers is never suspected; its score is low.
 *
 * A hard disk is suspected only after a longer silence, and not at all while its node reports that
 * it may be spinning up. A request that waited for that counts as one slow answer.
 *
 *   score = MB/s x reliability / (1 + 0.1 x latency in ms) / (1 + requests in flight / 4)
 *
 * Pure; times are arguments, in ns of one monotonic clock. Threads: none; the owner serialises
 * calls. A zeroed struct knows nothing. */
#ifndef VS_SCHED_PLAN_NODE_STATS_H
#define VS_SCHED_PLAN_NODE_STATS_H

#include <stdint.h>

/* Latencies are compared among requests of similar size: gets up to 128 KiB, up to 512 KiB, larger
 * ones; and puts, which wait for a disk. */
#define NODE_STATS_CLASSES 4
#define NODE_STATS_BUCKETS 48 /* two for each doubling, from 8 us to 2 min */

#define NODE_UNUSED_PROBE_NS                                                                       \
    INT64_C(3000000000)                         /* a node that nobody used for so long is probed   \
                                                 */
#define NODE_PAUSE_NS_MIN   INT64_C(500000000)  /* from a failed request to the first probe */
#define NODE_PAUSE_NS_MAX   INT64_C(4000000000) /* it doubles with each failed probe */
#define NODE_USUAL_NS_GUESS INT64_C(50000000)   /* of a node that has answered nothing yet */
#define NODE_SILENT_NS_MIN  INT64_C(40000000)   /* no shorter silence counts */
#define NODE_SILENT_NS_MAX  INT64_C(2000000000) /* ... and of puts always this */

#define NODE_HDD_SILENT_NS INT64_C(1000000000) /* no shorter silence of a hard disk counts */

enum node_outcome {
    NODE_OK,
    NODE_FAILED,  /* answered with an error, or did not have what it should have */
    NODE_WRONG,   /* answered with bytes that do not match their checksum */
    NODE_REFUSED, /* answered; the reason is not its health, such as a full disk */
    NODE_CANCELLED,
    NODE_DOWN, /* not reached, or no answer before the request's own time-out */
};

/* One request. Set `bytes`, `is_put` and `is_probe`; the rest belongs to node_stats. */
struct node_call {
    uint32_t bytes;
    bool is_put;
    bool is_probe; /* sent to learn about the node; nobody waits for it */
    bool is_rare;  /* the node had not been used for a while */
    uint32_t epoch;
    int64_t began_ns;
};

enum node_breaker {
    NODE_CLOSED,    /* use it */
    NODE_OPEN,      /* avoid it */
    NODE_HALF_OPEN, /* avoid it; a probe is on its way */
};

/* What a node reports of its disk. */
struct node_disk {
    int64_t silent_ns; /* for a hard disk NODE_HDD_SILENT_NS or more; otherwise 0 */
    bool is_idle;      /* it may be in standby */
};

struct node_stats {
    struct node_disk disk;
    int64_t woke_ns; /* when the disk last stopped being idle */
    uint32_t epoch;  /* grows with each reset: later reports of earlier requests are ignored */
    enum node_breaker breaker;
    bool probing;
    int64_t pause_ns, retry_ns; /* while open: the next probe is due at retry_ns */
    int64_t closed_ns;          /* when the breaker closed last; 0: never */
    int64_t used_ns;            /* last answer or failure, or the first look; 0: none */
    struct node_silence {
        unsigned in_flight;
        int64_t since_ns; /* while in_flight > 0: the last answer, or the first begin after it */
        int64_t cancelled_ns; /* waited since the last answer for requests that were cancelled */
    } get, put;
    uint64_t read_bytes;     /* of gets that it has answered */
    double reliability_loss; /* share of requests that failed: 0 .. 1 */
    double bytes_per_s;      /* of large gets; 0: unknown */
    int64_t sized_ns;        /* when that was last measured */
    struct node_latency {
        double smoothed_ns; /* 0: unknown */
        int64_t usual_ns;   /* the 95th percentile of `count`; 0: unknown */
        uint16_t total, count[NODE_STATS_BUCKETS];
    } latency[NODE_STATS_CLASSES];
};

/* What is known of a node for a request of a certain size. */
struct node_view {
    double score;         /* see above; an unknown bandwidth counts as 100 MB/s */
    double bytes_per_s;   /* 0: unknown */
    double latency_ms;    /* of small gets, smoothed; 0: unknown */
    int64_t usual_ns;     /* 95 of 100 such requests are answered within this time */
    int64_t silent_at_ns; /* it will be suspected then, if it has not answered; INT64_MAX: no get is
                             in flight */
    unsigned in_flight;
    uint64_t read_bytes; /* of gets that it has answered */
    enum node_breaker breaker;
    struct node_disk disk;
    int64_t woke_ns;
    bool probe_due;        /* send it a small get now, which nobody waits for */
    bool bandwidth_is_old; /* who avoids it for its bandwidth may send it a large one */
};

/* Another store takes the node's place: forget everything. */
void node_stats_reset(struct node_stats *s);
void node_stats_set_disk(struct node_stats *s, const struct node_disk *disk, int64_t now_ns);
void node_stats_begin(struct node_stats *s, struct node_call *call, int64_t now_ns);
/* Each request that began ends once. */
void node_stats_end(struct node_stats *s, const struct node_call *call, enum node_outcome outcome,
                    int64_t now_ns);
/* Not const: a node that has been silent for too long becomes suspected now. */
void node_stats_look(struct node_stats *s, uint32_t bytes, bool is_put, int64_t now_ns,
                     struct node_view *ret);

/* How many times better `a` is than `b`, by score. Bandwidths count only if both are known. */
double node_view_gain(const struct node_view *a, const struct node_view *b);
const char *node_breaker_text(enum node_breaker breaker);

#endif
