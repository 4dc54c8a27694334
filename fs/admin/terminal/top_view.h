/* top_view: what `vstackfs top` shows, for a report of the mount and a size of the window. No I/O.
 * Threads: none. */
#ifndef VS_FS_ADMIN_TERMINAL_TOP_VIEW_H
#define VS_FS_ADMIN_TERMINAL_TOP_VIEW_H

#include "fs/admin/terminal/lines.h"
#include "fs/admin/terminal/past.h"

/* Append the lines for the newest report. If all do not fit into `rows`, each list is cut, and its
 * last line says how many are missing. 0 rows: no limit. */
void top_view(struct lines *l, const struct past *p, unsigned rows);

/* Divide `rows` among lists of these lengths: none gets more than it needs, and the shortest ones
 * get all that they need. */
void top_view_share(unsigned rows, const unsigned want[], unsigned ret[], unsigned count);

#endif
