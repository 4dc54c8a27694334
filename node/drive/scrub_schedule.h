/* scrub_schedule: when and how fast a node scrubs its disk, and the options that set this. A mount
 * and vstack-node share them.
 *
 * The window is a range of the local time of day, so it follows daylight saving time and changes of
 * the clock. Threads: any. */
#ifndef VS_NODE_DRIVE_SCRUB_SCHEDULE_H
#define VS_NODE_DRIVE_SCRUB_SCHEDULE_H

#include "common/os/conf.h"

#define SCRUB_RATE_UNLIMITED   UINT64_MAX
/* An overdue scrub is a problem once its node has run on so many days without finishing it. Days on
 * which the machine is off do not count. */
#define SCRUB_OVERDUE_DAYS_MAX 14

/* Minutes since midnight. With from > to it spans midnight; zeroed, it is always open. */
struct scrub_window {
    uint16_t from_min, to_min;
};

struct scrub_schedule {
    struct scrub_window window;
    unsigned period_s;
    uint64_t bytes_s; /* 0: no scrub */
};

/* Parse "HH:MM-HH:MM" or "always". -EINVAL, also for two equal times. */
int scrub_window_parse(const char *text, struct scrub_window *ret);
/* `unix_s` is in seconds since 1970. May read the time zone's file. */
bool scrub_window_is_open(struct scrub_window w, int64_t unix_s);
/* Return the seconds from the start of a pass to its end, closed hours included. */
uint64_t scrub_window_pass_s(struct scrub_window w, uint64_t bytes, uint64_t bytes_s);
/* Say whether a scrub must not wait for its window any longer. `verified_s` is when the last pass
 * ended, or the first one began. */
bool scrub_is_overdue(unsigned period_s, int64_t verified_s, int64_t now_s);

conf_set_fn conf_scrub_window, conf_scrub_period, conf_scrub_rate;

/* The rows of a table of options, for the struct scrub_schedule `scrub` within `type`. */
/* clang-format off */
#define SCRUB_OPTIONS(type, scrub)                                                                 \
    { "--scrub-window FROM-TO", conf_scrub_window, CONF_FIELD(type, scrub.window),                 \
      "Local time of day in which disks are scrubbed, or \"always\".", "01:00-06:00" },            \
    { "--scrub-period TIME", conf_scrub_period, CONF_FIELD(type, scrub.period_s),                  \
      "Time from the start of one scrub pass to the next, with the unit s, m, h or d.", "14d" },   \
    { "--scrub-rate SIZE", conf_scrub_rate, CONF_FIELD(type, scrub.bytes_s),                       \
      "Bytes per second that the scrub may read from a disk; 0 disables it.", "unlimited",         \
      0, 1 << 30 }
/* clang-format on */

#endif
