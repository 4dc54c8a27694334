/* metas: registers a storage node with the metadata replicas and sends them heartbeats.
 *
 * Happy path: one thread sends each replica the messages that are due; the answer decides when the
 * next message is due. Failure modes: a message that fails is sent again later. */
#include "node/daemon/metas.h"

#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/base/log.h"
#include "common/base/rand.h"
#include "common/base/version.h"
#include "common/cluster/json.h"
#include "common/cluster/member_file.h"
#include "common/http/client.h"
#include "common/http/identity.h"
#include "common/os/thread.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ANSWER_BYTES   4096
#define CONNECT_MS     900
#define SENTENCE_BYTES 300

const struct node_metas_times node_metas_default_times = {
    .beat_ms = 1000,
    .beat_timeout_ms = 1000,
    .backoff_ms = 250,
    .register_timeout_ms = 6000, /* long, because the replicas have to agree */
};

/* What the node knows of one replica of the metadata. */
struct replica {
    struct node_metas *n;
    char url[NODE_METAS_URL_BYTES];
    struct http_host *host;
    struct http_request req;
    char *sent;
    char path[NODE_NAME_BYTES_MAX + 32];
    char answer[ANSWER_BYTES];
    /* under n->lock */
    bool is_member; /* It counts as a replica, so it gets registrations and heartbeats. */
    bool in_flight, registered;
    int64_t began_ns, due_ns;
    unsigned failures; /* failed registrations in a row */
    uint32_t boot;     /* start number of the node, from the answer to the registration */
    uint64_t seq;
    /* the last warning that was logged; "" if the replica has answered since */
    char last_warning[SENTENCE_BYTES];
};

struct node_metas {
    struct node *node; /* owned by the caller */
    char own_url[NODE_METAS_URL_BYTES];
    struct node_metas_times times;
    int64_t started_ns;
    struct http_client *client;
    pthread_t thread;
    bool threaded;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    /* under lock */
    bool stopping;
    /* The command line names replicas on other machines, or they have certificates. */
    bool beyond_loopback;
    /* epoch of the list of replicas in use; 1 if no replica has sent one yet */
    uint64_t epoch;
    /* a newer list that the thread has yet to apply; count 0 if there is none */
    struct member_set newer_list;
    struct vs_rand rand;
    unsigned count;
    struct replica replicas[NODE_METAS_REPLICAS_MAX];
};

/* Guards node->metas, because the server runs before the start and after the stop. It is taken
 * before n->lock. */
static pthread_mutex_t attach_lock = PTHREAD_MUTEX_INITIALIZER;

/* ---- addresses of replicas ---- */

static bool is_loopback(const char *url)
{
    const char *host = http_origin_host(url);

    return strncmp(host, "127.", 4) == 0 || strncmp(host, "[::1]:", 6) == 0 ||
           strncmp(host, "localhost:", 10) == 0;
}

int node_metas_parse(const char *text, bool beyond_loopback,
                     char urls[NODE_METAS_MAX][NODE_METAS_URL_BYTES], char why[VS_WHY_BYTES])
{
    unsigned count = 0;

    for (const char *p = text; *p != '\0';) {
        size_t len = strcspn(p, ",");
        char *url = urls[count];

        if (count == NODE_METAS_MAX) {
            vs_why_printf(why, "--metas names more than %d replicas", NODE_METAS_MAX);
            return -EINVAL;
        }
        if (len >= NODE_METAS_URL_BYTES)
            len = 0;
        snprintf(url, NODE_METAS_URL_BYTES, "%.*s", (int)len, p);
        if (cluster_url_port(url) == 0) {
            vs_why_printf(
                why,
                "--metas is URL,URL,... with addresses like http://127.0.0.1:7101; '%.60s' is "
                "not",
                text);
            return -EINVAL;
        }
        if (!beyond_loopback && !is_loopback(url)) {
            vs_why_printf(
                why,
                "--metas %.100s is on another machine, and nothing is encrypted; give this "
                "node certificates (--tls DIR), or, if the network is yours alone, add "
                "--insecure-lan",
                url);
            return -EINVAL;
        }
        count++;
        p += strcspn(p, ",");
        p += *p == ',';
    }
    return (int)count;
}

int node_metas_own_url(const char *listen, unsigned port, char url[NODE_METAS_URL_BYTES])
{
    const char *colon = strrchr(listen, ':');
    int len = colon != NULL ? (int)(colon - listen) : 0;

    if (len == 0 || strncmp(listen, "0.0.0.0:", 8) == 0 || strncmp(listen, "[::]:", 5) == 0)
        return -EINVAL;
    return snprintf(url, NODE_METAS_URL_BYTES, "http%s://%.*s:%u",
                    http_identity() != NULL ? "s" : "", len, listen, port) < NODE_METAS_URL_BYTES
               ? 0
               : -EINVAL;
}

/* ---- messages to replicas ---- */

/* Return the next message as text, or NULL if there is no memory. */
static char *next_message(const struct replica *w)
{
    const struct node *node = w->n->node;
    struct store_health h;
    struct vs_json *j = node_report_new(node, &h);
    char *text;

    if (w->registered) {
        vs_json_set_u64(j, "boot", w->boot);
        vs_json_set_u64(j, "seq", w->seq);
    } else {
        vs_json_set_id(j, "cluster", &node->cluster);
        vs_json_set_text(j, "id", node->name);
        vs_json_set_text(j, "url", w->n->own_url);
        vs_json_set_u64(
            j, "uptime_ms",
            (uint64_t)((vs_now_ns(&vs_clock_system) - w->n->started_ns) / VS_NS_PER_MS));
        vs_json_set_text(j, "domain", node->domain[0] != '\0' ? node->domain : node->name);
    }
    text = vs_json_print(j, false);
    vs_json_free(j);
    return text;
}

/* Log a problem once for as long as it stays the same. "" means that the replica answers again. The
 * caller holds n->lock. */
static void log_change_locked(struct replica *w, const char *sentence)
{
    const char *name = w->n->node->name;

    if (strcmp(w->last_warning, sentence) == 0)
        return;
    if (sentence[0] == '\0')
        vs_info("node %s: metadata at %s: reachable", name, w->url);
    else
        vs_warn("node %s: metadata at %s: %s -> retrying; the node keeps serving", name, w->url,
                sentence);
    snprintf(w->last_warning, sizeof(w->last_warning), "%s", sentence);
}

/* ---- answers of replicas ---- */

/* After a failed registration, wait longer before the next one, with a random part, so that not all
 * nodes come at once. The caller holds n->lock. */
static void back_off_locked(struct replica *w, int64_t now_ns)
{
    unsigned shift = w->failures < 4 ? w->failures : 4;
    uint64_t ms = (uint64_t)w->n->times.backoff_ms << shift;

    w->registered = false;
    w->failures++;
    w->due_ns = now_ns + (int64_t)(ms / 2 + vs_rand_below(&w->n->rand, ms / 2 + 1)) * VS_NS_PER_MS;
}

static void log_failure_locked(struct replica *w)
{
    const char *what = vs_err_text(w->req.status), *error;
    struct vs_json *j = NULL;

    if (w->req.status == 0) {
        error = vs_json_parse(w->req.error, strlen(w->req.error), &j) == 0
                    ? vs_json_get_text(j, "error")
                    : NULL;
        what = error != NULL ? error : "the server there is not a metadata replica";
    }
    log_change_locked(w, what);
    vs_json_free(j);
}

/* Keep the list of replicas, which every successful answer contains, if it is newer. The caller
 * holds n->lock. */
static void keep_newer_list_locked(struct replica *w)
{
    struct node_metas *n = w->n;
    struct vs_json *j = NULL;
    struct member_set set;

    if (vs_json_parse(w->answer, w->req.body_bytes, &j) == 0 &&
        member_set_from_json(j, &set) == 0 && set.epoch > n->epoch)
        n->newer_list = set;
    vs_json_free(j);
}

static void registration_answered_locked(struct replica *w, int64_t now_ns)
{
    struct vs_json *j = NULL;
    uint64_t boot, number;

    if (vs_json_parse(w->answer, w->req.body_bytes, &j) == 0 &&
        vs_json_get_u64(j, "boot", &boot) == 0 && boot <= UINT32_MAX) {
        w->registered = true;
        w->failures = 0;
        w->boot = (uint32_t)boot;
        if (vs_json_get_u64(j, "node", &number) == 0 && number <= UINT32_MAX)
            atomic_store(&w->n->node->number, (uint32_t)number);
        w->seq = 0;
        w->due_ns = now_ns;
        log_change_locked(w, "");
    } else {
        log_change_locked(w, "the server there is not a metadata replica");
        back_off_locked(w, now_ns);
    }
    vs_json_free(j);
}

static void heartbeat_answered_locked(struct replica *w, int64_t now_ns)
{
    unsigned status = w->req.http_status;

    w->due_ns = w->began_ns + w->n->times.beat_ms * VS_NS_PER_MS;
    if (w->req.status < 0 || status == 503) {
        log_failure_locked(w);
    } else if (status == 200) {
        log_change_locked(w, "");
    } else if (status == 404) {
        /* The replica does not know this node: one of the two has restarted. */
        w->registered = false;
        w->failures = 0;
        w->due_ns = now_ns;
    } else {
        log_failure_locked(w);
        back_off_locked(w, now_ns);
    }
}

static void replica_answered(struct http_request *r)
{
    struct replica *w = vs_container_of(r, struct replica, req);
    struct node_metas *n = w->n;
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    VS_LOCK_SCOPE(&n->lock);

    w->in_flight = false;
    free(w->sent);
    w->sent = NULL;
    if (r->status == 0 && r->http_status == 200)
        keep_newer_list_locked(w);
    if (w->registered) {
        heartbeat_answered_locked(w, now_ns);
    } else if (r->status == 0 && r->http_status == 200) {
        registration_answered_locked(w, now_ns);
    } else {
        log_failure_locked(w);
        back_off_locked(w, now_ns);
    }
    pthread_cond_signal(&n->wake);
}

/* ---- sending ---- */

/* Make the message that is due. Returns false if there is no memory; then it is due again later.
 * The caller holds n->lock. */
static bool prepare_message_locked(struct replica *w, int64_t now_ns)
{
    bool is_heartbeat = w->registered;

    w->seq++;
    w->sent = next_message(w);
    if (w->sent == NULL) {
        w->due_ns = now_ns + w->n->times.beat_ms * VS_NS_PER_MS;
        return false;
    }
    if (is_heartbeat)
        snprintf(w->path, sizeof(w->path), "/nodes/%s/heartbeat", w->n->node->name);
    else
        snprintf(w->path, sizeof(w->path), "/nodes/register");
    w->began_ns = now_ns;
    w->in_flight = true;
    w->req = (struct http_request){
        .method = HTTP_POST,
        .path = w->path,
        .send = w->sent,
        .send_bytes = strlen(w->sent),
        .body = w->answer,
        .body_cap = sizeof(w->answer),
        .timeout_ms = is_heartbeat ? w->n->times.beat_timeout_ms : w->n->times.register_timeout_ms,
        .done = replica_answered,
    };
    return true;
}

/* ---- the list of replicas ---- */

/* Return the entry of the replica at `url`; if there is none, make it. NULL means that there are
 * too many, or no memory. The caller holds n->lock, or the thread has not started yet. */
static struct replica *replica_open_locked(struct node_metas *n, const char *url)
{
    struct replica *w = &n->replicas[n->count];
    const struct http_host_config config = {
        .origin = url,
        .member = "meta",
        .connections_max = 1,
        /* The next message may come while the callback of the last one still runs. */
        .queue_max = 2,
        .connect_timeout_ms = CONNECT_MS,
    };

    for (unsigned i = 0; i < n->count; i++)
        if (strcmp(n->replicas[i].url, url) == 0)
            return &n->replicas[i];
    if (n->count == NODE_METAS_REPLICAS_MAX || http_host_open(&w->host, n->client, &config) < 0)
        return NULL;
    w->n = n;
    snprintf(w->url, sizeof(w->url), "%s", url);
    n->count++;
    return w;
}

/* Count the server as a replica, and register with it next if it was none before. The caller holds
 * n->lock. */
static void replica_list_locked(struct replica *w)
{
    if (w->is_member)
        return;
    w->is_member = true;
    w->registered = false;
    w->due_ns = 0;
}

static void apply_list_locked(struct node_metas *n, const struct member_set *set)
{
    bool now[NODE_METAS_REPLICAS_MAX] = { false }, all = true;

    for (unsigned i = 0; i < set->count; i++) {
        const char *url = set->member[i].url;
        struct replica *w = url[0] == '\0' || (!n->beyond_loopback && !is_loopback(url))
                                ? NULL
                                : replica_open_locked(n, url);

        all = all && w != NULL;
        if (w == NULL)
            continue;
        now[w - n->replicas] = true;
        replica_list_locked(w);
    }
    for (unsigned i = 0; all && i < n->count; i++)
        n->replicas[i].is_member = now[i];
}

/* Apply and save a newer list of replicas. Runs on the thread of this module, which may wait for
 * the disk. */
static void apply_newer_list(struct node_metas *n)
{
    struct member_set set;
    int r;

    pthread_mutex_lock(&n->lock);
    set = n->newer_list;
    n->newer_list.count = 0;
    if (set.epoch > n->epoch) {
        n->epoch = set.epoch;
        apply_list_locked(n, &set);
    } else {
        set.count = 0;
    }
    pthread_mutex_unlock(&n->lock);
    if (set.count == 0)
        return;
    r = member_file_save(node_dir(n->node), &set);
    vs_info("node %s: registers with the metadata replicas of epoch %llu from now on",
            n->node->name, (unsigned long long)set.epoch);
    if (r < 0)
        vs_warn("node %s: cannot write %s/" MEMBER_FILE_NAME
                ": %s -> the next start will know only the replicas that --metas names",
                n->node->name, n->node->data, vs_err_text(r));
}

static bool offer(struct node_metas *n, const struct member_set *set)
{
    VS_LOCK_SCOPE(&n->lock);

    for (unsigned i = 0; i < n->count; i++)
        if (n->replicas[i].is_member && n->replicas[i].last_warning[0] == '\0')
            return false;
    if (set->epoch <= n->epoch)
        return false;
    n->newer_list = *set;
    pthread_cond_signal(&n->wake);
    return true;
}

bool node_metas_offer(struct node *node, const struct member_set *set)
{
    VS_LOCK_SCOPE(&attach_lock);

    return node->metas != NULL && offer(node->metas, set);
}

static void *metas_thread(void *arg)
{
    struct node_metas *n = arg;

    pthread_mutex_lock(&n->lock);
    while (!n->stopping) {
        int64_t now_ns = vs_now_ns(&vs_clock_system), due_ns = now_ns + VS_NS_PER_S;
        struct replica *send[NODE_METAS_REPLICAS_MAX];
        unsigned count = 0;

        if (n->newer_list.count > 0) {
            pthread_mutex_unlock(&n->lock);
            apply_newer_list(n);
            pthread_mutex_lock(&n->lock);
            continue;
        }
        for (unsigned i = 0; i < n->count; i++) {
            struct replica *w = &n->replicas[i];

            if (!w->is_member)
                continue;
            if (!w->in_flight && w->due_ns <= now_ns && prepare_message_locked(w, now_ns))
                send[count++] = w;
            if (!w->in_flight && w->due_ns < due_ns)
                due_ns = w->due_ns;
        }
        if (count > 0) {
            pthread_mutex_unlock(&n->lock);
            for (unsigned i = 0; i < count; i++)
                http_client_submit(send[i]->host, &send[i]->req);
            pthread_mutex_lock(&n->lock);
            continue; /* Answers may have arrived already. */
        }
        vs_cond_wait_until(&n->wake, &n->lock, due_ns);
    }
    pthread_mutex_unlock(&n->lock);
    return NULL;
}

/* ---- start and stop ---- */

static void attach(struct node *node, struct node_metas *n)
{
    VS_LOCK_SCOPE(&attach_lock);

    node->metas = n;
}

/* Begin with the replicas that the command line and metas.json name, until one of them answers with
 * the current list. */
static int replicas_open(struct node_metas *n, char urls[NODE_METAS_MAX][NODE_METAS_URL_BYTES],
                         unsigned count)
{
    struct member_set kept = { .count = 0 };
    int r = http_client_start(&n->client, NULL);

    for (unsigned i = 0; r == 0 && i < count; i++) {
        struct replica *w = replica_open_locked(n, urls[i]);

        n->beyond_loopback = n->beyond_loopback || !is_loopback(urls[i]);
        if (w == NULL)
            r = -EINVAL;
        else
            replica_list_locked(w);
    }
    n->epoch = 1; /* The saved epoch is not used, because restored metadata may have a lower one. */
    if (r == 0 && member_file_load(node_dir(n->node), &kept) == 0) {
        apply_list_locked(n, &kept);
        for (unsigned i = 0; i < n->count; i++)
            n->replicas[i].is_member = true;
    }
    return r;
}

int node_metas_start(struct node_metas **ret, struct node *node,
                     char urls[NODE_METAS_MAX][NODE_METAS_URL_BYTES], unsigned count,
                     const char *own_url, const struct node_metas_times *times)
{
    struct node_metas *n = calloc(1, sizeof(*n));
    uint64_t seed;
    int r;

    if (n == NULL)
        return -ENOMEM;
    n->node = node;
    n->times = *times;
    n->started_ns = vs_now_ns(&vs_clock_system);
    n->beyond_loopback = http_identity() != NULL;
    snprintf(n->own_url, sizeof(n->own_url), "%s", own_url);
    vs_rand_system(&seed, sizeof(seed));
    vs_rand_init(&n->rand, seed);
    pthread_mutex_init(&n->lock, NULL);
    vs_cond_init(&n->wake);
    r = replicas_open(n, urls, count);
    if (r == 0)
        r = vs_thread_start(&n->thread, metas_thread, n);
    n->threaded = r == 0;
    if (r < 0) {
        node_metas_stop(n);
        return r;
    }
    attach(node, n);
    *ret = n;
    return 0;
}

void node_metas_stop(struct node_metas *n)
{
    if (n == NULL)
        return;
    attach(n->node, NULL);
    pthread_mutex_lock(&n->lock);
    n->stopping = true;
    pthread_cond_signal(&n->wake);
    pthread_mutex_unlock(&n->lock);
    if (n->threaded)
        pthread_join(n->thread, NULL);
    http_client_stop(n->client); /* Requests in flight are answered as cancelled. */
    pthread_cond_destroy(&n->wake);
    pthread_mutex_destroy(&n->lock);
    free(n);
}
