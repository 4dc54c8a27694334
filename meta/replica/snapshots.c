/* snapshots: sends snapshots of the namespace to other replicas, and fetches theirs. Fetching has
 * its own thread, so that this replica can send its own snapshots meanwhile. */
#include "meta/replica/snapshots.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/exec.h"
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

struct snapshots {
    struct snapshots_config config;
    struct vs_exec *fetcher;
    struct vs_job install, told;
    uint32_t from;
    uint64_t installed; /* slot to report with config.installed */
    _Atomic int is_stopping;

    pthread_mutex_t lock;
    bool is_quit; /* under `lock` */
};

/* ---- sending snapshots ---- */

static void give_piece(struct snapshots *s, uint32_t from, struct snapshot_msg *m,
                       struct vs_buf *bytes)
{
    int r = meta_snapshots_read(s->config.dumps, from, m, bytes);

    if (r == 0)
        return;
    *m = (struct snapshot_msg){ .kind = SNAPSHOT_MSG_NO,
                                .reason = r == -EAGAIN   ? SNAPSHOT_MSG_BUSY
                                          : r == -ESTALE ? SNAPSHOT_MSG_GONE
                                                         : SNAPSHOT_MSG_FAILED };
    if (m->reason == SNAPSHOT_MSG_FAILED &&
        r != -ENOENT) /* There is no namespace yet, which is no fault of the disk. */
        vs_warn("metadata: a snapshot for another replica cannot be read: %s -> that replica will "
                "retry; check the disk",
                vs_err_text(r));
}

static void give_job(struct vs_job *job)
{
    struct meta_replica_frame *f = vs_container_of(job, struct meta_replica_frame, job);
    struct snapshots *s = f->state;
    struct paxos_head head,
        own = { .cluster = s->config.cluster, .pid = s->config.pid, .inc = s->config.inc };
    struct vs_buf bytes = { 0 };
    struct snapshot_msg m;
    int r = snapshot_msg_decode(f->bytes, f->len, &head, &m);

    if (r == 0 && (head.pid != f->from || m.kind != SNAPSHOT_MSG_ASK))
        r = -VS_ECORRUPT;
    if (r == 0 && vs_id_cmp(&head.cluster, &s->config.cluster) != 0)
        r = -ESTALE;
    if (r == 0) {
        give_piece(s, f->from, &m, &bytes);
        r = snapshot_msg_encode(&own, &m, &f->answer);
    }
    vs_buf_close(&bytes);
    f->status = r;
    f->done(f); /* After this call `f` may be freed memory. */
}

void snapshots_receive(struct snapshots *s, struct meta_replica_frame *f)
{
    f->state = s;
    f->job.fn = give_job;
    vs_exec_submit(s->config.readers, &f->job);
}

/* ---- fetching a snapshot ---- */

static void told_job(struct vs_job *job)
{
    struct snapshots *s = vs_container_of(job, struct snapshots, told);

    s->config.installed(s->config.arg, s->installed);
}

static void install_job(struct vs_job *job)
{
    struct snapshots *s = vs_container_of(job, struct snapshots, install);
    int r = snapshot_fetch(&s->config, s->from, &s->is_stopping, &s->installed);

    if (r == 0)
        r = ns_store_keep(s->config.store);
    if (r == 0) {
        vs_info("metadata: this replica lacks journal entries that the others have deleted -> "
                "restarting from replica %u's snapshot of slot %llu",
                s->from, (unsigned long long)s->installed);
        if (!s->is_stopping)
            told_job(&s->told);
        return;
    }
    s->installed = 0;
    if (r != -ECANCELED && r != -EALREADY)
        vs_warn("metadata: no snapshot of replica %u: %s -> retrying", s->from, vs_err_text(r));
    /* The failure is reported after a pause, because the journal asks for a snapshot again at
     * once. */
    pthread_mutex_lock(&s->lock);
    if (!s->is_quit)
        vs_exec_after(s->fetcher, &s->told, SNAPSHOT_AGAIN_NS);
    pthread_mutex_unlock(&s->lock);
}

void snapshots_install(struct snapshots *s, uint32_t from)
{
    pthread_mutex_lock(&s->lock);
    if (!s->is_quit) {
        s->from = from;
        vs_exec_submit(s->fetcher, &s->install);
    }
    pthread_mutex_unlock(&s->lock);
}

/* ---- start and stop ---- */

int snapshots_new(struct snapshots **ret, const struct snapshots_config *config)
{
    struct snapshots *s = calloc(1, sizeof(*s));
    int r;

    if (s == NULL)
        return -ENOMEM;
    s->config = *config;
    pthread_mutex_init(&s->lock, NULL); /* This cannot fail on Linux. */
    s->install.fn = install_job;
    s->told.fn = told_job;
    r = vs_exec_start(&s->fetcher, "vs-snapshot", 1);
    if (r < 0) {
        snapshots_free(s);
        return r;
    }
    *ret = s;
    return 0;
}

void snapshots_quit(struct snapshots *s)
{
    struct vs_exec *fetcher;

    if (s == NULL)
        return;
    s->is_stopping = true;
    pthread_mutex_lock(&s->lock);
    s->is_quit = true;
    fetcher = s->fetcher;
    s->fetcher = NULL;
    pthread_mutex_unlock(&s->lock);
    vs_exec_stop(fetcher);
}

void snapshots_free(struct snapshots *s)
{
    if (s == NULL)
        return;
    snapshots_quit(s);
    pthread_mutex_destroy(&s->lock);
    free(s);
}
