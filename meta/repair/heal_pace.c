/* heal_pace: see the header. */
#include "meta/repair/heal_pace.h"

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
