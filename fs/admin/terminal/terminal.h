/* terminal: a window that is drawn anew in place, and the keys that are pressed there.
 *
 * Happy path: terminal_open(), terminal_draw() whenever there is news, terminal_wait() between;
 * terminal_close() shows again what was there before. Failure: standard input or output is no
 * terminal: -ENOTTY. Signals that end a program are news like keys, so the terminal is always
 * restored, except after SIGKILL.
 *
 * Threads: the main thread; others are started after terminal_open(), which blocks the signals. */
#ifndef VS_FS_ADMIN_TERMINAL_TERMINAL_H
#define VS_FS_ADMIN_TERMINAL_TERMINAL_H

#include "fs/admin/terminal/lines.h"
#include <termios.h>

struct terminal {
    struct termios before; /* all fields are private */
    int signals;
};

enum terminal_news {
    TERMINAL_NOTHING,  /* the time has come, or an unknown key was pressed */
    TERMINAL_READABLE, /* the other descriptor has something */
    TERMINAL_RESIZED,
    TERMINAL_END, /* `q`, Ctrl-C, or a signal that ends the program */
};

int terminal_open(struct terminal *t);
void terminal_close(struct terminal *t);
/* Return the size of the window; 80 x 24 if it has none. */
void terminal_size(unsigned *ret_columns, unsigned *ret_rows);
/* Show these lines in place of the former ones; those below the window are left out. */
void terminal_draw(const struct lines *l);
/* Wait for news or until `fd` is readable. It ends at `until_ns` of vs_clock_system. */
enum terminal_news terminal_wait(struct terminal *t, int fd, int64_t until_ns);

#endif
