/* problem_view: the verdict of a report (meta/report/verdict.h) in a terminal.
 *
 * Threads: none. */
#ifndef VS_FS_ADMIN_TERMINAL_PROBLEM_VIEW_H
#define VS_FS_ADMIN_TERMINAL_PROBLEM_VIEW_H

#include "common/base/json.h"
#include "fs/admin/terminal/lines.h"

/* Append the title of each problem, or at most `count_max` lines. */
void problem_view_titles(struct lines *l, const struct vs_json *report, unsigned count_max);

/* These write to standard output. A terminal gets wrapped sentences, and unless NO_COLOR is set,
 * the state and the "!" of each problem in colour. */
void problem_view_print_headline(const struct vs_json *report);
void problem_view_print_blocks(const struct vs_json *report);

#endif
