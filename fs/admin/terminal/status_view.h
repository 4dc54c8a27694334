/* status_view: what `vstackfs status` shows below the problems: the fault tolerance, the space, the
 * last mirror and scrub, and the tables of the disks and metadata replicas.
 *
 * A row whose members the report lacks is left out. No I/O and no clock. Threads: none. */
#ifndef VS_FS_ADMIN_TERMINAL_STATUS_VIEW_H
#define VS_FS_ADMIN_TERMINAL_STATUS_VIEW_H

#include "common/base/json.h"
#include "fs/admin/terminal/lines.h"

/* `now_s` is the time of day, for the ages of the mirrors and the scrub. */
void status_view_facts(struct lines *l, const struct vs_json *status, int64_t now_s);
void status_view_tables(struct lines *l, const struct vs_json *status);

#endif
