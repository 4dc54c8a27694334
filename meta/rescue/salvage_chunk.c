/* Finds the fragments of a chunk on all stores, and rebuilds the chunk.
 *
 * Happy path: for each number the newest fragment is used. All must have the same redundancy and
 * size (the "form"), and with enough of them the chunk can be rebuilt. Failure: an aborted attempt
 * of the upload may have left fragments of another form. The most complete one is used, because
 * all have the same bytes. Only if none suffices are forms combined that differ in nothing but the
 * number of parity fragments, on which no fragment depends. */
#include "common/base/cleanup.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "meta/rescue/salvage_impl.h"
#include <stdlib.h>
#include <string.h>

#define FORMS_MAX 8 /* forms of one chunk at the same time: 3+2, 2+2, copies */

static bool same_form(const struct place_value *v, const struct sb_scan_frag *f, bool ignores_m)
{
    return v->red.kind == f->red.kind && v->red.k == f->red.k &&
           (ignores_m || v->red.m == f->red.m) && v->chunk_bytes == f->chunk_bytes;
}

/* A removed node contributes only the fragments that no member has. */
static void form_add(const struct salvage *s, struct salvage_chunk *c, unsigned store,
                     const struct sb_scan_frag *f)
{
    const unsigned i = f->key.fragment;
    const struct sb_scan_frag *rival = c->at[i].frag;
    const bool is_member = !s->stores[store].is_removed;
    const bool is_rival_member = rival != NULL && !s->stores[c->at[i].store].is_removed;

    if (f->key.generation > c->value.generation)
        c->value.generation = f->key.generation;
    if (f->red.m > c->value.red.m)
        c->value.red.m = f->red.m;
    if (is_rival_member && !is_member)
        return;
    if (rival != NULL && is_rival_member == is_member && rival->key.generation >= f->key.generation)
        return;
    c->have += rival == NULL;
    c->have_members += is_member && !is_rival_member;
    c->at[i].frag = f;
    c->at[i].store = store;
}

static bool frag_fits(const struct sb_scan_frag *f)
{
    return vs_redundancy_check(&f->red) == 0 && f->chunk_bytes > 0 &&
           f->chunk_bytes <= MF_CHUNK_BYTES_MAX &&
           f->key.fragment < (unsigned)f->red.k + f->red.m &&
           f->payload_bytes == vs_ec_fragment_bytes(f->chunk_bytes, f->red.k);
}

/* Say whether form `a` is better than `b`. */
static bool form_better(const struct salvage_chunk *a, const struct salvage_chunk *b)
{
    int spare_a = (int)a->have - a->value.red.k, spare_b = (int)b->have - b->value.red.k;
    const bool members_suffice = a->have_members >= a->value.red.k;

    if (b->have == 0 || (spare_a >= 0) != (spare_b >= 0))
        return b->have == 0 || spare_a >= 0;
    if (members_suffice != (b->have_members >= b->value.red.k))
        return members_suffice;
    return spare_a != spare_b ? spare_a > spare_b : a->value.generation > b->value.generation;
}

static bool holds(const struct salvage *s, const struct salvage_chunk *c, uint32_t node)
{
    for (unsigned i = 0; i < VS_EC_N_MAX; i++)
        if (c->at[i].frag != NULL && s->stores[c->at[i].store].node == node)
            return true;
    return false;
}

/* Fill in the placement. Fragments that were not found are assigned to nodes whose stores were not
 * given. */
static void value_fill(const struct salvage *s, struct salvage_chunk *c)
{
    struct place_value *v = &c->value;
    unsigned missing = 0;

    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++) {
        const struct sb_scan_frag *f = c->at[i].frag;
        struct place_frag *p = &v->frag[i];

        p->generation = v->generation;
        if (f != NULL) {
            p->node = s->stores[c->at[i].store].node;
            p->generation = f->key.generation;
            p->table_crc = f->header->table_crc;
            memcpy(p->sha256, f->header->sha256, sizeof(p->sha256));
            if (f->state == SB_SCAN_INFERRED)
                place_frag_set_unread(p);
            v->session = f->header->session;
            continue;
        }
        while (missing < s->missing_count && holds(s, c, s->missing[missing]))
            missing++;
        p->node = missing < s->missing_count ? s->missing[missing] : s->node_last + 1 + missing;
        missing++;
    }
}

/* Returns the number of forms. */
static unsigned form_choose(struct salvage *s, const struct vs_id *id, bool ignores_m,
                            struct salvage_chunk *ret)
{
    struct salvage_chunk forms[FORMS_MAX];
    unsigned count = 0, best = 0;

    for (unsigned n = 0; n < s->store_count; n++) {
        struct salvage_store *st = &s->stores[n];
        uint64_t frags;
        const struct sb_scan_frag *f = sb_scan_find(&st->scan, id, &st->cursor, &frags);

        for (uint64_t i = 0; i < frags; i++) {
            unsigned k = 0;

            if (!frag_fits(&f[i]))
                continue;
            while (k < count && !same_form(&forms[k].value, &f[i], ignores_m))
                k++;
            if (k == FORMS_MAX)
                continue;
            if (k == count)
                forms[count++] =
                    (struct salvage_chunk){ .value = { .state = PLACE_LIVE,
                                                       .red = f[i].red,
                                                       .chunk_bytes = f[i].chunk_bytes } };
            form_add(s, &forms[k], n, &f[i]);
        }
    }
    for (unsigned k = 1; k < count; k++)
        if (form_better(&forms[k], &forms[best]))
            best = k;
    *ret = count > 0 ? forms[best] : (struct salvage_chunk){ .have = 0 };
    return count;
}

int salvage_chunk_find(struct salvage *s, const struct vs_id *id, struct salvage_chunk *ret)
{
    const unsigned count = form_choose(s, id, false, ret);

    if (count == 0)
        return -ENOENT;
    if (count > 1 && ret->have < ret->value.red.k)
        (void)form_choose(s, id, true, ret);
    value_fill(s, ret);
    return ret->have < ret->value.red.k ? -ENOENT : 0;
}

uint32_t salvage_stored_bytes(const struct mf_chunk *chunk)
{
    return (uint32_t)(chunk->encrypted ? crypt_stored_bytes(chunk->bytes) : chunk->bytes);
}

int salvage_chunk_find_listed(struct salvage *s, const struct mf_chunk *chunk,
                              struct salvage_chunk *ret)
{
    const int r = salvage_chunk_find(s, &chunk->id, ret);

    if (ret->have > 0 && ret->value.chunk_bytes == salvage_stored_bytes(chunk))
        return r;
    *ret = (struct salvage_chunk){ .value = { .state = PLACE_LIVE,
                                              .generation = 1,
                                              .chunk_bytes = salvage_stored_bytes(chunk),
                                              .red = chunk->red } };
    value_fill(s, ret);
    return -ENOENT;
}

/* ---- reading the bytes of a chunk ---- */

/* Rebuild the data fragment `want` from the `k` fragments that were read. */
static int chunk_rebuild(const struct place_value *v, uint8_t *const read[], unsigned want,
                         uint8_t *dst, size_t len)
{
    const uint8_t *src[VS_EC_K_MAX];
    uint8_t have[VS_EC_K_MAX];
    unsigned n = 0;

    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m && n < v->red.k; i++)
        if (read[i] != NULL) {
            have[n] = (uint8_t)i;
            src[n++] = read[i];
        }
    if (n < v->red.k)
        return -VS_ECORRUPT;
    return vs_ec_rebuild(v->red.k, v->red.m, have, src, want, dst, len);
}

/* Read the chunk as the stores have it. */
static int chunk_stored(struct salvage *s, const struct salvage_chunk *c, uint8_t *dst)
{
    const struct place_value *v = &c->value;
    size_t len = vs_ec_fragment_bytes(v->chunk_bytes, v->red.k);
    VS_AUTO_FREE uint8_t *room = malloc(len * VS_EC_N_MAX), *spare = malloc(len);
    uint8_t *read[VS_EC_N_MAX] = { NULL };

    if (room == NULL || spare == NULL)
        return -ENOMEM;
    for (unsigned i = 0, have = 0; i < (unsigned)v->red.k + v->red.m && have < v->red.k; i++) {
        if (c->at[i].frag == NULL)
            continue;
        s->records_read++;
        if (sb_scan_read(&s->stores[c->at[i].store].scan, c->at[i].frag, room + i * len) == 0)
            read[i] = room + i * len;
        have += read[i] != NULL;
    }
    for (unsigned i = 0; i < v->red.k; i++) {
        size_t at = i * len, n = at >= v->chunk_bytes        ? 0
                                 : v->chunk_bytes - at < len ? v->chunk_bytes - at
                                                             : len;
        int r = read[i] != NULL ? 0 : chunk_rebuild(v, read, i, spare, len);

        if (r < 0)
            return r;
        memcpy(dst + at, read[i] != NULL ? read[i] : spare, n);
    }
    return 0;
}

int64_t salvage_chunk_bytes(struct salvage *s, const struct vs_id *id,
                            const struct salvage_chunk *c, uint8_t *dst)
{
    VS_AUTO_FREE uint8_t *stored = s->key != NULL ? malloc(c->value.chunk_bytes) : NULL;
    int64_t len = (int64_t)crypt_data_bytes(c->value.chunk_bytes);
    int r;

    if (s->key == NULL) {
        r = chunk_stored(s, c, dst);
        return r < 0 ? r : (int64_t)c->value.chunk_bytes;
    }
    r = stored != NULL ? chunk_stored(s, c, stored) : -ENOMEM;
    if (r == 0)
        r = len > 0 ? crypt_decrypt(s->key, id, (uint64_t)len, 0, (uint64_t)len, stored, dst)
                    : -VS_ECORRUPT;
    return r < 0 ? r : len;
}

int salvage_chunk_read(struct salvage *s, const struct mf_chunk *chunk, uint8_t *dst)
{
    struct salvage_chunk c;
    int64_t len = salvage_chunk_find_listed(s, chunk, &c);
    uint32_t crc = chunk->crc;

    if (len == 0 && chunk->is_crc_keyed)
        len = s->key != NULL ? crypt_crc(s->key, &chunk->id, &crc) : -VS_ECORRUPT;
    if (len == 0)
        len = salvage_chunk_bytes(s, &chunk->id, &c, dst);
    if (len < 0)
        return (int)len;
    if ((uint64_t)len != chunk->bytes)
        return -VS_ECORRUPT;
    return vs_crc32c(0, dst, (size_t)chunk->bytes) == crc ? 0 : -VS_ECORRUPT;
}

/* ---- the chunks of a file ---- */

int salvage_segment_chunks(const struct salvage *s, const struct mf_head *head, uint32_t index,
                           struct mf_chunk ret[MF_SEGMENT_CHUNKS])
{
    const struct salvage_note *n = salvage_note_find(s, &head->segments[index].id);
    int count;

    if (n == NULL)
        return -ENOENT;
    count = mf_segment_decode(n->note.segment, n->note.segment_len, ret);
    return count >= 0 && mf_segment_fits(head, index, ret, (uint32_t)count) ? count : -ENOENT;
}

int salvage_head_chunks(const struct salvage *s, const struct mf_head *head, struct mf_chunk **ret,
                        size_t *ret_count)
{
    struct mf_chunk *chunks =
        calloc((size_t)head->segment_count * MF_SEGMENT_CHUNKS + 1, sizeof(*chunks));
    size_t count = 0;

    if (chunks == NULL)
        return -ENOMEM;
    for (uint32_t i = 0; i < head->segment_count; i++) {
        const int got = salvage_segment_chunks(s, head, i, chunks + count);

        if (got < 0) {
            free(chunks);
            return -ENOENT;
        }
        count += (size_t)got;
    }
    *ret = chunks;
    *ret_count = count;
    return 0;
}

int salvage_head_whole(struct salvage *s, const struct mf_head *head)
{
    VS_AUTO_FREE struct mf_chunk *chunks = NULL;
    struct salvage_chunk found;
    size_t count;
    int r = salvage_head_chunks(s, head, &chunks, &count);

    for (size_t i = 0; r == 0 && i < count; i++)
        if (!vs_id_is_zero(&chunks[i].id))
            r = salvage_chunk_find_listed(s, &chunks[i], &found);
    return r;
}
