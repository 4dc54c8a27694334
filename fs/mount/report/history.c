/* history: a ring of samples, filled by a thread of its own. */
#include "fs/mount/report/history.h"
#include "common/base/cleanup.h"
#include "common/os/worker.h"
#include "fs/mount/read/read_ahead.h"
#include "fs/mount/start/metas.h"
#include "meta/repair/heal.h"
#include "sched/fetch/reader.h"

struct sample {
    int64_t at_ms;
    uint64_t read_bytes, written_bytes, stalls;
    bool has_repair;
    uint64_t to_repair, repaired;
    unsigned nodes;
    uint32_t *latency_us; /* owned; for so many entries of the store set; 0: unknown */
};

static struct {
    struct vsfs *fs;
    struct vs_worker timer;
    pthread_mutex_t lock; /* guards the rest */
    uint64_t count;       /* samples since the start */
    struct sample ring[HISTORY_SAMPLES];
} history = { .lock = PTHREAD_MUTEX_INITIALIZER };

static void sample_repair(struct vsfs *fs, struct sample *s)
{
    struct meta_replica_status replicas[CLUSTER_METAS_MAX];
    struct repair_report r = metas_ask_repair(replicas, data_metas_ask(fs, replicas));

    if (fs->heal != NULL)
        heal_get_report(fs->heal, &r);
    s->has_repair = r.is_known;
    s->to_repair = r.due + r.waiting;
    s->repaired = r.healed;
}

static void sample_take(struct vsfs *fs, struct sample *s)
{
    struct read_ahead_stats ahead;
    struct chunk_reader_stats reader;

    read_ahead_get_stats(fs->ahead, &ahead);
    chunk_reader_get_stats(fs->reader, &reader);
    *s = (struct sample){ .at_ms = vs_real_ns(fs->clock) / VS_NS_PER_MS,
                          .read_bytes = reader.bytes_delivered,
                          .written_bytes = atomic_load(&fs->written_bytes),
                          .stalls = ahead.stalls,
                          .nodes = fs->stores.count };
    s->latency_us = calloc(s->nodes + 1, sizeof(*s->latency_us));
    if (s->latency_us == NULL)
        s->nodes = 0;
    for (unsigned i = 0; i < s->nodes; i++) {
        struct store_health h;
        struct node_view v;

        store_set_health(&fs->stores, i, &h);
        if (!store_health_is_readable(&h) || store_set_is_removed(&fs->stores, i))
            continue;
        store_set_look(&fs->stores, i, 0, false, &v);
        if (v.latency_ms == 0) /* no small reads yet */
            store_set_look(&fs->stores, i, FRAG_BYTES_MAX, false, &v);
        s->latency_us[i] = (uint32_t)(v.latency_ms * 1000);
    }
    sample_repair(fs, s);
}

void history_record(struct vsfs *fs)
{
    struct sample s;

    sample_take(fs, &s);
    VS_LOCK_SCOPE(&history.lock);
    free(history.ring[history.count % HISTORY_SAMPLES].latency_us);
    history.ring[history.count++ % HISTORY_SAMPLES] = s;
}

static void history_tick(struct vs_worker *timer)
{
    (void)timer;
    history_record(history.fs);
}

int history_start(struct vsfs *fs)
{
    history.fs = fs;
    vs_worker_start(&history.timer, "vs-history", 0, HISTORY_PERIOD_S * VS_NS_PER_S, history_tick);
    vs_worker_keep_pace(&history.timer);
    return 0;
}

void history_stop(void)
{
    vs_worker_stop(&history.timer);
}

static struct vs_json *sample_json(struct vsfs *fs, const struct sample *s)
{
    struct vs_json *j = vs_json_object(), *latency = vs_json_object();

    vs_json_set_u64(j, "at_ms", (uint64_t)s->at_ms);
    vs_json_set_u64(j, "read_bytes", s->read_bytes);
    vs_json_set_u64(j, "written_bytes", s->written_bytes);
    vs_json_set_u64(j, "stalls", s->stalls);
    if (s->has_repair) {
        vs_json_set_u64(j, "chunks_to_repair", s->to_repair);
        vs_json_set_u64(j, "chunks_repaired", s->repaired);
    }
    for (unsigned i = 0; i < s->nodes; i++)
        if (s->latency_us[i] > 0)
            vs_json_set_u64(latency, fs->stores.entries[i].name, s->latency_us[i]);
    vs_json_set(j, "latency_us", latency);
    return j;
}

struct vs_json *history_json(struct vsfs *fs)
{
    struct vs_json *j = vs_json_object(), *samples = vs_json_array();
    struct sample now;

    sample_take(fs, &now);
    VS_LOCK_SCOPE(&history.lock);
    for (uint64_t n = history.count > HISTORY_SAMPLES ? history.count - HISTORY_SAMPLES : 0;
         n < history.count; n++)
        vs_json_add(samples, sample_json(fs, &history.ring[n % HISTORY_SAMPLES]));
    vs_json_add(samples, sample_json(fs, &now));
    free(now.latency_us);
    vs_json_set(j, "samples", samples);
    return j;
}
