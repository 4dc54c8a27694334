/* proc_stat: see the header. */
#include "common/text/proc_stat.h"
#include <stdlib.h>
#include <string.h>

uint64_t proc_stat_field(const char *stat, enum proc_stat_field field)
{
    const char *at = strrchr(stat, ')'); /* This ends field 2, which may contain anything. */

    for (unsigned n = 2; at != NULL && n < field; n++)
        at = strchr(at + 1, ' ');
    return at != NULL ? strtoull(at, NULL, 10) : 0;
}
