/* heal_pace: see the header. */
#include "meta/repair/heal_pace.h"
#include "common/base/clock.h"

#define BUSY_RATIO 2.0
#define FORGET     1.01 /* the best time grows so much with each chunk: disks and load change */

int64_t heal_pace_pause(struct heal_pace *p, uint64_t bytes, int64_t took_ns, unsigned spare)
{
    double per_byte, quickest;

    if (bytes < HEAL_PACE_BYTES_MIN || took_ns <= 0)
        return 0;
    quickest = per_byte = (double)took_ns / (double)bytes;
    p->last_ns[p->next++ % HEAL_PACE_LAST] = per_byte;
    for (unsigned i = 0; i < HEAL_PACE_LAST; i++)
        quickest = p->last_ns[i] < quickest ? p->last_ns[i] : quickest;
    p->best_ns *= FORGET;
    if (p->best_ns == 0 || per_byte < p->best_ns)
        p->best_ns = per_byte;
    if (spare == 0 || quickest <= BUSY_RATIO * p->best_ns)
        return 0;
    return took_ns < HEAL_PACE_PAUSE_MAX / HEAL_PACE_FACTOR ? HEAL_PACE_FACTOR * took_ns
                                                            : HEAL_PACE_PAUSE_MAX;
}

int64_t heal_pace_limit(int64_t pause_ns, unsigned count, int64_t took_ns, uint64_t total)
{
    int64_t most_ns =
        HEAL_DEADLINE_NS / (int64_t)(total > count ? total : count + 1) * count - took_ns;

    if (most_ns > count * HEAL_CHUNK_PAUSE_MAX)
        most_ns = count * HEAL_CHUNK_PAUSE_MAX;
    if (most_ns > HEAL_PACE_PAUSE_MAX)
        most_ns = HEAL_PACE_PAUSE_MAX;
    return most_ns < 0 ? 0 : pause_ns < most_ns ? pause_ns : most_ns;
}

uint64_t heal_estimate_seconds(struct heal_estimate *e, uint64_t due, uint64_t done, int64_t now_ns)
{
    if (due == 0)
        e->began_ns = 0;
    if (due > 0 && (e->began_ns == 0 || done < e->began_done)) {
        e->began_ns = now_ns;
        e->began_done = done;
    }
    if (due == 0 || done == e->began_done)
        return 0;
    return (uint64_t)((double)(now_ns - e->began_ns) / (double)VS_NS_PER_S /
                      (double)(done - e->began_done) * (double)due) +
           1;
}
