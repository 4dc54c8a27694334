/* The table of operations: the fields of each request and of its answer, in the order of the frame
 * (meta/client/wire.h).
 *
 * One function lists the fields for both directions: it writes them to a frame, or reads them from
 * one. Failure modes: a field beyond its limit is refused on both sides; the reader refuses it
 * before it allocates memory. */
#include "meta/client/wire.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/cluster/signature.h"
#include "meta/consensus/paxos.h"
#include "meta/model/entry.h"
#include "meta/model/feed_change.h"
#include "meta/model/record.h"
#include "meta/model/tail_record.h"

#include <stdlib.h>

#define ATTR_BYTES_MAX   256 /* greater than the length that ns_attr_fields() writes */
#define DIRENT_BYTES_MAX (ATTR_BYTES_MAX + NS_NAME_BYTES_MAX + 16)
#define NODE_BYTES_MAX   1024
#define NODE_NOW_BYTES   26

/* ---- single fields ---- */

/* A number of items. At most `max` is written. If the number that was read is outside the limits,
 * this is an error, and *n is 0. */
static void wire_count(struct meta_wire *x, uint32_t *n, uint32_t min, uint32_t max)
{
    if (x->f.w != NULL && *n > max)
        *n = max;
    vs_field_u32(&x->f, n);
    if (x->f.w == NULL && (*n < min || *n > max))
        field_fail(&x->f, -VS_ECORRUPT);
    if (!field_is_fine(&x->f))
        *n = 0;
}

static void wire_buf(struct meta_wire *x, struct vs_buf *b, size_t max)
{
    const void *bytes = b->data;
    size_t len = b->len;

    field_blob(&x->f, &bytes, &len, max);
    if (x->f.w != NULL)
        return;
    b->len = 0;
    if (field_is_fine(&x->f))
        field_fail(&x->f, vs_buf_append(b, bytes, len, max));
}

static void wire_ticket(struct meta_wire *x, char **ticket)
{
    size_t len = *ticket != NULL ? strlen(*ticket) : 0;
    const void *text = *ticket;

    if (!x->has_tickets)
        return;
    field_blob(&x->f, &text, &len, SIGNED_TEXT_BYTES_MAX - 1);
    if (x->f.w != NULL || !field_is_fine(&x->f))
        return;
    free(*ticket);
    *ticket = NULL;
    if (len > 0 && !signature_is_text(text, len))
        field_fail(&x->f, -VS_ECORRUPT);
    else if (len > 0 && (*ticket = strndup(text, len)) == NULL)
        field_fail(&x->f, -ENOMEM);
}

static void wire_status(struct meta_wire *x, int *status)
{
    if (x->f.w != NULL)
        vs_wr_u16(x->f.w, (uint16_t) - *status);
    else
        *status = meta_wire_status(x->f.r, vs_rd_u16(x->f.r));
}

/* ---- requests ---- */

/* Allocate memory for a list of a request that is being read. */
static void *take_room(struct meta_wire *x, size_t count, size_t each)
{
    if (!field_is_fine(&x->f))
        return NULL;
    x->asked->room = calloc(count > 0 ? count : 1, each);
    if (x->asked->room == NULL)
        field_fail(&x->f, -ENOMEM);
    return x->asked->room;
}

static void ask_change(struct meta_wire *x, struct meta_req *q)
{
    struct vs_buf entry = { 0 };
    const void *bytes;
    size_t len;

    if (x->f.w != NULL)
        field_fail(&x->f, ns_entry_encode(q->entry, &entry));
    bytes = entry.data;
    len = entry.len;
    field_blob(&x->f, &bytes, &len, NS_ENTRY_BYTES_MAX);
    vs_buf_close(&entry);
    if (x->f.w != NULL || !field_is_fine(&x->f))
        return;
    field_fail(&x->f, ns_entry_decode(bytes, len, &x->asked->entry, &x->asked->ids));
    q->entry = &x->asked->entry;
}

static void ask_ino(struct meta_wire *x, struct meta_req *q)
{
    vs_field_u64(&x->f, &q->ino);
}

static void ask_name(struct meta_wire *x, struct meta_req *q)
{
    const void *name = q->name;

    if (q->name_len > META_WIRE_NAME_BYTES_MAX)
        field_fail(&x->f, q->op == META_LOOKUP ? -ENAMETOOLONG : -ERANGE);
    vs_field_u64(&x->f, &q->ino);
    field_blob(&x->f, &name, &q->name_len, META_WIRE_NAME_BYTES_MAX);
    q->name = name;
}

static void ask_readdir(struct meta_wire *x, struct meta_req *q)
{
    vs_field_u64(&x->f, &q->ino);
    vs_field_u64(&x->f, &q->cookie);
    field_bool(&x->f, &q->with_attr);
    wire_count(x, &q->dirents_max, 1, META_LIST_MAX);
    if (x->f.w == NULL)
        q->dirents = take_room(x, q->dirents_max, sizeof(*q->dirents));
}

static void ask_regs(struct meta_wire *x, struct meta_req *q)
{
    if (q->reg_count > META_REGISTER_BATCH_MAX)
        field_fail(&x->f, -EINVAL);
    wire_count(x, &q->reg_count, 0, META_REGISTER_BATCH_MAX);
    if (x->f.w == NULL) {
        if (vs_rd_left(x->f.r) / VS_ID_BYTES < q->reg_count)
            field_fail(&x->f, -VS_ECORRUPT);
        q->regs = take_room(x, q->reg_count, sizeof(*q->regs));
        q->reg_count = q->regs != NULL ? q->reg_count : 0;
    }
    for (uint32_t i = 0; i < q->reg_count; i++) {
        struct meta_reg *reg = &q->regs[i];

        field_id(&x->f, &reg->id);
        if (q->op == META_REG_CHANGE)
            vs_field_u32(&x->f, &reg->expect_generation);
        if (q->op != META_REG_READ)
            field_blob(&x->f, &reg->value, &reg->value_len, PAXOS_VALUE_BYTES_MAX);
    }
}

static void ask_nodes(struct meta_wire *x, struct meta_req *q)
{
    wire_count(x, &q->nodes_max, 0, META_WIRE_NODES_MAX);
    if (x->f.w != NULL)
        return;
    q->nodes = take_room(x, q->nodes_max, sizeof(*q->nodes) + sizeof(*q->nodes_now));
    q->nodes_now = q->nodes != NULL ? (void *)(q->nodes + q->nodes_max) : NULL;
}

static void ask_scan(struct meta_wire *x, struct meta_req *q)
{
    uint8_t scan = (uint8_t)q->scan;
    int ids;

    vs_field_u8(&x->f, &scan);
    ids = meta_wire_scan_ids(scan);
    if (ids < 0)
        field_fail(&x->f, x->f.w != NULL ? -EINVAL : -VS_ECORRUPT);
    q->scan = (enum meta_scan)scan;
    vs_field_u64(&x->f, &q->scan_after);
    field_id(&x->f, &q->scan_after_id);
    wire_count(x, &q->scan_max, 1, META_LIST_MAX);
    if (x->f.w == NULL && ids > 0)
        q->scan_ids = take_room(x, q->scan_max, VS_ID_BYTES);
    else if (x->f.w == NULL)
        q->scan_u64 = take_room(x, q->scan_max, sizeof(uint64_t));
}

static void ask_dump(struct meta_wire *x, struct meta_req *q)
{
    vs_field_u64(&x->f, &q->dump);
}

static void ask_feed(struct meta_wire *x, struct meta_req *q)
{
    vs_field_u64(&x->f, &q->after);
    wire_count(x, &q->wait_ms, 0, META_CHANGES_WAIT_MS_MAX);
}

static void ask_reserved(struct meta_wire *x, struct meta_req *q)
{
    vs_field_u64(&x->f, &q->ino);
    field_id(&x->f, &q->scan_after_id);
}

static void no_fields(struct meta_wire *x, struct meta_req *q)
{
    (void)x;
    (void)q;
}

/* ---- answers ---- */

static void answer_change(struct meta_wire *x, struct meta_req *q)
{
    struct ns_retry answer = { .answer = q->answer };
    size_t len;
    int err;

    wire_ticket(x, &q->ticket);
    if (x->f.w != NULL) {
        if (field_is_fine(&x->f))
            field_fail(&x->f, ns_record_encode(NS_T_RETRY, &answer, x->f.w->buf));
        return;
    }
    len = vs_rd_left(x->f.r);
    err = ns_record_decode(NS_T_RETRY, vs_rd_view(x->f.r, len), len, &answer);
    if (err == 0 && (answer.request != 0 || answer.slot != 0 || answer.time_s != 0 ||
                     answer.answer.status != 0))
        err = -VS_ECORRUPT;
    field_fail(&x->f, err);
    if (err == 0)
        q->answer = answer.answer;
}

static void answer_attr(struct meta_wire *x, struct meta_req *q)
{
    ns_attr_fields(&x->f, &q->attr);
}

static void answer_dirents(struct meta_wire *x, struct meta_req *q)
{
    wire_count(x, &q->dirents_count, 0, q->dirents_max);
    for (uint32_t i = 0; field_is_fine(&x->f) && i < q->dirents_count; i++) {
        struct ns_dirent *d = &q->dirents[i];

        vs_field_u64(&x->f, &d->cookie);
        vs_field_u8(&x->f, &d->name_len);
        if (x->f.w != NULL) {
            vs_wr_bytes(x->f.w, d->name, d->name_len);
        } else {
            vs_rd_bytes(x->f.r, d->name, d->name_len);
            d->attr = (struct ns_attr){ 0 };
        }
        if (q->with_attr) {
            ns_attr_fields(&x->f, &d->attr);
        } else {
            vs_field_u64(&x->f, &d->attr.ino);
            vs_field_u32(&x->f, &d->attr.mode);
        }
    }
}

static void answer_bytes(struct meta_wire *x, struct meta_req *q)
{
    wire_buf(x, &q->bytes, META_WIRE_BLOB_BYTES_MAX);
}

static void answer_dirents_xattrs(struct meta_wire *x, struct meta_req *q)
{
    answer_dirents(x, q);
    wire_buf(x, &q->bytes, META_PAGE_XATTRS_BYTES_MAX);
}

/* The answer to a failed request has the attributes, but no bytes. */
static void answer_content(struct meta_wire *x, struct meta_req *q)
{
    struct vs_buf none = { 0 };

    ns_attr_fields(&x->f, &q->attr);
    if (x->status == 0)
        answer_bytes(x, q);
    else
        wire_buf(x, &none, 0);
}

static void answer_regs(struct meta_wire *x, struct meta_req *q)
{
    uint32_t count = q->reg_count;

    wire_count(x, &count, count, count);
    for (uint32_t i = 0; field_is_fine(&x->f) && i < count; i++) {
        wire_status(x, &q->regs[i].status);
        wire_buf(x, &q->regs[i].current, PAXOS_VALUE_BYTES_MAX);
        wire_ticket(x, &q->regs[i].ticket);
    }
}

static void wire_now(struct meta_wire *x, struct health_now *now)
{
    uint8_t state = now->known ? now->state + 1 : 0,
            reported = now->has_reported ? 1 + now->writable : 0;

    vs_field_u8(&x->f, &state);
    vs_field_u8(&x->f, &reported);
    if (state > HEALTH_STATES || reported > 2)
        field_fail(&x->f, -VS_ECORRUPT);
    now->known = state > 0;
    now->state = state > 0 ? state - 1 : 0;
    now->has_reported = reported > 0;
    now->writable = reported > 1;
    vs_field_u64(&x->f, &now->free_bytes);
    vs_field_u64(&x->f, &now->total_bytes);
    vs_field_u64(&x->f, &now->fragments);
}

static void answer_nodes(struct meta_wire *x, struct meta_req *q)
{
    struct vs_buf node = { 0 };

    wire_count(x, &q->nodes_count, 0, q->nodes_max);
    for (uint32_t i = 0; field_is_fine(&x->f) && i < q->nodes_count; i++) {
        struct health_now now = { 0 };

        if (x->f.w != NULL) {
            node.len = 0;
            field_fail(&x->f, ns_record_encode(NS_T_NODE, &q->nodes[i], &node));
            now = q->nodes_now != NULL ? q->nodes_now[i] : now;
        }
        wire_buf(x, &node, NODE_BYTES_MAX);
        wire_now(x, &now);
        if (x->f.w != NULL || !field_is_fine(&x->f))
            continue;
        field_fail(&x->f, ns_record_decode(NS_T_NODE, node.data, node.len, &q->nodes[i]));
        if (q->nodes_now != NULL)
            q->nodes_now[i] = now;
    }
    vs_buf_close(&node);
}

static void answer_stats(struct meta_wire *x, struct meta_req *q)
{
    struct meta_stats *s = &q->stats;
    uint64_t *const numbers[] = { &s->files,           &s->directories,  &s->symlinks,
                                  &s->logical_bytes,   &s->stored_bytes, &s->chunks,
                                  &s->applied_slot,    &s->first_slot,   &s->synced_batches,
                                  &s->released_waiting };
    const void *why = s->brake;
    size_t len = strlen(s->brake);

    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
        vs_field_u64(&x->f, numbers[i]);
    field_blob(&x->f, &why, &len, NS_BRAKE_BYTES_MAX);
    if (x->f.w != NULL)
        return;
    memset(s->brake, 0, sizeof(s->brake));
    if (len > 0)
        memcpy(s->brake, why, len);
    if (strlen(s->brake) != len)
        field_fail(&x->f, -VS_ECORRUPT);
}

static void answer_scan(struct meta_wire *x, struct meta_req *q)
{
    bool ids = meta_wire_scan_ids((unsigned)q->scan) > 0;

    wire_count(x, &q->scan_count, 0, q->scan_max);
    for (uint32_t i = 0; i < q->scan_count; i++) {
        if (ids)
            field_id(&x->f, &q->scan_ids[i]);
        else
            vs_field_u64(&x->f, &q->scan_u64[i]);
    }
}

static void answer_dump(struct meta_wire *x, struct meta_req *q)
{
    vs_field_u64(&x->f, &q->dump);
    field_bool(&x->f, &q->dump_ended);
    answer_bytes(x, q);
}

static void answer_feed(struct meta_wire *x, struct meta_req *q)
{
    vs_field_u64(&x->f, &q->slot);
    field_bool(&x->f, &q->reset);
    wire_buf(x, &q->bytes, meta_wire_ops[q->op].answer_bytes);
}

/* ---- the table of operations ---- */

#define BLOB  META_WIRE_BLOB_BYTES_MAX
/* limit of a register's value with its status and length */
#define VALUE (PAXOS_VALUE_BYTES_MAX + 8)

const struct meta_wire_op meta_wire_ops[META_OPS] = {
    /* clang-format off */
    [META_CHANGE]     = { "op=\"change\"", ask_change, answer_change,
                          2 * ATTR_BYTES_MAX + NS_NAME_BYTES_MAX },
    [META_LOOKUP]     = { "op=\"lookup\"", ask_name, answer_attr },
    [META_GETATTR]    = { "op=\"getattr\"", ask_ino, answer_attr },
    [META_READDIR]    = { "op=\"readdir\"", ask_readdir, answer_dirents,
                          META_LIST_MAX * DIRENT_BYTES_MAX },
    [META_CONTENT]    = { "op=\"content\"", ask_ino, answer_content, BLOB, .answers_failed = true },
    [META_MEDIA]      = { "op=\"media\"", ask_ino, answer_content, BLOB, .answers_failed = true },
    [META_GETXATTR]   = { "op=\"getxattr\"", ask_name, answer_bytes, BLOB },
    [META_LISTXATTR]  = { "op=\"listxattr\"", ask_ino, answer_bytes, BLOB },
    [META_REG_CREATE] = { "op=\"reg_create\"", ask_regs, answer_regs, 0, 8, true },
    [META_REG_READ]   = { "op=\"reg_read\"", ask_regs, answer_regs, 0, VALUE, true },
    [META_REG_CHANGE] = { "op=\"reg_change\"", ask_regs, answer_regs, 0, VALUE, true },
    [META_NODES]      = { "op=\"nodes\"", ask_nodes, answer_nodes,
                          META_WIRE_NODES_MAX * (NODE_BYTES_MAX + 4 + NODE_NOW_BYTES) },
    [META_STATS]      = { "op=\"stats\"", no_fields, answer_stats },
    [META_SCAN]       = { "op=\"scan\"", ask_scan, answer_scan, META_LIST_MAX * VS_ID_BYTES },
    [META_SNAPSHOT]       = { "op=\"dump\"", ask_dump, answer_dump, BLOB },
    [META_CHANGES]    = { "op=\"changes\"", ask_feed, answer_feed, FEED_ANSWER_BYTES_MAX },
    [META_VIEWS]      = { "op=\"views\"", ask_ino, answer_content, BLOB },
    [META_RESERVED]   = { "op=\"reserved\"", ask_reserved, no_fields },
    /* One journal entry can be longer than the other answers. */
    [META_ENTRIES]    = { "op=\"entries\"", ask_feed, answer_feed, TAIL_ENTRY_BYTES_MAX },
    [META_OPEN]       = { "op=\"open\"", ask_ino, answer_content, BLOB },
    [META_EFFECTS]    = { "op=\"effects\"", ask_feed, answer_feed, TAIL_ENTRY_BYTES_MAX },
    [META_READDIR_XATTRS] = { "op=\"readdir_xattrs\"", ask_readdir, answer_dirents_xattrs,
                          META_LIST_MAX * DIRENT_BYTES_MAX + META_PAGE_XATTRS_BYTES_MAX },
    /* clang-format on */
};

size_t meta_wire_answer_max(const struct meta_req *r)
{
    const struct meta_wire_op *op = &meta_wire_ops[r->op];
    size_t ticket = r->with_tickets ? SIGNED_TEXT_BYTES_MAX + 4 : 0;
    size_t max = 256 + ATTR_BYTES_MAX + ticket + op->answer_bytes +
                 (size_t)r->reg_count * (op->register_bytes + ticket);

    return max < META_WIRE_BYTES_MAX ? max : META_WIRE_BYTES_MAX;
}

bool meta_wire_op_regs(enum meta_op op)
{
    return meta_wire_ops[op].register_bytes > 0;
}

int meta_wire_scan_ids(unsigned scan)
{
    if (scan >= META_SCANS)
        return -EINVAL;
    return scan != META_SCAN_SESSIONS && scan != META_SCAN_ORPHANS && scan != META_SCAN_MEDIA_DUE &&
           scan != META_SCAN_WATCHED && scan != META_SCAN_FORMS && scan != META_SCAN_CONTENTS &&
           scan != META_SCAN_SETTINGS;
}
