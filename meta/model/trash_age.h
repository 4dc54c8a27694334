/* trash_age: whether content had settled when it was lost, and whether its owner expected that
 * (TRASH_RULES.md, "What raises an alarm"). Cluster format 10 adds these tables:
 *
 *   r ino        struct trash_age of a file or version, unless it equals trash_age_of_new()
 *   s            struct clock_witness, whose serial is the next seq of the log
 *
 * Pure. */
#ifndef VS_META_MODEL_TRASH_AGE_H
#define VS_META_MODEL_TRASH_AGE_H

#include "common/expiry/clock_witness.h"
#include "meta/model/trash.h"

#define TRASH_SETTLE_S          3600
/* A name is rewritten again and again after so many replacements, each within that time. */
#define TRASH_REPLACEMENTS_MIN  3
#define TRASH_REPLACEMENT_S_MAX (INT64_C(14) * TRASH_DAY_S)

struct trash_age {
    struct ns_time written;  /* when the content was made; an edit or `touch` does not renew it */
    struct ns_time unlinked; /* when it last lost one of several names under the policy `auto` */
    uint8_t replacements;    /* of short-lived contents that had its name before it, in a row */
    bool was_replaced;       /* Other content has taken its name. */
    bool had_own_name;       /* It was renamed from an ordinary name to one for housekeeping. */
    bool is_expected;        /* The owner has agreed to its loss. */
};

vs_fields_fn trash_age_fields, trash_witness_fields;
/* From 0 to CLOCK_WITNESS_S_MAX. */
void trash_seconds_field(struct vs_fields *f, int64_t *seconds);

struct trash_age trash_age_of_new(const struct ns_attr *file);
/* Whether `then` is at least `seconds` before `now`. It accepts any times. */
bool trash_has_passed(struct ns_time then, struct ns_time now, int64_t seconds);
/* Return `replacements` of the content that replaces `old`. */
uint8_t trash_age_replacements_after(const struct trash_age *old, struct ns_time now);

/* Whether file managers, editors and media servers keep files of this name for themselves. The list
 * is part of the cluster format. */
bool trash_is_housekeeping(const char *name, size_t len);
/* `age` is that of the inode or version that the record keeps. Whether the content is empty, or a
 * program's own: */
bool trash_is_trivial(const struct trash_record *t, const struct trash_age *age);
/* Whether it was no longer work in progress: */
bool trash_had_settled(const struct trash_record *t, const struct trash_age *age);

static inline uint64_t trash_kept_ino(const struct trash_record *t)
{
    return t->kind == TRASH_REWRITTEN ? t->version_ino : t->ino;
}

#endif
