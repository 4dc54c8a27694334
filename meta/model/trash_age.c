/* trash_age: see the header. */
#include "meta/model/trash_age.h"
#include "common/base/err.h"
#include "meta/model/record.h"
#include <string.h>
#include <sys/stat.h>

/* ---- encoding ---- */

void trash_age_fields(struct vs_fields *f, void *record)
{
    struct trash_age *age = record;

    ns_time_fields(f, &age->written);
    ns_time_fields(f, &age->unlinked);
    vs_field_u8(f, &age->replacements);
    field_bool(f, &age->was_replaced);
    field_bool(f, &age->had_own_name);
    field_bool(f, &age->is_expected);
}

void trash_seconds_field(struct vs_fields *f, int64_t *seconds)
{
    uint64_t value = (uint64_t)*seconds;

    vs_field_u64(f, &value);
    if (value > (uint64_t)CLOCK_WITNESS_S_MAX)
        field_fail(f, -VS_ECORRUPT);
    if (f->w == NULL)
        *seconds = (int64_t)value;
}

static void reading_fields(struct vs_fields *f, struct clock_reading *r)
{
    trash_seconds_field(f, &r->wall_s);
    trash_seconds_field(f, &r->running_s);
    vs_field_u64(f, &r->serial);
}

void trash_witness_fields(struct vs_fields *f, void *record)
{
    struct clock_witness *w = record;

    reading_fields(f, &w->trusted);
    reading_fields(f, &w->pending);
    trash_seconds_field(f, &w->pending_wall_s);
    trash_seconds_field(f, &w->pending_running_s);
}

/* ---- names ---- */

/* `pattern` has at most one asterisk, which stands for any text. */
static bool name_matches(const char *name, size_t len, const char *pattern)
{
    const size_t head = strcspn(pattern, "*");
    const bool has_asterisk = pattern[head] == '*';
    const char *tail = pattern + head + has_asterisk;

    if (len < head + strlen(tail) || (!has_asterisk && len != head))
        return false;
    return memcmp(name, pattern, head) == 0 &&
           memcmp(name + len - strlen(tail), tail, strlen(tail)) == 0;
}

bool trash_is_housekeeping(const char *name, size_t len)
{
    static const char *const patterns[] = {
        ".DS_Store",    "._*",        "Thumbs.db",    "ehthumbs.db", "desktop.ini",
        ".directory",   "*.lock",     "*.lck",        "*.prlock",    ".~lock.*",
        "~$*",          "*.nfo",      "*.bif",        "folder.jpg",  "poster.jpg",
        "backdrop.jpg", "fanart.jpg", "*-poster.jpg", "*-thumb.jpg",
    };

    for (size_t n = 0; n < sizeof(patterns) / sizeof(patterns[0]); n++)
        if (name_matches(name, len, patterns[n]))
            return true;
    return false;
}

bool trash_is_trivial(const struct trash_record *t, const struct trash_age *age)
{
    if (!S_ISREG(t->mode) || t->size == 0)
        return true;
    return trash_is_housekeeping(t->place.name, t->place.name_len) && !age->had_own_name;
}

/* ---- times ---- */

struct trash_age trash_age_of_new(const struct ns_attr *file)
{
    return (struct trash_age){ .written = file->btime };
}

bool trash_has_passed(struct ns_time then, struct ns_time now, int64_t seconds)
{
    return then.s < now.s && (uint64_t)now.s - (uint64_t)then.s >= (uint64_t)seconds;
}

uint8_t trash_age_replacements_after(const struct trash_age *old, struct ns_time now)
{
    if (trash_has_passed(old->written, now, TRASH_REPLACEMENT_S_MAX))
        return 0;
    return (uint8_t)(old->replacements + (old->replacements < TRASH_REPLACEMENTS_MIN));
}

bool trash_had_settled(const struct trash_record *t, const struct trash_age *age)
{
    /* `cp -p` sets the time of the new content before it commits that. */
    const bool has_own_mtime = t->kind != TRASH_REWRITTEN || (t->flags & TRASH_F_MTIME_SET) == 0;
    const bool is_replaced_in_turn =
        age->was_replaced && age->replacements >= TRASH_REPLACEMENTS_MIN;
    struct ns_time written = age->written;

    if (has_own_mtime && ns_time_before(t->mtime, written))
        written = t->mtime;
    if (trash_has_passed(t->time, written, TRASH_SETTLE_S)) /* A wrong clock is no evidence. */
        return true;
    if (is_replaced_in_turn)
        return trash_has_passed(written, t->time, TRASH_REPLACEMENT_S_MAX);
    return trash_has_passed(written, t->time, TRASH_SETTLE_S);
}
