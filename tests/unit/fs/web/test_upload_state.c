/* What an upload takes next, when it is closed and removed, and the names of unfinished files. */
#include "common/base/clock.h"
#include "fs/mount/inbox/rules.h"
#include "fs/web/upload_state.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define ID "0123456789abcdef"

static void pieces_come_one_after_the_other_up_to_the_size(void **state)
{
    struct web_upload_state s = { .size = 100, .offset = 40, .fd = -1 };

    (void)state;
    assert_int_equal(web_upload_state_check(&s, 40, 60), 0);
    assert_int_equal(web_upload_state_check(&s, WEB_UPLOAD_AT_END, 60), 0);
    assert_int_equal(web_upload_state_check(&s, 40, 0), 0);
    assert_int_equal(web_upload_state_check(&s, 39, 1), -ESTALE);
    assert_int_equal(web_upload_state_check(&s, 41, 1), -ESTALE);
    assert_int_equal(web_upload_state_check(&s, 40, 61), -EFBIG);
    assert_int_equal(web_upload_state_check(&s, 40, UINT64_MAX), -EFBIG);
    s.busy = true;
    assert_int_equal(web_upload_state_check(&s, 40, 1), -EBUSY);
    s.busy = false;
    s.phase = WEB_UPLOAD_STORED;
    assert_int_equal(web_upload_state_check(&s, 40, 1), -ESTALE);
}

static enum web_upload_care care_after(struct web_upload_state *s, int64_t idle_s)
{
    s->used_ns = 5 * VS_NS_PER_S;
    return web_upload_state_care(s, s->used_ns + idle_s * VS_NS_PER_S);
}

static void an_idle_upload_is_closed_soon_and_removed_late(void **state)
{
    struct web_upload_state s = { .size = 100, .offset = 40, .fd = 3 };

    (void)state;
    assert_int_equal(care_after(&s, WEB_UPLOAD_OPEN_IDLE_S - 1), WEB_UPLOAD_KEEP);
    assert_int_equal(care_after(&s, WEB_UPLOAD_OPEN_IDLE_S), WEB_UPLOAD_CLOSE);
    s.requests = 1; /* a slow client is sending a piece */
    assert_int_equal(care_after(&s, 10 * WEB_UPLOAD_KEEP_S), WEB_UPLOAD_KEEP);
    s.requests = 0;
    s.fd = -1;
    assert_int_equal(care_after(&s, WEB_UPLOAD_KEEP_S - 1), WEB_UPLOAD_KEEP);
    assert_int_equal(care_after(&s, WEB_UPLOAD_KEEP_S), WEB_UPLOAD_REMOVE);
    s.phase = WEB_UPLOAD_STORED;
    assert_int_equal(care_after(&s, WEB_UPLOAD_KEEP_DONE_S - 1), WEB_UPLOAD_KEEP);
    assert_int_equal(care_after(&s, WEB_UPLOAD_KEEP_DONE_S), WEB_UPLOAD_REMOVE);
}

/* The name of an unfinished file must be one that the inbox never publishes, and fit. */
static void an_unfinished_file_has_a_temporary_name(void **state)
{
    char name[NS_NAME_BYTES_MAX + 1], part[NS_NAME_BYTES_MAX + 1];

    (void)state;
    web_upload_part_name("film.mkv", ID, part);
    assert_string_equal(part, "film.mkv." ID ".part");
    for (size_t len = 1; len <= NS_NAME_BYTES_MAX; len++) {
        size_t cut;

        memset(name, 'x', len);
        name[len] = '\0';
        if (len >= 2)
            memcpy(name + len - 2, "\xc3\xa9", 2); /* an e with an accent, never cut in half */
        web_upload_part_name(name, ID, part);
        assert_true(inbox_is_temporary(part, strlen(part)));
        assert_true(web_upload_is_part_name(part));
        cut = strlen(part) - strlen("." ID ".part");
        assert_int_equal(memcmp(part, name, cut), 0);
        assert_true(cut == len || (unsigned char)part[cut - 1] != 0xc3);
    }
    assert_false(web_upload_is_part_name("film.mkv.part"));
    assert_false(web_upload_is_part_name("." ID ".part"));
    assert_false(web_upload_is_part_name("film.0123456789abcdeg.part"));
    assert_false(web_upload_is_part_name("film." ID ".parts"));
    assert_false(web_upload_is_part_name(""));
}

static void an_id_is_sixteen_digits(void **state)
{
    (void)state;
    assert_true(web_upload_is_id(ID));
    assert_false(web_upload_is_id(ID "0"));
    assert_false(web_upload_is_id("0123456789abcde"));
    assert_false(web_upload_is_id("0123456789ABCDEF"));
    assert_false(web_upload_is_id("../0123456789abc"));
    assert_false(web_upload_is_id(""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pieces_come_one_after_the_other_up_to_the_size),
        cmocka_unit_test(an_idle_upload_is_closed_soon_and_removed_late),
        cmocka_unit_test(an_unfinished_file_has_a_temporary_name),
        cmocka_unit_test(an_id_is_sixteen_digits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
