/* client: functions that assert the contract and call the vtable, and functions that wait for an
 * answer. */
#include "meta/client/client.h"
#include "common/base/assert.h"
#include "common/os/waiter.h"
#include "meta/model/manifest.h"
#include <errno.h>

static void meta_check_change(const struct meta_req *r)
{
    if (r->op == META_CHANGE)
        VS_ASSERT(r->entry != NULL);
    if (r->op == META_REG_CREATE || r->op == META_REG_READ || r->op == META_REG_CHANGE)
        VS_ASSERT(r->reg_count <= META_REGISTER_BATCH_MAX &&
                  (r->reg_count == 0 || r->regs != NULL));
}

static void meta_check_read(const struct meta_req *r)
{
    if (r->op == META_LOOKUP || r->op == META_GETXATTR)
        VS_ASSERT(r->name != NULL);
    if (r->op == META_READDIR || r->op == META_READDIR_XATTRS)
        VS_ASSERT(r->dirents != NULL && r->dirents_max > 0);
    if (r->op == META_NODES)
        VS_ASSERT(r->nodes != NULL || r->nodes_max == 0);
    if (r->op == META_SCAN)
        VS_ASSERT((r->scan_u64 != NULL || r->scan_ids != NULL) && r->scan_max > 0 &&
                  r->scan_max <= META_LIST_MAX);
    if (meta_op_feed(r->op))
        VS_ASSERT(r->wait_ms <= META_CHANGES_WAIT_MS_MAX);
}

/* Return the gate that must decide about this request first, or NULL. */
static struct meta_gate *closed_gate(struct meta_client *c, const struct meta_req *r)
{
    struct meta_gate *gate = c->gate;

    if (gate == NULL || r->op != META_CHANGE || gate->is_open(gate, r->entry))
        return NULL;
    return gate;
}

void meta_submit(struct meta_client *c, struct meta_req *r)
{
    struct meta_gate *gate;

    VS_ASSERT(r->done != NULL);
    meta_check_change(r);
    meta_check_read(r);
    gate = closed_gate(c, r);
    if (gate != NULL)
        gate->hold(gate, r);
    else
        c->ops->submit(c, r);
}

bool meta_answer(struct meta_client *c, struct meta_req *r)
{
    meta_check_change(r);
    meta_check_read(r);
    return c->ops->answer != NULL && closed_gate(c, r) == NULL && c->ops->answer(c, r);
}

bool meta_client_is_full(struct meta_client *c)
{
    return c->ops->is_full != NULL && c->ops->is_full(c);
}

static void meta_call_done(struct meta_req *r)
{
    waiter_wake(r->waiter);
}

int meta_call(struct meta_client *c, struct meta_req *r)
{
    struct waiter w = WAITER_INIT;

    r->done = meta_call_done;
    r->waiter = &w;
    if (!meta_answer(c, r)) {
        meta_submit(c, r);
        waiter_wait(&w);
    }
    r->waiter = NULL;
    return r->status;
}

int meta_change(struct meta_client *c, const struct vs_clock *clock, struct ns_entry *e,
                struct ns_answer *ret)
{
    struct meta_req r = { .op = META_CHANGE, .entry = e };
    int64_t real_ns = vs_real_ns(clock);
    int status;

    e->now = (struct ns_time){ real_ns / VS_NS_PER_S, (uint32_t)(real_ns % VS_NS_PER_S) };
    status = meta_call(c, &r);
    if (ret != NULL)
        *ret = r.answer;
    return status;
}

int meta_scan_ids(struct meta_client *c, enum meta_scan scan, const struct vs_id *after,
                  struct vs_id *ids, uint32_t max)
{
    struct meta_req r = {
        .op = META_SCAN, .scan = scan, .scan_after_id = *after, .scan_ids = ids, .scan_max = max
    };
    int status = meta_call(c, &r);

    return status < 0 ? status : (int)r.scan_count;
}

int meta_scan_u64(struct meta_client *c, enum meta_scan scan, uint64_t after, uint64_t *items,
                  uint32_t max)
{
    struct meta_req r = {
        .op = META_SCAN, .scan = scan, .scan_after = after, .scan_u64 = items, .scan_max = max
    };
    int status = meta_call(c, &r);

    return status < 0 ? status : (int)r.scan_count;
}

static int regs_read(struct meta_client *c, const struct vs_id *ids, uint32_t n,
                     struct meta_reg *regs, bool with_tickets)
{
    struct meta_req r = {
        .op = META_REG_READ, .regs = regs, .reg_count = n, .with_tickets = with_tickets
    };

    for (uint32_t i = 0; i < n; i++)
        regs[i] = (struct meta_reg){ .id = ids[i] };
    return n == 0 ? 0 : meta_call(c, &r);
}

int meta_regs_read(struct meta_client *c, const struct vs_id *ids, uint32_t n,
                   struct meta_reg *regs)
{
    return regs_read(c, ids, n, regs, false);
}

int meta_regs_read_tickets(struct meta_client *c, const struct vs_id *ids, uint32_t n,
                           struct meta_reg *regs)
{
    return regs_read(c, ids, n, regs, true);
}

void meta_regs_close(struct meta_reg *regs, uint32_t n)
{
    for (uint32_t i = 0; i < n; i++) {
        vs_buf_close(&regs[i].current);
        free(regs[i].ticket);
        regs[i].ticket = NULL;
    }
}

void meta_client_owner(struct meta_client *c, uint16_t *ret_pid, uint32_t *ret_inc)
{
    *ret_pid = c->pid;
    *ret_inc = c->inc;
    if (c->ops->owner != NULL)
        c->ops->owner(c, ret_pid, ret_inc);
}

void meta_watch_places(struct meta_client *c, meta_place_fn *fn, void *arg)
{
    if (c->ops->watch_places != NULL)
        c->ops->watch_places(c, fn, arg);
}

void meta_client_stop(struct meta_client *c)
{
    if (c != NULL)
        c->ops->stop(c);
}

int meta_probe_chunk(struct meta_client *c, uint64_t ino, struct vs_id *ret)
{
    struct meta_req r = { .op = META_MEDIA, .ino = ino };
    int status = meta_call(c, &r);

    if (status == 0)
        status = mf_media_probe_chunk(r.bytes.data, r.bytes.len, ret);
    vs_buf_close(&r.bytes);
    return status == -ENODATA ? 0 : status;
}
