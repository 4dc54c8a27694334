/* moment: parses ages and dates. */
#include "fs/admin/support/moment.h"
#include "common/base/decimal.h"
#include <errno.h>
#include <string.h>

#define SECONDS_MAX (UINT64_C(1) << 36)

/* Read the fraction of a second, if there is one. */
static long fraction_ns(const char **pos)
{
    long ns = 0, unit = 100000000;

    if (**pos != '.' && **pos != ',')
        return 0;
    for ((*pos)++; **pos >= '0' && **pos <= '9'; (*pos)++, unit /= 10)
        ns += (**pos - '0') * unit;
    return ns;
}

static int parse_age(const char *text, struct timespec now, struct timespec *ret)
{
    static const char units[] = "smhd";
    static const time_t seconds[] = { 1, 60, 3600, 86400 };
    uint64_t count;

    if (vs_decimal(&text, SECONDS_MAX, &count) < 0 || text[0] == '\0' || text[1] != '\0' ||
        strchr(units, text[0]) == NULL)
        return -EINVAL;
    *ret = now;
    ret->tv_sec -= (time_t)count * seconds[strchr(units, text[0]) - units];
    return 0;
}

static int parse_date(const char *text, struct timespec *ret)
{
    struct tm tm = { .tm_isdst = -1 }, zone = { .tm_gmtoff = 0 };
    const char *pos = strptime(text, "%Y-%m-%d", &tm);
    bool has_zone;
    int day;

    if (pos != NULL && (*pos == ' ' || *pos == 'T'))
        pos = strptime(pos + 1, "%H:%M", &tm);
    if (pos != NULL && *pos == ':')
        pos = strptime(pos + 1, "%S", &tm);
    if (pos == NULL)
        return -EINVAL;
    ret->tv_nsec = fraction_ns(&pos);
    has_zone = *pos != '\0';
    if (has_zone && strcmp(pos, " UTC") != 0) {
        pos = strptime(pos, " %z", &zone);
        if (pos == NULL || *pos != '\0')
            return -EINVAL;
    }
    day = tm.tm_mday;
    ret->tv_sec = has_zone ? timegm(&tm) - zone.tm_gmtoff : mktime(&tm);
    return ret->tv_sec < 0 || tm.tm_mday != day ? -EINVAL : 0;
}

int moment_parse(const char *text, struct timespec now, struct timespec *ret)
{
    uint64_t seconds;

    if (text[0] != '@')
        return parse_age(text, now, ret) == 0 ? 0 : parse_date(text, ret);
    text++;
    if (vs_decimal(&text, SECONDS_MAX, &seconds) < 0)
        return -EINVAL;
    *ret = (struct timespec){ .tv_sec = (time_t)seconds, .tv_nsec = fraction_ns(&text) };
    return *text == '\0' ? 0 : -EINVAL;
}
