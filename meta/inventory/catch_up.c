/* catch_up: compares the local value of each register with the decided one. */
#include "meta/inventory/catch_up.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include <stdlib.h>

/* A round fails for a register if the own acceptor is not among the first to respond. */
#define ROUNDS_MAX 32

struct page {
    struct vs_id ids[META_REGISTER_BATCH_MAX];
    struct meta_reg decided[META_REGISTER_BATCH_MAX], own[META_REGISTER_BATCH_MAX];
    struct meta_reg rewrites[META_REGISTER_BATCH_MAX];
};

static bool is_outdated(const struct meta_reg *own, const struct meta_reg *decided)
{
    const struct vs_buf *a = &own->current, *b = &decided->current;

    return decided->status == 0 && b->len > 0 &&
           (own->status == -ENOENT ||
            (own->status == 0 && (a->len != b->len || memcmp(a->data, b->data, a->len) != 0)));
}

/* Rewrite the outdated registers, and keep their ids in the page. Returns their number. */
static int round_run(struct meta_client *replica, struct page *p, uint32_t count)
{
    struct meta_req local = {
        .op = META_REG_READ, .regs = p->own, .reg_count = count, .allow_stale = true
    };
    struct meta_req rewrite = { .op = META_REG_CHANGE, .regs = p->rewrites };
    int r = meta_regs_read(replica, p->ids, count, p->decided);

    for (uint32_t i = 0; i < count; i++)
        p->own[i] = (struct meta_reg){ .id = p->ids[i] };
    if (r == 0)
        r = meta_call(replica, &local);
    for (uint32_t i = 0; r == 0 && i < count; i++) {
        if (!is_outdated(&p->own[i], &p->decided[i]))
            continue;
        p->ids[rewrite.reg_count] = p->own[i].id;
        p->rewrites[rewrite.reg_count++] =
            (struct meta_reg){ .id = p->own[i].id,
                               .value = p->decided[i].current.data,
                               .value_len = p->decided[i].current.len,
                               .expect_generation = UINT32_MAX };
    }
    if (rewrite.reg_count > 0)
        r = meta_call(replica, &rewrite);
    meta_regs_close(p->rewrites, rewrite.reg_count);
    meta_regs_close(p->decided, count);
    meta_regs_close(p->own, count);
    return r < 0 ? r : (int)rewrite.reg_count;
}

int catch_up_registers(struct meta_client *replica, const struct vs_id *ids, uint32_t count)
{
    VS_AUTO_FREE struct page *p = malloc(sizeof(*p));
    int left = 0;

    if (p == NULL)
        return -ENOMEM;
    for (uint32_t i = 0; i < count; i++)
        if (vs_id_type(&ids[i]) == VS_ID_CHUNK)
            p->ids[left++] = ids[i];
    for (unsigned round = 0; left > 0 && round < ROUNDS_MAX; round++)
        left = round_run(replica, p, (uint32_t)left);
    return left > 0 ? -EAGAIN : left;
}
