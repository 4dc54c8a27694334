/* trash_alarm: decides which held files are a probable loss, and so raise an alarm (TRASH_RULES.md,
 * "What raises an alarm"). It decides nothing about what is kept.
 *
 * Pure. */
#ifndef VS_META_REPORT_TRASH_ALARM_H
#define VS_META_REPORT_TRASH_ALARM_H

#include "meta/model/trash_age.h"

/* What has become of the content of a held record. */
enum trash_fate {
    TRASH_FATE_LOST, /* None of the others is known to apply. */
    TRASH_FATE_TRIVIAL,
    TRASH_FATE_UNSETTLED,
    TRASH_FATE_EXPECTED,
    TRASH_FATE_REACHABLE, /* The library has it, or a sound replacement. */
    TRASH_FATE_REPLACING, /* Its replacement is still being written. */
};

struct trash_held {
    uint64_t seq, size, bytes;
    struct ns_time time;
    char *path; /* that of the record, with a NUL; owned by the caller */
    enum trash_fate fate;
    bool is_damaged, is_mass, is_policy; /* the reasons for its hold */
    bool was_replaced;                   /* Other content has taken its name. */
    bool is_superseded;                  /* It is lost only through a later record with an alarm. */
    bool is_alarm;                       /* the result */
};

struct trash_alarm {
    uint64_t files;        /* 0: no alarm, and the next three are meaningless */
    enum trash_hold cause; /* MASS, POLICY, or UNREADABLE for any damaged replacement */
    int64_t since_s;
    char folder[TRASH_PATH_BYTES_MAX + 1]; /* the deepest that has had all these files */

    enum trash_hold held_cause; /* like `cause`, but of all held files */
    uint64_t quiet_bytes;       /* held without an alarm */
    uint64_t quiet_last_copies; /* such files that are not known to be drafts or duplicates */
};

/* Return TRIVIAL, UNSETTLED, EXPECTED, or else LOST. */
enum trash_fate trash_fate_by_age(const struct trash_record *t, const struct trash_age *age);
/* `held` has all held records, in the order of the log. */
void trash_alarm_decide(struct trash_held *const *held, size_t count, struct trash_alarm *ret);

#endif
