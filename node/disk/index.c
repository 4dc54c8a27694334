/* The index: sorted leaves of delta-coded rows, and one array with the first key of each leaf.
 *
 * Happy path: binary search among the first keys, then decode the leaf up to the key. A change
 * encodes its own row and the next one again, and moves the rest. A full leaf is split in the
 * middle. Two neighbours are joined when they fit into one leaf with some rows to spare.
 * Failure modes: without memory the entries stay as they were. */
#include "node/disk/index.h"

#include "common/base/array.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "node/disk/format.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

#define LEAF_ROWS_MAX    128u
#define LEAF_JOINED_MAX  112u
#define LEAF_GRAIN_BYTES 32u /* A leaf grows and shrinks in these steps. */

/* A row is one byte with the entry's flags and these bits, the payload length in four bytes, and a
 * varint for each field that a set bit names: its difference from what the previous row predicts.
 * The prediction is the same fragment of the next chunk, in the next record of the file. The first
 * row of a leaf follows a row of zeros. */
enum {
    ROW_FLAGS = 0x0f,
    ROW_SEQ = 0x10,
    ROW_KIND = 0x20,
    ROW_OWNER = 0x40, /* owner, generation */
    ROW_PLACE = 0x80, /* sb, offset_block, birth */
};
static_assert((SB_BAD | SB_LIVE | SB_BUSY | SB_DEAD) == ROW_FLAGS, "the flags fit into a row");

#define ROW_BYTES_MAX    (5u + 7 * 10)
/* Free bytes that a leaf keeps for each busy row: enough for any change of it and of the next. */
#define BUSY_SPARE_BYTES (2 * ROW_BYTES_MAX)

/* A key as numbers that sort as frag_key_cmp() does. common/base/id.h has the fields of an id. */
struct row_key {
    uint64_t owner, seq;
    uint32_t kind; /* the last two bytes of the id, then the fragment */
    uint32_t generation;
};

struct row {
    struct row_key key;
    uint64_t birth;
    uint32_t sb, offset_block, payload_bytes;
    uint8_t flags;
};

/* Invariant: bytes + busy * BUSY_SPARE_BYTES <= cap. */
struct leaf {
    uint16_t count, busy; /* number of rows, at least 1; number of those with SB_BUSY */
    uint16_t bytes, cap;  /* of `rows` */
    uint8_t rows[];
};

struct sb_index_slot {
    /* Every key of the leaves before is less than this. Except in slot 0, none of this leaf is. */
    struct row_key first;
    struct leaf *leaf;
};

/* A position in a leaf. At the end of the leaf, `end` equals `offset` and `row` equals `before`. */
struct cursor {
    uint32_t slot;
    uint32_t offset, end; /* of `row` in the leaf */
    struct row before, row;
};

/* ---- rows ---- */

static inline struct row_key key_of(const struct vs_id *id, uint8_t fragment, uint32_t generation)
{
    uint64_t half[2], high, low;

    memcpy(half, id->b, sizeof(half));
    high = be64toh(half[0]);
    low = be64toh(half[1]);
    return (struct row_key){ high >> 16, high << 48 | low >> 16,
                             (uint32_t)(low & UINT16_MAX) << 8 | fragment, generation };
}

static inline int key_cmp(const struct row_key *a, const struct row_key *b)
{
    if (a->owner != b->owner)
        return a->owner < b->owner ? -1 : 1;
    if (a->seq != b->seq)
        return a->seq < b->seq ? -1 : 1;
    if (a->kind != b->kind)
        return a->kind < b->kind ? -1 : 1;
    return (a->generation > b->generation) - (a->generation < b->generation);
}

static inline struct row row_of(const struct sb_entry *e)
{
    return (struct row){ .key = key_of(&e->chunk, e->fragment, e->generation),
                         .birth = sb_entry_birth(e),
                         .sb = e->sb,
                         .offset_block = e->offset_block,
                         .payload_bytes = e->payload_bytes,
                         .flags = e->flags };
}

static inline void row_to_entry(const struct row *r, struct sb_entry *ret)
{
    const uint64_t half[2] = { htobe64(r->key.owner << 16 | r->key.seq >> 48),
                               htobe64(r->key.seq << 16 | r->key.kind >> 8) };

    memcpy(ret->chunk.b, half, sizeof(half));
    ret->generation = r->key.generation;
    ret->sb = r->sb;
    ret->offset_block = r->offset_block;
    ret->payload_bytes = r->payload_bytes;
    sb_entry_set_birth(ret, r->birth);
    ret->fragment = (uint8_t)r->key.kind;
    ret->flags = r->flags;
}

/* Write a signed difference in zigzag form, seven bits to a byte. */
static inline uint8_t *delta_put(uint8_t *pos, uint64_t value, uint64_t predicted)
{
    uint64_t delta = value - predicted, v = delta << 1 ^ (0 - (delta >> 63));

    for (; v >= 0x80; v >>= 7)
        *pos++ = (uint8_t)(v | 0x80);
    *pos++ = (uint8_t)v;
    return pos;
}

static inline uint64_t delta_get(const uint8_t **pos)
{
    uint64_t v = 0;
    uint8_t byte = 0x80;

    for (unsigned shift = 0; byte >= 0x80; shift += 7) {
        byte = *(*pos)++;
        v |= (uint64_t)(byte & 0x7f) << shift;
    }
    return v >> 1 ^ (0 - (v & 1));
}

/* Encode `r` as the row after `before`. Returns its length, which does not depend on the flags. */
static inline uint32_t row_encode(uint8_t *dst, const struct row *before, const struct row *r)
{
    const uint32_t next_block = before->offset_block + sb_record_blocks(before->payload_bytes);
    uint8_t *pos = dst + 1 + sizeof(r->payload_bytes), head = r->flags;

    if (r->key.seq != before->key.seq + 1) {
        head |= ROW_SEQ;
        pos = delta_put(pos, r->key.seq, before->key.seq + 1);
    }
    if (r->key.kind != before->key.kind) {
        head |= ROW_KIND;
        pos = delta_put(pos, r->key.kind, before->key.kind);
    }
    if (r->key.owner != before->key.owner || r->key.generation != before->key.generation) {
        head |= ROW_OWNER;
        pos = delta_put(pos, r->key.owner, before->key.owner);
        pos = delta_put(pos, r->key.generation, before->key.generation);
    }
    if (r->sb != before->sb || r->offset_block != next_block || r->birth != before->birth + 1) {
        head |= ROW_PLACE;
        pos = delta_put(pos, r->sb, before->sb);
        pos = delta_put(pos, r->offset_block, next_block);
        pos = delta_put(pos, r->birth, before->birth + 1);
    }
    dst[0] = head;
    memcpy(dst + 1, &r->payload_bytes, sizeof(r->payload_bytes));
    return (uint32_t)(pos - dst);
}

/* Replace *r by the row after it, which is encoded at `src`. Returns its length. */
static inline uint32_t row_decode(const uint8_t *src, struct row *r)
{
    const uint8_t *pos = src + 1 + sizeof(r->payload_bytes), head = src[0];

    r->key.seq++;
    r->birth++;
    r->offset_block += sb_record_blocks(r->payload_bytes);
    r->flags = head & ROW_FLAGS;
    memcpy(&r->payload_bytes, src + 1, sizeof(r->payload_bytes));
    if ((head & ROW_SEQ) != 0)
        r->key.seq += delta_get(&pos);
    if ((head & ROW_KIND) != 0)
        r->key.kind += (uint32_t)delta_get(&pos);
    if ((head & ROW_OWNER) != 0) {
        r->key.owner += delta_get(&pos);
        r->key.generation += (uint32_t)delta_get(&pos);
    }
    if ((head & ROW_PLACE) != 0) {
        r->sb += (uint32_t)delta_get(&pos);
        r->offset_block += (uint32_t)delta_get(&pos);
        r->birth += delta_get(&pos);
    }
    return (uint32_t)(pos - src);
}

static inline unsigned row_busy(const struct row *r)
{
    return (r->flags & SB_BUSY) != 0;
}

/* ---- finding a row ---- */

static inline bool cursor_has_row(const struct cursor *c)
{
    return c->end > c->offset;
}

static inline void cursor_next(const struct sb_index *x, struct cursor *c)
{
    const struct leaf *leaf = x->slots[c->slot].leaf;

    c->before = c->row;
    c->offset = c->end;
    if (c->end < leaf->bytes)
        c->end += row_decode(leaf->rows + c->end, &c->row);
}

/* Return the position after the first `rows` rows of a leaf. */
static struct cursor cursor_at(const struct sb_index *x, uint32_t slot, uint32_t rows)
{
    struct cursor c = { .slot = slot };

    for (uint32_t i = 0; i <= rows; i++)
        cursor_next(x, &c);
    return c;
}

/* Return the slot whose leaf holds `key`, or would hold it. The index is not empty. */
static uint32_t slot_of(const struct sb_index *x, const struct row_key *key)
{
    uint32_t low = 0, high = x->slots_count; /* The result is in [low, high). */

    while (high - low > 1) {
        uint32_t mid = low + (high - low) / 2;

        if (key_cmp(&x->slots[mid].first, key) <= 0)
            low = mid;
        else
            high = mid;
    }
    return low;
}

/* Move to the row of `key`, or to where it would be inserted; say whether it exists. The index is
 * not empty. */
static bool seek(const struct sb_index *x, const struct row_key *key, struct cursor *c)
{
    const struct row hint = row_of(&x->hint_before);

    *c = (struct cursor){ .slot = slot_of(x, key) };
    if (x->hint_offset > 0 && x->hint_slot == c->slot && key_cmp(&hint.key, key) < 0) {
        c->end = x->hint_offset;
        c->row = hint;
    }
    cursor_next(x, c);
    while (cursor_has_row(c) && key_cmp(&c->row.key, key) < 0)
        cursor_next(x, c);
    return cursor_has_row(c) && key_cmp(&c->row.key, key) == 0;
}

bool sb_index_find(const struct sb_index *x, const struct frag_key *key, struct sb_entry *ret)
{
    const struct row_key wanted = key_of(&key->chunk, key->fragment, key->generation);
    struct cursor c;

    if (x->slots_count > 0 && seek(x, &wanted, &c)) {
        row_to_entry(&c.row, ret);
        return true;
    }
    *ret = (struct sb_entry){ .chunk = key->chunk,
                              .generation = key->generation,
                              .fragment = key->fragment };
    return false;
}

uint32_t sb_index_page(const struct sb_index *x, const struct frag_key *key, struct sb_entry *dst,
                       uint32_t max)
{
    struct cursor c = { 0 };
    uint32_t count = 0, offset;
    struct row r;

    if (key != NULL && x->slots_count > 0) {
        const struct row_key after = key_of(&key->chunk, key->fragment, key->generation);

        if (seek(x, &after, &c))
            cursor_next(x, &c);
    }
    r = c.before;
    offset = c.offset;
    for (uint32_t slot = c.slot; slot < x->slots_count && count < max; slot++) {
        const struct leaf *leaf = x->slots[slot].leaf;

        while (offset < leaf->bytes && count < max) {
            offset += row_decode(leaf->rows + offset, &r);
            row_to_entry(&r, &dst[count++]);
        }
        r = (struct row){ 0 };
        offset = 0;
    }
    return count;
}

/* ---- leaves ---- */

/* Resize a leaf for `bytes` of rows, `busy` of which are busy. Only growing can fail. */
static int leaf_fit(struct sb_index_slot *slot, uint32_t bytes, uint32_t busy)
{
    const uint32_t need = bytes + busy * BUSY_SPARE_BYTES;
    const uint32_t cap = (need + LEAF_GRAIN_BYTES - 1) / LEAF_GRAIN_BYTES * LEAF_GRAIN_BYTES;
    struct leaf *leaf;

    if (cap == slot->leaf->cap)
        return 0;
    VS_ASSERT(cap <= UINT16_MAX);
    leaf = realloc(slot->leaf, sizeof(*leaf) + cap);
    if (leaf == NULL)
        return need > slot->leaf->cap ? -ENOMEM : 0;
    leaf->cap = (uint16_t)cap;
    slot->leaf = leaf;
    return 0;
}

/* Insert an empty leaf as slot `at`. The caller fills it, or calls leaf_trim(). */
static int slot_add(struct sb_index *x, uint32_t at, const struct row_key *first)
{
    struct leaf *leaf;

    if (vs_array_room(x->slots, x->slots_count, x->slots_cap) < 0)
        return -ENOMEM;
    leaf = calloc(1, sizeof(*leaf));
    if (leaf == NULL)
        return -ENOMEM;
    memmove(&x->slots[at + 1], &x->slots[at], (x->slots_count - at) * sizeof(x->slots[0]));
    x->slots[at] = (struct sb_index_slot){ *first, leaf };
    x->slots_count++;
    x->hint_offset = 0;
    return 0;
}

/* Free the unused bytes of a leaf; if it is empty, remove its slot. */
static void leaf_trim(struct sb_index *x, uint32_t at)
{
    struct leaf *leaf = x->slots[at].leaf;

    if (leaf->count > 0) {
        (void)leaf_fit(&x->slots[at], leaf->bytes, leaf->busy);
        return;
    }
    free(leaf);
    x->slots_count--;
    memmove(&x->slots[at], &x->slots[at + 1], (x->slots_count - at) * sizeof(x->slots[0]));
}

/* Move the rows from `from` to the end of their leaf, to the end of the leaf of slot `to`. */
static int leaf_move(struct sb_index *x, struct cursor from, uint32_t to)
{
    struct leaf *src = x->slots[from.slot].leaf, *dst = x->slots[to].leaf;
    const uint32_t kept_bytes = from.offset;
    struct row last = cursor_at(x, to, dst->count).before;

    if (leaf_fit(&x->slots[to], dst->bytes + ROW_BYTES_MAX + src->bytes - kept_bytes,
                 dst->busy + src->busy) < 0)
        return -ENOMEM;
    dst = x->slots[to].leaf;
    for (; cursor_has_row(&from); cursor_next(x, &from)) {
        dst->bytes += row_encode(dst->rows + dst->bytes, &last, &from.row);
        last = from.row;
        dst->count++;
        src->count--;
        dst->busy += row_busy(&last);
        src->busy -= row_busy(&last);
    }
    src->bytes = (uint16_t)kept_bytes;
    x->hint_offset = 0;
    return 0;
}

static int leaf_split(struct sb_index *x, uint32_t at)
{
    const struct cursor middle = cursor_at(x, at, LEAF_ROWS_MAX / 2);
    int r = slot_add(x, at + 1, &middle.row.key);

    if (r < 0)
        return r;
    r = leaf_move(x, middle, at + 1);
    leaf_trim(x, at + 1);
    leaf_trim(x, at);
    return r;
}

/* Join the leaves of the slots `at` - 1 and `at`, if they exist, are small, and there is memory. */
static void leaf_join(struct sb_index *x, uint32_t at)
{
    if (at == 0 || at >= x->slots_count ||
        x->slots[at - 1].leaf->count + x->slots[at].leaf->count > LEAF_JOINED_MAX ||
        leaf_move(x, cursor_at(x, at, 0), at - 1) < 0)
        return;
    leaf_trim(x, at);
    leaf_trim(x, at - 1);
}

/* ---- changing a row ---- */

/* At `c`, remove the row if `removes`, and insert `added` unless it is NULL. */
static int splice(struct sb_index *x, const struct cursor *c, bool removes, const struct row *added)
{
    struct leaf *leaf = x->slots[c->slot].leaf;
    uint8_t fresh[2 * ROW_BYTES_MAX];
    uint32_t len = 0, busy = leaf->busy, bytes;
    struct cursor next = *c;
    int r = 0;

    if (removes) {
        busy -= row_busy(&c->row);
        cursor_next(x, &next);
    }
    if (added != NULL) {
        busy += row_busy(added);
        len = row_encode(fresh, &c->before, added);
    }
    if (cursor_has_row(&next))
        len += row_encode(fresh + len, added != NULL ? added : &c->before, &next.row);
    bytes = leaf->bytes - (next.end - c->offset) + len;
    if (bytes + busy * BUSY_SPARE_BYTES > leaf->cap)
        r = leaf_fit(&x->slots[c->slot], bytes, busy);
    if (r == 0) {
        leaf = x->slots[c->slot].leaf;
        memmove(leaf->rows + c->offset + len, leaf->rows + next.end, leaf->bytes - next.end);
        memcpy(leaf->rows + c->offset, fresh, len);
        leaf->bytes = (uint16_t)bytes;
        leaf->busy = (uint16_t)busy;
        leaf->count += (added != NULL) - removes;
        x->count += (added != NULL) - removes;
    }
    x->hint_slot = c->slot;
    x->hint_offset = c->offset;
    row_to_entry(&c->before, &x->hint_before);
    leaf_trim(x, c->slot);
    return r;
}

int sb_index_set(struct sb_index *x, const struct sb_entry *e)
{
    const struct row row = row_of(e);
    struct cursor c = { 0 };
    int r = 0;

    VS_ASSERT((e->flags & ~ROW_FLAGS) == 0);
    if (x->slots_count > 0 && seek(x, &row.key, &c))
        return splice(x, &c, true, &row);
    if (x->count >= SB_INDEX_ENTRIES_MAX)
        return -ENOSPC;
    if (x->slots_count == 0) {
        r = slot_add(x, 0, &row.key);
    } else if (x->slots[c.slot].leaf->count == LEAF_ROWS_MAX) {
        r = leaf_split(x, c.slot);
        (void)seek(x, &row.key, &c);
    }
    return r < 0 ? r : splice(x, &c, false, &row);
}

int sb_index_remove(struct sb_index *x, const struct frag_key *key)
{
    const struct row_key wanted = key_of(&key->chunk, key->fragment, key->generation);
    struct cursor c;

    if (x->slots_count == 0 || !seek(x, &wanted, &c))
        return 0;
    if (splice(x, &c, true, NULL) < 0)
        return -ENOMEM;
    leaf_join(x, c.slot + 1);
    leaf_join(x, c.slot);
    return 0;
}

/* ---- loading sorted entries ---- */

/* Append one leaf with these entries, each of which must be greater than *last. */
static int leaf_append(struct sb_index *x, const struct sb_entry *v, uint32_t count,
                       struct row_key *last)
{
    const uint32_t at = x->slots_count;
    uint8_t rows[LEAF_ROWS_MAX * ROW_BYTES_MAX];
    struct row before = { 0 };
    uint32_t bytes = 0;
    int r;

    for (uint32_t i = 0; i < count; i++) {
        const struct row row = row_of(&v[i]);

        VS_ASSERT((row.flags & (~ROW_FLAGS | SB_BUSY)) == 0);
        if (key_cmp(i > 0 ? &before.key : last, &row.key) >= 0)
            return -EINVAL;
        bytes += row_encode(rows + bytes, &before, &row);
        before = row;
    }
    *last = key_of(&v->chunk, v->fragment, v->generation);
    r = slot_add(x, at, last);
    if (r < 0)
        return r;
    *last = before.key;
    r = leaf_fit(&x->slots[at], bytes, 0);
    if (r == 0) {
        struct leaf *leaf = x->slots[at].leaf;

        memcpy(leaf->rows, rows, bytes);
        leaf->bytes = (uint16_t)bytes;
        leaf->count = (uint16_t)count;
        x->count += count;
    }
    leaf_trim(x, at);
    return r;
}

int sb_index_append(struct sb_index *x, const struct sb_entry *v, uint32_t count)
{
    struct row_key last = { 0 };
    int r = 0;

    if (count > SB_INDEX_ENTRIES_MAX - x->count)
        return -ENOSPC;
    if (x->slots_count > 0)
        last = cursor_at(x, x->slots_count - 1, x->slots[x->slots_count - 1].leaf->count).row.key;
    for (uint32_t i = 0; r == 0 && i < count; i += LEAF_ROWS_MAX)
        r = leaf_append(x, v + i, count - i < LEAF_ROWS_MAX ? count - i : LEAF_ROWS_MAX, &last);
    return r;
}

void sb_index_close(struct sb_index *x)
{
    for (uint32_t i = 0; i < x->slots_count; i++)
        free(x->slots[i].leaf);
    free(x->slots);
    *x = (struct sb_index){ 0 };
}
