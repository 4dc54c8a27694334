/* time_span: see the header. Pure. */
#include "common/base/time_span.h"
#include <stdio.h>

#define DAY_S UINT64_C(86400)

const char *time_span_text(uint64_t seconds, char ret[TIME_SPAN_BYTES])
{
    static const struct {
        uint64_t seconds;
        const char *name;
    } units[] = { { 365 * DAY_S, "year" }, { 30 * DAY_S, "month" }, { DAY_S, "day" },
                  { 3600, "hour" },        { 60, "minute" },        { 1, "second" } };
    unsigned unit = 0;
    uint64_t count;

    while (units[unit].seconds > 1 && seconds / units[unit].seconds < 2)
        unit++;
    count = seconds / units[unit].seconds;
    if (2 * (seconds % units[unit].seconds) >= units[unit].seconds)
        count++;
    snprintf(ret, TIME_SPAN_BYTES, "%llu %s%s", (unsigned long long)count, units[unit].name,
             count == 1 ? "" : "s");
    return ret;
}
