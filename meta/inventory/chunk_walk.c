/* chunk_walk: compares the registers of all chunks with the stores' lists of fragments. */
#include "meta/inventory/chunk_walk.h"
#include "common/base/err.h"
#include <stdlib.h>

int chunk_walk_open(struct chunk_walk *w, struct store_set *stores)
{
    int r;

    w->after = (struct vs_id){ { 0 } };
    w->ids = calloc(CHUNK_WALK_PAGE, sizeof(*w->ids));
    w->regs = calloc(CHUNK_WALK_PAGE, sizeof(*w->regs));
    w->values = calloc(CHUNK_WALK_PAGE, sizeof(*w->values));
    r = w->ids != NULL && w->regs != NULL && w->values != NULL ? 0 : -ENOMEM;
    if (r == 0)
        r = frag_lists_open(&w->lists, stores, FRAG_LISTS_PAGE_MAX);
    w->lists.from_memory = w->from_memory;
    if (r < 0)
        chunk_walk_close(w);
    return r;
}

void chunk_walk_close(struct chunk_walk *w)
{
    frag_lists_close(&w->lists);
    free(w->ids);
    free(w->regs);
    free(w->values);
    w->ids = NULL;
    w->regs = NULL;
    w->values = NULL;
}

/* Read the registers of the page, and drop those that are deleted. A register that cannot be
 * decoded stays, and its chunk counts as lost: nothing else says where the fragments are. */
static int walk_read(struct chunk_walk *w)
{
    struct meta_req read = { .op = META_REG_READ, .regs = w->regs, .reg_count = w->count };
    uint32_t kept = 0;
    int r = w->count > 0 ? meta_call(w->meta, &read) : 0;

    for (uint32_t i = 0; i < w->count; i++) {
        struct meta_reg *reg = &w->regs[i];
        struct place_value v = { .state = 0 };
        bool there = r == 0 && reg->status != -ENOENT;

        if (there && reg->status == 0 &&
            place_value_decode(reg->current.data, reg->current.len, &v) == 0)
            there = v.state == PLACE_LIVE;
        vs_buf_close(&reg->current);
        if (!there)
            continue;
        w->regs[kept] = (struct meta_reg){ .id = reg->id };
        w->values[kept++] = v;
    }
    w->count = kept;
    return r;
}

/* Report the chunks that are whole, and keep the others in the page for a second check. `last` says
 * that this is the second check, so all are reported. */
static void walk_judge(struct chunk_walk *w, bool last)
{
    uint32_t kept = 0;

    frag_lists_forget(&w->lists);
    for (uint32_t i = 0; i < w->count; i++) {
        enum chunk_left left = frag_lists_judge(&w->lists, &w->regs[i].id, &w->values[i]);

        if (last || left == CHUNK_WHOLE || left == CHUNK_WEAK)
            w->found(w->arg, &w->regs[i].id, &w->values[i], left);
        else
            w->regs[kept++] = w->regs[i];
    }
    w->count = kept;
}

int chunk_walk_page(struct chunk_walk *w)
{
    int r, n = meta_scan_ids(w->meta, META_SCAN_REGISTERS, &w->after, w->ids, CHUNK_WALK_PAGE);

    w->id_count = n > 0 ? (uint32_t)n : 0;
    if (n <= 0)
        return n;
    w->count = 0;
    for (int i = 0; i < n; i++) {
        if (vs_id_type(&w->ids[i]) == VS_ID_CHUNK)
            w->regs[w->count++] = (struct meta_reg){ .id = w->ids[i] };
        else if (w->segment != NULL)
            w->segment(w->arg, &w->ids[i]);
    }
    r = walk_read(w);
    if (r < 0)
        return r;
    walk_judge(w, false);
    if (w->count > 0) {
        r = walk_read(w); /* Read the registers of the chunks that did not look whole once more. */
        if (r < 0)
            return r;
        walk_judge(w, true);
    }
    w->after = w->ids[n - 1];
    return n == CHUNK_WALK_PAGE;
}
