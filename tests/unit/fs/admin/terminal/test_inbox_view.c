/* Uploads and files that wait: as bars, and as one line for each change. */
#include "fs/admin/terminal/inbox_view.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct vs_json *parse(const char *text)
{
    struct vs_json *j = NULL;

    assert_int_equal(vs_json_parse(text, strlen(text), &j), 0);
    return j;
}

static void says(struct lines *l, const char *want)
{
    assert_int_equal(vs_buf_append(&l->text, "", 1, LINES_BYTES_MAX), 0);
    assert_string_equal((char *)l->text.data, want);
    vs_buf_close(&l->text);
    l->count = 0;
}

static const char uploading[] =
    "{\"files\":[{\"name\":\"b.mkv\",\"state\":\"waiting\",\"size\":8,\"reason\":\"is empty\"},"
    "{\"name\":\"a.mkv\",\"state\":\"uploading\",\"size\":1048576,\"whole_size\":4194304}],"
    "\"results\":[{\"name\":\"c.mkv\",\"path\":\"c.mkv\",\"what\":\"published\",\"time\":1}]}";
static const char done[] =
    "{\"files\":[{\"name\":\"b.mkv\",\"state\":\"waiting\",\"size\":8,\"reason\":\"is empty\"}],"
    "\"results\":[{\"name\":\"c.mkv\",\"path\":\"c.mkv\",\"what\":\"published\",\"time\":1},"
    "{\"name\":\"a.mkv\",\"path\":\"a (2).mkv\",\"what\":\"published\",\"time\":2}]}";

static void uploads_have_bars_and_others_their_reason(void **state)
{
    struct past p = { .count = 0 };
    struct lines l = { .count = 0 };

    (void)state;
    past_add(&p, parse(uploading), 1);
    inbox_view(&l, &p, 4);
    says(&l, "UPLOADED                 SIZE         RATE     LEFT  FILE\n"
             "[##--------]  25 %     1.0 MiB            -        -  a.mkv\n"
             "waiting      b.mkv: is empty\n"
             "published    c.mkv -> c.mkv\n");
    inbox_view(&l, &p, 2);
    says(&l, "UPLOADED                 SIZE         RATE     LEFT  FILE\n"
             "[##--------]  25 %     1.0 MiB            -        -  a.mkv\n");
    past_add(&p, parse("{}"), 2);
    inbox_view(&l, &p, 4);
    says(&l, "The inbox is empty.\n");
    past_close(&p);
}

static void only_what_is_new_is_a_change(void **state)
{
    struct vs_json *a = parse(uploading), *b = parse(done), *none = parse("{}");
    struct lines l = { .count = 0 };

    (void)state;
    inbox_view_changes(&l, NULL, a);
    says(&l, "waiting      b.mkv: is empty\nuploading    a.mkv: 25 % of 4.0 MiB\n");
    inbox_view_changes(&l, a, a);
    says(&l, "");
    inbox_view_changes(&l, a, b);
    says(&l, "published    a.mkv -> a (2).mkv\n");
    inbox_view_changes(&l, b, none);
    says(&l, "gone         b.mkv\n");
    assert_false(inbox_view_is_empty(a));
    assert_true(inbox_view_is_empty(none));
    vs_json_set_bool(none, "publishing", true);
    assert_false(inbox_view_is_empty(none));
    vs_json_free(a);
    vs_json_free(b);
    vs_json_free(none);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(uploads_have_bars_and_others_their_reason),
        cmocka_unit_test(only_what_is_new_is_a_change),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
