/* disk: the disk cache in front of the stores.
 *
 * Happy path: it has the chunk, and neither the stores nor the metadata are asked. Failure: what it
 * cannot read, or not in time, comes from the stores. If they fail, too, a slow disk is waited
 * for. */
#include "sched/fetch/impl.h"
#include "sched/fetch/piece.h"
#include <errno.h>

static struct disk_cache *cache_of(const struct chunk_fetch *f)
{
    return f->env->probes != NULL && piece_is(&f->chunk.id) ? f->env->probes : f->env->disk;
}

static void disk_done(struct disk_get *g)
{
    struct chunk_fetch *f = vs_container_of(g, struct chunk_fetch, disk);

    if (g->status == 0)
        fetch_answered(f, g->mem, g->data);
    else if (g->is_patient)
        fetch_end(f); /* with the error of the stores */
    else
        fetch_stores_start(f);
}

bool fetch_disk_start(struct chunk_fetch *f)
{
    f->disk = (struct disk_get){ .chunk = f->chunk.id,
                                 .chunk_bytes = (uint32_t)f->chunk.bytes,
                                 .offset = f->offset,
                                 .bytes = f->bytes,
                                 .pool = f->env->mem,
                                 .done = disk_done };
    return cache_of(f) != NULL && disk_cache_get(cache_of(f), &f->disk);
}

bool fetch_disk_again(struct chunk_fetch *f)
{
    if (cache_of(f) == NULL || f->disk.is_patient || f->status == -ECANCELED)
        return false;
    f->disk.is_patient = true;
    return disk_cache_get(cache_of(f), &f->disk);
}

void fetch_disk_keep(const struct chunk_fetch *f)
{
    if (f->env->disk != NULL && f->offset == 0 && f->bytes == f->chunk.bytes)
        disk_cache_put(f->env->disk, &f->chunk.id, f->mem, f->data, f->bytes);
}
