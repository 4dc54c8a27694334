/* store_call: a request to a store, for a thread that waits for its result.
 *
 * The caller zeroes the struct, fills in one request except for `done`, starts it, and calls
 * store_call_wait(). It may start many before it waits, and use a struct again afterwards.
 *
 * Threads: never one that runs completions. */
#ifndef VS_NODE_STORE_STORE_CALL_H
#define VS_NODE_STORE_STORE_CALL_H

#include "common/os/waiter.h"
#include "node/store/chunk_store.h"

struct store_call {
    union {
        struct store_put put;
        struct store_get get;
        struct store_del del;
        struct store_stat stat;
        struct store_list list;
    };
    struct waiter waiter;
    bool is_started; /* and not waited for yet */
};

void store_call_put(struct store_call *c, struct chunk_store *store);
void store_call_get(struct store_call *c, struct chunk_store *store);
void store_call_del(struct store_call *c, struct chunk_store *store);
void store_call_stat(struct store_call *c, struct chunk_store *store);
void store_call_list(struct store_call *c, struct chunk_store *store);
/* Wait until the request has its result. One that was not started keeps its `status`. */
void store_call_wait(struct store_call *c);

#endif
