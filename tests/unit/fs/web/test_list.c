/* Folders and searches as JSON. What the attributes of a mount add is tested on one
 * (web_routes.sh). */
#include "common/base/json.h"
#include "tests/support/web_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

static int setup(void **state)
{
    static struct web_rig rig;
    static const char *const files[] = { "Part 10.mkv",  "part 9.mkv",         "part 9.jpg",
                                         ".hidden",      "inbox/new.mkv",      "Series/poster.jpg",
                                         "Series/1.mkv", "Series/b/Part 1.mkv" };

    web_rig_start(&rig, web_list_routes, web_list_routes_count);
    for (unsigned i = 0; i < sizeof(files) / sizeof(files[0]); i++)
        web_rig_write(&rig, files[i], "12345", 5);
    *state = &rig;
    return 0;
}

static int teardown(void **state)
{
    web_rig_stop(*state);
    return 0;
}

/* Check that an answer lists these paths in this order, and return what else it says. */
static void lists(struct web_rig *r, const char *target, const char *const paths[], uint64_t total,
                  uint64_t next_offset)
{
    struct raw_answer a;
    struct vs_json *j = NULL;
    const struct vs_json *row;
    uint64_t v = 0;

    assert_int_equal(web_rig_get(r, &a, target, ""), 200);
    assert_int_equal(vs_json_parse(a.body, a.body_bytes, &j), 0);
    row = vs_json_first(vs_json_get(j, "entries"));
    for (unsigned i = 0; paths[i] != NULL; i++, row = vs_json_next(row)) {
        const char *slash = strrchr(paths[i], '/');

        assert_non_null(row);
        assert_string_equal(vs_json_get_text(row, "path"), paths[i]);
        assert_string_equal(vs_json_get_text(row, "name"), slash != NULL ? slash + 1 : paths[i]);
    }
    assert_null(row);
    assert_int_equal(vs_json_get_u64(j, "total", &v), 0);
    assert_int_equal(v, total);
    v = 0;
    (void)vs_json_get_u64(j, "next_offset", &v);
    assert_int_equal(v, next_offset);
    vs_json_free(j);
    raw_answer_close(&a);
}

#define PATHS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static void a_folder_lists_folders_first_and_only_films(void **state)
{
    lists(*state, "/api/list", PATHS("Series", "part 9.mkv", "Part 10.mkv"), 3, 0);
    lists(*state, "/api/list?path=Series", PATHS("Series/b", "Series/1.mkv"), 2, 0);
}

static void a_long_folder_comes_in_pages(void **state)
{
    lists(*state, "/api/list?limit=2", PATHS("Series", "part 9.mkv"), 3, 2);
    lists(*state, "/api/list?limit=2&offset=2", PATHS("Part 10.mkv"), 3, 0);
    lists(*state, "/api/list?offset=99", PATHS(NULL), 3, 0);
    assert_int_equal(web_rig_get(*state, NULL, "/api/list?limit=many", ""), 400);
    assert_int_equal(web_rig_get(*state, NULL, "/api/list?limit=1001", ""), 400);
}

static void a_search_finds_names_in_all_folders(void **state)
{
    lists(*state, "/api/search?q=PART", PATHS("part 9.mkv", "Part 10.mkv", "Series/b/Part 1.mkv"),
          3, 0);
    lists(*state, "/api/search?q=1+part", PATHS("Part 10.mkv", "Series/b/Part 1.mkv"), 2, 0);
    lists(*state, "/api/search?q=new", PATHS(NULL), 0, 0);
    assert_int_equal(web_rig_get(*state, NULL, "/api/search?q=+", ""), 400);
}

static void a_search_ignores_case_accents_and_normalization(void **state)
{
    static const char *const cases[][2] = {
        { "L\xc3\xa9on", "LEON" },
        { "Bru\xcc\x88"
          "cke",
          "br%C3%BCcke" },
        { "\xd0\x91\xd1\x80", "%D0%B1" },
        { "Stra\xc3\x9f"
          "e",
          "strasse" },
        { "\xc5\x81\xc3\xb3"
          "d\xc5\xba",
          "lodz" },
        { "Amy\xe2\x80\x99s", "amy's" },
    };
    char target[64];

    for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        web_rig_write(*state, cases[i][0], "1", 1);
        snprintf(target, sizeof(target), "/api/search?q=%s", cases[i][1]);
        lists(*state, target, PATHS(cases[i][0]), 1, 0);
    }
    web_rig_write(*state, "Caf\xe9s", "1", 1);
    lists(*state, "/api/search?q=caf%EF%BF%BDs&limit=0", PATHS(NULL), 1, 0);
}

static void a_search_sees_changes_unless_it_is_cached(void **state)
{
    struct web_rig *r = *state;
    char from[512], to[512];

    lists(r, "/api/search?q=part&offset=1&limit=1", PATHS("Part 10.mkv"), 3, 2);
    snprintf(from, sizeof(from), "%s/Series/b", r->dir);
    snprintf(to, sizeof(to), "%s/Parts", r->dir);
    assert_int_equal(rename(from, to), 0);
    lists(r, "/api/search?q=t+1.&cached=1", PATHS("Series/b/Part 1.mkv"), 1, 0);
    lists(r, "/api/search?q=part", PATHS("Parts", "part 9.mkv", "Part 10.mkv", "Parts/Part 1.mkv"),
          4, 0);
}

static void a_folder_is_sorted_as_requested_with_folders_first(void **state)
{
    web_rig_write(*state, "part 9.mkv", "123456", 6);
    lists(*state, "/api/list?order=desc", PATHS("Series", "Part 10.mkv", "part 9.mkv"), 3, 0);
    lists(*state, "/api/list?sort=size", PATHS("Series", "Part 10.mkv", "part 9.mkv"), 3, 0);
    assert_int_equal(web_rig_get(*state, NULL, "/api/list?sort=color", ""), 400);
    assert_int_equal(web_rig_get(*state, NULL, "/api/list?order=up", ""), 400);
}

static void what_is_no_folder_is_refused(void **state)
{
    assert_int_equal(web_rig_get(*state, NULL, "/api/list?path=none", ""), 404);
    assert_int_equal(web_rig_get(*state, NULL, "/api/list?path=Series/1.mkv", ""), 404);
    assert_int_equal(web_rig_get(*state, NULL, "/api/list?path=/", ""), 400);
}

#define LIST_TEST(t) cmocka_unit_test_setup_teardown(t, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        LIST_TEST(a_folder_lists_folders_first_and_only_films),
        LIST_TEST(a_long_folder_comes_in_pages),
        LIST_TEST(a_search_finds_names_in_all_folders),
        LIST_TEST(a_search_ignores_case_accents_and_normalization),
        LIST_TEST(a_search_sees_changes_unless_it_is_cached),
        LIST_TEST(a_folder_is_sorted_as_requested_with_folders_first),
        LIST_TEST(what_is_no_folder_is_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
