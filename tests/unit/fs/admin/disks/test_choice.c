/* The numbers by which a user chooses disks. */
#include "fs/admin/disks/choice.h"
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define OFFER (DISK_OFFER_NEW | DISK_OFFER(DISK_MIRROR))

static const struct disk_wish wish = { DISK_FOR_LIBRARY, DISK_OFFER_NEW, 4 };
static struct disk_list list;

/* The refused disk has no number, so the mirror is 4. */
static void fill_list(void)
{
    list.count = 7;
    for (unsigned i = 0; i < list.count; i++)
        list.disks[i] = (struct host_disk){ .content = DISK_BLANK };
    list.disks[1].content = DISK_REFUSED;
    list.disks[4].content = DISK_MIRROR;
}

static void numbers_skip_the_refused_disks(void **state)
{
    char text[DISK_CHOICE_BYTES], why[VS_WHY_BYTES];

    (void)state;
    fill_list();
    disk_choice_suggest(&list, OFFER, DISK_FOR_LIBRARY, DISK_OFFER_NEW, text);
    assert_string_equal(text, "1-3 5-6");
    assert_int_equal(disk_choice_by_numbers(&list, OFFER, "2, 5-6 6", &wish, why), 3);
    assert_int_equal(list.disks[1].role, DISK_UNUSED);
    assert_int_equal(list.disks[2].role, DISK_FOR_LIBRARY);
    disk_choice_suggest(&list, OFFER, DISK_FOR_LIBRARY, DISK_OFFER_NEW, text);
    assert_string_equal(text, "1 3");
}

static void a_new_usb_disk_is_suggested_only_for_the_mirror(void **state)
{
    const unsigned contents = DISK_OFFER_NEW | DISK_OFFER(DISK_NODE);
    char text[DISK_CHOICE_BYTES], why[VS_WHY_BYTES];

    (void)state;
    list.count = 4;
    list.disks[0] = (struct host_disk){ .content = DISK_BLANK, .port = "SATA" };
    list.disks[1] = (struct host_disk){ .content = DISK_BLANK, .port = "USB" };
    list.disks[2] = (struct host_disk){ .content = DISK_EMPTY, .port = "USB" };
    list.disks[3] = (struct host_disk){ .content = DISK_NODE, .port = "USB" };
    disk_choice_suggest(&list, contents, DISK_FOR_LIBRARY, contents, text);
    assert_string_equal(text, "1 4");
    assert_int_equal(disk_choice_by_numbers(&list, contents, "1 3", &wish, why), 2);
    disk_choice_suggest(&list, contents, DISK_FOR_MIRROR, DISK_OFFER_NEW, text);
    assert_string_equal(text, "2");
}

static void a_wrong_answer_chooses_nothing(void **state)
{
    static const char *const answers[] = { "0",  "1 7", "3-1", "1-",      "-1",
                                           "1x", "y",   "1-4", "1-3 5-6", "99999999999999999999" };
    char why[VS_WHY_BYTES];

    (void)state;
    fill_list();
    for (size_t i = 0; i < sizeof(answers) / sizeof(answers[0]); i++) {
        assert_int_equal(disk_choice_by_numbers(&list, OFFER, answers[i], &wish, why), -EINVAL);
        assert_int_equal(disk_choice_count(&list, DISK_FOR_LIBRARY, ~0u), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_skip_the_refused_disks),
        cmocka_unit_test(a_new_usb_disk_is_suggested_only_for_the_mirror),
        cmocka_unit_test(a_wrong_answer_chooses_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
