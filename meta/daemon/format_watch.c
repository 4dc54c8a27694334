/* format_watch: polls the other replicas for the formats that they support. */
#include "meta/daemon/format_watch.h"

#include "common/base/decimal.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/base/log.h"
#include "common/http/client.h"
#include "common/http/one_request.h"
#include "common/os/worker.h"
#include "meta/client/wire.h"
#include "meta/model/format.h"
#include "meta/report/http_ask.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* VSTACK_MIN_TIMEOUT does not raise this: the next round tries again, and a stop waits for it. */
#define REQUEST_MS 3000

/* The last response of the member at one position of the member set. */
struct peer_format {
    uint32_t pid;
    uint64_t incarnation;
    unsigned format;
};

struct format_watch {
    struct meta_peers *peers;
    char cluster[VS_ID_TEXT_BYTES];
    struct one_request client;
    struct vs_worker poll;
    /* Only the polling thread uses the fields from here on. */
    struct peer_format known[MEMBER_SET_MAX];
    char body[HTTP_ASK_BODY_BYTES];
};

int format_watch_limit(void)
{
    const char *text = getenv("VSTACK_MAX_FORMAT");
    uint64_t format;

    if (text == NULL || *text == '\0')
        return FORMAT_NEWEST;
    if (vs_decimal(&text, FORMAT_NEWEST, &format) < 0 || *text != '\0' || format < FORMAT_OLDEST)
        return -EINVAL;
    return (int)format;
}

/* Send a GET, or a POST if there is a body. Returns the HTTP status, or a negative code. */
static int request(struct format_watch *w, const struct member *member, const char *path,
                   const struct vs_buf *body)
{
    char name[HTTP_MEMBER_BYTES], why[VS_WHY_BYTES];
    const struct one_question question = { .origin = member->url,
                                           .member = name,
                                           .method = body != NULL ? HTTP_POST : HTTP_GET,
                                           .path = path,
                                           .text = body != NULL ? (const char *)body->data : "",
                                           .timeout_ms = REQUEST_MS,
                                           .text_bytes = body != NULL ? body->len : 0 };

    snprintf(name, sizeof(name), "meta/%u", (unsigned)member->pid);
    return one_request_ask(&w->client, &question, w->body, sizeof(w->body), why);
}

/* Find the format of a version that does not announce it, which is 1 or 2; 0 if it does not
 * respond. The request uses the last addition to format 2 and names no cluster, so it is never
 * executed. A replica that can decode it objects to the cluster (421), any other to the request. */
static unsigned probe_format(struct format_watch *w, const struct member *member)
{
    static const struct vs_id no_cluster;
    struct ns_entry entry = { .kind = NS_E_MEDIA, .session = 1 };
    const struct meta_req change = { .op = META_CHANGE, .entry = &entry };
    struct vs_buf frame = { 0 };
    int status = 0;

    format_mark(&entry, 2);
    if (meta_wire_ask(&change, &no_cluster, &frame) == 0)
        status = request(w, member, REPLICA_HTTP_META_PATH, &frame);
    vs_buf_close(&frame);
    return status == 421 ? 2 : status == 400 ? 1 : 0;
}

/* Read /health of the replica ret->pid. ret->format stays 0 if it announces none. */
static bool read_health(struct format_watch *w, const struct member *member,
                        struct peer_format *ret)
{
    struct vs_json *health;
    const char *cluster;
    uint64_t id, format;
    bool is_expected;

    if (request(w, member, "/health", NULL) != 200 ||
        vs_json_parse(w->body, strlen(w->body), &health) < 0)
        return false;
    cluster = vs_json_get_text(health, "cluster");
    is_expected = cluster != NULL && strcmp(cluster, w->cluster) == 0 &&
                  vs_json_get_u64(health, "id", &id) == 0 && id == ret->pid &&
                  vs_json_get_u64(health, "incarnation", &ret->incarnation) == 0;
    if (vs_json_get_u64(health, "max_format", &format) == 0)
        ret->format = format < FORMAT_NEWEST ? (unsigned)format : FORMAT_NEWEST;
    vs_json_free(health);
    return is_expected;
}

/* Return the newest format that both the member and this version support; 0 if it is unknown. */
static unsigned member_format(struct format_watch *w, const struct member *member,
                              struct peer_format *known)
{
    struct peer_format now = { .pid = member->pid };

    if (!read_health(w, member, &now))
        now.format = 0;
    else if (now.format == 0) /* The replica counts each probe as a refused request. */
        now.format = known->pid == now.pid && known->incarnation == now.incarnation
                         ? known->format
                         : probe_format(w, member);
    if (now.format == 0)
        return 0;
    if (now.format < w->peers->max_format && (known->pid != now.pid || known->format != now.format))
        vs_info("replica %u: supports only cluster format %u -> format %u is not used until it is "
                "upgraded to V-Stack %s or later",
                (unsigned)now.pid, now.format, now.format + 1, format_version(now.format + 1));
    *known = now;
    return now.format;
}

static void poll_members(struct vs_worker *p)
{
    struct format_watch *w = vs_container_of(p, struct format_watch, poll);
    struct meta_peers *peers = w->peers;
    unsigned current = meta_replica_format(peers->replica), common = peers->max_format;
    struct member_set set;

    if (current >= common || !meta_peers_members(peers, &set))
        return;
    for (unsigned i = 0; i < set.count; i++) {
        unsigned format = set.member[i].pid == peers->id
                              ? common
                              : member_format(w, &set.member[i], &w->known[i]);

        common = format < common ? format : common;
    }
    if (common <= current)
        return;
    meta_replica_raise_format(peers->replica, common);
    vs_info("replica %u: all replicas support cluster format %u -> it is used from now on",
            peers->id, common);
}

int format_watch_start(struct format_watch **ret, struct meta_peers *peers,
                       const struct vs_id *cluster)
{
    struct format_watch *w;
    int r;

    *ret = NULL;
    if (peers->replica == NULL || meta_replica_format(peers->replica) >= peers->max_format)
        return 0;
    w = calloc(1, sizeof(*w));
    if (w == NULL)
        return -ENOMEM;
    w->peers = peers;
    vs_id_to_text(cluster, w->cluster);
    r = one_request_open(&w->client);
    if (r < 0) {
        format_watch_stop(w);
        return r;
    }
    vs_worker_start(&w->poll, "vs-format", 0, FORMAT_WATCH_POLL_MS * VS_NS_PER_MS, poll_members);
    *ret = w;
    return 0;
}

void format_watch_stop(struct format_watch *w)
{
    if (w == NULL)
        return;
    one_request_cancel(&w->client);
    vs_worker_stop(&w->poll);
    one_request_close(&w->client);
    free(w);
}
