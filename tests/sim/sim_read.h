/* sim_read: readers over storage nodes that fail, in a simulated world: what its files share.
 *
 * One mount reads chunks, each coded 3+2 over the stores. sched/plan decides; the files here carry
 * it out as sched/fetch does, and check from outside. Stores have a drawn latency and bandwidth;
 * they lose packets, freeze, die, give wrong bytes, slow down, and recover.
 *
 * Times are those of the world, in us; sched/plan gets them in ns. */
#ifndef VS_TESTS_SIM_SIM_READ_H
#define VS_TESTS_SIM_SIM_READ_H

#include "sched/plan/chunk_cache.h"
#include "sched/plan/fetch_plan.h"
#include "sched/plan/prefetch_plan.h"
#include "tests/sim/sim_world.h"
#include <inttypes.h>

#define READ_K            3
#define READ_N            5
#define READ_STORES_MAX   9
#define READ_STREAMS_MAX  6
#define READ_FETCHES_MAX  64
#define READ_GETS_MAX     512
#define READ_FRAG_BYTES   (1u << 20)
#define READ_CHUNK_BYTES  (READ_K * READ_FRAG_BYTES)
#define READ_CACHED_MAX   512 /* chunks in memory */
#define READ_BLOCK_BYTES  (64u << 10)
#define READ_MOUNT        0 /* the only process */
/* A read takes no longer if 3 stores can be reached, unless stores usually take seconds. */
#define READ_ANSWER_US    (2500 * WORLD_MS)
#define READ_AFTERMATH_US (5 * WORLD_S)  /* a fault may cost extra bytes for so long */
#define READ_RECOVERY_US  (20 * WORLD_S) /* a store that has recovered is used again */

enum read_timer { READ_ANSWER = 1, READ_DECIDE, READ_STREAM, READ_FAULT, READ_WATCH };

struct read_store {
    uint64_t latency_us, bytes_per_s;
    uint64_t slow_to; /* until then, answers take slow_us longer */
    uint64_t slow_us;
    unsigned late_pct; /* of answers: these take late_us longer */
    uint64_t late_us;
    unsigned wrong_pct;  /* of answers that have wrong bytes */
    bool is_dead;        /* refuses connections */
    bool is_frozen;      /* accepts requests, and answers them when it recovers */
    uint64_t busy_to;    /* with the requests it has */
    uint64_t good_since; /* UINT64_MAX: it is dead, frozen, or gives wrong bytes */
    uint64_t trouble_to; /* until then, what happened to it may cost extra bytes */
    unsigned pending;    /* requests without a response */
    uint64_t silent_us;  /* time with pending requests since its last response, up to counted_to */
    uint64_t counted_to;
    uint64_t bytes; /* asked for */
    unsigned turns; /* reads that want its fragment, some time after the faults */
    unsigned gets;  /* of these, how many it got */
    struct node_stats stats;
};

/* A request to a store. */
struct read_get {
    bool is_used;
    uint32_t life; /* tells a late timer from that of the next request */
    unsigned store, part;
    int fetch; /* -1: a probe */
    struct node_call call;
};

struct read_fetch {
    bool is_used, has_begun_again;
    bool is_ahead; /* of a viewer, who has not asked for it yet; its memory is reserved */
    uint32_t life;
    unsigned stream;
    uint64_t chunk;
    uint32_t bytes;           /* of the range in each fragment */
    uint32_t wanted;          /* bit mask */
    uint64_t began, deadline; /* deadline 0: now */
    uint64_t decide_at;       /* a timer is set; UINT64_MAX: none */
    enum fetch_read state[READ_N];
    int get[READ_N];
    int64_t retry_ns[READ_N]; /* as in struct fetch_plan_part */
    uint32_t failed;          /* fragments with wrong bytes */
    uint64_t usual_us_max;    /* the longest usual latency that the mount knew of its stores */
    uint64_t asked_bytes, refused_bytes;
};

enum read_role { ROLE_PLAYER, ROLE_COPY, ROLE_SEEKER, ROLE_VIEWER, READ_ROLES };

struct read_stream {
    enum read_role role;
    uint64_t chunk;    /* the next one */
    uint64_t chunk_us; /* a player plays one for so long */
    uint64_t plays_to; /* it has bytes until then */
    /* of a viewer */
    struct read_pattern pattern;
    uint64_t began;
    bool is_waiting; /* for `chunk` */
};

/* A chunk in memory. */
struct read_cached {
    struct chunk_cache_entry entry;
    bool is_used;
    int64_t needed_ns; /* must not be dropped before this time */
};

struct read_sim {
    struct sim_world *w;
    bool is_calm;     /* no faults */
    bool is_equal;    /* all stores are the same */
    bool is_closed;   /* the streams are */
    unsigned bad_max; /* stores that are bad at the same time */
    uint64_t fault_us;
    uint64_t healed_at, closed_at;
    unsigned stores, streams;
    struct read_store store[READ_STORES_MAX];
    struct read_stream stream[READ_STREAMS_MAX];
    struct read_fetch fetch[READ_FETCHES_MAX];
    struct read_get get[READ_GETS_MAX];
    struct chunk_cache cache;
    struct read_cached cached[READ_CACHED_MAX];
    unsigned ahead; /* fetches with is_ahead */
    int64_t allowance;
    uint64_t delivered_bytes, extra_bytes; /* extra: without a fault that explains it */
};

extern const struct sim_system sim_read_system;

static inline int64_t read_ns(uint64_t us)
{
    return (int64_t)(us + WORLD_S) * 1000; /* 0 means "none" to the code under test */
}

static inline unsigned read_store_of(const struct read_sim *s, uint64_t chunk, unsigned part)
{
    return (unsigned)((chunk + part) % s->stores);
}

/* sim_read_store.c */
void read_stores_setup(struct read_sim *s);
/* fetch -1: a probe. Returns the request. */
int read_store_get(struct read_sim *s, unsigned store, int fetch, unsigned part, uint32_t bytes);
/* For how long its requests have gone unanswered since its last response. */
uint64_t read_store_silent_us(const struct read_sim *s, unsigned store);
/* Its requests have gone unanswered for so long that the mount may suspect it. */
bool read_store_is_silent(const struct read_sim *s, unsigned store);
void read_store_cancel(struct read_sim *s, int get);
void read_store_timer(struct read_sim *s, uint64_t data);
void read_store_fault(struct read_sim *s);
void read_stores_heal(struct read_sim *s);

/* sim_read_fetch.c */
void read_fetch_start(struct read_sim *s, unsigned stream, uint64_t chunk, uint32_t wanted,
                      uint32_t bytes, uint64_t deadline);
/* Somebody waits for it from now on. */
void read_fetch_hurry(struct read_sim *s, struct read_fetch *f);
void read_fetch_answered(struct read_sim *s, int fetch, unsigned part, enum node_outcome outcome);
void read_fetch_timer(struct read_sim *s, uint64_t data);

/* sim_read_stream.c */
void read_streams_setup(struct read_sim *s);
void read_stream_timer(struct read_sim *s, unsigned stream);
void read_stream_fetched(struct read_sim *s, const struct read_fetch *f, bool is_lost);
/* It has the bytes of its chunk, and will read the next one when this one begins to play. */
void read_stream_play(struct read_sim *s, unsigned stream);

/* sim_read_ahead.c */
void read_cache_setup(struct read_sim *s);
void read_cache_close(struct read_sim *s);
void read_cache_keep(struct read_sim *s, uint64_t chunk, enum chunk_use use, int64_t needed_ns);
void read_viewer_read(struct read_sim *s, unsigned stream);
bool read_viewer_fetched(struct read_sim *s, const struct read_fetch *f, bool is_lost);

/* sim_read_check.c: what must hold, seen from outside */
void read_check_first_requests(struct read_sim *s, const struct read_fetch *f, uint32_t parts);
void read_check_running(struct read_sim *s, const struct read_fetch *f);
void read_check_fetched(struct read_sim *s, const struct read_fetch *f, bool is_lost);
void read_check_end(struct read_sim *s);

#endif
