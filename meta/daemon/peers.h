/* peers: the other replicas of the cluster: the requests to them (replica_http) and from them
 * (frame_server). Opened before the metadata and closed after it.
 *
 * Happy path: call meta_peers_begin(), open the metadata with the link, serve, stop serving, stop
 * the metadata, call meta_peers_end().
 * Failure modes: meta_peers_begin() fails if an address is invalid or there is no memory for
 * threads. A single replica has no link, and refuses all frames.
 *
 * Threads: only the main thread calls begin, ready and end; any thread may call the other
 * functions. */
#ifndef VS_META_DAEMON_PEERS_H
#define VS_META_DAEMON_PEERS_H

#include "meta/daemon/options.h"
#include "meta/replica/frame_server.h"
#include "meta/replica/replica.h"
#include "meta/replica/replica_http.h"

struct addresses;
struct vs_json;
struct vs_metrics_text;

struct meta_peers {
    uint16_t id;                          /* id of this replica */
    unsigned members;                     /* number of replicas with this one: 1, 3 or 5 */
    uint16_t member[META_REPLICAS_MAX];   /* ids from the command line */
    char url[META_URL_BYTES_MAX];         /* address of this replica; "" when unknown */
    struct replica_http *http;            /* NULL for a single replica */
    struct history_gate *history;         /* the same */
    atomic_bool has_greeted, was_refused; /* for meta/daemon/history_admit.h */
    struct frame_server serve;            /* valid after meta_peers_ready() */
    struct addresses *addresses;          /* replicas that have moved */
    struct message_counts count;
    struct meta_replica *replica; /* NULL for a single replica */
};

/* Open the link to the other replicas, which the options name. -EINVAL, -ENOMEM, -EAGAIN,
 * -EMFILE; errors of history_file_load(). `p` must be part of a meta_server whose `dir` is open. */
int meta_peers_begin(struct meta_peers *p, const struct meta_options *o);
/* The metadata is open, so frames may be received. `replica` is NULL for a single replica. */
void meta_peers_ready(struct meta_peers *p, struct meta_replica *replica,
                      const struct vs_id *cluster);
/* Call this when no request comes any more and the metadata is stopped. A zeroed struct, or one
 * without meta_peers_ready(), is allowed. */
void meta_peers_end(struct meta_peers *p);

/* Say whether this replica is the leader, as far as it knows. */
bool meta_peers_leads(const struct meta_peers *p);
/* Return the replicas of the cluster with the addresses that this one uses. An address is "" if it
 * is unknown, and clients then keep the one that they have. False: this is a single replica, or it
 * does not vote now. */
bool meta_peers_members(struct meta_peers *p, struct member_set *ret);
/* The same for nodes and mounts, which use a list only if its epoch is newer. So each change of an
 * address counts as an epoch here. */
bool meta_peers_publish(struct meta_peers *p, struct member_set *ret);
/* Return the number of replicas in the current configuration. */
unsigned meta_peers_count(const struct meta_peers *p);
/* Add version, formats, role, leader, slots and reachable replicas to the health report. True:
 * there is a majority, as far as this replica knows. */
bool meta_peers_report(struct meta_peers *p, struct vs_json *j);
void meta_peers_metrics(struct meta_peers *p, struct vs_metrics_text *t);

/* ---- routes of the HTTP server; http_req_arg() is a struct meta_server ---- */

void meta_addresses_run(struct http_req *q);
void meta_px_run(struct http_req *q);
void meta_px_tell_run(struct http_req *q);

#endif
