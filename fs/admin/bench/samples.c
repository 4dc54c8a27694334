/* samples: sorts the samples when a percentile is asked for. */
#include "fs/admin/bench/samples.h"
#include <stdlib.h>

void samples_add(struct samples *s, int64_t ns)
{
    if (s->count < SAMPLES_MAX)
        s->ns[s->count++] = ns;
}

static int compare_ns(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

    return (x > y) - (x < y);
}

int64_t samples_percentile(struct samples *s, unsigned percent)
{
    if (s->count == 0)
        return 0;
    qsort(s->ns, s->count, sizeof(s->ns[0]), compare_ns);
    return s->ns[(s->count * percent + 99) / 100 - 1];
}
