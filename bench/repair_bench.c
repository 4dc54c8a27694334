/* repair_bench: the time to rebuild a full 20 TB disk of twelve while people watch, in virtual
 * time.
 *
 * The order of the chunks, their number in flight and the pauses are decided by the real code
 * (meta/repair/heal_queue.h, heal_batch.h, heal_pace.h). The disks are a model: 150 MB/s, requests
 * in order of arrival, and a seek whenever a request is for another file than the one before. A
 * sample of the chunks is simulated, at the pace for all of them. The figures are the same on any
 * machine. The exit status is 1 if a rebuild takes more than two days. */
#include "bench/bench.h"
#include "common/base/rand.h"
#include "meta/repair/heal_batch.h"
#include "meta/repair/heal_pace.h"

#include <stdio.h>

#define DISKS         12 /* number 0 is lost */
#define DISK_BYTES    20e12
#define BYTES_PER_S   150e6
#define SEEK_S        0.012
#define ROTATION_S    0.008 /* to skip a fragment, or for a sync */
#define COMPUTE_S     0.010 /* decoding and hashing of a chunk */
#define REGISTER_S    0.010
#define FRAG_BYTES    1398102 /* of a chunk of 4 MiB */
#define FILE_CHUNKS   1000
#define SAMPLE_CHUNKS 200000
#define VIEWERS       10
#define VIEWER_BITS   25e6 /* per second */
#define VIEWER_BURST  16   /* chunks that a viewer prefetches at once */
#define HOURS_MAX     48

enum stage { STAT, READ, WRITE, DONE };

struct model {
    struct vs_rand rand;
    bool has_new_disk; /* It replaces disk 0; otherwise the others take the fragments. */
    struct disk {
        double free_s;
        uint64_t file;
        bool is_writing;
    } disk[DISKS];
    double viewer_s[VIEWERS]; /* time of the next burst */
    double longest_burst_s;
    struct heal_queue queue;
    uint64_t files;
};

struct worker {
    unsigned run;
    struct heal_due *due;
    enum stage stage;
    double at_s;
};

/* Returns the time at which the request is done. */
static double disk_serve(struct disk *d, double now_s, uint64_t file, double seconds, bool is_write)
{
    const bool shares_sync = is_write && d->is_writing && d->free_s > now_s;

    seconds += file != d->file ? SEEK_S : 0;
    seconds += is_write && !shares_sync ? ROTATION_S : 0;
    *d = (struct disk){ (d->free_s > now_s ? d->free_s : now_s) + seconds, file, is_write };
    return d->free_s;
}

static void disks_draw(struct model *m, uint32_t ret[], unsigned count)
{
    for (unsigned used = 0, i = 0; i < count; used |= 1u << ret[i++])
        do
            ret[i] = 1 + (uint32_t)vs_rand_below(&m->rand, DISKS - 1);
        while ((used >> ret[i] & 1) != 0);
}

static void viewers_play(struct model *m, double until_s)
{
    for (unsigned v = 0; v < VIEWERS; v++) {
        while (m->viewer_s[v] <= until_s) {
            uint32_t disks[3];

            disks_draw(m, disks, 3);
            for (unsigned i = 0; i < 3; i++) {
                const double took_s = disk_serve(&m->disk[disks[i]], m->viewer_s[v], UINT64_MAX - v,
                                                 VIEWER_BURST * (FRAG_BYTES / BYTES_PER_S), false) -
                                      m->viewer_s[v];

                m->longest_burst_s = took_s > m->longest_burst_s ? took_s : m->longest_burst_s;
            }
            m->viewer_s[v] += VIEWER_BURST * 3.0 * FRAG_BYTES * 8 / VIEWER_BITS;
        }
    }
}

/* Fragment 0 of each file is lost. Nodes are disk numbers, but 0 is written as DISKS. */
static void queue_fill(struct model *m)
{
    while (m->queue.count < HEAL_QUEUE_MAX) {
        struct heal_due due = {
            .ino = ++m->files, .bytes = FRAG_BYTES, .set.red = { VS_RED_RS, 3, 2 }, .spare = 1
        };

        disks_draw(m, due.set.node, 5);
        due.set.node[0] = m->has_new_disk ? DISKS : due.set.node[0];
        for (unsigned i = 0; i < FILE_CHUNKS; i++) {
            due.id = vs_id_make(1, 1, due.ino * FILE_CHUNKS + i, VS_ID_CHUNK);
            if (heal_queue_add(&m->queue, &due) < 0)
                bench_die("out of memory");
        }
    }
}

/* Send the requests of one stage, as meta/repair/heal_chunk.c does. */
static void stage_run(struct model *m, struct worker *w)
{
    const unsigned first = w->stage == WRITE ? 0 : 1, last = w->stage == STAT ? 4 : 3 * first;
    double done_s = w->at_s;

    for (unsigned i = first; i <= last; i++) {
        const double seconds = w->stage != STAT ? FRAG_BYTES / BYTES_PER_S
                               : i == 4         ? ROTATION_S
                                                : 0,
                     end_s = disk_serve(&m->disk[w->due->set.node[i] % DISKS], w->at_s, w->due->ino,
                                        seconds, w->stage == WRITE);

        done_s = end_s > done_s ? end_s : done_s;
    }
    w->at_s = done_s + (w->stage == READ ? COMPUTE_S : w->stage == WRITE ? REGISTER_S : 0);
    w->stage++;
}

/* Returns the number of chunks, and advances the time. */
static unsigned batch_run(struct model *m, const struct heal_runs *runs, unsigned threads,
                          double *now_s)
{
    const double until_s = *now_s + (double)HEAL_BATCH_NS / 1e9;
    struct worker workers[HEAL_THREADS_MAX];
    unsigned next[HEAL_RUNS_MAX] = { 0 }, active = 0, count = 0;

    for (unsigned r = 0; r < runs->count; r++)
        for (unsigned i = 0; i < heal_batch_depth(threads, runs->count); i++)
            workers[active++] = (struct worker){ .run = r, .stage = DONE, .at_s = *now_s };
    while (active > 0) {
        struct worker *w = &workers[0];

        for (unsigned i = 1; i < active; i++)
            w = workers[i].at_s < w->at_s ? &workers[i] : w;
        *now_s = w->at_s;
        viewers_play(m, *now_s);
        if (w->stage != DONE) {
            stage_run(m, w);
        } else if (*now_s >= until_s || next[w->run] == runs->run[w->run].count) {
            *w = workers[--active];
        } else {
            w->due = &m->queue.due[runs->run[w->run].at[next[w->run]++]];
            w->due->is_done = true;
            w->stage = STAT;
            count++;
        }
    }
    return count;
}

static bool rebuild(const char *name, bool has_new_disk, unsigned threads)
{
    const struct heal_limits limits = { threads / HEAL_RUN_THREADS_MIN, HEAL_RUN_CHUNKS_MAX,
                                        UINT64_MAX };
    const uint64_t total = (uint64_t)(DISK_BYTES / FRAG_BYTES);
    struct model m = { .has_new_disk = has_new_disk };
    struct heal_pace pace = { 0 };
    double now_s = 0, hours;
    uint64_t done = 0;
    char line[64];

    vs_rand_init(&m.rand, 1);
    for (unsigned v = 0; v < VIEWERS; v++)
        m.viewer_s[v] = 2.0 * v;
    while (done < SAMPLE_CHUNKS) {
        const double began_s = now_s;
        struct heal_runs runs;
        unsigned count;
        int64_t took_ns, pause_ns;

        queue_fill(&m);
        heal_queue_pick(&m.queue, &limits, &runs);
        count = batch_run(&m, &runs, threads, &now_s);
        heal_queue_remove_done(&m.queue);
        took_ns = (int64_t)((now_s - began_s) * 1e9);
        pause_ns = heal_pace_pause(&pace, (uint64_t)count * 4 * FRAG_BYTES, took_ns, 1);
        now_s += (double)heal_pace_limit(pause_ns, count, took_ns, total) / 1e9;
        done += count;
    }
    heal_queue_close(&m.queue);
    hours = now_s / (double)done * (double)total / 3600;
    snprintf(line, sizeof(line), "rebuild_20tb_%s", name);
    bench_line(line, hours, "h");
    snprintf(line, sizeof(line), "longest_prefetch_%s", name);
    bench_line(line, m.longest_burst_s, "s");
    return hours <= HOURS_MAX;
}

int main(void)
{
    bool is_in_time = rebuild("onto_the_other_disks", false, HEAL_THREADS_MAX);

    is_in_time = rebuild("onto_a_new_disk", true, HEAL_THREADS_MAX) && is_in_time;
    (void)rebuild("with_256_mib", false, HEAL_RUN_THREADS_MIN); /* The limit does not apply. */
    return is_in_time ? 0 : 1;
}
