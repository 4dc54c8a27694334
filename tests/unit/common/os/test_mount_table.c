/* Lines of /proc/self/mountinfo, as proc(5) describes them. */
#include "common/base/cleanup.h"
#include "common/os/mount_table.h"
#include "common/os/text_file.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <errno.h>
#include <sys/mman.h>

#define FSTYPE "fuse.vstackfs"

static char found_path[256], found_source[256];
static struct mount_line found;

static int keep(void *arg, const struct mount_line *mount)
{
    (void)arg;
    found = *mount;
    snprintf(found_path, sizeof(found_path), "%s", mount->path);
    snprintf(found_source, sizeof(found_source), "%s", mount->source);
    return 1;
}

/* The path of the first mount of our type, or "". */
static const char *path_of(const char *table)
{
    VS_AUTO_FD int fd = memfd_create("mountinfo", MFD_CLOEXEC);
    char path[64];

    assert_int_equal(fd_write_all(fd, table, strlen(table)), 0);
    snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    return mount_table_each(path, FSTYPE, keep, NULL) == 1 ? found_path : "";
}

#define CHECK(table, path) assert_string_equal(path_of(table), path)

static void the_fifth_field_of_our_type_is_the_path(void **state)
{
    (void)state;
    CHECK("36 35 0:52 / /mnt/videos rw,nosuid,nodev shared:1 - fuse.vstackfs /data rw\n",
          "/mnt/videos");
    CHECK("36 35 0:52 / /mnt/videos rw - fuse.vstackfs /data rw", "/mnt/videos"); /* no tags */
    CHECK("36 35 0:52 / /mnt/v rw shared:1 master:2 - fuse.vstackfs /data rw,user_id=0\n",
          "/mnt/v");
    CHECK("1 1 0:2 / / rw - fuse.vstackfs x rw\n", "/");
}

static void other_types_are_not_ours(void **state)
{
    (void)state;
    CHECK("36 35 98:0 / /mnt/videos rw - ext4 /dev/sda1 rw\n", "");
    CHECK("36 35 0:52 / /mnt/videos rw - fuse.vstackfs2 /data rw\n", "");
    CHECK("36 35 0:52 / /mnt/videos rw - fuse.vstack /data rw\n", "");
    CHECK("36 35 0:52 / /mnt/videos rw - fuse /data rw\n", "");
    CHECK("36 35 0:52 / /fuse.vstackfs rw - fuse fuse.vstackfs rw\n", "");
    CHECK("36 35 0:52 / /mnt/videos rw - tmpfs fuse.vstackfs rw - fuse.vstackfs x\n", "");
}

static void escapes_are_put_back_into_bytes(void **state)
{
    (void)state;
    CHECK("36 35 0:52 / /mnt/my\\040films rw - fuse.vstackfs d rw\n", "/mnt/my films");
    CHECK("36 35 0:52 / /a\\011b\\012c\\134d rw - fuse.vstackfs d rw\n", "/a\tb\nc\\d");
    CHECK("36 35 0:52 / /a\\134040b rw - fuse.vstackfs d rw\n", "/a\\040b");
    CHECK("36 35 0:52 / /\\303\\244 rw - fuse.vstackfs d rw\n", "/\303\244");
    CHECK("36 35 0:52 / /\\040-\\040 rw - fuse.vstackfs d rw\n", "/ - ");
}

static void what_is_mounted_is_known_too(void **state)
{
    static const char *const lines[][2] = {
        { "1 1 0:2 / /m rw - fuse.vstackfs /srv/a,b\\134 rw,user_id=1000,group_id=0\n",
          "/srv/a,b\\" },
        { "1 1 0:2 / /m rw - fuse.vstackfs /a\\012b\\043c\\040d rw\n", "/a\nb#c d" },
        { "1 1 0:2 / /m rw - fuse.vstackfs /d,user_id=7 rw\n", "/d,user_id=7" },
        { "1 1 0:2 / /m rw - fuse.vstackfs  rw\n", "" },
    };

    (void)state;
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        CHECK(lines[i][0], "/m");
        assert_string_equal(found_source, lines[i][1]);
        assert_int_equal(found.user, i == 0 ? 1000 : -1);
        assert_int_equal(found.device[0], 0);
        assert_int_equal(found.device[1], 2);
        assert_false(found.is_shared || found.allows_others);
    }
    CHECK("7 1 0:2 / /m rw shared:3 - fuse.vstackfs d rw,user_id=0,allow_other\n", "/m");
    assert_true(found.id == 7 && found.is_shared && found.allows_others);
}

static void a_broken_line_hides_no_other_and_a_missing_table_is_an_error(void **state)
{
    (void)state;
    CHECK("36 35 0:52 - x\n1 1 0:2 / /m rw - fuse.vstackfs d rw\n", "/m");
    assert_int_equal(mount_table_each("/proc/self/none", NULL, keep, NULL), -ENOENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_fifth_field_of_our_type_is_the_path),
        cmocka_unit_test(other_types_are_not_ours),
        cmocka_unit_test(escapes_are_put_back_into_bytes),
        cmocka_unit_test(what_is_mounted_is_known_too),
        cmocka_unit_test(a_broken_line_hides_no_other_and_a_missing_table_is_an_error),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
