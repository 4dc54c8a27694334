/* reader_drill: switches the chunk reader to the nodes of a failure drill, and back. */
#include "common/base/cleanup.h"
#include "sched/fetch/reader_impl.h"
#include <errno.h>

int chunk_reader_drill(struct chunk_reader *cr, struct store_set *stores)
{
    VS_LOCK_SCOPE(&cr->lock);

    if (cr->drill.stores != cr->env.stores)
        return -EBUSY;
    cr->drill.stores = stores;
    cr->drill.policy = cr->env.policy;
    cr->drill.key = cr->env.key;
    cr->is_drilled = true;
    cr->drill_failures = 0;
    return 0;
}

uint64_t chunk_reader_drill_end(struct chunk_reader *cr)
{
    uint64_t failures;

    pthread_mutex_lock(&cr->lock);
    cr->is_drilled = false;
    while (cr->drilled > 0)
        pthread_cond_wait(&cr->idle, &cr->lock);
    pthread_mutex_unlock(&cr->lock);
    chunk_fetch_env_close(&cr->drill);

    VS_LOCK_SCOPE(&cr->lock);
    failures = cr->drill_failures;
    cr->drill.stores = cr->env.stores;
    return failures;
}
