/* chunk_walk: finds out for every chunk which of its fragments the stores still have.
 *
 * Registers and the stores' lists both come in ascending order, so one pass over each, side by
 * side, covers all chunks. A page of registers is read before the lists that it is compared with,
 * so that a chunk written meanwhile does not look lost. If a chunk does not look whole, its
 * register is read again and it is checked once more: it may have been deleted or moved.
 *
 * Threads: one at a time; each call waits for the metadata and the stores. */
#ifndef VS_META_INVENTORY_CHUNK_WALK_H
#define VS_META_INVENTORY_CHUNK_WALK_H

#include "common/base/clock.h"
#include "meta/client/client.h"
#include "meta/inventory/frag_lists.h"

#define CHUNK_WALK_PAGE 1024
/* A background walk works for this long at full speed, and is paced from then on. */
#define WALK_SLICE_NS   (500 * VS_NS_PER_MS)

struct chunk_walk {
    struct meta_client *meta;
    void (*found)(void *arg, const struct vs_id *id, const struct place_value *v,
                  enum chunk_left left);
    /* NULL, or called for each manifest segment, deleted ones too, before the chunks of its page.
     */
    void (*segment)(void *arg, const struct vs_id *id);
    void *arg;
    bool from_memory; /* see struct frag_lists */
    /* result: the ids of all registers of the last page */
    struct vs_id *ids;
    uint32_t id_count;
    /* private to the walk from here on */
    struct frag_lists lists;
    struct vs_id after;    /* all registers up to this id were checked */
    struct meta_reg *regs; /* The arrays have CHUNK_WALK_PAGE entries each. */
    struct place_value *values;
    uint32_t count;
};

/* Begin a walk. The caller has set `meta`, `found` and `arg` in `w`. found() is called once for
 * each chunk that is not deleted; a register that cannot be decoded counts as a lost chunk, with a
 * value of state 0. The only error is -ENOMEM. */
int chunk_walk_open(struct chunk_walk *w, struct store_set *stores);
/* Check one page of registers. Returns 1 if there are more, 0 if that was the last, or a negative
 * code. */
int chunk_walk_page(struct chunk_walk *w);
void chunk_walk_close(struct chunk_walk *w); /* A zeroed or closed struct is allowed. */

#endif
