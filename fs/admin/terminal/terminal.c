/* terminal: control sequences of ECMA-48 and xterm, which every terminal of today knows. */
#include "fs/admin/terminal/terminal.h"
#include "common/base/clock.h"
#include "common/os/text_file.h"
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#define SHOW_OTHER_PAGE "\033[?1049h\033[?25l" /* and no cursor */
#define SHOW_FIRST_PAGE "\033[?25h\033[?1049l"
#define CURSOR_HOME     "\033[H"
#define CLEAR_LINE      "\033[K" /* from the cursor on */
#define CLEAR_BELOW     "\r\n\033[J"
#define CTRL_C          3

static void say(const char *text)
{
    (void)fd_write_all(STDOUT_FILENO, text,
                       strlen(text)); /* a terminal that is gone says so later */
}

int terminal_open(struct terminal *t)
{
    struct termios raw;
    sigset_t set;

    *t = (struct terminal){ .signals = -1 };
    if (!isatty(STDOUT_FILENO) || tcgetattr(STDIN_FILENO, &t->before) < 0)
        return -ENOTTY;
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGHUP);
    sigaddset(&set, SIGWINCH);
    sigprocmask(SIG_BLOCK, &set, NULL);
    t->signals = signalfd(-1, &set, SFD_CLOEXEC);
    if (t->signals < 0)
        return -errno;
    raw = t->before;
    raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO | ISIG); /* each key at once, Ctrl-C too */
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &raw);
    say(SHOW_OTHER_PAGE);
    return 0;
}

void terminal_close(struct terminal *t)
{
    if (t->signals < 0)
        return;
    say(SHOW_FIRST_PAGE);
    tcsetattr(STDIN_FILENO, TCSAFLUSH, &t->before);
    close(t->signals);
    t->signals = -1;
}

void terminal_size(unsigned *ret_columns, unsigned *ret_rows)
{
    struct winsize size = { 0 };

    (void)ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
    *ret_columns = size.ws_col > 0 ? size.ws_col : 80;
    *ret_rows = size.ws_row > 0 ? size.ws_row : 24;
}

static void put(struct vs_buf *out, const char *text, size_t len)
{
    (void)vs_buf_append(out, text, len, LINES_BYTES_MAX);
}

void terminal_draw(const struct lines *l)
{
    const char *at = (const char *)l->text.data, *end = at + l->text.len;
    unsigned columns, rows, row = 0;
    struct vs_buf out = { 0 };

    terminal_size(&columns, &rows);
    put(&out, CURSOR_HOME, strlen(CURSOR_HOME));
    for (; at < end && row < rows; row++) {
        const char *stop = memchr(at, '\n', (size_t)(end - at));

        if (row > 0)
            put(&out, "\r\n", 2);
        put(&out, CLEAR_LINE, strlen(CLEAR_LINE));
        put(&out, at, (size_t)(stop - at));
        at = stop + 1;
    }
    if (row < rows)
        put(&out, CLEAR_BELOW, strlen(CLEAR_BELOW));
    (void)fd_write_all(STDOUT_FILENO, out.data, out.len);
    vs_buf_close(&out);
}

/* Read one key. The end of the input means that the terminal is gone. */
static enum terminal_news read_key(void)
{
    char key = 'q';

    if (read(STDIN_FILENO, &key, 1) < 0 && errno == EINTR)
        return TERMINAL_NOTHING;
    return key == 'q' || key == 'Q' || key == CTRL_C ? TERMINAL_END : TERMINAL_NOTHING;
}

static enum terminal_news read_signal(const struct terminal *t)
{
    struct signalfd_siginfo s = { 0 };

    if (read(t->signals, &s, sizeof(s)) != sizeof(s))
        return TERMINAL_NOTHING;
    return s.ssi_signo == SIGWINCH ? TERMINAL_RESIZED : TERMINAL_END;
}

enum terminal_news terminal_wait(struct terminal *t, int fd, int64_t until_ns)
{
    struct pollfd fds[] = { { .fd = t->signals, .events = POLLIN },
                            { .fd = STDIN_FILENO, .events = POLLIN },
                            { .fd = fd, .events = POLLIN } };
    int64_t left_ns = until_ns - vs_now_ns(&vs_clock_system);
    struct timespec wait = { .tv_sec = left_ns > 0 ? left_ns / VS_NS_PER_S : 0,
                             .tv_nsec = left_ns > 0 ? left_ns % VS_NS_PER_S : 0 };

    if (ppoll(fds, 3, &wait, NULL) <= 0)
        return TERMINAL_NOTHING;
    if (fds[0].revents != 0)
        return read_signal(t);
    if (fds[1].revents != 0)
        return read_key();
    return TERMINAL_READABLE;
}
