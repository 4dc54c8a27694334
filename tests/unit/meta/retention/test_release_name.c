/* release_name: the names that Sonarr and Radarr write, and some that only look like them. */
#include "meta/retention/release_name.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static bool is_same(const char *a, const char *b)
{
    return retention_is_same_release(a, strlen(a), b, strlen(b));
}

static void quality_case_and_punctuation_do_not_matter(void **state)
{
    (void)state;
    assert_true(is_same("Show - S01E02 - Pilot HDTV-720p.mkv", "show.s01e02.1080p.x265-GRP.mp4"));
    assert_true(is_same("Film (2010) WEBDL-720p.mkv", "Film (2010) Bluray-2160p.mkv"));
}

static void other_episodes_and_films_differ(void **state)
{
    (void)state;
    assert_false(is_same("Show (2019) S01E02.mkv", "Show (2019) S01E03.mkv"));
    assert_false(is_same("Show S01E02.mkv", "Show S01E021.mkv"));
    assert_false(is_same("Show S01E02.mkv", "Other S01E02.mkv"));
    assert_false(is_same("Été (2010).mkv", "Ôté (2010).mkv"));
}

static void names_without_a_marker_never_match(void **state)
{
    (void)state;
    assert_false(is_same("Wedding (1).mkv", "Wedding (1) b.mkv"));
    assert_false(is_same("C0001.MP4", "C0002.MP4"));
    assert_false(is_same("S01E", "S01E"));
    assert_false(is_same("", ""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(quality_case_and_punctuation_do_not_matter),
        cmocka_unit_test(other_episodes_and_films_differ),
        cmocka_unit_test(names_without_a_marker_never_match),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
