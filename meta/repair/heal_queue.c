/* heal_queue: groups the most urgent chunks into runs that use different disks. */
#include "meta/repair/heal_queue.h"
#include "common/base/array.h"
#include "common/base/assert.h"

#define DUE_NODES_MAX (VS_EC_N_MAX + 1)
#define OWNED_MAX     (HEAL_RUNS_MAX * DUE_NODES_MAX)
#define RUN_NEW       (-1)
#define RUN_NONE      (-2)

/* The run that uses each node. Node 0 stands for unknown ones. */
struct owners {
    unsigned count;
    uint32_t node[OWNED_MAX];
    int run[OWNED_MAX];
};

int heal_queue_add(struct heal_queue *q, const struct heal_due *due)
{
    int r = vs_array_room(q->due, q->count, q->cap);

    if (r == 0)
        q->due[q->count++] = *due;
    return r;
}

void heal_queue_close(struct heal_queue *q)
{
    free(q->due);
    *q = (struct heal_queue){ .count = 0 };
}

uint8_t heal_queue_least_spare(const struct heal_queue *q)
{
    uint8_t least = UINT8_MAX;

    for (uint32_t i = 0; i < q->count; i++)
        least = q->due[i].spare < least ? q->due[i].spare : least;
    return least;
}

static unsigned nodes_of(const struct heal_due *due, uint32_t ret[DUE_NODES_MAX])
{
    unsigned count = 0;

    for (unsigned i = 0; i < (unsigned)due->set.red.k + due->set.red.m; i++)
        if (due->set.node[i] != 0)
            ret[count++] = due->set.node[i];
    if (due->source != 0 || count == 0)
        ret[count++] = due->source;
    return count;
}

static int owner_of(const struct owners *o, uint32_t node)
{
    for (unsigned i = 0; i < o->count; i++)
        if (o->node[i] == node)
            return o->run[i];
    return RUN_NEW;
}

/* Return the only run that uses any of these nodes, RUN_NEW, or RUN_NONE if there are two. */
static int run_for(const struct owners *o, const uint32_t nodes[], unsigned count)
{
    int run = RUN_NEW;

    for (unsigned i = 0; i < count; i++) {
        int owner = owner_of(o, nodes[i]);

        if (owner != RUN_NEW && run != RUN_NEW && owner != run)
            return RUN_NONE;
        run = owner != RUN_NEW ? owner : run;
    }
    return run;
}

/* A scrub, a reader and a walk may all report the same chunk. */
static bool is_picked(const struct heal_queue *q, const struct heal_runs *runs,
                      const struct vs_id *id)
{
    for (unsigned r = 0; r < runs->count; r++)
        for (unsigned i = 0; i < runs->run[r].count; i++)
            if (vs_id_cmp(&q->due[runs->run[r].at[i]].id, id) == 0)
                return true;
    return false;
}

void heal_queue_pick(const struct heal_queue *q, const struct heal_limits *limits,
                     struct heal_runs *ret)
{
    const uint8_t least = heal_queue_least_spare(q);
    struct owners owners = { .count = 0 };
    unsigned left = limits->runs * limits->run_chunks;
    uint64_t bytes = 0;

    VS_ASSERT(limits->runs <= HEAL_RUNS_MAX && limits->run_chunks <= HEAL_RUN_CHUNKS_MAX);
    *ret = (struct heal_runs){ .count = 0 };
    for (uint32_t i = 0; i < q->count && left > 0 && bytes < limits->bytes; i++) {
        const struct heal_due *due = &q->due[i];
        uint32_t nodes[DUE_NODES_MAX];
        const unsigned count = nodes_of(due, nodes);
        int run = due->spare == least ? run_for(&owners, nodes, count) : RUN_NONE;

        if (run == RUN_NONE ||
            (run == RUN_NEW ? ret->count == limits->runs
                            : ret->run[run].count == limits->run_chunks) ||
            is_picked(q, ret, &due->id))
            continue;
        if (run == RUN_NEW)
            run = (int)ret->count++;
        for (unsigned n = 0; n < count && owners.count < OWNED_MAX; n++) {
            if (owner_of(&owners, nodes[n]) != RUN_NEW)
                continue;
            owners.node[owners.count] = nodes[n];
            owners.run[owners.count++] = run;
        }
        ret->run[run].at[ret->run[run].count++] = i;
        bytes += due->bytes;
        left--;
    }
}

void heal_queue_remove_done(struct heal_queue *q)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < q->count; i++)
        if (!q->due[i].is_done)
            q->due[kept++] = q->due[i];
    q->count = kept;
    if (kept == 0)
        heal_queue_close(q);
}
