/* redundancy: decides which redundancy (the "form") the chunks of a file should have, by how often
 * the file is watched and by what its owner has set.
 *
 * A file whose heat (meta/model/views.h) exceeds `hot_above` gets whole copies, which are fast to
 * read from many nodes. Once its heat has been at or below `cold_at` for `cold_days`, its chunks
 * are erasure-coded again, which takes less room. In between, chunks keep their form, so that none
 * is recoded again and again. A setting of the owner comes first.
 *
 * Nothing records how long the heat has been low, because the heat itself proves it: it fades at a
 * known rate, and views only add to it. If it is at most the value to which `cold_at` fades in
 * `cold_days`, it was never above `cold_at` in that time. A file that is watched now and then may
 * stay above this value, and keeps its copies.
 *
 * Pure. */
#ifndef VS_META_MODEL_REDUNDANCY_H
#define VS_META_MODEL_REDUNDANCY_H

#include "common/base/form.h"
#include "meta/model/views.h"

/* The extended attribute that stores the setting of a file or folder in the metadata. */
#define REDUNDANCY_XATTR "user.vstack.form"

struct redundancy_rules {
    /* heat in views: above `hot_above` a file is hot, at or below `cold_at` it may become cold */
    uint32_t hot_above, cold_at;
    uint32_t cold_days;
    struct vs_form hot;
    /* form of chunks that are not hot; the kind VS_RED_NONE stands for the usual form of new files
     */
    struct vs_form cold;
    /* limit of the bytes that are written per day to change the form of chunks */
    uint64_t day_bytes;
    bool single_parity; /* The owner has accepted schemes rs:K+1, which survive one failure. */
    bool drain_failing; /* A disk that reports its own failure is drained. */
    /* The owner has stated that the storage below each node survives a failed disk by itself. */
    bool redundant_storage;
};

extern const struct redundancy_rules redundancy_rules_default;

enum redundancy_heat { REDUNDANCY_COLD, REDUNDANCY_BETWEEN, REDUNDANCY_HOT };

enum redundancy_heat redundancy_heat(const struct redundancy_rules *rules, const struct views *v,
                                     int64_t now_s);

/* The reasons for the form of a file's chunks. All zero: the file is cold, and its owner has set
 * nothing. */
struct redundancy_wish {
    uint8_t heat; /* enum redundancy_heat */
    /* setting of the owner; the kind VS_RED_NONE means that there is none */
    struct vs_form set;
};

/* How many failure domains there are, also those that are down for a moment: of[VS_PLACE_ANY] with
 * any store, the others with a store in that place. */
struct redundancy_domains {
    unsigned of[VS_PLACES];
    unsigned full;  /* domains whose stores are all almost full */
    bool is_narrow; /* Only 2+2 survives the loss of a machine; see placement_is_narrow(). */
    /* That is so, or may turn out so when the nodes that are down report their machines. */
    bool may_be_narrow;
};

/* Return the redundancy of files for which nothing else is wanted. Kind VS_RED_NONE: there are no
 * stores. */
struct vs_redundancy redundancy_usual(const struct redundancy_domains *domains);
/* Uploads never fall back to rs:K+1, so a chunk has such a scheme only by the owner's choice. */
static inline bool redundancy_is_single_parity(const struct vs_redundancy *red)
{
    return red->kind == VS_RED_RS && red->k >= 2 && red->m == 1;
}
/* Say whether a chunk survives as much as files usually do, or as its owner chose. A bucket keeps
 * copies itself. */
static inline bool redundancy_is_safe(const struct vs_form *has, const struct vs_redundancy *usual)
{
    return has->red.m >= usual->m || has->place == VS_PLACE_BUCKET ||
           redundancy_is_single_parity(&has->red);
}

/* Return the form that a chunk should have, which is now stored as `has`. If the failure domains do
 * not allow the wanted form, it gets narrower (placement_narrow()), or is the usual one. But the
 * machines alone never make a chunk change from 3+2 to 2+2: that takes more space, so the owner has
 * to set it. While too many domains are full for the usual form, a narrower one with the same fault
 * tolerance stays. */
struct vs_form redundancy_form(const struct redundancy_rules *rules,
                               const struct redundancy_wish *wish, const struct vs_form *has,
                               const struct redundancy_domains *domains);

/* Parse a setting: "auto" (kind VS_RED_NONE), or a form as text, such as "rs:3+2@disk". -EINVAL:
 * any other text. */
int redundancy_set_parse(const char *text, size_t len, struct vs_form *ret);
/* Check whether files can get this form. -ENOSPC: it needs more failure domains. -EPERM: it
 * survives the loss of fewer stores than the usual form. */
int redundancy_set_check(const struct vs_form *set, const struct redundancy_domains *domains);
/* The same, but single parity is accepted if the rules allow it. */
int redundancy_allows(const struct redundancy_rules *rules, const struct vs_form *set,
                      const struct redundancy_domains *domains);

/* ---- the daily limit ---- */

/* The extended attribute of the root folder that has the bytes of the day, such as
 * {"day":20444,"bytes":15625000001}. */
#define REDUNDANCY_DAY_XATTR "user.vstack.recoded"

/* The bytes that were written today to change the form of chunks. All zero before the first one. */
struct redundancy_day {
    int64_t day; /* number of the day since 1970 */
    uint64_t bytes;
};

/* Say whether another chunk may be recoded today. The caller adds the bytes that it writes to
 * d->bytes. */
bool redundancy_day_allows(struct redundancy_day *d, const struct redundancy_rules *rules,
                           int64_t now_s);

#endif
