/* msg_journal: encodes and decodes messages of the journal, see meta/consensus/msg.h.
 *
 * Happy path: kind and ballot are followed by the numbers that are not 0, then by the items. An
 * item has only the fields that differ from the previous item or the message. Failure: an encoding
 * that is longer than necessary, or unknown, is corrupt. Entries are made only for a complete
 * message.
 * Pure. */
#include "meta/consensus/msg.h"

#include "common/base/err.h"
#include "meta/model/types.h"

/* If this fails, the struct has a new field, which must be encoded below. */
static_assert(sizeof(struct journal_msg) == 112, "journal_msg");
static_assert(sizeof(struct journal_item) == 32, "journal_item");

/* These bits tell which numbers follow. Numbers that are 0 are left out. */
#define HAS_PROMISED (1u << 0)
/* `slot`, `next`, `commit`, `safe`, `have`, `flushed` and `round` have the bits 1 .. 7 */
#define NUMBERS      7

enum item_bits {
    /* The item has a slot number. Without it the slot is the next one, or for the first item that
     * of the message. */
    ITEM_SLOT = 1,
    ITEM_BALLOT = 2, /* The item has a ballot. Without it the ballot is that of the message. */
    ITEM_ENTRY = 4,  /* The item has an entry. Without it the slot is a no-op. */
    ITEM_BITS = 7,
};

static bool is_known(uint8_t kind, uint8_t reason, unsigned items)
{
    return kind >= JOURNAL_MSG_ASK && kind <= JOURNAL_MSG_NACK && reason <= JOURNAL_NACK_CONFIG &&
           items <= JOURNAL_ITEMS_MAX;
}

/* All fields but the items. */
static void msg_fields(struct vs_fields *f, void *s)
{
    struct journal_msg *m = s;
    uint64_t *const number[NUMBERS] = { &m->slot, &m->next,    &m->commit, &m->safe,
                                        &m->have, &m->flushed, &m->round };
    uint8_t bits = paxos_ballot_is_none(&m->promised) ? 0 : HAS_PROMISED;

    for (unsigned i = 0; i < NUMBERS; i++)
        bits |= (uint8_t)((*number[i] != 0) << (i + 1));
    vs_field_u8(f, &m->kind);
    vs_field_u8(f, &m->reason);
    vs_field_u8(f, &bits);
    frame_field_ballot(f, &m->ballot);
    frame_field_some_ballot(f, &m->promised, bits & HAS_PROMISED);
    for (unsigned i = 0; i < NUMBERS; i++) {
        if ((bits >> (i + 1) & 1) == 0)
            continue;
        vs_field_u64(f, number[i]);
        frame_field_check(f, *number[i] != 0);
    }
    vs_field_u16(f, &m->item_count);
    frame_field_check(f, is_known(m->kind, m->reason, m->item_count));
}

/* An item and the bytes of its entry; after reading, these are NULL for a no-op. `slot` is the
 * number that the item has if it does not name one. */
static void item_fields(struct vs_fields *f, const struct journal_msg *m, uint64_t slot,
                        struct journal_item *item, const uint8_t **bytes, size_t *len)
{
    uint8_t bits = (uint8_t)((item->slot != slot ? ITEM_SLOT : 0) |
                             (paxos_ballot_cmp(&item->ballot, &m->ballot) != 0 ? ITEM_BALLOT : 0) |
                             (item->entry != NULL ? ITEM_ENTRY : 0));

    vs_field_u8(f, &bits);
    if (bits & ITEM_SLOT)
        vs_field_u64(f, &item->slot);
    if (bits & ITEM_BALLOT)
        frame_field_ballot(f, &item->ballot);
    if (bits & ITEM_ENTRY)
        frame_field_blob(f, bytes, len, NS_ENTRY_BYTES_MAX);
    frame_field_check(
        f, (bits & ~ITEM_BITS) == 0 && (!(bits & ITEM_SLOT) || item->slot != slot) &&
               (!(bits & ITEM_BALLOT) || paxos_ballot_cmp(&item->ballot, &m->ballot) != 0));
}

static void wr_items(struct vs_wr *w, const struct journal_msg *m)
{
    uint64_t slot = m->slot;

    for (unsigned i = 0; i < m->item_count; i++) {
        struct journal_item item = m->items[i];
        const uint8_t *bytes = item.entry != NULL ? item.entry->bytes : NULL;
        size_t len = item.entry != NULL ? item.entry->len : 0;

        item_fields(&(struct vs_fields){ .w = w }, m, slot, &item, &bytes, &len);
        slot = item.slot + 1;
    }
}

int journal_msg_encode(const struct paxos_head *head, const struct journal_msg *m,
                       struct vs_buf *buf)
{
    struct paxos_head h = *head;
    struct replica_frame_out f;
    struct vs_wr w;
    int r;

    if (!is_known(m->kind, m->reason, m->item_count))
        return -EINVAL;
    h.epoch = m->epoch;
    r = replica_frame_begin(&f, buf, REPLICA_FRAME_JOURNAL, &h);
    if (r < 0)
        return r;
    f.count = 1;
    w = vs_wr_init(buf, f.bytes_max);
    (void)vs_fields_write(&w, msg_fields, m);
    wr_items(&w, m);
    if (w.err < 0) {
        replica_frame_drop(&f);
        return w.err;
    }
    return replica_frame_end(&f);
}

/* Decode the items into m->items. With `make`, also make their entries. */
static int rd_items(struct vs_rd *r, struct journal_msg *m, struct journal_item items[],
                    journal_entry_fn *make, void *arg)
{
    unsigned count = m->item_count;
    uint64_t slot = m->slot;

    m->items = items;
    m->item_count = 0;
    for (unsigned i = 0; i < count && r->err == 0; i++) {
        const uint8_t *bytes = NULL;
        size_t len;

        items[i] = (struct journal_item){ .slot = slot, .ballot = m->ballot };
        item_fields(&(struct vs_fields){ .r = r }, m, slot, &items[i], &bytes, &len);
        slot = items[i].slot + 1;
        m->item_count++;
        if (make == NULL || bytes == NULL)
            continue;
        items[i].entry = make(arg, bytes, (uint32_t)len);
        if (items[i].entry == NULL) {
            journal_msg_put(m);
            return -ENOMEM;
        }
    }
    return vs_rd_done(r);
}

int journal_msg_decode(const void *bytes, size_t len, struct paxos_head *ret_head,
                       struct journal_msg *ret, struct journal_item items[], journal_entry_fn *make,
                       void *arg)
{
    struct journal_msg m, check;
    struct replica_frame frame;
    struct vs_rd r;
    int err = replica_frame_open(bytes, len, &frame);

    if (err < 0)
        return err;
    if (frame.kind != REPLICA_FRAME_JOURNAL || frame.count != 1)
        return -VS_ECORRUPT;
    m = (struct journal_msg){ .epoch = frame.head.epoch };
    err = vs_fields_read(&frame.body, msg_fields, &m);
    if (err < 0)
        return err;
    check = m;
    r = frame.body;
    err = rd_items(&r, &check, items, NULL, NULL);
    if (err == 0)
        err = rd_items(&frame.body, &m, items, make, arg);
    if (err < 0)
        return err;
    *ret_head = frame.head;
    *ret = m;
    return 0;
}

void journal_msg_put(struct journal_msg *m)
{
    for (unsigned i = 0; i < m->item_count; i++)
        journal_entry_put(m->items[i].entry);
    m->item_count = 0;
}
