/* trash_subtree: see the header. */
#include "meta/model/trash_subtree.h"

#include "meta/model/record.h"

#include <string.h>

#define DATE_DIGITS_MIN 8

/* ---- encoding ---- */

void trash_library_fields(struct vs_fields *f, void *record)
{
    struct trash_library *l = record;

    vs_field_u64(f, &l->seen_s);
    vs_field_u64(f, &l->off_s);
    vs_field_u64(f, &l->format_3_until_s);
    vs_field_u64(f, &l->hold_epoch);
    vs_field_u64(f, &l->first_seq);
    vs_field_u64(f, &l->small_bytes);
}

void trash_subtree_fields(struct vs_fields *f, void *record)
{
    struct trash_subtree *h = record;

    vs_field_u64(f, &h->seen_s);
    vs_field_u64(f, &h->off_s);
    vs_field_u64(f, &h->uptime_s);
    for (unsigned n = 0; n < TRASH_MADE_SLOTS; n++)
        vs_field_u64(f, &h->received[n]);
    vs_field_u64(f, &h->missed_s);
    vs_field_u64(f, &h->missed_until_s);
    vs_field_u64(f, &h->day_received);
    vs_field_u64(f, &h->day_lost);
    vs_field_u64(f, &h->day_lost_files);
    vs_field_u64(f, &h->turnover_days);
    vs_field_u64(f, &h->daily_bytes);
    vs_field_u64(f, &h->received_s);
    vs_field_u64(f, &h->lost_s);
    vs_field_u64(f, &h->hold_epoch);
    trash_losses_fields(f, h->losses);
}

void trash_origin_fields(struct vs_fields *f, void *record)
{
    struct trash_origin *o = record;

    vs_field_u64(f, &o->dir);
    field_bool(f, &o->is_turnover);
}

void trash_successor_fields(struct vs_fields *f, void *record)
{
    struct trash_successor *s = record;

    vs_field_u64(f, &s->ino);
    ns_time_fields(f, &s->time);
}

/* ---- directories ---- */

const char *trash_policy_text(enum trash_policy policy)
{
    static const char *const words[] = { "inherit", "auto", "off", "no-hold", "hold" };

    return words[policy <= TRASH_POLICY_HOLD ? policy : 0];
}

int trash_policy_parse(const void *text, size_t len)
{
    for (int policy = 0; policy <= TRASH_POLICY_HOLD; policy++) {
        const char *word = trash_policy_text((enum trash_policy)policy);

        if (len == strlen(word) && memcmp(text, word, len) == 0)
            return policy;
    }
    return -EINVAL;
}

bool trash_is_dated(const char *name, size_t len)
{
    size_t digits = 0, run = 0;
    bool has_other = false;

    for (size_t n = 0; n < len && run < DATE_DIGITS_MIN; n++) {
        if (name[n] >= '0' && name[n] <= '9') {
            digits++;
            run++;
        } else if (name[n] != '-' && name[n] != '_' && name[n] != '.') {
            has_other = true;
            run = 0;
        }
    }
    return run >= DATE_DIGITS_MIN || (digits > 0 && !has_other);
}
