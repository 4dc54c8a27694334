/* Encodes and decodes the files `faults` and `scrub`, each of which is one block.
 *
 * Happy path: fields in a row into a block with a checksum. Failure modes: a damaged block is
 * -VS_ECORRUPT, and the caller continues without it. */
#include "node/disk/format_state.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "node/disk/block.h"

#include <string.h>

static const char faults_magic[4] = { 'V', 'S', 'F', 'T' };
static const char scrub_magic[4] = { 'V', 'S', 'S', 'P' };

static void fault_list_fields(struct vs_fields *f, void *s)
{
    struct sb_fault_list *l = s;

    vs_field_u32(f, &l->count);
    for (uint32_t i = 0; i < l->count && i < SB_FAULTS_MAX; i++) {
        vs_field_u64(f, &l->v[i].at_ns);
        vs_field_u32(f, &l->v[i].err);
    }
}

void sb_fault_list_encode(const struct sb_fault_list *l, uint8_t block[SB_BLOCK_BYTES])
{
    VS_ASSERT(l->count <= SB_FAULTS_MAX);
    sb_block_encode(block, faults_magic, 0, 0, fault_list_fields, l);
}

int sb_fault_list_decode(const uint8_t block[SB_BLOCK_BYTES], struct sb_fault_list *ret)
{
    struct sb_fault_list l = { 0 };
    int r = sb_block_decode(block, faults_magic, NULL, 0, fault_list_fields, &l);

    if (r == 0 && l.count > SB_FAULTS_MAX)
        r = -VS_ECORRUPT;
    if (r == 0)
        *ret = l;
    return r;
}

void sb_fault_list_add(struct sb_fault_list *l, const struct sb_fault *f)
{
    if (l->count == SB_FAULTS_MAX) {
        memmove(&l->v[0], &l->v[1], (SB_FAULTS_MAX - 1) * sizeof(l->v[0]));
        l->count--;
    }
    l->v[l->count++] = *f;
}

bool sb_fault_list_has_pair_within(const struct sb_fault_list *l, uint64_t window_ns)
{
    for (uint32_t i = 0; i < l->count; i++) {
        for (uint32_t j = i + 1; j < l->count; j++) {
            uint64_t a = l->v[i].at_ns, b = l->v[j].at_ns;

            if ((a < b ? b - a : a - b) <= window_ns)
                return true;
        }
    }
    return false;
}

static void scrub_pos_fields(struct vs_fields *f, void *s)
{
    struct sb_scrub_pos *p = s;

    vs_field_u64(f, &p->pass);
    vs_field_u64(f, &p->ended);
    vs_field_u64(f, &p->began_ns);
    vs_field_u64(f, &p->ended_ns);
    vs_field_u64(f, &p->next);
    vs_field_u64(f, &p->unclean_next);
    vs_field_u64(f, &p->unclean_low);
    vs_field_u64(f, &p->done_bytes);
    vs_field_u64(f, &p->found);
    vs_field_u64(f, &p->previous_found);
    vs_field_u64(f, &p->overdue_days);
    vs_field_u64(f, &p->last_overdue_day);
}

void sb_scrub_pos_encode(const struct sb_scrub_pos *p, uint8_t block[SB_BLOCK_BYTES])
{
    sb_block_encode(block, scrub_magic, 0, 0, scrub_pos_fields, p);
}

int sb_scrub_pos_decode(const uint8_t block[SB_BLOCK_BYTES], struct sb_scrub_pos *ret)
{
    struct sb_scrub_pos p;
    int r = sb_block_decode(block, scrub_magic, NULL, 0, scrub_pos_fields, &p);

    if (r < 0)
        return r;
    if (p.ended > p.pass || p.next > SB_ID_MAX || p.unclean_next > SB_ID_MAX ||
        p.unclean_low > SB_ID_MAX)
        return -VS_ECORRUPT;
    *ret = p;
    return 0;
}
