/* node_stats: latencies as histograms, and the circuit breaker. Nothing here can fail; a wrong
 * opinion only makes a read or write use other nodes. */
#include "sched/plan/node_stats.h"
#include "common/base/assert.h"
#include "common/base/clock.h"
#include "common/base/mutant.h"

#define SMALL_BYTES_MAX   (128u << 10)
#define MIDDLE_BYTES_MAX  (512u << 10)
#define CLASS_PUT         3u
#define CLASS_TOTAL_MAX   128 /* then all counts are halved, so that old requests lose weight */
#define CLASS_TOTAL_MIN   8   /* fewer say nothing about the slowest of them */
#define BUCKET_SHIFT      13  /* the first bucket ends at 8 us */
#define SLOW_ANSWER       4   /* times the usual time */
#define SMOOTHING         0.125
#define PROBE_SMOOTHING   0.5 /* a probe stands for all the reads that the node did not get */
#define RARE_NS           VS_NS_PER_S
#define BYTES_PER_S_GUESS 1e8
#define SIZED_NS_MAX      (10 * VS_NS_PER_S) /* a bandwidth is measured again after this time */

/* ---- latencies ---- */

static unsigned class_of(uint32_t bytes, bool is_put)
{
    if (is_put)
        return CLASS_PUT;
    return bytes <= SMALL_BYTES_MAX ? 0 : bytes <= MIDDLE_BYTES_MAX ? 1 : 2;
}

static unsigned bucket_of(int64_t ns)
{
    uint64_t v = (uint64_t)(ns > 0 ? ns : 0) >> BUCKET_SHIFT;
    unsigned doublings, b;

    if (v < 2)
        return 0;
    doublings = 63 - (unsigned)__builtin_clzll(v);
    b = 2 * doublings - 1 + ((unsigned)(v >> (doublings - 1)) & 1);
    return b < NODE_STATS_BUCKETS ? b : NODE_STATS_BUCKETS - 1;
}

/* Where a bucket ends. */
static int64_t bucket_end_ns(unsigned b)
{
    return (INT64_C(4) - b % 2) << ((b + 1) / 2) << (BUCKET_SHIFT - 1);
}

static double smoothing_of(const struct node_call *call)
{
    return call->is_probe && PX_MUTANT != 30 ? PROBE_SMOOTHING : SMOOTHING;
}

/* The 95th percentile; 0: unknown. The first few answers count only if they are slower than the
 * guess, which would make every node behind a slow link look silent. */
static int64_t latency_usual_ns(const struct node_latency *l)
{
    unsigned above = 0, b = NODE_STATS_BUCKETS;

    if (l->total < CLASS_TOTAL_MIN)
        return 2 * l->smoothed_ns > NODE_USUAL_NS_GUESS ? (int64_t)(2 * l->smoothed_ns) : 0;
    while (b > 1 && (above + l->count[b - 1]) * 20 <= l->total)
        above += l->count[--b];
    return bucket_end_ns(b - 1);
}

static void latency_add(struct node_latency *l, int64_t ns, double smoothing)
{
    l->smoothed_ns =
        l->total == 0 ? (double)ns : l->smoothed_ns + smoothing * ((double)ns - l->smoothed_ns);
    l->count[bucket_of(ns)]++;
    if (++l->total >= CLASS_TOTAL_MAX) {
        l->total = 0;
        for (unsigned b = 0; b < NODE_STATS_BUCKETS; b++) {
            l->count[b] /= 2;
            l->total = (uint16_t)(l->total + l->count[b]);
        }
    }
    l->usual_ns = latency_usual_ns(l);
}

static int64_t usual_ns(const struct node_stats *s, unsigned class)
{
    int64_t ns = s->latency[class].usual_ns;

    return ns > 0 ? ns : NODE_USUAL_NS_GUESS;
}

/* ---- silence and the circuit breaker ---- */

/* For how long the node may answer no get while it has some. Who works at many large ones at once
 * answers none of them for a while. */
static int64_t get_silence_max_ns(const struct node_stats *s)
{
    int64_t slowest_ns = 0, min_ns = NODE_SILENT_NS_MIN;

    for (unsigned class = 0; class < CLASS_PUT; class ++) {
        int64_t ns = s->latency[class].usual_ns;

        slowest_ns = ns > slowest_ns ? ns : slowest_ns;
    }
    if (slowest_ns == 0)
        slowest_ns = NODE_USUAL_NS_GUESS;
    if (s->get.in_flight > 4)
        min_ns = min_ns * s->get.in_flight / 4;
    if (slowest_ns < min_ns)
        slowest_ns = min_ns;
    if (slowest_ns > NODE_SILENT_NS_MAX)
        slowest_ns = NODE_SILENT_NS_MAX;
    return slowest_ns > s->disk.silent_ns ? slowest_ns : s->disk.silent_ns;
}

/* When the node counts as silent if no request is answered until then. */
static int64_t silent_at_ns(const struct node_silence *q, int64_t max_ns)
{
    return q->in_flight > 0 ? q->since_ns + max_ns - q->cancelled_ns : INT64_MAX;
}

static void breaker_open(struct node_stats *s, int64_t now_ns)
{
    s->pause_ns = s->pause_ns == 0 ? NODE_PAUSE_NS_MIN : 2 * s->pause_ns;
    if (s->pause_ns > NODE_PAUSE_NS_MAX)
        s->pause_ns = NODE_PAUSE_NS_MAX;
    s->retry_ns = now_ns + s->pause_ns;
    s->breaker = NODE_OPEN;
}

static void notice_silence(struct node_stats *s, int64_t now_ns)
{
    int64_t put_ns =
        s->disk.silent_ns > NODE_SILENT_NS_MAX ? s->disk.silent_ns : NODE_SILENT_NS_MAX;

    if (PX_MUTANT == 26 || s->disk.is_idle)
        return;
    if (s->breaker == NODE_CLOSED && (now_ns >= silent_at_ns(&s->get, get_silence_max_ns(s)) ||
                                      now_ns >= silent_at_ns(&s->put, put_ns)))
        breaker_open(s, now_ns);
}

static void answered(struct node_stats *s, int64_t now_ns)
{
    s->get.since_ns = s->put.since_ns = now_ns;
    s->get.cancelled_ns = s->put.cancelled_ns = 0;
    if (s->breaker != NODE_CLOSED)
        s->closed_ns = now_ns;
    if (PX_MUTANT != 25)
        s->breaker = NODE_CLOSED;
    s->pause_ns = 0;
}

/* ---- reports ---- */

void node_stats_reset(struct node_stats *s)
{
    *s = (struct node_stats){ .epoch = s->epoch + 1 };
}

void node_stats_set_disk(struct node_stats *s, const struct node_disk *disk, int64_t now_ns)
{
    if (s->disk.is_idle && !disk->is_idle) {
        s->woke_ns = s->get.since_ns = s->put.since_ns = now_ns;
        s->get.cancelled_ns = s->put.cancelled_ns = 0;
    }
    s->disk = *disk;
}

void node_stats_begin(struct node_stats *s, struct node_call *call, int64_t now_ns)
{
    struct node_silence *q = call->is_put ? &s->put : &s->get;

    notice_silence(s, now_ns);
    call->epoch = s->epoch;
    call->began_ns = now_ns;
    call->is_rare = now_ns - s->used_ns >= RARE_NS;
    if (q->in_flight++ == 0)
        q->since_ns = now_ns;
    if (!call->is_probe)
        return;
    s->probing = true;
    if (s->breaker == NODE_OPEN)
        s->breaker = NODE_HALF_OPEN;
}

/* The end of a silence says more about an outage than about speed: it counts as a slow answer, not
 * as one of many seconds. If such answers are usual, they come to count in full. */
static int64_t time_that_counts(const struct node_stats *s, const struct node_call *call,
                                int64_t took_ns)
{
    int64_t max_ns = SLOW_ANSWER * usual_ns(s, class_of(call->bytes, call->is_put));
    bool has_waited = s->breaker != NODE_CLOSED || call->began_ns < s->closed_ns ||
                      s->disk.is_idle || call->began_ns < s->woke_ns;

    return has_waited && took_ns > max_ns ? max_ns : took_ns;
}

static void measure(struct node_stats *s, const struct node_call *call, int64_t took_ns,
                    int64_t now_ns)
{
    unsigned class = class_of(call->bytes, call->is_put);
    double bytes_per_s, smoothing = smoothing_of(call);

    took_ns = time_that_counts(s, call, took_ns);
    /* A node that is avoided still gets a read now and then, which keeps the probes away. If that
     * read shows a recovery, it counts as much as a probe. */
    if (call->is_rare && !call->is_put && (double)took_ns < s->latency[class].smoothed_ns &&
        PX_MUTANT != 30)
        smoothing = PROBE_SMOOTHING;
    latency_add(&s->latency[class], took_ns, smoothing);
    /* Small gets take no longer than large ones. Without this, one slow probe would lower the score
     * for as long as the node serves only large gets, which keep further probes away. */
    if (!call->is_put && s->latency[0].smoothed_ns > s->latency[class].smoothed_ns)
        s->latency[0].smoothed_ns = s->latency[class].smoothed_ns;
    if (call->is_put || call->bytes <= MIDDLE_BYTES_MAX)
        return;
    bytes_per_s = (double)call->bytes * 1e9 / (double)(took_ns > 0 ? took_ns : 1);
    s->bytes_per_s = s->bytes_per_s > 0
                         ? s->bytes_per_s + smoothing * (bytes_per_s - s->bytes_per_s)
                         : bytes_per_s;
    s->sized_ns = now_ns;
}

void node_stats_end(struct node_stats *s, const struct node_call *call, enum node_outcome outcome,
                    int64_t now_ns)
{
    struct node_silence *q = call->is_put ? &s->put : &s->get;
    int64_t took_ns = now_ns - call->began_ns;
    unsigned class = class_of(call->bytes, call->is_put);
    bool is_failure = outcome == NODE_FAILED || outcome == NODE_WRONG || outcome == NODE_DOWN;

    if (call->epoch != s->epoch)
        return;
    VS_ASSERT(q->in_flight > 0);
    notice_silence(s, now_ns);
    q->in_flight--;
    if (call->is_probe)
        s->probing = false;
    if (outcome == NODE_CANCELLED) {
        if (q->in_flight == 0)
            q->cancelled_ns += now_ns - q->since_ns;
        /* It would have taken longer. Without these requests the slowest ones would never count. */
        if (took_ns > usual_ns(s, class))
            latency_add(&s->latency[class], time_that_counts(s, call, 2 * took_ns),
                        smoothing_of(call));
    } else if (outcome != NODE_REFUSED) {
        s->reliability_loss +=
            smoothing_of(call) * ((is_failure ? 1.0 : 0.0) - s->reliability_loss);
    }
    /* A request that was cancelled says nothing, so it does not postpone a probe. */
    if (outcome == NODE_CANCELLED && !call->is_probe)
        return;
    s->used_ns = now_ns;
    if (outcome == NODE_DOWN || outcome == NODE_CANCELLED) {
        /* not for each of many requests that fail together */
        if (s->breaker == NODE_CLOSED ? outcome == NODE_DOWN
                                      : call->is_probe || now_ns >= s->retry_ns)
            breaker_open(s, now_ns);
        return;
    }
    if (outcome == NODE_OK && !call->is_put)
        s->read_bytes += call->bytes;
    if (outcome == NODE_OK)
        measure(s, call, took_ns, now_ns);
    answered(s, now_ns);
}

/* ---- answers ---- */

void node_stats_look(struct node_stats *s, uint32_t bytes, bool is_put, int64_t now_ns,
                     struct node_view *ret)
{
    double bytes_per_s = s->bytes_per_s > 0 ? s->bytes_per_s : BYTES_PER_S_GUESS;
    unsigned in_flight = s->get.in_flight + s->put.in_flight;
    const struct node_latency *latency = &s->latency[class_of(bytes, is_put)];

    notice_silence(s, now_ns);
    if (s->used_ns == 0)
        s->used_ns = now_ns; /* the time without use begins */
    *ret = (struct node_view){
        .score = bytes_per_s / 1e6 * (1 - s->reliability_loss) /
                 (1 + 0.1 * s->latency[0].smoothed_ns / 1e6) / (1 + in_flight / 4.0),
        .bytes_per_s = s->bytes_per_s,
        .latency_ms = latency->smoothed_ns / 1e6,
        .usual_ns = usual_ns(s, class_of(bytes, is_put)),
        .silent_at_ns = silent_at_ns(&s->get, get_silence_max_ns(s)),
        .in_flight = in_flight,
        .read_bytes = s->read_bytes,
        .breaker = s->breaker,
        .disk = s->disk,
        .woke_ns = s->woke_ns,
    };
    /* A probe would wake a hard disk, so only a suspected one gets probes. */
    if (s->probing || (s->disk.silent_ns > 0 && s->breaker == NODE_CLOSED))
        return;
    ret->probe_due = s->breaker == NODE_CLOSED ? now_ns - s->used_ns >= NODE_UNUSED_PROBE_NS
                                               : now_ns >= s->retry_ns;
    ret->bandwidth_is_old = s->bytes_per_s > 0 && now_ns - s->sized_ns >= SIZED_NS_MAX;
}

double node_view_gain(const struct node_view *a, const struct node_view *b)
{
    double gain = a->score / (b->score > 1e-9 ? b->score : 1e-9);

    if (a->bytes_per_s > 0 && b->bytes_per_s > 0)
        return gain;
    /* take the bandwidths out of both scores again */
    if (a->bytes_per_s > 0)
        gain *= BYTES_PER_S_GUESS / a->bytes_per_s;
    if (b->bytes_per_s > 0)
        gain *= b->bytes_per_s / BYTES_PER_S_GUESS;
    return gain;
}

const char *node_breaker_text(enum node_breaker breaker)
{
    static const char *const texts[] = {
        [NODE_CLOSED] = "closed", [NODE_OPEN] = "open", [NODE_HALF_OPEN] = "half-open"
    };

    return texts[breaker];
}
