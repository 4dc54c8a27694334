/* store_gate: lets the owner of a store decide whether fragments may be written to it or deleted
 * from it. chunk_store_put() and chunk_store_del() consult the gate; reads never do.
 *
 * Threads: any. */
#ifndef VS_NODE_STORE_STORE_GATE_H
#define VS_NODE_STORE_STORE_GATE_H

#include "node/store/chunk_store.h"

struct store_gate {
    /* Return whether the request may go to the store now. These must not wait. */
    bool (*admits_put)(struct store_gate *gate, struct chunk_store *store);
    bool (*admits_del)(struct store_gate *gate, struct chunk_store *store);
    /* Take over a request that was not admitted. Later the gate passes it to store->ops, or ends it
     * with an error. */
    void (*hold_put)(struct store_gate *gate, struct chunk_store *store, struct store_put *p);
    void (*hold_del)(struct store_gate *gate, struct chunk_store *store, struct store_del *d);
};

#endif
