/* moment: a point in time as users write it. Threads: that of the command. */
#ifndef VS_FS_ADMIN_SUPPORT_MOMENT_H
#define VS_FS_ADMIN_SUPPORT_MOMENT_H

#include <time.h>

/* Parse an age before `now` ("90s", "5m", "2h", "3d"), a date ("2026-03-01", "2026-03-01 14:30",
 * "2026-03-01T14:30:05.5+01:00"; local time unless it ends in a zone or " UTC"), or "@" and seconds
 * since 1970. -EINVAL. */
int moment_parse(const char *text, struct timespec now, struct timespec *ret);

#endif
