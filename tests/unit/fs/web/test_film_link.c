/* What a link to a film opens, and until when. */
#include "fs/web/film_link.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define ID "2a-1700000000.000000001-4"

static const uint8_t key[SECRET_BYTES] = "one", other_key[SECRET_BYTES] = "two";

static void a_link_is_for_one_film_key_and_time(void **state)
{
    char text[FILM_LINK_BYTES], changed[FILM_LINK_BYTES], *link;
    int64_t until = 0;

    (void)state;
    assert_int_equal(film_link_make(key, "Series/It's 100% & #1?.mkv", ID, 1000, text), 0);
    link = strstr(text, "&link=");
    assert_non_null(link);
    *link = '\0';
    link += strlen("&link=");
    assert_string_equal(text, "/?film=Series/It%27s%20100%25%20%26%20%231%3F.mkv");
    assert_true(film_link_is_valid(key, "Series/It's 100% & #1?.mkv", link, 999, &until));
    assert_int_equal(until, 1000);
    assert_false(film_link_is_valid(key, "Series/It's 100% & #1?.mkv", link, 1000, &until));
    assert_false(film_link_is_valid(key, "Series/It's 100% & #1?.mk", link, 999, &until));
    assert_false(film_link_is_valid(other_key, "Series/It's 100% & #1?.mkv", link, 999, &until));
    /* Nobody can make it last longer. */
    snprintf(changed, sizeof(changed), "9%s", link);
    assert_false(film_link_is_valid(key, "Series/It's 100% & #1?.mkv", changed, 999, &until));
    assert_string_equal(film_link_id(link), ID);
    /* Nor lead it to another file or version, or to any version. */
    snprintf(changed, sizeof(changed), "%.*s", (int)strlen(link) - 2, link);
    assert_false(film_link_is_valid(key, "Series/It's 100% & #1?.mkv", changed, 999, &until));
    link[strlen(link) - 1] ^= 1;
    assert_false(film_link_is_valid(key, "Series/It's 100% & #1?.mkv", link, 999, &until));
}

/* Links outlive an upgrade. The signature is from Python's hmac. */
static void the_format_of_a_link_stays(void **state)
{
    int64_t until;

    (void)state;
    assert_true(film_link_is_valid(
        key, "a.mkv", "1000-2cf950d173885fc776c781d1ee13095e2b227102ca3f790dea6a44b69b7e7833-" ID,
        999, &until));
}

static void nonsense_is_no_link(void **state)
{
    static const char *const links[] = {
        "", "-", "1000", "1000-", "1000-00", "-1-00", "99999999999999999999999999999999-00"
    };
    char text[FILM_LINK_BYTES], path[5000];
    int64_t until;

    (void)state;
    for (unsigned i = 0; i < sizeof(links) / sizeof(links[0]); i++)
        assert_false(film_link_is_valid(key, "a", links[i], 0, &until));
    memset(path, '%', sizeof(path));
    path[4095] = '\0';
    assert_int_equal(film_link_make(key, path, ID, INT64_MAX, text), 0);
    assert_true(film_link_is_valid(key, path, strstr(text, "&link=") + 6, 0, &until));
    path[4095] = 'a';
    path[4096] = '\0';
    assert_int_equal(film_link_make(key, path, ID, 1, text), -ENAMETOOLONG);
}

static void subtitles_belong_to_their_film(void **state)
{
    static const char *const covered[] = { "S/Film.mkv", "S/Film.srt", "S/Film.en.vtt",
                                           "S/Film.deu.SRT" };
    static const char *const not_covered[] = {
        "",
        "S",
        "S/Film",
        "S/Film.mp4",
        "S/Film.2.srt",
        "S/Film 2.srt",
        "S/Film2.vtt",
        "S/Film.en",
        "S/Film.en.mkv",
        "S/Film.long.srt",
        "Film.srt",
    };

    (void)state;
    for (unsigned i = 0; i < sizeof(covered) / sizeof(covered[0]); i++)
        assert_true(film_link_covers("S/Film.mkv", covered[i]));
    for (unsigned i = 0; i < sizeof(not_covered) / sizeof(not_covered[0]); i++)
        assert_false(film_link_covers("S/Film.mkv", not_covered[i]));
    assert_false(film_link_covers("a.b/Film", "a.srt"));
    assert_false(film_link_covers(".hidden", ".srt"));
}

static void times_are_hours_or_days(void **state)
{
    static const char *const faults[] = { "",     "d",     "7",   "0d", "-1d",
                                          "367d", "8785h", "7 d", "1w", "99999999999d" };

    (void)state;
    assert_int_equal(film_link_seconds("12h"), 43200);
    assert_int_equal(film_link_seconds("366d"), FILM_LINK_S_MAX);
    for (unsigned i = 0; i < sizeof(faults) / sizeof(faults[0]); i++)
        assert_int_equal(film_link_seconds(faults[i]), -EINVAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_link_is_for_one_film_key_and_time),
        cmocka_unit_test(the_format_of_a_link_stays),
        cmocka_unit_test(nonsense_is_no_link),
        cmocka_unit_test(subtitles_belong_to_their_film),
        cmocka_unit_test(times_are_hours_or_days),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
