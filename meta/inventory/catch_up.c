/* catch_up: compares the local value of each register with the decided one. */
#include "meta/inventory/catch_up.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/store/frag_sum.h"
#include <stdlib.h>

/* A round fails for a register if the own acceptor is not among the first to respond. */
#define ROUNDS_MAX 32

struct page {
    struct vs_id ids[META_REGISTER_BATCH_MAX];
    struct meta_reg decided[META_REGISTER_BATCH_MAX], own[META_REGISTER_BATCH_MAX];
    struct meta_reg rewrites[META_REGISTER_BATCH_MAX];
};

uint64_t catch_up_hash(const struct vs_id *id, const struct place_value *v)
{
    struct frag_sum sum = { 0 };

    frag_sum_change(&sum, &(struct frag_key){ *id, 0, v->generation }, 1);
    return sum.digest;
}

/* The caller closes p->own, also after an error. */
static int own_read(struct meta_client *replica, struct page *p, uint32_t count)
{
    struct meta_req local = {
        .op = META_REG_READ, .regs = p->own, .reg_count = count, .allow_stale = true
    };

    for (uint32_t i = 0; i < count; i++)
        p->own[i] = (struct meta_reg){ .id = p->ids[i] };
    return meta_call(replica, &local);
}

static bool own_has_digest(struct meta_client *replica, struct page *p, uint32_t count,
                           uint64_t digest)
{
    const int r = own_read(replica, p, count);
    struct place_value v;

    for (uint32_t i = 0; r == 0 && i < count; i++)
        if (p->own[i].status == 0 &&
            place_value_decode(p->own[i].current.data, p->own[i].current.len, &v) == 0 &&
            v.state == PLACE_LIVE)
            digest -= catch_up_hash(&p->ids[i], &v);
    meta_regs_close(p->own, count);
    return r == 0 && digest == 0;
}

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
    struct meta_req rewrite = { .op = META_REG_CHANGE, .regs = p->rewrites };
    int r = meta_regs_read(replica, p->ids, count, p->decided);

    if (r == 0)
        r = own_read(replica, p, count);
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

int catch_up_registers(struct meta_client *replica, const struct vs_id *ids, uint32_t count,
                       uint64_t digest)
{
    VS_AUTO_FREE struct page *p = calloc(1, sizeof(*p));
    int left = 0;

    if (p == NULL)
        return -ENOMEM;
    for (uint32_t i = 0; i < count; i++)
        if (vs_id_type(&ids[i]) == VS_ID_CHUNK)
            p->ids[left++] = ids[i];
    if (own_has_digest(replica, p, (uint32_t)left, digest))
        return 0;
    for (unsigned round = 0; left > 0 && round < ROUNDS_MAX; round++)
        left = round_run(replica, p, (uint32_t)left);
    return left > 0 ? -EAGAIN : left;
}
