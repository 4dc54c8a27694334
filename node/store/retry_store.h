/* retry_store: a store that stands for one disk while that disk comes and goes.
 *
 * Requests are passed to the store that is open. Once a second that store is checked: if it is down
 * it is closed, so that its file system can be unmounted, and from then on the owner is asked to
 * open it again. A store that reports `should_reopen` serves until its successor is open. While no
 * store is open, the state is STORE_DOWN and requests end with -VS_EDOWN.
 *
 * Users keep one pointer for the life of the process. Holds are not supported. chunk_store_hurry()
 * ends the checks.
 *
 * Threads: any. Each retry store has its own, so a disk that hangs delays no other. */
#ifndef VS_NODE_STORE_RETRY_STORE_H
#define VS_NODE_STORE_RETRY_STORE_H

#include "common/base/err.h"
#include "node/store/chunk_store.h"

struct retry_store_config {
    /* Open the store, or return a negative code. `why` has the reason why it is down, and may be
     * updated. `is_requested`: the caller is retry_store_check(). Calls never overlap. */
    int (*open)(void *arg, bool is_requested, struct chunk_store **ret, char why[VS_WHY_BYTES]);
    void (*opened)(void *arg); /* The store that `open` returned is in use now. */
    void *arg;                 /* on the heap; owned by the retry store, also on failure */
    int64_t period_ns;         /* time between two checks; 0 means one second */
};

/* `first` is the open store, which the retry store owns, also on failure; or NULL, with the reason
 * in `why`. -ENOMEM, -EAGAIN. */
int retry_store_new(struct chunk_store **ret, const struct retry_store_config *config,
                    struct chunk_store *first, const char *why);

/* Check now, and wait for the result. Both functions do nothing for NULL or another kind of
 * store. */
void retry_store_check(struct chunk_store *base);
/* Close the store for good. Returns false if that takes longer than `timeout_ns`, as on a hung
 * disk; it then continues in the background. */
bool retry_store_retire(struct chunk_store *base, int64_t timeout_ns);

#endif
