/* How large a file will be that is being written: what its container says, and nothing else. */
#include "fs/mount/write/wfile.h"
#include "tests/support/names_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static uint64_t whole(struct names_rig *r, struct file *f)
{
    return wfile_whole_bytes(r->fs, f->inode);
}

static void write_zeros(struct names_rig *r, struct file *f, uint64_t from, size_t len)
{
    static const uint8_t zeros[100000];

    f->wrote = true;
    assert_true(rig_write(&r->rig, f->inode, from, zeros, len) >= 0);
}

static void the_container_says_how_large_an_upload_will_be(void **state)
{
    /* EBML without content, then a Segment of 0x20000 bytes */
    static const char head[] = "\x1a\x45\xdf\xa3\x80\x18\x53\x80\x67\x10\x02\x00\x00";
    struct names_rig *r = *state;
    struct file *f = names_rig_create(r, NS_INO_ROOT, "film.mkv");

    assert_int_equal(whole(r, f), 0);
    f->wrote = true;
    assert_true(rig_write(&r->rig, f->inode, 0, head, sizeof(head) - 1) >= 0);
    write_zeros(r, f, sizeof(head) - 1, 1000);
    assert_int_equal(whole(r, f), 13 + 0x20000);
    write_zeros(r, f, 1013, 100000);
    assert_int_equal(whole(r, f), 13 + 0x20000);
    write_zeros(r, f, 101013, 100000 - 69928);
    assert_int_equal(whole(r, f), 0); /* all is there */
    assert_int_equal(names_rig_close_file(r, f), 0);
}

static void other_bytes_say_nothing(void **state)
{
    struct names_rig *r = *state;
    struct file *f = names_rig_create(r, NS_INO_ROOT, "film.ts");

    write_zeros(r, f, 0, 100000);
    assert_int_equal(whole(r, f), 0);
    assert_int_equal(names_rig_close_file(r, f), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(the_container_says_how_large_an_upload_will_be),
        NAMES_TEST(other_bytes_say_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
