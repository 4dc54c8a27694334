/* maintenance_watch: compares the start of each node with the time of the announcement. */
#include "meta/daemon/maintenance_watch.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/worker.h"
#include "meta/daemon/care.h"
#include "meta/daemon/nodes.h"
#include "meta/daemon/server.h"
#include <string.h>

#define TURN_NS VS_NS_PER_S

struct maintenance_watch {
    struct meta_server *m;
    struct vs_worker turn;
    pthread_mutex_t lock;
    struct maintenance now; /* under `lock`; only the thread changes it */
};

/* Say whether each node of the machine is up, and its process is younger than the announcement. */
static bool is_back(struct maintenance_watch *w, const struct maintenance *m)
{
    VS_AUTO_FREE struct meta_nodes_row *rows = malloc(META_NODES_ROWS_MAX * sizeof(*rows));
    unsigned count = rows != NULL ? meta_nodes_list(w->m->nodes, rows, META_NODES_ROWS_MAX) : 0;
    unsigned covered = 0, back = 0;

    for (unsigned i = 0; i < count; i++) {
        const struct meta_nodes_row *row = &rows[i];

        if (!maintenance_covers(m, row->node.name) || row->now.state == HEALTH_GONE)
            continue;
        covered++;
        back += row->started_ms > m->since_ms &&
                (row->now.state == HEALTH_UP || row->now.state == HEALTH_DRAINING);
    }
    return covered > 0 && back == covered;
}

static void turn(struct vs_worker *p)
{
    struct maintenance_watch *w = vs_container_of(p, struct maintenance_watch, turn);
    int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    struct maintenance m, stored;

    if (maintenance_read(w->m->meta, true, &m) < 0)
        m = w->now;
    if (maintenance_minutes_left(&m, now_s) == 0)
        m = (struct maintenance){ .until_s = 0 };
    if (strcmp(m.name, w->now.name) != 0 && m.name[0] != '\0')
        vs_info("maintenance of %s: announced -> its fragments are not rebuilt", m.name);
    else if (strcmp(m.name, w->now.name) != 0)
        vs_info("maintenance of %s: finished", w->now.name);
    meta_care_set_maintenance(w->m->care, &m);
    pthread_mutex_lock(&w->lock);
    w->now = m;
    pthread_mutex_unlock(&w->lock);
    /* What was read may be stale, and the next machine may have been announced since. */
    if (m.name[0] != '\0' && is_back(w, &m) && maintenance_read(w->m->meta, false, &stored) == 0 &&
        stored.since_ms == m.since_ms && strcmp(stored.name, m.name) == 0)
        (void)maintenance_write(w->m->meta, NULL, 0);
}

int maintenance_watch_start(struct maintenance_watch **ret, struct meta_server *m)
{
    struct maintenance_watch *w = calloc(1, sizeof(*w));

    if (w == NULL)
        return -ENOMEM;
    w->m = m;
    pthread_mutex_init(&w->lock, NULL);
    *ret = w;
    vs_worker_start(&w->turn, "vs-maintenance", 0, TURN_NS, turn);
    return 0;
}

void maintenance_watch_stop(struct maintenance_watch *w)
{
    if (w == NULL)
        return;
    vs_worker_stop(&w->turn);
    pthread_mutex_destroy(&w->lock);
    free(w);
}

bool maintenance_watch_get(struct maintenance_watch *w, struct maintenance *ret)
{
    if (w == NULL)
        return false;
    VS_LOCK_SCOPE(&w->lock);
    *ret = w->now;
    return ret->name[0] != '\0';
}
