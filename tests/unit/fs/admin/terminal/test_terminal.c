/* A terminal that is drawn in place and restored, whatever ends the program. Its other side is this
 * test. */
#include "common/base/clock.h"
#include "fs/admin/terminal/terminal.h"
#include "tests/support/timing.h"
#include <errno.h>
#include <poll.h>
#include <pty.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

struct window {
    int fd;
    pid_t pid;
    char seen[65536];
    size_t len;
};

/* The program: it draws the size of its window until it is told to end. */
static void run(void)
{
    struct terminal t;
    enum terminal_news news = TERMINAL_NOTHING;

    if (terminal_open(&t) < 0)
        _exit(9);
    while (news != TERMINAL_END) {
        struct lines l = { .count = 0 };
        unsigned rows;

        terminal_size(&l.width, &rows);
        lines_add(&l, "window %u x %u", l.width, rows);
        for (unsigned i = 1; i < 50; i++)
            lines_add(&l, "row %u", i);
        terminal_draw(&l);
        vs_buf_close(&l.text);
        news = terminal_wait(&t, -1, vs_now_ns(&vs_clock_system) + HANG_NS);
    }
    terminal_close(&t);
    terminal_close(&t);
    _exit(3);
}

static void await_text(struct window *w, const char *text)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;

    while (strstr(w->seen, text) == NULL) {
        struct pollfd fd = { .fd = w->fd, .events = POLLIN };
        ssize_t n = poll(&fd, 1, 100) == 1
                        ? read(w->fd, w->seen + w->len, sizeof(w->seen) - w->len - 1)
                        : 0;

        if (vs_now_ns(&vs_clock_system) > until_ns)
            fail_msg("no %s in %s", text, w->seen);
        w->len += n > 0 ? (size_t)n : 0;
        w->seen[w->len] = '\0';
    }
}

static void open_window(struct window *w)
{
    struct winsize size = { .ws_col = 60, .ws_row = 10 };

    *w = (struct window){ .len = 0 };
    w->pid = forkpty(&w->fd, NULL, NULL, &size);
    assert_true(w->pid >= 0);
    if (w->pid == 0)
        run();
    await_text(w, "window 60 x 10");
    await_text(w, "row 9");
}

static void ends_restored(struct window *w)
{
    struct termios now;
    int status;

    await_text(w, "\033[?25h\033[?1049l");
    assert_int_equal(waitpid(w->pid, &status, 0), w->pid);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 3);
    assert_int_equal(tcgetattr(w->fd, &now), 0);
    assert_int_equal(now.c_lflag & (ICANON | ECHO | ISIG), ICANON | ECHO | ISIG);
    assert_null(strstr(w->seen, "row 10")); /* which is below the window */
    close(w->fd);
}

static void a_key_or_a_signal_ends_it_and_all_is_as_before(void **state)
{
    static struct window w;

    (void)state;
    open_window(&w);
    assert_int_equal(write(w.fd, "xq", 2), 2);
    ends_restored(&w);
    open_window(&w);
    assert_int_equal(write(w.fd, "\003", 1), 1);
    ends_restored(&w);
    open_window(&w);
    kill(w.pid, SIGTERM);
    ends_restored(&w);
}

static void it_follows_the_size_of_the_window(void **state)
{
    struct winsize size = { .ws_col = 33, .ws_row = 5 };
    static struct window w;

    (void)state;
    open_window(&w);
    assert_int_equal(ioctl(w.fd, TIOCSWINSZ, &size), 0);
    await_text(&w, "window 33 x 5");
    assert_int_equal(write(w.fd, "q", 1), 1);
    ends_restored(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_key_or_a_signal_ends_it_and_all_is_as_before),
        cmocka_unit_test(it_follows_the_size_of_the_window),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
