/* trash_standing: see the header. */
#include "meta/model/trash_standing.h"

#include "meta/model/trash_age.h"

#include <sys/stat.h>

static_assert((int)TRASH_HOLD_SHORTER == (int)RETENTION_HOLD_SHORTER &&
                  (int)TRASH_HOLD_MASS == (int)RETENTION_HOLD_MASS_CHANGE,
              "both enumerate the holds alike");

/* ---- encoding ---- */

static void tally_fields(struct vs_fields *f, struct retention_tally *t)
{
    vs_field_u64(f, &t->files);
    vs_field_u64(f, &t->bytes);
}

/* A mask says which slots are in use. */
static void window_fields(struct vs_fields *f, struct retention_window *w)
{
    uint32_t mask = 0;

    for (unsigned n = 0; n < RETENTION_WINDOW_DAYS; n++)
        mask |= (uint32_t)(w->tallies[n].files > 0) << n;
    vs_field_u32(f, &mask);
    for (unsigned n = 0; n < RETENTION_WINDOW_DAYS; n++) {
        if ((mask >> n & 1) == 0)
            continue;
        trash_seconds_field(f, &w->days[n]);
        tally_fields(f, &w->tallies[n]);
        if (w->tallies[n].files == 0)
            field_fail(f, -VS_ECORRUPT);
    }
}

static void ledger_fields(struct vs_fields *f, struct retention_ledger *l)
{
    for (unsigned n = 0; n < RETENTION_CLASSES; n++)
        tally_fields(f, &l->classes[n]);
    tally_fields(f, &l->held);
    vs_field_u64(f, &l->archived_bytes);
    tally_fields(f, &l->uncounted);
    window_fields(f, &l->replaced);
    window_fields(f, &l->last_copies);
    trash_seconds_field(f, &l->report_s);
    trash_seconds_field(f, &l->earlier_report_s);
}

static void kinds_fields(struct vs_fields *f, uint8_t *class, uint8_t *stock, uint8_t *source)
{
    vs_field_u8(f, class);
    vs_field_u8(f, stock);
    vs_field_u8(f, source);
    if (*class >= RETENTION_CLASSES || *stock > TRASH_STOCK_MEDIA ||
        *source > TRASH_SOURCE_TURNOVER)
        field_fail(f, -VS_ECORRUPT);
}

void trash_standing_fields(struct vs_fields *f, void *record)
{
    struct trash_standing *s = &((struct trash_record *)record)->standing;

    trash_seconds_field(f, &s->since_s);
    kinds_fields(f, &s->class, &s->stock, &s->source);
}

void trash_classes_fields(struct vs_fields *f, void *record)
{
    struct trash_classes *c = &((struct trash_state *)record)->classes;

    if (f->w == NULL)
        c->is_on = true;
    vs_field_u64(f, &c->adopt_from);
    vs_field_u64(f, &c->trim_from);
    vs_field_u64(f, &c->yielded_seq);
    vs_field_u64(f, &c->last_copy_serial);
    trash_witness_fields(f, &c->witness);
    ledger_fields(f, &c->ledger);
}

void trash_mark_fields(struct vs_fields *f, void *record)
{
    struct trash_mark *m = record;

    vs_field_u64(f, &m->seq);
    kinds_fields(f, &m->class, &m->stock, &m->source);
    vs_field_u8(f, &m->hold);
    if (m->hold >= TRASH_HOLD_MASS)
        field_fail(f, -VS_ECORRUPT);
}

/* ---- queues and protection ---- */

static enum retention_hold hold_of(const struct trash_record *t)
{
    if (!trash_is_item(t))
        return RETENTION_HOLD_NONE;
    if ((t->flags & TRASH_F_POLICY) != 0)
        return RETENTION_HOLD_POLICY;
    if ((t->flags & TRASH_F_MASS) != 0)
        return RETENTION_HOLD_MASS_CHANGE;
    return (enum retention_hold)t->hold;
}

struct retention_item trash_retention_item(const struct trash_record *t)
{
    const bool is_item = trash_is_item(t);

    return (struct retention_item){
        .seq = t->seq,
        .bytes = t->bytes,
        .since_s = t->standing.since_s,
        .class = is_item ? (enum retention_class)t->standing.class : RETENTION_REPLACED,
        .hold = hold_of(t),
        .is_in_stock = t->standing.stock >= TRASH_STOCK_COUNTS,
        .is_media = t->standing.stock == TRASH_STOCK_MEDIA,
    };
}

/* The bytes of a version are an estimate, and grow when newer versions are purged. */
static bool keeps_chunks(const struct trash_record *t)
{
    if (t->kind == TRASH_REWRITTEN)
        return !trash_is_in_metadata(t);
    return t->bytes > 0;
}

unsigned trash_queues_of(const struct trash_record *t)
{
    const struct retention_item item = trash_retention_item(t);
    unsigned queues = 0;

    if (t->standing.since_s == 0 || (t->flags & TRASH_F_KEPT) == 0)
        return 0;
    if (item.class == RETENTION_UNEXAMINED)
        return 1u << TRASH_QUEUE_UNEXAMINED;
    if (item.hold == RETENTION_HOLD_NONE && keeps_chunks(t))
        queues |= 1u << item.class;
    if (trash_is_item(t) && t->standing.stock != TRASH_STOCK_NONE)
        queues |= 1u << TRASH_QUEUE_STOCK;
    return queues;
}

void trash_observe_time(struct trash_classes *c, int64_t trusted_s, struct clock_reading now)
{
    if (c->witness.pending.running_s == 0)
        clock_witness_init(&c->witness, trusted_s, now);
    else
        clock_witness_observe(&c->witness, now, RETENTION_WEEK_S);
}

bool trash_may_yield(const struct trash_classes *c, const struct trash_record *t)
{
    const struct retention_item item = trash_retention_item(t);

    if (item.since_s == 0 || item.hold != RETENTION_HOLD_NONE || c->adopt_from != 0)
        return false;
    return item.since_s <=
           retention_ledger_yield_limit(&c->ledger, item.class, c->witness.trusted.wall_s);
}

uint64_t trash_yielding_bytes(const struct trash_classes *c)
{
    return retention_writable_bytes(&c->ledger, 0, c->witness.trusted.wall_s);
}
