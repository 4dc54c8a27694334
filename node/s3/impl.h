/* The struct of an object store, and what its files do for one another. For this folder only. */
#ifndef VS_NODE_S3_IMPL_H
#define VS_NODE_S3_IMPL_H

#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "node/s3/call.h"
#include "node/s3/failure.h"
#include "node/s3/keys.h"
#include "node/s3/known.h"
#include "node/s3/s3_store.h"
#include "node/store/store_cost.h"

#include <pthread.h>

#define S3_CHUNKS           "chunk/"
#define S3_IDENTITY         "store.id"
#define S3_PROBE            "write-probe"
#define S3_DAMAGED_MAX      256 /* damaged fragments that are remembered */
#define S3_LIST_MAX         1000u
#define S3_CONNECTIONS_MAX  16 /* for reads, and as many for writes */
#define S3_LARGE_FIRST      4  /* `large_max` at the start */
#define S3_LIST_TOKEN_BYTES 1536
#define S3_LIST_BYTES       (1u << 20) /* room for the XML of so many objects */

struct s3_store {
    struct chunk_store base;
    struct s3_store_config config; /* with the defaults filled in */
    struct s3_place place;
    char root[S3_BUCKET_BYTES + S3_PREFIX_BYTES + 3]; /* "/BUCKET/PREFIX/" */
    struct vs_exec *exec;
    struct http_client *client;
    /* Reads have connections of their own, so that a viewer does not wait for uploads. */
    struct s3_lane {
        struct http_host *host;
        /* `lock` guards these. */
        unsigned sent;          /* requests that the HTTP client has */
        unsigned large_max;     /* With so many of them, a new call with a large body waits. */
        struct vs_list waiting; /* struct s3_call, linked by `link` */
    } reads, writes;
    pthread_mutex_t lock; /* locked before the lock of the HTTP client */
    /* signalled when `calls` is 0, and when a look at the identity has ended */
    pthread_cond_t changed;
    /* `lock` guards the fields from here on. */
    struct s3_keys *keys;
    unsigned calls; /* requests of the vtable and of the store itself that are not finished */
    bool stopping;
    bool is_hurried; /* see chunk_store_hurry() */
    enum s3_conditions conditions;
    struct vs_list pausing;         /* struct s3_call that will be sent later, linked by `link` */
    int64_t slow_ns, slow_until_ns; /* how long, and until when, nothing is sent */
    int64_t slow_told_ns;           /* when the last warning about that was written */
    struct vs_rand rand;
    struct store_costs costs;
    struct vs_list dels; /* struct store_del that wait for a request, linked by `job.link` */
    unsigned dels_count;
    bool is_deleting; /* whether a request is under way, or `del_job` will send one */
    struct vs_job del_job;
    struct frag_key damaged[S3_DAMAGED_MAX]; /* ascending */
    unsigned damaged_count;

    /* health (node/s3/health.c) */
    enum store_state state;             /* what the last look at the identity has found */
    _Atomic bool is_removed, is_raised; /* the same */
    char why[VS_WHY_BYTES];
    int64_t
        silent_since_ns; /* since when the looks get no answer, or only errors 5xx; 0: they do */
    struct s3_failure failures[S3_FAILURE_KINDS];
    struct store_del recheck_del; /* repeats a failed delete */
    struct vs_job look_timer;
    int64_t look_due_ns;
    bool is_look_planned, is_looking, look_again;
    uint64_t looks_begun, looks_done;
    unsigned looks_failed; /* in a row */

    /* which objects there are (node/s3/survey.c) */
    struct s3_known known;
    bool is_surveying, is_survey_wanted, is_survey_urgent;
    bool is_versioned, expires_versions;
    /* when the last complete survey began and ended; 0: there was none */
    int64_t survey_began_ns, survey_ended_ns;
    int64_t unsure_ns; /* when a put or delete last ended with an unknown outcome */
};

static inline struct s3_store *s3_store_of(struct chunk_store *s)
{
    return vs_container_of(s, struct s3_store, base);
}

/* ---- node/s3/read.c ---- */

/* Reads a range of an object, and always its description. */
struct s3_read {
    struct s3_call call; /* It must be the first member, see struct s3_call. */
    struct frag_key key;
    void (*done)(struct s3_read *r);
    int status;            /* result */
    struct s3_about about; /* result */
    uint32_t from, asked, got;
    uint8_t one; /* receives the byte that is asked for if no byte is wanted */
    char range[64], content_range[64], about_text[S3_ABOUT_TEXT_BYTES];
};

/* Read up to `bytes` bytes to `dst`; 0 reads the description only. */
void s3_read_start(struct s3_read *r, const struct frag_key *key, uint32_t from, uint32_t bytes,
                   void *dst, void (*done)(struct s3_read *r));
void s3_store_get(struct chunk_store *base, struct store_get *g);
void s3_store_cancel(struct chunk_store *base, struct store_get *g);
void s3_store_stat(struct chunk_store *base, struct store_stat *st);

/* ---- node/s3/write.c ---- */

void s3_store_put(struct chunk_store *base, struct store_put *p);

/* ---- node/s3/delete.c ---- */

void s3_store_del(struct chunk_store *base, struct store_del *d);

/* ---- node/s3/list.c ---- */

/* Lists the store page by page. */
struct s3_walk {
    struct s3_call call; /* It must be the first member, see struct s3_call. */
    struct frag_key after;
    uint32_t page_max; /* number of objects to ask for */
    /* NULL, or called for each object in the order of their keys. False ends the walk. */
    bool (*each)(struct s3_walk *w, const struct frag_key *key, uint64_t bytes);
    void (*done)(struct s3_walk *w);
    int status; /* result */
    /* result: a random one of the objects in an archive storage class, and their number */
    struct frag_key archived;
    uint64_t archived_count;
    char token[S3_LIST_TOKEN_BYTES]; /* private: continuation token, percent-encoded, or "" */
    unsigned empty_pages;            /* private: pages in a row without a fragment */
    char xml[S3_LIST_BYTES];
};

void s3_walk_start(struct s3_walk *w);
void s3_store_list(struct chunk_store *base, struct store_list *l);

/* ---- node/s3/damaged.c: fragments that are known to be damaged ---- */

bool s3_damaged_has(struct s3_store *s, const struct frag_key *key);
bool s3_damaged_has_locked(const struct s3_store *s, const struct frag_key *key);
void s3_damaged_set(struct s3_store *s, const struct frag_key *key, bool is_damaged);

/* ---- node/s3/survey.c: keeps `known` up to date ---- */

/* Remember the result of a put or delete, and that a put has created a version. */
void s3_survey_put(struct s3_store *s, const struct store_put *p);
void s3_survey_deleted(struct s3_store *s, const struct store_del *d);
void s3_survey_versioned(struct s3_store *s);
/* Remember what a finished read has found. */
void s3_survey_read(const struct s3_read *r);
/* Remember that `key` follows w->after in a listing; NULL: nothing follows. */
void s3_survey_listed(const struct s3_walk *w, const struct frag_key *key, uint64_t bytes);
/* List the whole store, if that is wanted and the last time is long enough ago. */
void s3_survey_if_due(struct s3_store *s);
/* List the whole store after the next look, however recent the last listing is. */
void s3_survey_hurry_locked(struct s3_store *s);
/* Say whether `known` has all objects; and whether no put or delete since has ended in doubt. */
bool s3_survey_is_done_locked(const struct s3_store *s);
bool s3_survey_is_sure_locked(const struct s3_store *s);
/* Fill in what the store holds. The caller holds s->lock. */
void s3_survey_health_locked(const struct s3_store *s, struct store_health *ret);

/* ---- node/s3/health.c ---- */

void s3_health_start(struct s3_store *s);
/* Look at the identity soon, if the result of a request contradicts the health. */
void s3_health_check(struct s3_store *s, bool is_success);
/* Plan the next look again, because a failed request is due to be repeated. */
void s3_health_look_soon_locked(struct s3_store *s);
void s3_store_health(struct chunk_store *base, struct store_health *ret);
uint64_t s3_store_health_ask(struct chunk_store *base);
void s3_store_health_await(struct chunk_store *base, uint64_t asked, int64_t until_ns);
/* Write what is wrong, and what to do, as a sentence. */
void s3_explain(const struct s3_call *c, char why[VS_WHY_BYTES]);

/* ---- node/s3/identity.c ---- */

struct s3_identity {
    struct vs_id cluster, store;
    bool is_removed; /* see node/store/removed_mark.h */
    int version;     /* see node/store/store_version.h; release 1.2 raises it to 2 */
};
enum { S3_IDENTITY_FIRST = 1, S3_IDENTITY_RAISED = 3 };
#define S3_IDENTITY_BYTES 256
int s3_identity_from_text(const char *text, struct s3_identity *ret);
int s3_store_set_removed(struct chunk_store *base, bool is_removed);
int s3_store_raise_version(struct chunk_store *base);

/* ---- node/s3/s3_store.c ---- */

/* Make a store that can send requests, without its health. */
int s3_connect(struct s3_store **ret, const struct s3_store_config *config, char *why);
void s3_disconnect(struct s3_store *s);

#endif
