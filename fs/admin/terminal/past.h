/* past: the last reports of a mount (fs/mount/report/live.h), from which rates are computed. No
 * I/O. Threads: none. */
#ifndef VS_FS_ADMIN_TERMINAL_PAST_H
#define VS_FS_ADMIN_TERMINAL_PAST_H

#include "common/base/json.h"

#define PAST_MAX 6 /* reports that are kept: rates are means of so many seconds */

struct past {
    struct {
        struct vs_json *report;
        int64_t at_ns;
    } of[PAST_MAX]; /* the oldest first */
    unsigned count;
};

/* Add a report, which belongs to `p` from now on, and drop the oldest one if there are too many. */
void past_add(struct past *p, struct vs_json *report, int64_t at_ns);
void past_close(struct past *p);

/* Return the newest report; NULL: there is none. */
const struct vs_json *past_now(const struct past *p);

/* Return by how much the number `key` has grown per second; negative: that is unknown. It is a
 * member of the report; with `list`, of that member of the report; and with `id_key`, too, of the
 * element of the list whose member `id_key` is `id`. */
double past_rate(const struct past *p, const char *list, const char *id_key, const char *id,
                 const char *key);

/* Members of a report: 0 or "-" without one. */
uint64_t past_number(const struct vs_json *j, const char *key);
const char *past_text(const struct vs_json *j, const char *key);

#endif
