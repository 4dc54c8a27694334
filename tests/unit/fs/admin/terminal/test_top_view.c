/* What `vstackfs top` shows of a report, in windows of any size. */
#include "fs/admin/terminal/top_view.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static const char first[] = "{\"written_bytes\":0,\"reads\":{\"bytes_delivered\":0},"
                            "\"uploads\":[{\"path\":\"inbox/new.mkv\",\"size\":1048576}],"
                            "\"nodes\":[{\"id\":\"n1\",\"read_bytes\":0}]}";
static const char second[] =
    "{\"mountpoint\":\"/mnt/videos\",\"state\":\"degraded\",\"summary\":\"1 store is down\","
    "\"written_bytes\":1048576,"
    "\"reads\":{\"bytes_delivered\":2097152,\"cache_bytes\":1024,\"cache_bytes_max\":4096},"
    "\"space\":{\"room_bytes\":1073741824},"
    "\"repair\":{\"state\":\"healing\",\"chunks_due\":7,\"seconds_left\":65},"
    "\"streams\":[{\"path\":\"a\\u001b[2J.mkv\",\"kind\":\"playback\",\"size\":100,\"position\":50,"
    "\"bytes_per_second\":1024,\"stalls\":2,\"film_ms\":7200000,\"position_ms\":3600000,"
    "\"buffered_ms\":29900},"
    "{\"path\":\"b.iso\",\"kind\":\"copy\",\"size\":2048,\"position\":1024}],"
    "\"uploads\":[{\"path\":\"inbox/new.mkv\",\"size\":2097152,\"whole_size\":4194304}],"
    "\"nodes\":[{\"id\":\"n1\",\"state\":\"up\",\"path\":\"/disk1\",\"score\":81,"
    "\"latency_us\":1500,\"in_flight\":3,\"read_bytes\":1048576,\"free_bytes\":1024},"
    "{\"id\":\"n2\",\"state\":\"down\",\"path\":\"/disk2\"}]}";

static void add(struct past *p, int64_t s, const char *text)
{
    struct vs_json *j = NULL;

    assert_int_equal(vs_json_parse(text, strlen(text), &j), 0);
    past_add(p, j, s * 1000000000);
}

/* The text of the view; the caller frees it. */
static char *view(const struct past *p, unsigned width, unsigned rows, unsigned *ret_count)
{
    struct lines l = { .width = width };
    char *text;

    top_view(&l, p, rows);
    text = strndup((char *)l.text.data, l.text.len);
    *ret_count = l.count;
    vs_buf_close(&l.text);
    return text;
}

static void has(const char *text, const char *want)
{
    if (strstr(text, want) == NULL)
        fail_msg("no \"%s\" in\n%s", want, text);
}

static void films_uploads_and_stores_have_their_lines(void **state)
{
    struct past p = { .count = 0 };
    unsigned count;
    char *text;

    (void)state;
    add(&p, 1, first);
    add(&p, 2, second);
    text = view(&p, 0, 0, &count);
    has(text, "/mnt/videos: degraded: 1 store is down\n");
    has(text, "read 2.0 MiB/s, from nodes -, written 1.0 MiB/s; cache 1.0 KiB of 4.0 KiB; "
              "free space 1.0 GiB\n");
    has(text, "repair healing: 7 chunks to repair, 0 to move; "
              "repair is in progress, with about 65 seconds left\n");
    has(text, "playback    1:00:00 / 2:00:00       1.0 KiB/s   29 s      2  a\\x1b[2J.mkv\n");
    has(text, "copy        1.0 KiB / 2.0 KiB               -      -      0  b.iso\n");
    has(text, "[#####-----]  50 %     2.0 MiB    1.0 MiB/s     0:02  inbox/new.mkv\n");
    has(text, "n1       up            81    1.5 ms     3    1.0 MiB/s     1.0 KiB  /disk1\n");
    has(text, "n2       down           -         -     0            -         0 B  /disk2\n");
    free(text);
    past_close(&p);
}

static void no_window_is_too_small(void **state)
{
    struct past p = { .count = 0 };

    (void)state;
    add(&p, 1, second);
    for (unsigned rows = 1; rows < 30; rows++) {
        for (unsigned width = 1; width < 100; width += 9) {
            unsigned count;
            char *text = view(&p, width, rows, &count);

            assert_true(rows < 11 || count <= rows);
            free(text);
        }
    }
    past_close(&p);
}

static void a_report_without_anything_is_shown(void **state)
{
    struct past p = { .count = 0 };
    unsigned count;
    char *text;

    (void)state;
    add(&p, 1, "{\"streams\":1,\"nodes\":[1,{}]}");
    text = view(&p, 80, 24, &count);
    has(text, "No video is being played or copied.\n");
    has(text, "Nothing is being written.\n");
    free(text);
    past_close(&p);
}

static void short_lists_are_whole_and_long_ones_share_the_rest(void **state)
{
    const unsigned want[] = { 2, 100, 50 };
    unsigned got[3];

    (void)state;
    top_view_share(22, want, got, 3);
    assert_int_equal(got[0], 2);
    assert_int_equal(got[1], 10);
    assert_int_equal(got[2], 10);
    top_view_share(0, want, got, 3);
    assert_int_equal(got[0] + got[1] + got[2], 0);
    top_view_share(1000, want, got, 3);
    assert_memory_equal(got, want, sizeof(want));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(films_uploads_and_stores_have_their_lines),
        cmocka_unit_test(no_window_is_too_small),
        cmocka_unit_test(a_report_without_anything_is_shown),
        cmocka_unit_test(short_lists_are_whole_and_long_ones_share_the_rest),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
