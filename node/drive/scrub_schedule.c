/* scrub_schedule: parses the options of the scrub, and compares its window with the local time.
 * If the local time cannot be determined, the window counts as open. */
#include "node/drive/scrub_schedule.h"

#include "common/base/decimal.h"
#include "common/base/err.h"

#include <errno.h>
#include <string.h>
#include <time.h>

#define DAY_MIN      (24u * 60)
#define PERIOD_S_MAX (INT64_C(3650) * 86400)
#define GRACE_S_MIN  (INT64_C(2) * 86400) /* Two windows have been missed. */

/* Parse H:MM or HH:MM, up to 24:00, and move *pos behind it. */
static bool time_of_day_parse(const char **pos, unsigned *ret_min)
{
    const char *minutes;
    uint64_t h, m;

    if (vs_decimal(pos, 24, &h) < 0 || **pos != ':')
        return false;
    minutes = ++*pos;
    if (vs_decimal(pos, 59, &m) < 0 || *pos - minutes != 2)
        return false;
    *ret_min = (unsigned)(h * 60 + m);
    return *ret_min <= DAY_MIN;
}

int scrub_window_parse(const char *text, struct scrub_window *ret)
{
    unsigned from = 0, to = DAY_MIN;

    if (strcmp(text, "always") != 0 &&
        (!time_of_day_parse(&text, &from) || *text++ != '-' || !time_of_day_parse(&text, &to) ||
         *text != '\0' || from % DAY_MIN == to || from == to))
        return -EINVAL;
    *ret = (struct scrub_window){ (uint16_t)(from % DAY_MIN), (uint16_t)(to % DAY_MIN) };
    return 0;
}

static unsigned window_minutes(struct scrub_window w)
{
    return w.from_min == w.to_min ? DAY_MIN : (w.to_min + DAY_MIN - w.from_min) % DAY_MIN;
}

bool scrub_window_is_open(struct scrub_window w, int64_t unix_s)
{
    time_t t = (time_t)unix_s;
    struct tm tm;

    if (window_minutes(w) == DAY_MIN)
        return true;
    if (localtime_r(&t, &tm) == NULL)
        return true;
    return ((unsigned)(tm.tm_hour * 60 + tm.tm_min) + DAY_MIN - w.from_min) % DAY_MIN <
           window_minutes(w);
}

uint64_t scrub_window_pass_s(struct scrub_window w, uint64_t bytes, uint64_t bytes_s)
{
    uint64_t reading_s = bytes / bytes_s, window_s = window_minutes(w) * UINT64_C(60);
    uint64_t pauses = reading_s > 0 ? (reading_s - 1) / window_s : 0;

    return reading_s + pauses * (UINT64_C(86400) - window_s);
}

/* Passes that keep to their window end about one period apart, however long each of them takes. A
 * time far in the future is from a wrong clock, and says nothing about the last pass. */
bool scrub_is_overdue(unsigned period_s, int64_t verified_s, int64_t now_s)
{
    const int64_t grace_s = period_s / 2 > GRACE_S_MIN ? period_s / 2 : GRACE_S_MIN;

    return now_s - verified_s > period_s + grace_s || verified_s - now_s > grace_s;
}

int conf_scrub_window(const struct conf_value *v)
{
    if (scrub_window_parse(v->text, v->field) == 0)
        return 0;
    return vs_explain(-EINVAL, v->why,
                      "--scrub-window must be two different times such as 23:00-06:00, or "
                      "\"always\", not '%.60s'",
                      v->text);
}

int conf_scrub_period(const struct conf_value *v)
{
    int64_t s;

    if (vs_conf_seconds(v->text, PERIOD_S_MAX, &s) < 0)
        return vs_explain(-EINVAL, v->why,
                          "--scrub-period must be 1s to 3650d, such as 30d, not '%.60s'", v->text);
    *(unsigned *)v->field = (unsigned)s;
    return 0;
}

int conf_scrub_rate(const struct conf_value *v)
{
    if (strcmp(v->text, "unlimited") != 0)
        return conf_size(v);
    *(uint64_t *)v->field = SCRUB_RATE_UNLIMITED;
    return 0;
}
