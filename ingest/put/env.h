/* env: the data that all uploads share (struct upload_env), and the data of a session. Only for the
 * files of ingest/put.
 *
 * One lock, env->lock, guards all of it: there are few events (some per chunk of 4 MiB), and bytes
 * are copied, hashed and coded outside it. While it is held, nothing is called that could call back
 * or wait: stores, metadata and the cutter are called from jobs on env->exec. Functions that need
 * the lock held end in _locked. The pool has a lock of its own, which is taken last.
 *
 * Everything that may outlive the call that made it (chunks, attempts, sessions, batches, manifest
 * writes) is counted in env->objects; upload_env_free() waits until there are none. */
#ifndef VS_INGEST_PUT_ENV_H
#define VS_INGEST_PUT_ENV_H

#include "common/base/cleanup.h"
#include "common/os/buf_pool.h"
#include "ingest/put/decide.h"
#include "ingest/put/upload.h"

static_assert(UP_STORES_MAX >= STORE_SET_MAX, "each store can be a candidate");
static_assert(UP_SILENT_MS == UPLOAD_PUT_TIMEOUT_MS, "one time-out");

static_assert(POOL_BUF_SLACK_BYTES >= VS_EC_K_MAX, "padding fits");

#define UPLOAD_SMALL_BYTES     65536u /* the first buffer of an upload: most files are small */
#define UPLOAD_SLOTS_MAX       24     /* chunks that are coded or put at the same time */
/* Coding jobs that wait for a thread. The executor is FIFO, and also runs the hash of each upload
 * and the completion of reads, which must not queue behind a job for every slot. */
#define UPLOAD_CODE_QUEUE_MAX  2
/* Expected size of one append, when waiting writers are let go. */
#define UPLOAD_APPEND_BYTES    (1u << 20)
#define UPLOAD_REG_BATCHES_MAX 4    /* register requests in flight */
#define UPLOAD_REG_BATCH_MAX   256  /* most chunks in one register request */
#define UPLOAD_WATCH_MS        250  /* time between two checks for silent stores */
#define UPLOAD_FULL_MS         1000 /* a store that was full is avoided for this time */

/* What the env remembers about a store. */
struct up_store {
    /* If another store has taken the entry, the record starts again. */
    const struct chunk_store *who;
    int64_t answered_ns; /* when it last answered a put; 0: never */
    int64_t full_ns;     /* when it last refused a put because it was full; 0: never */
    int64_t idle_ns;     /* when the watch last saw that its disk may be spinning up */
    bool silent;
    /* Bytes that were assigned to it since it first reported `reported_bytes`. */
    uint64_t reported_bytes, assigned_bytes;
};

struct upload_env {
    /* The caller owns all objects that the pointers up to `missed` point to. */
    struct store_set *stores;
    struct meta_client *meta;
    struct vs_exec *exec;
    struct cutter *cutter;
    const struct vs_clock *clock;
    _Atomic bool *missed;
    const struct crypt_key *key; /* owned by the caller; NULL: nothing is encrypted */
    bool (*awaits_space)(void *arg, bool is_refused, uint64_t *ticket);
    void *awaits_space_arg;
    uint64_t budget, mount;
    struct buf_pool pool;
    pthread_mutex_t lock;
    pthread_cond_t ended; /* signalled when `objects` becomes 0 */
    /* `lock` guards the fields from here on. */
    unsigned objects;
    unsigned sessions;      /* open sessions of this mount */
    uint64_t used;          /* bytes that were taken and are not durable yet, and parity */
    struct vs_list uploads; /* all uploads, to find the fullest window */
    struct vs_list rooms;   /* uploads whose writer waits for the budget, longest first */
    struct vs_list queued;  /* chunks that wait for a slot */
    unsigned slots;         /* slots in use */
    unsigned code_queue;    /* coding jobs that were submitted and have not started */
    unsigned chunks;        /* chunks that hold memory */
    struct vs_list putting; /* chunks that are being put, which the watch checks */
    struct vs_job watch_job;
    bool watching;
    bool has_disks; /* whether a node on a disk was up for the last chunk; buckets need no bursts */
    struct up_store store[STORE_SET_MAX];
    struct vs_list durable; /* chunks that wait for their register */
    struct vs_job reg_job;
    bool reg_due;
    unsigned reg_batches;
};

/* A request for ids. `served` runs once, under env->lock, in the order of arrival. Status 0: at
 * least one id can be taken with upload_session_take_locked(); negative: there are no more ids.
 * Queue a new request to get more ids. */
struct up_id_request;
typedef void up_id_request_fn(struct up_id_request *w, int status);
struct up_id_request {
    struct vs_list link;
    up_id_request_fn *served;
};

/* The ticket for storing fragments of the ids that were reserved together. */
struct up_ticket {
    struct up_ticket *former; /* that of the ids reserved before */
    uint64_t first;           /* sequence number of the first of these ids */
    char *text;
};

struct upload_session {
    struct upload_env *env;
    /* `env->lock` guards the fields from here on. */
    uint64_t number;
    /* With `inc`: the replica that was asked when the session was opened; part of all its ids. */
    uint16_t pid;
    uint32_t inc;
    uint64_t mount;   /* the mount that the session belongs to */
    bool is_metadata; /* see upload_session_set_metadata(); constant while the session is used */
    struct {
        uint64_t next;
        unsigned left;
    } range[2];                /* reserved ids that were not used yet */
    struct up_ticket *tickets; /* the newest first; none in a cluster without certificates */
    unsigned last_count;       /* size of the last range */
    bool asking;
    bool has_single_ids; /* see upload_session_set_single_ids() */
    bool is_ask_stale;   /* the reservation in flight is older than the request for a single id */
    int status;          /* 0, or the reason why there are no more ids; the first error stays */
    bool committed, freed;
    unsigned users;             /* chunks, attempts and requests that use the session */
    struct vs_list id_requests; /* requests for ids, longest first */
    struct vs_id *given_up;
    size_t given_up_count, given_up_cap; /* given_up_cap is the number of ids reserved so far */
    struct vs_job job;
    struct meta_req req;
    struct ns_entry entry;
};

/* ---- ingest/put/env.c ---- */
int64_t upload_now_ns(const struct upload_env *env);
void upload_object_locked(struct upload_env *env);
void upload_object_end_locked(struct upload_env *env);
/* Subtract from env->used. May end the wait of writers. */
void upload_uncharge_locked(struct upload_env *env, uint64_t bytes);
/* Let waiting writers continue while there is room. If nothing is in progress that could free
 * memory, cut the fullest window. */
void upload_rooms_locked(struct upload_env *env);

/* ---- ingest/put/session.c ---- */
/* Take a reserved id. If there is none, this returns false, and the caller must queue an
 * up_id_request. */
bool upload_session_take_locked(struct upload_session *s, enum vs_id_type type, struct vs_id *ret);
/* Open the session before ids are needed, so that nobody has to wait for it. */
void upload_session_prepare_locked(struct upload_session *s);
/* Return the ticket for storing fragments of an id of this session; it is valid as long as the
 * session. NULL: none is needed. */
const char *upload_session_ticket_locked(const struct upload_session *s, const struct vs_id *id);
void upload_session_request_id_locked(struct upload_session *s, struct up_id_request *w);
void upload_session_user_locked(struct upload_session *s);
void upload_session_user_end_locked(struct upload_session *s);
void upload_session_give_up_locked(struct upload_session *s, const struct vs_id *id);

#endif
