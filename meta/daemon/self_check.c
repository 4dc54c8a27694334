/* self_check: a periodic write check on a thread of its own, and one question at the first start.
 */
#include "meta/daemon/self_check.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/min_timeout.h"
#include "common/os/worker.h"
#include "common/os/write_check.h"
#include "meta/report/http_ask.h"
#include "meta/report/metas_ask.h"
#include <fcntl.h>
#include <stdlib.h>

#define EMPTIED_FILE "emptied"

struct self_check {
    const char *dir;
    bool is_emptied;
    struct vs_worker turn;
    _Atomic int64_t began_ns; /* of the check that is running; 0 between two checks */
    _Atomic int error;        /* of the last check */
    /* A report was requested since the last check. Otherwise an idle disk gets no flush. */
    _Atomic bool is_watched;
};

static void check_disk(struct vs_worker *p)
{
    struct self_check *c = vs_container_of(p, struct self_check, turn);
    /* Only a flush can show that an I/O error has ended. */
    bool flushes = atomic_exchange(&c->is_watched, false) || c->error < 0;

    c->began_ns = vs_now_ns(&vs_clock_system);
    c->error = write_check(c->dir, flushes ? "acceptor/CURRENT" : NULL);
    c->began_ns = 0;
}

/* Say whether the replica with this health report has ever had a response from `m`. */
static bool has_heard_from(const struct vs_json *health, const struct meta_server *m)
{
    const char *cluster = vs_json_get_text(health, "cluster");
    const struct vs_json *peer = vs_json_first(vs_json_get(health, "peers"));
    struct vs_id whose;
    uint64_t id, ms;

    if (cluster == NULL || vs_id_from_text(cluster, &whose) < 0 ||
        vs_id_cmp(&whose, &m->meta->cluster) != 0)
        return false;
    for (; peer != NULL; peer = vs_json_next(peer))
        if (vs_json_get_u64(peer, "id", &id) == 0 && id == m->id)
            return vs_json_get_u64(peer, "heard_ms_ago", &ms) == 0;
    return false;
}

static bool has_existed_before(const struct meta_server *m, const struct meta_options *o)
{
    VS_AUTO_FREE struct http_ask *asks = calloc(o->peer_count, sizeof(*asks));
    struct http_client *client;
    bool has_existed = false;

    if (asks == NULL || http_client_start(&client, NULL) < 0)
        return false;
    for (unsigned i = 0; i < o->peer_count; i++) {
        asks[i].origin = o->peer[i].url;
        asks[i].path = "/health";
        asks[i].timeout_ms = METAS_ASK_MS;
    }
    http_ask_all(client, asks, o->peer_count);
    for (unsigned i = 0; i < o->peer_count; i++) {
        has_existed = has_existed || has_heard_from(asks[i].json, m);
        vs_json_free(asks[i].json);
    }
    http_client_stop(client);
    return has_existed;
}

static bool check_emptied(const struct meta_server *m, const struct meta_options *o)
{
    bool is_first_start = o->is_new && o->peer_count > 0 && m->meta->inc == 1;
    VS_AUTO_FD int fd = -1;

    if (!is_first_start || !has_existed_before(m, o))
        return faccessat(m->dir.fd, EMPTIED_FILE, F_OK, 0) == 0;
    fd = openat(m->dir.fd, EMPTIED_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || fsync(fd) < 0)
        vs_warn("replica %u: cannot create %s/" EMPTIED_FILE ": %s", m->id, m->data,
                vs_err_text(-errno));
    return true;
}

int self_check_start(struct self_check **ret, struct meta_server *m, const struct meta_options *o)
{
    VS_AUTO_FREE struct self_check *c = calloc(1, sizeof(*c));

    if (c == NULL)
        return -ENOMEM;
    c->dir = m->dir.path;
    c->is_emptied = check_emptied(m, o);
    if (c->is_emptied)
        vs_error("replica %u: it was started with --new on an emptied directory, and has lost its "
                 "votes -> replace it; see vstackfs status",
                 m->id);
    vs_worker_start(&c->turn, "vs-meta-check", VS_NS_PER_S, VS_NS_PER_S, check_disk);
    *ret = vs_take(&c);
    return 0;
}

void self_check_stop(struct self_check *c)
{
    if (c == NULL)
        return;
    vs_worker_stop(&c->turn);
    free(c);
}

void self_check_report(struct self_check *c, struct vs_json *health)
{
    const int64_t now_ns = vs_now_ns(&vs_clock_system), began_ns = c->began_ns;
    const int error = c->error;

    c->is_watched = true;
    if (began_ns != 0 && now_ns - began_ns > vs_timeout_ns(SELF_CHECK_HUNG_MS * VS_NS_PER_MS))
        vs_json_set_text(health, "disk", "hung");
    else if (error < 0)
        vs_json_set_text(health, "disk", error == -EROFS ? "read-only" : "failed");
    if (c->is_emptied)
        vs_json_set_bool(health, "emptied", true);
}
