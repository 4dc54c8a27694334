/* problem_text: a problem (meta/report/problem.h) as text, for terminals, alerts and logs.
 *
 * The problem may come from another process or version. A missing member is left out, and a control
 * character becomes '?', so that no name can forge a line. A command is never wrapped or cut.
 *
 * No I/O except to the caller's stream. Threads: any. */
#ifndef VS_META_REPORT_PROBLEM_TEXT_H
#define VS_META_REPORT_PROBLEM_TEXT_H

#include "common/base/json.h"
#include <stdio.h>

struct problem_layout {
    unsigned width;   /* sentences are wrapped at so many bytes; 0: never */
    bool names_files; /* The reader may see the paths of files. */
};

/* Write a block of lines. Only the first, which has the title, begins with "!". */
void problem_print_block(FILE *out, const struct vs_json *problem,
                         const struct problem_layout *layout);

/* Write the same as one line without its end, with the commands in backquotes and no files. */
void problem_print_line(FILE *out, const struct vs_json *problem);
/* Write only the remedies of that line. */
void problem_print_remedies(FILE *out, const struct vs_json *problem);

#endif
