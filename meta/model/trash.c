/* trash: encodes the records of the trash, and decides what looks like damage. Pure. */
#include "meta/model/trash.h"

#include "meta/model/record.h"

#include <string.h>
#include <sys/stat.h>

/* A replacement is much shorter if it has less than this share of the duration. */
#define SHORTER_PERCENT 75

/* ---- encoding ---- */

static void text_fields(struct vs_fields *f, const char **text, size_t *len, size_t max)
{
    const void *bytes = *text;

    field_blob(f, &bytes, len, max);
    *text = bytes != NULL ? bytes : "";
}

static void place_fields(struct vs_fields *f, struct trash_place *place)
{
    struct trash_place p = *place; /* A record that is written may be constant. */

    vs_field_u64(f, &p.dir);
    text_fields(f, &p.name, &p.name_len, NS_NAME_BYTES_MAX);
    text_fields(f, &p.path, &p.path_len, TRASH_PATH_BYTES_MAX);
    ns_time_fields(f, &p.dir_mtime);
    if (f->w == NULL)
        *place = p;
}

void trash_record_fields(struct vs_fields *f, void *record)
{
    struct trash_record *t = record;

    vs_field_u64(f, &t->seq);
    ns_time_fields(f, &t->time);
    vs_field_u8(f, &t->kind);
    vs_field_u8(f, &t->flags);
    vs_field_u8(f, &t->hold);
    if (t->kind < TRASH_ADDED || t->kind > TRASH_SEALED || t->hold >= TRASH_HOLD_MASS)
        field_fail(f, -VS_ECORRUPT);
    vs_field_u64(f, &t->ino);
    vs_field_u32(f, &t->mode);
    vs_field_u32(f, &t->uid);
    vs_field_u32(f, &t->gid);
    ns_time_fields(f, &t->atime);
    ns_time_fields(f, &t->mtime);
    vs_field_u64(f, &t->size);
    vs_field_u64(f, &t->bytes);
    vs_field_u64(f, &t->duration_ms);
    place_fields(f, &t->place);
    if (t->kind == TRASH_RENAMED)
        place_fields(f, &t->new_place);
    if (t->kind == TRASH_XATTR)
        field_blob(f, &t->value, &t->value_len, NS_XATTR_VALUE_BYTES_MAX);
    if (t->kind != TRASH_REWRITTEN)
        return;
    vs_field_u64(f, &t->version_ino);
    vs_field_u64(f, &t->id_limit);
    vs_field_u64(f, &t->retired);
}

void trash_record_cookie_fields(struct vs_fields *f, void *record)
{
    struct trash_record *t = record;

    vs_field_u64(f, &t->cookie);
}

void trash_inode_fields(struct vs_fields *f, void *record)
{
    struct trash_inode *i = record;

    vs_field_u64(f, &i->removed_seq);
    vs_field_u64(f, &i->versions);
    field_bool(f, &i->was_ordinary);
}

void trash_watch_fields(struct vs_fields *f, void *record)
{
    struct trash_watch *w = record;

    vs_field_u64(f, &w->seq);
    field_bool(f, &w->is_judged);
}

void trash_losses_fields(struct vs_fields *f, struct trash_loss losses[TRASH_LOSS_SLOTS])
{
    for (unsigned n = 0; n < TRASH_LOSS_SLOTS; n++) {
        vs_field_u64(f, &losses[n].period);
        vs_field_u64(f, &losses[n].first_seq);
        vs_field_u64(f, &losses[n].files);
        vs_field_u64(f, &losses[n].bytes);
        vs_field_u64(f, &losses[n].library_bytes);
    }
}

void trash_state_fields(struct vs_fields *f, void *record)
{
    struct trash_state *s = record;

    vs_field_u32(f, &s->days);
    vs_field_u64(f, &s->next_seq);
    ns_time_fields(f, &s->complete_since);
    vs_field_u64(f, &s->files);
    vs_field_u64(f, &s->bytes);
    vs_field_u64(f, &s->held_files);
    vs_field_u64(f, &s->held_bytes);
    vs_field_u64(f, &s->hold_from);
    ns_time_fields(f, &s->hold_time);
    vs_field_u64(f, &s->expire_from);
    vs_field_u64(f, &s->yield_from);
    trash_losses_fields(f, s->losses);
    vs_field_u64(f, &s->made_hour);
    for (unsigned n = 0; n < TRASH_MADE_SLOTS; n++)
        vs_field_u32(f, &s->made[n]);
}

void trash_state_seal_fields(struct vs_fields *f, void *record)
{
    struct trash_state *s = record;

    vs_field_u64(f, &s->seal.seq);
    vs_field_u64(f, &s->seal.cookie);
    ns_time_fields(f, &s->seal.time);
    field_bool(f, &s->seal.is_outdated);
}

void trash_state_index_fields(struct vs_fields *f, void *record)
{
    struct trash_state *s = record;

    vs_field_u64(f, &s->indexed.end);
    vs_field_u64(f, &s->indexed.complete_from);
    ns_time_fields(f, &s->indexed.latest);
}

/* ---- items and counters ---- */

uint64_t trash_complete_from(const struct trash_state *s)
{
    const uint64_t bounds[] = { s->indexed.complete_from, s->expire_from, s->classes.trim_from };
    uint64_t from = 1;

    for (size_t n = 0; n < sizeof(bounds) / sizeof(bounds[0]); n++)
        if (bounds[n] > from)
            from = bounds[n];
    return from;
}

bool trash_is_item(const struct trash_record *t)
{
    return (t->flags & (TRASH_F_KEPT | TRASH_F_RESTORED)) == TRASH_F_KEPT && !S_ISDIR(t->mode) &&
           (t->kind == TRASH_REMOVED || t->size > 0);
}

uint8_t trash_hold_of(const struct trash_state *s, const struct trash_record *t)
{
    if (!trash_is_item(t))
        return TRASH_HOLD_NONE;
    if (t->hold != TRASH_HOLD_NONE)
        return t->hold;
    if ((t->flags & TRASH_F_MASS) != 0 || (s->hold_from != 0 && t->seq >= s->hold_from))
        return TRASH_HOLD_MASS;
    return (t->flags & TRASH_F_POLICY) != 0 ? TRASH_HOLD_POLICY : TRASH_HOLD_NONE;
}

const char *trash_hold_text(uint8_t hold)
{
    static const char *const words[] = { "none",    "unreadable",  "no_video",
                                         "shorter", "mass_change", "policy" };

    return words[hold <= TRASH_HOLD_POLICY ? hold : 0];
}

void trash_count(struct trash_state *s, const struct trash_record *t, int sign)
{
    const uint64_t one = (uint64_t)(int64_t)sign;

    if (!trash_is_item(t))
        return;
    s->files += one;
    s->bytes += one * t->bytes;
    if (trash_hold_of(s, t) == TRASH_HOLD_NONE)
        return;
    if (sign > 0 && (s->held_files == 0 || ns_time_before(t->time, s->hold_time)))
        s->hold_time = t->time;
    s->held_files += one;
    s->held_bytes += one * t->bytes;
}

/* ---- temporary names ---- */

static bool has_prefix(const char *name, size_t len, const char *prefix)
{
    return len >= strlen(prefix) && memcmp(name, prefix, strlen(prefix)) == 0;
}

bool trash_is_temporary(const char *name, size_t len)
{
    static const char *const prefixes[] = { ".~", ".goutputstream-", ".fuse_hidden", ".nfs" };
    static const char *const suffixes[] = {
        ".part", ".partial", ".crdownload", ".tmp", "~", ".!qB"
    };

    for (size_t n = 0; n < sizeof(prefixes) / sizeof(prefixes[0]); n++)
        if (has_prefix(name, len, prefixes[n]))
            return true;
    for (size_t n = 0; n < sizeof(suffixes) / sizeof(suffixes[0]); n++) {
        size_t tail = strlen(suffixes[n]);

        if (len >= tail && has_prefix(name + len - tail, tail, suffixes[n]))
            return true;
    }
    return len >= 8 && name[0] == '.' && name[len - 7] == '.'; /* rsync: .NAME.XXXXXX */
}

/* ---- damaged replacements ---- */

uint64_t trash_video_ms(const struct mf_media *m)
{
    for (uint32_t n = 0; m->container[0] != '\0' && n < m->stream_count; n++)
        if (m->streams[n].type == 'v')
            return m->duration_ms > 0 ? m->duration_ms : 1;
    return 0;
}

uint8_t trash_judge(uint64_t old_ms, const struct mf_media *m)
{
    if (m == NULL || m->container[0] == '\0')
        return TRASH_HOLD_UNREADABLE;
    if (trash_video_ms(m) == 0)
        return TRASH_HOLD_NO_VIDEO;
    return trash_video_ms(m) < old_ms / 100 * SHORTER_PERCENT ? TRASH_HOLD_SHORTER
                                                              : TRASH_HOLD_NONE;
}

bool trash_is_older(struct ns_time now, const struct ns_attr *file)
{
    return now.s > TRASH_DAY_S &&
           (file->mtime.s < now.s - TRASH_DAY_S || file->btime.s < now.s - TRASH_DAY_S);
}
