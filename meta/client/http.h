/* http: a client of the metadata over HTTP, which sends POST /meta to the vstack-meta replicas
 * (docs/API.md).
 *
 * Happy path: a request is encoded as a frame (meta/client/wire.h) and sent to the replica that
 * answered last, whose frame is the answer. Without an answer in `first_ms` it goes to the next
 * replica of the list, or again to the only one, with growing timeouts. It ends with -VS_EDOWN when
 * no request has been answered for `deadline_ms`. During such an outage new reads fail sooner,
 * because one listing needs several of them; now and then one waits for the whole time. A request
 * that takes longer while others are answered (a slow disk) has twice that time. A request with
 * `stale_if_down` is answered from memory once no request has been answered for META_HTTP_STALE_MS.
 * A replica that did not answer is skipped until it answers a hello in the background. So a frozen
 * replica costs `first_ms` only once. If no replica answers a hello in time, the default of
 * `first_ms` is that of a single replica for the next 30 s.
 *
 * The answer to a hello lists all replicas. While there are requests, one replica is asked for that
 * list every META_HTTP_REFRESH_MS: new replicas are used from then on, replaced ones not any more.
 *
 * Every request can be repeated safely. Reads change nothing, and a register's value is written
 * only once. A change has a client id and a number; the journal applies each number of a client
 * once, and answers a repetition with the first result (meta/consensus/journal_retry.h). This
 * client has META_HTTP_LANES such ids, called lanes. Each lane has one change in flight, and
 * further changes wait in order. An entry that has a client id already is sent unchanged. A change
 * that ends with -VS_EDOWN may have been applied, or may still be applied until another change of
 * its lane is answered.
 *
 * Each start of a client adds up to META_HTTP_LANES records to the retry table, some 300 bytes
 * each. They are removed when they have long been unused (meta/names/prune.h).
 *
 * Requests go to the leader: if another replica had to forward a request, the client finds the
 * leader in the background. Each of them also tells its incarnation; meta_client_owner() returns
 * that of the replica that gets the requests now. Registers whose ids have another owner, or an
 * earlier incarnation, are created by both phases.
 *
 * Changes that are in flight at the same time may be applied in any order.
 *
 * Threads: `done` runs on the executor's. The caller bounds how many requests are in flight. */
#ifndef VS_META_CLIENT_HTTP_H
#define VS_META_CLIENT_HTTP_H

#include "common/cluster/member_set.h"
#include "common/http/client.h"
#include "meta/client/client.h"

#define META_HTTP_ORIGINS_MAX 16
#define META_HTTP_HOSTS_MAX                                                                        \
    32 /* all replicas since the client was opened, replaced ones included */
#define META_HTTP_REFRESH_MS 1000
#define META_HTTP_LANES      32

#define META_HTTP_DEADLINE_MS 5000 /* deadline for all requests of a mount */
#define META_HTTP_STALE_MS    1000

struct meta_http_config {
    struct http_client *client; /* not owned; it was started with `exec` */
    struct vs_exec *exec;       /* not owned; it runs callbacks and timers */
    /* addresses such as "http://127.0.0.1:7101"; the client copies them */
    const char *const *origins;
    unsigned origin_count; /* number of addresses, 1 .. META_HTTP_ORIGINS_MAX */
    struct vs_id cluster;  /* uuid of the expected cluster; zero accepts any */
    /* For each field from here on, 0 means the default. */
    unsigned first_ms; /* time for the first answer; default 300, with a single replica 2000 */
    /* time for a request with all repetitions; default vs_timeout_ms(META_HTTP_DEADLINE_MS) */
    unsigned deadline_ms;
    /* time for the first replica to answer when the client opens; default vs_timeout_ms(10000) */
    unsigned open_ms;
    /* Called with the set of replicas when a newer epoch is learned; the first such epoch is 2. It
     * may be called inside meta_http_open(). May be NULL. */
    void (*moved)(void *arg, const struct member_set *set);
    void *arg;
};

/* Open a client, and wait until a replica has answered. -EINVAL: a limit or an address is invalid;
 * -VS_EDOWN: no replica answers; -ESTALE: the replicas belong to another cluster; -VS_ENEWER;
 * -ENOMEM. */
int meta_http_open(struct meta_client **ret, const struct meta_http_config *config);
/* Use this list of replicas, which the caller has from one of them, if it is newer than the one in
 * use. `c` is from meta_http_open(). */
void meta_http_learn(struct meta_client *c, const struct member_set *set);

#endif
