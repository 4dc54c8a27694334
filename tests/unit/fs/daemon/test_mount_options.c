/* Every option is understood as the manual says; what is not understood is refused by name. */
#include "common/base/err.h"
#include "fs/daemon/mount_options.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static int parse(struct mount_options *o, char *why, int argc, ...)
{
    char *argv[16];
    va_list ap;

    va_start(ap, argc);
    for (int i = 0; i < argc; i++)
        argv[i] = va_arg(ap, char *);
    va_end(ap);
    return mount_options_parse(o, argc, argv, why);
}

static void a_mount_point_alone_is_enough(void **state)
{
    char why[VS_WHY_BYTES];
    struct mount_options o;

    (void)state;
    assert_int_equal(parse(&o, why, 1, "/mnt/none"), 0);
    assert_string_equal(o.fs.mountpoint, "/mnt/none");
    assert_non_null(o.fs.data_dir);
    assert_int_equal(o.fs.reserve_percent, 5);
    assert_int_equal(o.fs.alias_s, 10);
    assert_int_equal(o.fs.taken, NS_TAKEN_KEEP_BOTH);
}

static void the_form_of_fstab_is_understood(void **state)
{
    char why[VS_WHY_BYTES];
    struct mount_options o;

    (void)state;
    assert_int_equal(parse(&o, why, 4, "/srv/none", "/mnt/none", "-o",
                           "rw,noauto,nosuid,nodev,_netdev,x-systemd.automount"),
                     0);
    assert_string_equal(o.fs.data_dir, "/srv/none");
    assert_string_equal(o.fs.mountpoint, "/mnt/none");
    assert_int_equal(o.flags, MOUNT_FLAG_NOSUID | MOUNT_FLAG_NODEV);
}

static void our_options_are_taken(void **state)
{
    char why[VS_WHY_BYTES];
    struct mount_options o;

    (void)state;
    assert_int_equal(parse(&o, why, 9, "-f", "--data", "/srv/d", "--disk=/d/1", "--disk", "/d/2",
                           "-o", "taken=replace,alias=3,cache=64M,write-buffer=128M,ro,lease=3",
                           "/mnt/none"),
                     0);
    assert_true(o.fs.foreground && (o.flags & MOUNT_FLAG_RDONLY));
    assert_int_equal(o.fs.disk_count, 2);
    assert_string_equal(o.fs.disks[1], "/d/2");
    assert_int_equal(o.fs.taken, NS_TAKEN_REPLACE);
    assert_int_equal(o.fs.alias_s, 3);
    assert_int_equal(o.fs.lease_s, 3);
    assert_int_equal(o.fs.cache_bytes, 64 << 20);
    assert_int_equal(o.fs.write_bytes, 128 << 20);
    for (unsigned i = 0; i < FETCH_POLICIES; i++) {
        assert_int_equal(parse(&o, why, 3, "--read-policy", fetch_policy_names[i], "/m"), 0);
        assert_int_equal(o.fs.read_policy, i);
    }
}

static void the_web_page_has_an_address_in_both_forms(void **state)
{
    char why[VS_WHY_BYTES];
    struct mount_options o;

    (void)state;
    assert_int_equal(parse(&o, why, 1, "/mnt/none"), 0);
    assert_null(o.web);
    assert_false(o.insecure_lan);
    assert_int_equal(parse(&o, why, 3, "--web", "127.0.0.1:80", "/mnt/none"), 0);
    assert_string_equal(o.web, "127.0.0.1:80");
    assert_int_equal(parse(&o, why, 3, "-o", "web=[::1]:80,insecure-lan", "/mnt/none"), 0);
    assert_string_equal(o.web, "[::1]:80");
    assert_true(o.insecure_lan);
    assert_int_equal(parse(&o, why, 2, "--insecure-lan", "/mnt/none"), 0);
    assert_true(o.insecure_lan);
    assert_null(o.web_users);
    assert_int_equal(parse(&o, why, 3, "--web-users", "/etc/users", "/mnt/none"), 0);
    assert_string_equal(o.web_users, "/etc/users");
    assert_int_equal(parse(&o, why, 3, "-o", "web-users=/etc/others", "/mnt/none"), 0);
    assert_string_equal(o.web_users, "/etc/others");
    assert_int_equal(parse(&o, why, 3, "--web-tls", "/etc/page", "/mnt/none"), 0);
    assert_string_equal(o.web_tls, "/etc/page");
    assert_int_equal(parse(&o, why, 3, "-o", "web-tls=/etc/other", "/mnt/none"), 0);
    assert_string_equal(o.web_tls, "/etc/other");
}

static void a_disk_cache_has_a_directory_outside_the_mount(void **state)
{
    char why[VS_WHY_BYTES];
    struct mount_options o;

    (void)state;
    assert_int_equal(parse(&o, why, 1, "/mnt/none"), 0);
    assert_null(o.fs.cache_dir);
    assert_int_equal(
        parse(&o, why, 5, "--cache-dir", "/var/c", "--cache-size", "200G", "/mnt/none"), 0);
    assert_string_equal(o.fs.cache_dir, "/var/c");
    assert_int_equal(o.fs.cache_dir_bytes, UINT64_C(200) << 30);
    assert_int_equal(parse(&o, why, 3, "-o", "cache-dir=/var/d,cache-size=1T", "/mnt/none"), 0);
    assert_string_equal(o.fs.cache_dir, "/var/d");
    assert_int_equal(o.fs.cache_dir_bytes, UINT64_C(1) << 40);
    assert_int_equal(parse(&o, why, 3, "--cache-dir", "/mnt/none/c", "/mnt/none"), -EINVAL);
    assert_non_null(strstr(why, "below the mount point"));
    assert_int_equal(parse(&o, why, 3, "--cache-size", "1G", "/mnt/none"), -EINVAL);
    assert_non_null(strstr(why, "--cache-dir DIR"));
}

static void a_clusters_metadata_is_beside_its_file_unless_told(void **state)
{
    char why[VS_WHY_BYTES];
    struct mount_options o;

    (void)state;
    assert_int_equal(parse(&o, why, 3, "--cluster", "/srv/none/cluster.json", "/mnt/none"), 0);
    assert_string_equal(o.fs.cluster_file, "/srv/none/cluster.json");
    assert_string_equal(o.fs.data_dir, "/srv/none");
    assert_int_equal(parse(&o, why, 5, "-o", "cluster=/none.json", "--data", "/d", "/mnt/none"), 0);
    assert_string_equal(o.fs.cluster_file, "/none.json");
    assert_string_equal(o.fs.data_dir, "/d");
    assert_int_equal(parse(&o, why, 2, "/etc/passwd", "/mnt/none"),
                     0); /* a file: as fstab has it */
    assert_string_equal(o.fs.cluster_file, "/etc/passwd");
    assert_int_equal(parse(&o, why, 5, "--cluster", "/c.json", "--disk", "/d", "/mnt/none"),
                     -EINVAL);
    assert_non_null(strstr(why, "mutually exclusive"));
}

/* With as many disks as there may be, too. */
static void a_path_may_be_given_any_number_of_times_and_the_last_one_counts(void **state)
{
    static char *const repeated[] = { "--cluster=/none/a.json", "--data=/none/a" };
    char *argv[STORE_SET_MAX + 200], disks[STORE_SET_MAX][32], why[VS_WHY_BYTES];
    struct mount_options o;
    int argc;

    (void)state;
    for (unsigned n = 60; n < 80; n++) { /* no --data: its directory is that of the file */
        argc = 0;
        for (unsigned i = 0; i < n; i++)
            argv[argc++] = repeated[0];
        argv[argc++] = "--cluster=/other/b.json";
        argv[argc++] = "/mnt/none";
        assert_int_equal(mount_options_parse(&o, argc, argv, why), 0);
        assert_string_equal(o.fs.cluster_file, "/other/b.json");
        assert_string_equal(o.fs.data_dir, "/other");
        assert_string_equal(o.fs.mountpoint, "/mnt/none");
    }
    argc = 0;
    for (unsigned i = 0; i < 100; i++)
        argv[argc++] = repeated[1];
    for (unsigned i = 0; i < STORE_SET_MAX; i++) {
        snprintf(disks[i], sizeof(disks[i]), "--disk=/none/d%u", i);
        argv[argc++] = disks[i];
    }
    argv[argc++] = "--data=/other/b";
    argv[argc++] = "/mnt/none";
    assert_int_equal(mount_options_parse(&o, argc, argv, why), 0);
    assert_string_equal(o.fs.data_dir, "/other/b");
    assert_string_equal(o.fs.disks[0], "/none/d0");
    assert_string_equal(o.fs.disks[STORE_SET_MAX - 1], "/none/d1023");
}

static void what_is_not_understood_is_named(void **state)
{
    char why[VS_WHY_BYTES];
    struct mount_options o;

    (void)state;
    assert_int_equal(parse(&o, why, 3, "-o", "ro,bogus=1", "/mnt/none"), -EINVAL);
    assert_non_null(strstr(why, "bogus=1"));
    assert_int_equal(parse(&o, why, 2, "--bogus", "/mnt/none"), -EINVAL);
    assert_non_null(strstr(why, "--bogus"));
    assert_int_equal(parse(&o, why, 3, "/a", "/b", "/c"), -EINVAL);
    assert_non_null(strstr(why, "/c"));
    assert_int_equal(parse(&o, why, 1, "-f"), -EINVAL);
    assert_non_null(strstr(why, "missing mount point"));
}

/* Each flag without a value, with a wrong one, and given twice: what it takes is said. */
static void a_wrong_value_is_answered_with_what_would_do(void **state)
{
    static const struct {
        char *args[5];
        const char *said;
    } rows[] = {
        { { "--data" }, "missing value: --data DIR" },
        { { "--data=" }, "missing value: --data DIR" },
        { { "--disk" }, "missing value: --disk DIR" },
        { { "--cluster" }, "missing value: --cluster FILE" },
        { { "-o" }, "missing value: -o OPTIONS" },
        { { "--reserve" }, "missing value: --reserve PERCENT" },
        { { "--reserve", "51", "/m" }, "--reserve PERCENT must be 0 to 50, not '51'" },
        { { "--superblock-size=1M", "/m" }, "must be 64M to 1G, not '1M'" },
        { { "-o", "taken=maybe", "/m" }, "'maybe'; use -o taken=keep-both|replace|refuse" },
        { { "-o", "alias=1h", "/m" }, "-o alias=SECONDS must be 0 to 3600, not '1h'" },
        { { "-o", "lease=1", "/m" }, "-o lease=SECONDS must be 3 to 3600" },
        { { "-o", "write-buffer=1M", "/m" }, "-o write-buffer=SIZE must be 32M to 1024T" },
        { { "--disk", "/a", "--disk", "/a", "/m" }, "--disk /a is given twice" },
    };
    char why[VS_WHY_BYTES];
    struct mount_options o;

    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        char *argv[5];
        int argc = 0;

        while (argc < 5 && rows[i].args[argc] != NULL) {
            argv[argc] = rows[i].args[argc];
            argc++;
        }
        assert_int_equal(mount_options_parse(&o, argc, argv, why), -EINVAL);
        if (strstr(why, rows[i].said) == NULL)
            fail_msg("%s", why);
    }
}

static void a_comma_in_a_value_has_a_backslash(void **state)
{
    char why[VS_WHY_BYTES];
    struct mount_options o;

    (void)state;
    assert_int_equal(parse(&o, why, 3, "-o", "data=/none/a\\,b\\\\,ro", "/m"), 0);
    assert_string_equal(o.fs.data_dir, "/none/a,b\\");
    assert_true(o.flags & MOUNT_FLAG_RDONLY);
    assert_int_equal(parse(&o, why, 3, "-o", "data=/none/a\\b\\", "/m"), 0);
    assert_string_equal(o.fs.data_dir, "/none/a\\b\\");
}

static void data_below_the_mount_point_is_refused(void **state)
{
    char why[VS_WHY_BYTES];
    struct mount_options o;

    (void)state;
    assert_int_equal(parse(&o, why, 3, "--data", "/mnt/none/data", "/mnt/none"), -EINVAL);
    assert_non_null(strstr(why, "below the mount point"));
    assert_int_equal(parse(&o, why, 3, "--data", "/mnt/none-data", "/mnt/none"), 0);
}

static bool conf_allows(const char *text)
{
    char path[] = "/tmp/test_mount_options.XXXXXX";
    int fd = mkstemp(path);
    bool allows;

    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
    allows = mount_conf_allows_other(path);
    unlink(path);
    return allows;
}

static void users_may_let_others_in_where_the_machine_allows_it(void **state)
{
    (void)state;
    assert_true(conf_allows("user_allow_other\n"));
    assert_true(conf_allows("# comment\nmount_max = 10\n  user_allow_other # yes\n"));
    assert_true(conf_allows("user_allow_other"));
    assert_false(conf_allows("#user_allow_other\n"));
    assert_false(conf_allows("# user_allow_other\n"));
    assert_false(conf_allows("user_allow_others\n"));
    assert_false(conf_allows("xuser_allow_other\n"));
    assert_false(conf_allows(""));
    assert_false(mount_conf_allows_other("/nowhere/fuse.conf"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_mount_point_alone_is_enough),
        cmocka_unit_test(the_form_of_fstab_is_understood),
        cmocka_unit_test(our_options_are_taken),
        cmocka_unit_test(the_web_page_has_an_address_in_both_forms),
        cmocka_unit_test(a_disk_cache_has_a_directory_outside_the_mount),
        cmocka_unit_test(a_clusters_metadata_is_beside_its_file_unless_told),
        cmocka_unit_test(a_path_may_be_given_any_number_of_times_and_the_last_one_counts),
        cmocka_unit_test(what_is_not_understood_is_named),
        cmocka_unit_test(a_wrong_value_is_answered_with_what_would_do),
        cmocka_unit_test(a_comma_in_a_value_has_a_backslash),
        cmocka_unit_test(data_below_the_mount_point_is_refused),
        cmocka_unit_test(users_may_let_others_in_where_the_machine_allows_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
