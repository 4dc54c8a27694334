/* probe_chunk: a valid one for media descriptions that tests make up. */
#ifndef VS_TESTS_PROBE_CHUNK_H
#define VS_TESTS_PROBE_CHUNK_H

#include "meta/model/manifest.h"

/* It has bytes 0 to 99 and 1000 to 1009 of its film. Do not free its ranges. */
static inline struct mf_probe_chunk made_up_probe_chunk(uint64_t seq)
{
    static struct mf_range two[] = { { 0, 100 }, { 1000, 10 } };

    return (struct mf_probe_chunk){ .chunk = { .id = vs_id_make(1, 1, seq, VS_ID_CHUNK),
                                               .bytes = 110,
                                               .red = { VS_RED_RS, 3, 2 } },
                                    .root = { 7 },
                                    .ranges = two,
                                    .range_count = 2 };
}

#endif
