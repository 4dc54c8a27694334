/* trash_guard: see the header. */
#include "meta/model/trash_guard.h"
#include "common/base/err.h"

#define STORE_STEP_S 60 /* `seen_s` may lag so far, which saves a write for most entries */

static void seconds_field(struct vs_fields *f, int64_t *seconds)
{
    uint64_t value = (uint64_t)*seconds;

    vs_field_u64(f, &value);
    if (value > INT64_MAX / 2)
        field_fail(f, -VS_ECORRUPT);
    if (f->w == NULL)
        *seconds = (int64_t)value;
}

void trash_clock_fields(struct vs_fields *f, void *record)
{
    struct trash_clock *c = record;

    seconds_field(f, &c->gap.seen_s);
    seconds_field(f, &c->gap.start_s);
    seconds_field(f, &c->gap.end_s);
    vs_field_u64(f, &c->gap_seq);
    vs_field_u64(f, &c->wrong_from);
    vs_field_u64(f, &c->wrong_to);
    seconds_field(f, &c->right_s);
}

bool trash_clock_is_behind(const struct trash_clock *c, int64_t now_s)
{
    return now_s < c->gap.seen_s - TRASH_CLOCK_MARGIN_S;
}

bool trash_clock_needs_redating(const struct trash_clock *c, int64_t now_s)
{
    struct clock_gap gap = c->gap;

    return c->wrong_from < c->wrong_to || clock_gap_observe(&gap, now_s) == CLOCK_RETURNED;
}

bool trash_clock_observe(struct trash_clock *c, int64_t now_s, uint64_t next_seq)
{
    const struct clock_gap before = c->gap;

    if (now_s < 0 || now_s > INT64_MAX / 2)
        return false;
    switch (clock_gap_observe(&c->gap, now_s)) {
    case CLOCK_JUMPED:
        c->gap_seq = next_seq;
        return true;
    case CLOCK_RETURNED:
        if (c->wrong_from == c->wrong_to) {
            c->wrong_from = c->gap_seq;
            c->right_s = before.start_s;
        }
        c->wrong_to = next_seq;
        return true;
    default:
        return c->gap.seen_s - before.seen_s >= STORE_STEP_S;
    }
}

size_t trash_common_directory(const char *a, size_t a_len, const char *b, size_t b_len)
{
    size_t common = 0;

    for (size_t n = 0;; n++) {
        const bool a_ends = n == a_len || a[n] == '/', b_ends = n == b_len || b[n] == '/';

        if (a_ends && b_ends)
            common = n;
        if (n == a_len || n == b_len || a[n] != b[n])
            return common;
    }
}
