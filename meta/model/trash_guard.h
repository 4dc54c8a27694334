/* trash_guard: the records that guard the trash against a bypassed policy `hold`, and against a
 * wrong clock (TRASH_RULES.md). Cluster format 9 adds these tables:
 *
 *   m ino        empty: this file has been below a directory with the policy `hold`
 *   n dir        empty: this directory, an *archive*, has that policy or was moved out of one that
 *                has; `n 0` shows that the table also has the directories from earlier formats
 *   o seq        the time from which the retention of this record counts, if that is not its own
 *   p            struct trash_clock
 *
 * Pure. */
#ifndef VS_META_MODEL_TRASH_GUARD_H
#define VS_META_MODEL_TRASH_GUARD_H

#include "common/expiry/clock_gap.h"
#include "meta/model/trash.h"

/* The clocks of mounts differ, and an entry may have the time of its file's last write. */
#define TRASH_CLOCK_MARGIN_S 3600

struct trash_clock {
    struct clock_gap gap;
    uint64_t gap_seq; /* of the first record after the gap */
    /* The records from `wrong_from` up to, but without, `wrong_to` may be dated in the future. */
    uint64_t wrong_from, wrong_to;
    int64_t right_s; /* the time that the next of them gets */
};

vs_fields_fn trash_clock_fields;

/* Whether the log has a time that is far ahead of `now_s`. */
bool trash_clock_is_behind(const struct trash_clock *c, int64_t now_s);
/* Whether TRASH_OP_REDATE has work at this time. */
bool trash_clock_needs_redating(const struct trash_clock *c, int64_t now_s);
/* Observe the time of an entry. `next_seq` is that of the log. True: the record must be stored. */
bool trash_clock_observe(struct trash_clock *c, int64_t now_s, uint64_t next_seq);

/* Return the length of the longest directory path that begins both paths. */
size_t trash_common_directory(const char *a, size_t a_len, const char *b, size_t b_len);

#endif
