/* Encodes and decodes journal entries.
 *
 * Happy path: a head that all entries share is followed by the groups of fields that the kind uses,
 * in the order of enum entry_group; a table says which kind has which group. A decoded entry points
 * into the input. Failure modes: a newer format, an unknown kind, bytes that are not whole, a field
 * out of its limits. */
#include "meta/model/entry.h"

#include "common/base/codec.h"
#include "common/base/err.h"
#include "common/http/cluster_format.h"
#include "meta/model/record.h"

#include <string.h>

#define ENTRY_FORMAT      1
#define ENTRY_FORMAT_2    2 /* format of entries that have the fields of entry_group_2() */
#define ENTRY_FORMAT_3    3 /* format of entries that have the fields of entry_group_3() */
#define ENTRY_HAS_HOLDER  8 /* added to the format of an entry that ends with `lock_holder` */
/* The first byte has the format in its lower four bits and the rules above them. */
#define ENTRY_RULES_SHIFT 4

/* Groups of fields, in the order in which they are written. */
enum entry_group {
    G_PARENT = 1 << 0,
    G_INO = 1 << 1,
    G_NEW_NAME = 1 << 2,
    G_FLAGS = 1 << 3,
    G_ATTR = 1 << 4,
    G_CONTENT = 1 << 5,
    G_BASE = 1 << 6,
    G_XATTR = 1 << 7, /* name of an extended attribute */
    G_VALUE = 1 << 8,
    G_TAKEN = 1 << 9,
    G_SESSION = 1 << 10,
    G_COUNT = 1 << 11,
    G_OWNER = 1 << 12, /* pid and inc */
    G_NODE = 1 << 13,
    G_CLUSTER = 1 << 14,
    G_IDS = 1 << 15,      /* ids of `collected` */
    G_RELEASED = 1 << 16, /* only `content.released` */
    G_NODE_2 = 1 << 17,   /* state and capacity of `node`, which format 2 adds */
    G_MOUNT = 1 << 18,
    G_KEEPALIVES = 1 << 19,
    G_CAUGHT_UP = 1 << 20, /* caught_up_slot and value, which format 2 adds */
};

/* This bit is set for every known kind, so that 0 means an unknown one. */
#define G_KNOWN (1u << 31)

static uint32_t entry_groups(unsigned kind)
{
    static const uint32_t groups[] = {
        [NS_E_NOP] = G_KNOWN,
        [NS_E_CREATE] = G_KNOWN | G_PARENT | G_INO | G_FLAGS | G_ATTR | G_CONTENT,
        [NS_E_LINK] = G_KNOWN | G_PARENT | G_INO,
        [NS_E_UNLINK] = G_KNOWN | G_PARENT,
        [NS_E_RMDIR] = G_KNOWN | G_PARENT,
        [NS_E_RENAME] = G_KNOWN | G_PARENT | G_NEW_NAME | G_FLAGS,
        [NS_E_SETATTR] = G_KNOWN | G_INO | G_ATTR,
        [NS_E_SETXATTR] = G_KNOWN | G_INO | G_FLAGS | G_XATTR | G_VALUE,
        [NS_E_REMOVEXATTR] = G_KNOWN | G_INO | G_XATTR,
        [NS_E_SWAP] = G_KNOWN | G_INO | G_CONTENT | G_BASE,
        [NS_E_FORGET] = G_KNOWN | G_INO,
        [NS_E_PUBLISH] = G_KNOWN | G_PARENT | G_TAKEN,
        [NS_E_RESERVE] = G_KNOWN | G_COUNT,
        [NS_E_SESSION_OPEN] = G_KNOWN | G_COUNT | G_OWNER,
        [NS_E_SESSION_EXTEND] = G_KNOWN | G_SESSION | G_COUNT,
        [NS_E_SESSION_ABORT] = G_KNOWN | G_SESSION | G_RELEASED,
        [NS_E_SESSION_TOUCH] = G_KNOWN | G_MOUNT,
        [NS_E_MOUNT] = G_KNOWN | G_MOUNT,
        [NS_E_MOUNT_END] = G_KNOWN | G_MOUNT | G_KEEPALIVES,
        [NS_E_MEDIA] = G_KNOWN | G_INO | G_BASE | G_VALUE,
        [NS_E_NODE_PUT] = G_KNOWN | G_NODE,
        [NS_E_COLLECTED] = G_KNOWN | G_IDS,
        [NS_E_CLUSTER] = G_KNOWN | G_ATTR | G_CLUSTER,
        [NS_E_MEMBERS] = G_KNOWN | G_FLAGS | G_VALUE,
        [NS_E_VIEWS] = G_KNOWN | G_VALUE,
        [NS_E_BRAKE] = G_KNOWN | G_VALUE,
        [NS_E_TRASH] = G_KNOWN | G_PARENT | G_INO | G_NEW_NAME | G_FLAGS | G_ATTR | G_BASE |
                       G_COUNT | G_IDS | G_RELEASED,
        [NS_E_FENCE] = G_KNOWN | G_FLAGS | G_VALUE | G_COUNT,
        [NS_E_RUN] = G_KNOWN | G_COUNT,
        [NS_E_LOCK] = G_KNOWN | G_INO | G_VALUE,
    };

    return kind < sizeof(groups) / sizeof(groups[0]) ? groups[kind] : 0;
}

/* ---- fields of one group ----
 *
 * Decoded names, values and ids point into the input. Ids are arrays of bytes, so they need no
 * alignment. */

/* `too_long` is the errno for a name that is longer than `max`. */
static void name_fields(struct vs_fields *f, const char **name, size_t *len, int too_long)
{
    uint8_t count = (uint8_t)*len;

    if (f->w != NULL && *len > NS_NAME_BYTES_MAX)
        field_fail(f, too_long);
    vs_field_u8(f, &count);
    if (f->w != NULL) {
        vs_wr_bytes(f->w, *name, *len);
        return;
    }
    *name = (const char *)vs_rd_view(f->r, count);
    *len = *name != NULL ? count : 0;
}

static void ids_fields(struct vs_fields *f, const struct vs_id **ids, size_t *ret_count)
{
    uint32_t count = (uint32_t)*ret_count;

    if (f->w != NULL && *ret_count > NS_RELEASED_MAX)
        field_fail(f, -EINVAL);
    vs_field_u32(f, &count);
    if (f->w != NULL) {
        vs_wr_bytes(f->w, *ids, count * sizeof(**ids));
        return;
    }
    if (count > NS_RELEASED_MAX)
        field_fail(f, -VS_ECORRUPT);
    *ids = (const struct vs_id *)vs_rd_view(f->r, count * sizeof(**ids));
    *ret_count = *ids != NULL ? count : 0;
}

static void attr_fields(struct vs_fields *f, struct ns_entry *e)
{
    vs_field_u32(f, &e->set);
    vs_field_u32(f, &e->flags_set);
    vs_field_u32(f, &e->flags_clear);
    vs_field_u32(f, &e->attr.mode);
    vs_field_u32(f, &e->attr.uid);
    vs_field_u32(f, &e->attr.gid);
    vs_field_u32(f, &e->attr.rdev);
    ns_time_fields(f, &e->attr.atime);
    ns_time_fields(f, &e->attr.mtime);
}

static void content_fields(struct vs_fields *f, struct ns_entry *e)
{
    struct ns_new_content *c = &e->content;

    vs_field_u8(f, &c->kind);
    field_blob(f, &c->bytes, &c->bytes_len, NS_ENTRY_BYTES_MAX);
    vs_field_u64(f, &c->size);
    vs_field_u64(f, &c->data_bytes);
    vs_field_u64(f, &c->stored_bytes);
    vs_field_u64(f, &c->session);
    field_bool(f, &c->flushed);
    ids_fields(f, &c->released, &c->released_count);
    field_bool(f, &e->keep_times);
}

static void place_fields(struct vs_fields *f, struct ns_entry *e, uint32_t has)
{
    if (has & G_PARENT) {
        vs_field_u64(f, &e->parent);
        name_fields(f, &e->name, &e->name_len, -ENAMETOOLONG);
    }
    if (has & G_INO)
        vs_field_u64(f, &e->ino);
    if (has & G_NEW_NAME) {
        vs_field_u64(f, &e->new_parent);
        name_fields(f, &e->new_name, &e->new_name_len, -ENAMETOOLONG);
    }
    if (has & G_FLAGS)
        vs_field_u32(f, &e->flags);
}

static void heard_fields(struct vs_fields *f, struct ns_entry *e)
{
    if (f->w != NULL && e->value_len > NS_MOUNT_PINS_MAX * sizeof(uint64_t))
        field_fail(f, -EINVAL);
    vs_field_u64(f, &e->caught_up_slot);
    field_blob(f, &e->value, &e->value_len, NS_MOUNT_PINS_MAX * sizeof(uint64_t));
}

static void thing_fields(struct vs_fields *f, struct ns_entry *e, uint32_t has)
{
    if (has & G_ATTR)
        attr_fields(f, e);
    if (has & G_CONTENT)
        content_fields(f, e);
    if (has & G_BASE)
        vs_field_u64(f, &e->base_version);
    if (has & G_XATTR)
        name_fields(f, &e->name, &e->name_len, -ERANGE);
    if (has & G_VALUE)
        field_blob(f, &e->value, &e->value_len, NS_ENTRY_BYTES_MAX);
    if (has & G_TAKEN)
        vs_field_u8(f, &e->taken);
    if (has & G_SESSION)
        vs_field_u64(f, &e->session);
    if (has & G_COUNT)
        vs_field_u64(f, &e->count);
    if (has & G_OWNER) {
        vs_field_u16(f, &e->pid);
        vs_field_u32(f, &e->inc);
    }
    if (has & G_NODE)
        ns_node_fields(f, &e->node);
    if (has & G_NODE_2) {
        vs_field_u8(f, &e->node.state);
        vs_field_u64(f, &e->node.capacity_bytes);
    }
    if (has & G_MOUNT)
        vs_field_u64(f, &e->mount);
    if (has & G_KEEPALIVES)
        vs_field_u64(f, &e->keepalives);
    if (has & G_CAUGHT_UP)
        heard_fields(f, e);
    if (has & G_CLUSTER)
        field_id(f, &e->cluster);
    if (has & G_IDS)
        ids_fields(f, &e->collected, &e->collected_count);
    if (has & G_RELEASED)
        ids_fields(f, &e->content.released, &e->content.released_count);
}

static void entry_fields(struct vs_fields *f, struct ns_entry *e, uint32_t has)
{
    ns_time_fields(f, &e->now);
    vs_field_u64(f, &e->client);
    vs_field_u64(f, &e->request);
    place_fields(f, e, has);
    thing_fields(f, e, has);
}

/* ---- encode and decode ---- */

static bool node_says_more(const struct ns_node *n)
{
    return n->node == 0 || n->state != NS_NODE_IN || n->capacity_bytes != 0;
}

/* Return the groups that format 2 adds to this kind, or 0. */
static uint32_t entry_group_2(enum ns_entry_kind kind)
{
    return kind == NS_E_NODE_PUT        ? G_NODE_2
           : kind == NS_E_SESSION_OPEN  ? G_MOUNT
           : kind == NS_E_FORGET        ? G_MOUNT
           : kind == NS_E_CREATE        ? G_MOUNT
           : kind == NS_E_SWAP          ? G_MOUNT
           : kind == NS_E_SESSION_ABORT ? G_KEEPALIVES
           : kind == NS_E_MOUNT         ? G_CAUGHT_UP
           : kind == NS_E_MEDIA         ? G_SESSION
           : kind == NS_E_TRASH         ? G_VALUE
           : kind == NS_E_PUBLISH       ? G_INO | G_BASE | G_COUNT
                                        : 0;
}

/* Return the groups that format 3 adds to format 1 of this kind, or 0. */
static uint32_t entry_group_3(enum ns_entry_kind kind)
{
    return kind == NS_E_SWAP     ? G_PARENT | G_FLAGS | G_MOUNT
           : kind == NS_E_CREATE ? G_VALUE | G_MOUNT
                                 : 0;
}

/* Say whether the entry needs format 2. Any other entry is written in format 1, so that each entry
 * has only one encoding. */
static bool entry_says_more(const struct ns_entry *e)
{
    uint32_t more = entry_group_2(e->kind);

    return ((more & G_NODE_2) != 0 && node_says_more(&e->node)) ||
           ((more & G_MOUNT) != 0 && e->mount != 0) ||
           ((more & G_KEEPALIVES) != 0 && e->keepalives != 0) ||
           ((more & G_CAUGHT_UP) != 0 && (e->caught_up_slot != 0 || e->value_len != 0)) ||
           ((more & G_VALUE) != 0 && e->value_len != 0) ||
           ((more & G_SESSION) != 0 && e->session != 0) || ((more & G_INO) != 0 && e->ino != 0);
}

static uint8_t entry_format(const struct ns_entry *e)
{
    if ((e->kind == NS_E_SWAP && (e->parent != 0 || e->flags != 0)) ||
        (e->kind == NS_E_CREATE && e->value_len > 0))
        return ENTRY_FORMAT_3;
    return entry_says_more(e) ? ENTRY_FORMAT_2 : ENTRY_FORMAT;
}

static_assert(CLUSTER_FORMAT <= 16, "an encoded entry has four bits for its cluster format");

int ns_entry_encode(const struct ns_entry *e, struct vs_buf *ret)
{
    uint32_t has = entry_groups(e->kind);
    size_t start = ret->len;
    struct vs_wr w = vs_wr_init(ret, start + NS_ENTRY_BYTES_MAX);
    struct vs_fields f = { .w = &w };
    const uint8_t holder_flag = e->lock_holder != 0 ? ENTRY_HAS_HOLDER : 0;
    const unsigned rules = (e->old_format != 0 ? e->old_format : CLUSTER_FORMAT) - 1;

    if (has == 0 || e->old_format >= CLUSTER_FORMAT)
        return -EINVAL;
    if (entry_format(e) != ENTRY_FORMAT)
        has |= entry_format(e) == ENTRY_FORMAT_3 ? entry_group_3(e->kind) : entry_group_2(e->kind);
    vs_wr_u8(&w, (uint8_t)(entry_format(e) | holder_flag | rules << ENTRY_RULES_SHIFT));
    vs_wr_u8(&w, (uint8_t)e->kind);
    /* The cast drops const: writing does not change the entry. */
    entry_fields(&f, (struct ns_entry *)e, has);
    if (e->lock_holder != 0)
        vs_wr_u64(&w, e->lock_holder);
    if (w.err < 0)
        ret->len = start;
    return w.err;
}

int ns_entry_decode(const void *bytes, size_t len, struct ns_entry *ret, void **ret_ids)
{
    struct vs_rd r = vs_rd_init(bytes, len);
    struct vs_fields f = { .r = &r };
    struct ns_entry e = { 0 };
    uint8_t format, kind, cluster_format;
    bool has_holder;
    uint32_t has;

    if (len > NS_ENTRY_BYTES_MAX)
        return -VS_ECORRUPT;
    format = vs_rd_u8(&r);
    cluster_format = (format >> ENTRY_RULES_SHIFT) + 1;
    e.old_format = cluster_format < CLUSTER_FORMAT ? cluster_format : 0;
    has_holder = (format & ENTRY_HAS_HOLDER) != 0;
    format &= ENTRY_HAS_HOLDER - 1;
    kind = vs_rd_u8(&r);
    if (r.err < 0 || format == 0)
        return -VS_ECORRUPT;
    has = entry_groups(kind);
    if (has == 0 || cluster_format > CLUSTER_FORMAT) /* A later version has added it. */
        return -VS_ENEWER;
    if (format == ENTRY_FORMAT_2 && entry_group_2((enum ns_entry_kind)kind) != 0)
        has |= entry_group_2((enum ns_entry_kind)kind);
    else if (format == ENTRY_FORMAT_3 && entry_group_3((enum ns_entry_kind)kind) != 0)
        has |= entry_group_3((enum ns_entry_kind)kind);
    else if (format > ENTRY_FORMAT)
        return -VS_ENEWER;
    e.kind = (enum ns_entry_kind)kind;
    entry_fields(&f, &e, has);
    if (has_holder)
        e.lock_holder = vs_rd_u64(&r);
    if (vs_rd_done(&r) < 0 || entry_format(&e) != format || has_holder != (e.lock_holder != 0))
        return -VS_ECORRUPT;
    *ret = e;
    *ret_ids = NULL; /* Nothing had to be copied, so there is nothing to free. */
    return 0;
}
