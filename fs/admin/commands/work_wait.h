/* work_wait: --wait. Polls the status until background work is complete or blocked
 * (fs/admin/terminal/work_view.h). The progress goes to standard error: in a terminal one line that
 * changes, elsewhere a line for each tenth, and one each minute.
 *
 * Each function returns the exit code: 0 if the work is complete; CLI_DEGRADED if it is blocked, or
 * a scrub has found damage or skipped a disk; 1 if there is no status. The work goes on regardless.
 *
 * Threads: that of the command. */
#ifndef VS_FS_ADMIN_COMMANDS_WORK_WAIT_H
#define VS_FS_ADMIN_COMMANDS_WORK_WAIT_H

#include "fs/admin/support/command.h"
#include "fs/admin/terminal/work_view.h"

int work_wait_node(const struct cli_args *a, enum work_kind kind, const char *node);
/* Wait for all conversions in the library that holds `path`. */
int work_wait_recode(const struct cli_args *a, const char *path);
/* `before` and `asked` are those of struct work. */
int work_wait_scrub(const struct cli_args *a, const struct vs_json *before,
                    const struct vs_json *asked);

/* Print `effect` and the advice if the library has a deletion hold. */
void work_report_hold(const struct cli_args *a, const char *effect);

#endif
