/* listing_record: the records of a listing, and the digest of extended attributes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fs/mount/report/listing_record.h"
#include <errno.h>
#include <string.h>

#define NAMES(text) text, sizeof(text)

struct digest {
    uint8_t bytes[VS_SHA256_BYTES];
};

static void records_return_as_they_were_added(void **state)
{
    const struct listing_record file = { .ino = 7, .size = 9, .mode = 0100644 }, *record;
    struct vs_buf records = { 0 };
    size_t at = 0;

    (void)state;
    assert_int_equal(listing_append(&records, &file, "identity", "a file"), 0);
    assert_int_equal(listing_append(&records, NULL, "", "folder"), 0);
    record = listing_next(&records, &at);
    assert_int_equal(record->size, 9);
    assert_string_equal(record->texts, "identity");
    assert_string_equal(listing_name(record), "a file");
    record = listing_next(&records, &at);
    assert_int_equal(record->mode, 0);
    assert_string_equal(listing_name(record), "folder");
    assert_int_equal(at, records.len);
    assert_null(listing_next(&records, &at));
    vs_buf_close(&records);
}

static void a_record_that_is_cut_short_is_refused(void **state)
{
    struct vs_buf records = { 0 };
    size_t at = 0;

    (void)state;
    assert_int_equal(listing_append(&records, NULL, "identity", "a file"), 0);
    while (records.len-- > 0)
        assert_null(listing_next(&records, &at));
    vs_buf_close(&records);
}

/* `arg` has pairs of a name and its value, and ends with NULL. */
static int get_value(void *arg, const char *name, struct vs_buf *value)
{
    value->len = 0;
    for (const char **pair = arg; *pair != NULL; pair += 2)
        if (strcmp(pair[0], name) == 0)
            return vs_buf_append(value, pair[1], strlen(pair[1]), LISTING_BYTES_MAX);
    return -ENODATA;
}

static struct digest digest_of(const char *names, size_t len, const char **values)
{
    struct digest d;

    assert_int_equal(listing_digest_xattrs(names, len, get_value, values, d.bytes, NULL), 0);
    return d;
}

static bool is_same(struct digest a, struct digest b)
{
    return memcmp(a.bytes, b.bytes, sizeof(a.bytes)) == 0;
}

static void the_digest_depends_on_names_and_values_but_not_on_their_order(void **state)
{
    const char *values[] = { "user.a", "1", "trusted.b", "2", "user.c", "1", "user.e", "", NULL };
    const char *swapped[] = { "user.a", "2", "trusted.b", "1", NULL };
    const struct digest d = digest_of(NAMES("user.a\0trusted.b"), values);

    (void)state;
    assert_true(is_same(d, digest_of(NAMES("trusted.b\0user.a"), values)));
    assert_false(is_same(d, digest_of(NAMES("user.a\0trusted.b"), swapped)));
    assert_false(is_same(d, digest_of(NAMES("user.c\0trusted.b"), values)));
    assert_false(is_same(d, digest_of(NAMES("user.a"), values)));
    assert_false(is_same(digest_of("", 0, values), digest_of(NAMES("user.e"), values)));
}

static void the_marks_of_a_copy_do_not_count(void **state)
{
    static const char names[] = "btrfs.compression\0user.vstackfs.checksum\0" LISTING_ORIGIN_XATTR;
    const char *values[] = { LISTING_ORIGIN_XATTR, "mirror identity", NULL };
    char origin[LISTING_TEXT_BYTES];
    struct digest d;

    (void)state;
    assert_int_equal(listing_digest_xattrs(NAMES(names), get_value, values, d.bytes, origin), 0);
    assert_string_equal(origin, "mirror identity");
    assert_true(is_same(d, digest_of("", 0, values)));
}

static void settings_and_unreadable_values_give_no_digest(void **state)
{
    const char *none[] = { NULL };
    uint8_t d[VS_SHA256_BYTES];

    (void)state;
    assert_int_equal(listing_digest_xattrs(NAMES("user.vstack.form"), get_value, none, d, NULL),
                     -EOPNOTSUPP);
    assert_int_equal(listing_digest_xattrs(NAMES(LISTING_SETTINGS_XATTR), get_value, none, d, NULL),
                     -EOPNOTSUPP);
    assert_int_equal(listing_digest_xattrs(NAMES("user.a"), get_value, none, d, NULL), -ENODATA);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_return_as_they_were_added),
        cmocka_unit_test(a_record_that_is_cut_short_is_refused),
        cmocka_unit_test(the_digest_depends_on_names_and_values_but_not_on_their_order),
        cmocka_unit_test(the_marks_of_a_copy_do_not_count),
        cmocka_unit_test(settings_and_unreadable_values_give_no_digest),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
