/* chunk_sums: the keys of the sums, and their encoding. */
#include "meta/model/chunk_sums.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include <stdlib.h>

#define SUMS_FORMAT   1
#define SET_BYTES_MIN 28

static_assert(sizeof(struct chunk_set_key) == 4 + 2 * VS_EC_N_MAX, "a key has no padding");
static_assert(NODES_MAX <= UINT16_MAX, "node numbers have 16 bits");

struct chunk_set chunk_set_of(const struct place_value *v)
{
    struct chunk_set set = { .chunks = 1 };
    uint16_t *sorted = set.key.node;

    if (v == NULL)
        return set;
    set.key.red = v->red;
    set.key.node_count = (uint8_t)(v->red.k + v->red.m);
    set.bytes = v->chunk_bytes;
    set.stored_bytes =
        (uint64_t)vs_ec_fragment_bytes(v->chunk_bytes, v->red.k) * set.key.node_count;
    for (unsigned f = 0; f < set.key.node_count; f++) {
        uint16_t node = v->frag[f].node <= NODES_MAX ? (uint16_t)v->frag[f].node : 0;
        unsigned at = f;

        for (; at > 0 && sorted[at - 1] > node; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = node;
    }
    return set;
}

static bool require(struct vs_fields *f, bool is_valid)
{
    if (!is_valid && f->r != NULL)
        f->r->err = -VS_ECORRUPT;
    return is_valid;
}

void chunk_set_key_fields(struct vs_fields *f, void *s)
{
    struct chunk_set_key *key = s;
    bool has_scheme;

    if (f->r != NULL)
        *key = (struct chunk_set_key){ .node_count = 0 };
    vs_field_u8(f, &key->red.kind);
    vs_field_u8(f, &key->red.k);
    vs_field_u8(f, &key->red.m);
    vs_field_u8(f, &key->node_count);
    has_scheme = (key->red.kind | key->red.k | key->red.m) != 0;
    if (!require(f, !has_scheme || vs_redundancy_check(&key->red) == 0) ||
        !require(f, key->node_count == 0 || key->node_count == key->red.k + key->red.m))
        return;
    for (unsigned i = 0; i < key->node_count; i++) {
        vs_field_u16(f, &key->node[i]);
        (void)require(f, key->node[i] <= NODES_MAX);
    }
}

void chunk_set_fields(struct vs_fields *f, void *s)
{
    struct chunk_set *set = s;

    chunk_set_key_fields(f, &set->key);
    vs_field_u64(f, &set->chunks);
    vs_field_u64(f, &set->bytes);
    vs_field_u64(f, &set->stored_bytes);
}

static void node_fields(struct vs_fields *f, void *s)
{
    struct chunk_node_sum *n = s;

    vs_field_u64(f, &n->named.count);
    vs_field_u64(f, &n->named.digest);
    vs_field_u64(f, &n->added);
}

void chunk_sums_write_head(struct vs_wr *w, const struct chunk_sums *s)
{
    uint16_t nodes = NODES_MAX + 1;

    while (nodes > 0 && s->node[nodes - 1].named.count == 0 && s->node[nodes - 1].added == 0)
        nodes--;
    vs_wr_u8(w, SUMS_FORMAT);
    vs_wr_u32(w, s->set_count);
    vs_wr_u32(w, s->pid);
    vs_wr_u32(w, s->inc);
    vs_wr_u8(w, s->is_complete);
    vs_wr_u64(w, s->chunks);
    vs_wr_u16(w, nodes);
    for (unsigned i = 0; i < nodes; i++)
        (void)vs_fields_write(w, node_fields, &s->node[i]);
}

int chunk_sums_decode(const void *bytes, size_t len, struct chunk_sums **ret)
{
    struct vs_rd r = vs_rd_init(bytes, len);
    VS_AUTO_FREE struct chunk_sums *s = NULL;
    uint32_t set_count;
    uint16_t nodes;

    if (vs_rd_u8(&r) > SUMS_FORMAT)
        return -VS_ENEWER;
    set_count = vs_rd_u32(&r);
    if (len > CHUNK_SUMS_BYTES_MAX || set_count > len / SET_BYTES_MIN)
        return -VS_ECORRUPT;
    s = calloc(1, sizeof(*s) + set_count * sizeof(s->sets[0]));
    if (s == NULL)
        return -ENOMEM;
    s->set_count = set_count;
    s->pid = vs_rd_u32(&r);
    s->inc = vs_rd_u32(&r);
    s->is_complete = vs_rd_u8(&r) != 0;
    s->chunks = vs_rd_u64(&r);
    nodes = vs_rd_u16(&r);
    if (nodes > NODES_MAX + 1)
        return -VS_ECORRUPT;
    for (unsigned i = 0; i < nodes; i++)
        (void)vs_fields_read(&r, node_fields, &s->node[i]);
    for (uint32_t i = 0; i < set_count; i++)
        (void)vs_fields_read(&r, chunk_set_fields, &s->sets[i]);
    if (vs_rd_done(&r) < 0)
        return -VS_ECORRUPT;
    *ret = s;
    s = NULL;
    return 0;
}

bool chunk_sums_has_remainder(const struct chunk_sums *s)
{
    for (uint32_t i = 0; i < s->set_count; i++)
        if (s->sets[i].key.node_count == 0 && s->sets[i].key.red.kind != VS_RED_NONE &&
            s->sets[i].chunks > 0)
            return true;
    return false;
}

uint64_t chunk_sums_node_bytes(const struct chunk_sums *s, uint32_t node)
{
    uint64_t bytes = 0, fragments = 0, remainder_bytes = 0, remainder_fragments = 0;

    if (node > NODES_MAX)
        return 0;
    for (const struct chunk_set *set = s->sets; set < s->sets + s->set_count; set++) {
        if (set->key.node_count == 0) {
            remainder_bytes += set->stored_bytes;
            remainder_fragments += set->chunks * ((unsigned)set->key.red.k + set->key.red.m);
        }
        for (unsigned f = 0; f < set->key.node_count; f++) {
            if (set->key.node[f] != node)
                continue;
            bytes += set->stored_bytes / set->key.node_count;
            fragments += set->chunks;
        }
    }
    /* Its other fragments are in the remainders, and count with their mean size. */
    if (remainder_fragments > 0 && s->node[node].named.count > fragments)
        bytes += (s->node[node].named.count - fragments) * (remainder_bytes / remainder_fragments);
    return bytes;
}
