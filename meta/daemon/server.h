/* server: the struct of the metadata daemon, with its metadata, its name and its counters, and the
 * functions that its files share. */
#ifndef VS_META_DAEMON_SERVER_H
#define VS_META_DAEMON_SERVER_H

#include "common/base/json.h"
#include "common/http/server.h"
#include "common/os/metrics.h"
#include "common/os/pinned_dir.h"
#include "meta/client/client.h"
#include "meta/daemon/peers.h"
#include "meta/model/place_value.h"

#define META_PATH               "/meta"
#define META_SERVER_IN_FLIGHT   4096 /* limit of the requests of clients in flight */
#define META_SERVER_API_THREADS 2
/* limit of the requests of users and scripts in flight */
#define META_SERVER_API_MAX     64
#define META_SERVER_BODY_MAX    (64u << 10) /* limit of the bodies that users and scripts send */

struct meta_api_pool {
    struct vs_exec *exec;
    atomic_uint in_flight;
};

struct meta_server {
    unsigned id;                       /* id of this replica, also as a proposer */
    char data[256];                    /* directory of this replica, for messages */
    struct pinned_dir dir;             /* the same directory, for all access */
    char own_name[META_URL_BYTES_MAX]; /* host by which others know this replica */
    struct meta_client *meta;
    struct meta_peers peers;               /* the other replicas */
    struct meta_nodes *nodes;              /* the storage nodes and their health */
    struct meta_care *care;                /* repairs lost fragments while this replica leads */
    struct maintenance_watch *maintenance; /* set before the first request is answered */
    struct self_check *check; /* its own disk; set before the first request is answered */
    atomic_uint web_port;     /* port of the web page of the cluster; 0 while there is none */
    struct http_server *http; /* set before the first request is answered */
    /* runs the requests of users and scripts, which wait for the metadata */
    struct meta_api_pool api;
    struct meta_api_pool verdicts; /* They are needed most while those requests hang. */
    struct vs_exec *signer;        /* signs tickets for many registers; NULL without certificates */
    int64_t started_ns;            /* monotonic time */
    /* whether this replica must start again and copy the state of the others (meta_rejoin) */
    atomic_bool must_rejoin;
    /* whether this replica is stopping, so that clients should ask another one */
    atomic_bool is_ending;
    atomic_uint in_flight;
    struct {
        /* time from the headers of a request to the last byte of its answer */
        struct vs_histogram latency;
        /* number of requests that the metadata answered with an error */
        struct vs_counter failed;
    } op[META_OPS];
    /* number of refused requests: malformed, too many, or for another cluster */
    struct vs_counter refused;
};

/* The routes of a replica. The argument of the HTTP server is the struct meta_server. */
extern const struct http_route meta_routes[];
extern const unsigned meta_routes_count;

/* ---- POST /meta: functions of meta/daemon/serve.c ---- */

void meta_serve_run(struct http_req *q);
void meta_serve_end(struct http_req *q);

/* ---- reports from memory: functions of meta/daemon/report.c ---- */

void meta_ping_run(struct http_req *q);
struct vs_json *meta_health_json(struct meta_server *m);
void meta_health_run(struct http_req *q);
void meta_metrics_run(struct http_req *q);

/* ---- requests that wait for the metadata on their own threads: meta/daemon/api.c ---- */

/* Answers `q` exactly once. It may call meta_call(). */
typedef void meta_api_fn(struct meta_server *m, struct http_req *q);
/* Run `fn` on one of these threads. If there are too many requests, `q` is answered with 503. */
void meta_api_start(struct http_req *q, meta_api_fn *fn);
void meta_api_start_on(struct meta_api_pool *pool, struct http_req *q, meta_api_fn *fn);
/* Answer with a sentence for an error of the metadata. `fmt` describes the requested object, such
 * as "file %u". */
void meta_api_error(struct http_req *q, int err, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Set a member of `j`, which is null if its value is unknown. */
void meta_api_set_known(struct vs_json *j, const char *key, bool is_known, uint64_t v);
/* Read a number of the query, at most `max`. If it is missing, *ret is unchanged. False: the
 * request was answered with an error. */
bool meta_api_number(struct http_req *q, const char *name, uint64_t max, uint64_t *ret);
/* Read `limit` and `offset` of the query. False: the request was answered with an error. */
bool meta_api_page(struct http_req *q, uint64_t *ret_limit, uint64_t *ret_offset);
/* Read the value of one register, which the caller closes. */
int meta_api_register(struct meta_server *m, const struct vs_id *id, struct vs_buf *ret);

/* Read the id at the beginning of the path, which must be followed by exactly `suffix`. False: the
 * request was answered with an error. */
bool meta_api_chunk_path(struct http_req *q, const char *suffix, char text[VS_ID_TEXT_BYTES],
                         struct vs_id *ret);
/* Parse the body as JSON, which the caller frees. NULL: the request was answered with an error. */
struct vs_json *meta_api_body(struct http_req *q);

void meta_api_set_place(struct vs_json *j, const struct place_value *v);

meta_api_fn meta_stats, meta_videos;
meta_api_fn meta_manifest;    /* in meta/daemon/api_manifest.c */
meta_api_fn meta_consensus;   /* in meta/daemon/api_consensus.c */
meta_api_fn meta_chunk;       /* for GET /chunk/..., in meta/daemon/api_chunk.c */
meta_api_fn meta_commit;      /* for POST /chunk/{id}/commit, in meta/daemon/api_commit.c */
meta_api_fn meta_commit_look; /* for GET /chunk/{id}/commit: whether the placement is decided */
meta_api_fn meta_popularity;  /* in meta/daemon/api_views.c */
meta_api_fn meta_view;
meta_api_fn meta_verdict; /* in meta/daemon/api_verdict.c */
/* meta/daemon/api_redundancy.c */
meta_api_fn meta_recommend, meta_override,
    meta_override_end; /* POST, DELETE /redundancy/override */
meta_api_fn meta_redundancy_config, meta_redundancy_config_set, meta_redundancy_efficiency,
    meta_storage_overhead;

/* meta/daemon/api_members.c */
meta_api_fn meta_members_revoked, meta_members_revoke, meta_members_certificate,
    meta_members_authority;

/* ---- for browsers: functions of meta/daemon/page.c ---- */

void meta_page_admit(struct http_req *q);    /* for `admit` of the server */
void meta_page_run(struct http_req *q);      /* for GET / and the files of the page */
void meta_consensus_run(struct http_req *q); /* for GET /consensus/..., as a page or as JSON */

void meta_changes_run(struct http_req *q); /* in meta/daemon/api_changes.c */
void meta_changes_end(struct http_req *q);

/* ---- functions of meta/daemon/api_nodes.c ---- */

struct meta_nodes_row;
void meta_node_set_row(struct vs_json *j, const struct meta_nodes_row *row);
void meta_nodes_run(struct http_req *q);     /* for GET /nodes/... */
meta_api_fn meta_node_register;              /* for POST /nodes/register */
void meta_node_post_run(struct http_req *q); /* for POST /nodes/{id}/... */

#endif
