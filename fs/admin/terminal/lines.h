/* lines: the text that a command shows in a terminal, line by line.
 *
 * No text can do harm there: control characters, which could move the cursor, are written as \xNN,
 * and so are those that change the direction of writing. A line that is too long for the window is
 * cut, with "…" at its end. No I/O. Threads: none.
 *
 * Failure: without memory the rest of the text is missing. */
#ifndef VS_FS_ADMIN_TERMINAL_LINES_H
#define VS_FS_ADMIN_TERMINAL_LINES_H

#include "common/base/buf.h"
#include <stdint.h>

#define LINES_BYTES_MAX (4u << 20)

struct lines {
    struct vs_buf text; /* each line ends with '\n'; the owner closes it */
    unsigned count;
    unsigned width; /* columns of the window; 0: lines are never cut */
};

/* Append one line. */
void lines_add(struct lines *l, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Write the first character of a text as it may be shown, and return how many bytes of the text it
 * has. *ret_columns is its width. Bytes that are no UTF-8 are left as they are. */
#define LINES_CHAR_BYTES 20
size_t lines_char(const char *text, char ret[LINES_CHAR_BYTES], unsigned *ret_columns);

/* These write a part of a line, and return `ret`. */
#define LINES_CELL_BYTES 32
/* a number of bytes, such as "1.5 GiB" */
const char *lines_size(uint64_t bytes, char ret[LINES_CELL_BYTES]);
/* a time, such as "1:02:05" or "0:07" */
const char *lines_time(uint64_t seconds, char ret[LINES_CELL_BYTES]);
/* bytes per second, such as "12.5 MiB/s"; "-" if it is negative, which means unknown */
const char *lines_rate(double bytes_per_second, char ret[LINES_CELL_BYTES]);
/* "[######----]  60 %"; without a `whole`, of which `part` is there, "[----------]    ?" */
const char *lines_bar(uint64_t part, uint64_t whole, char ret[LINES_CELL_BYTES]);

#endif
