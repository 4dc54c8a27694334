/* form_sums: how much room chunks take, by their redundancy and altogether, for `vstackfs df` and
 * for the metadata daemon's /storage/overhead.
 *
 * Threads: none. A zeroed struct has no chunks. */
#ifndef VS_META_MODEL_FORM_SUMS_H
#define VS_META_MODEL_FORM_SUMS_H

#include "common/base/json.h"
#include "meta/model/chunk_sums.h"

struct form_sum {
    struct vs_redundancy red;
    uint64_t chunks, bytes;
    uint64_t stored_bytes; /* of all fragments that the registers name */
};

struct form_sums {
    struct form_sum of[VS_EC_K_MAX * (VS_EC_M_MAX + 1) * 2]; /* one for each redundancy in use */
    unsigned count;
    struct form_sum all;
};

/* Add these chunks, unless their scheme is unknown. */
void form_sums_add(struct form_sums *s, const struct chunk_set *set);

/* Set chunks, bytes, stored_bytes, and overhead, which is stored bytes per byte. */
void form_sum_json(const struct form_sum *sum, struct vs_json *to);
/* Make the list of all redundancies in use, such as "rs:3+2", each with the same members. */
struct vs_json *form_sums_json(const struct form_sums *s);

#endif
