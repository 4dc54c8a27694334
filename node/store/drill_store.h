/* drill_store: a store as a drill shows it to readers: dead, frozen, slow, or with wrong bytes in
 * its answers.
 *
 * It serves only gets and the health of the real store, which is lent. So a drill can neither store
 * nor remove anything. When the time of the drill is over, gets are passed on as they are.
 *
 * Threads: any. */
#ifndef VS_NODE_STORE_DRILL_STORE_H
#define VS_NODE_STORE_DRILL_STORE_H

#include "node/store/chunk_store.h"
#include <stdatomic.h>

#define DRILL_FROZEN_MS 2000u /* A get of a frozen store is given up after this time. */
#define DRILL_SLOW_MS   300u  /* how much later a slow store answers */

enum drill_fault {
    DRILL_DEAD,   /* gets fail at once */
    DRILL_FROZEN, /* gets are not answered */
    DRILL_SLOW,   /* gets are answered late */
    DRILL_WRONG,  /* one bit of each answer is wrong */
    DRILL_FAULTS,
};
extern const char *const drill_fault_names[DRILL_FAULTS];

struct drill_store {
    struct chunk_store store;  /* what readers use */
    struct chunk_store *inner; /* the real store */
    struct vs_exec *exec;
    enum drill_fault fault;
    int64_t until_ns;     /* end of the fault, by vs_clock_system */
    _Atomic uint64_t met; /* gets that met the fault */
};

/* `d` is the caller's memory; it must stay valid until all gets are answered. */
void drill_store_init(struct drill_store *d, struct chunk_store *inner, struct vs_exec *exec,
                      enum drill_fault fault, int64_t until_ns);

#endif
