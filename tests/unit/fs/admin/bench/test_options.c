/* Arguments of the benchmark. */
#include "common/base/err.h"
#include "fs/admin/bench/options.h"
#include "fs/admin/commands/cli.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct bench_options o;
static char why[VS_WHY_BYTES];

static int parse(const char *const words[])
{
    static struct cli_args a;
    struct cli_syntax s;
    int argc = 0, r;

    while (words[argc] != NULL)
        argc++;
    a = (struct cli_args){ .json = false };
    cli_describe(cli_find(NULL, "bench"), &s);
    r = vs_conf_parse(&s.command, &a, argc, (char **)words, why);
    o = a.bench;
    o.cluster = a.cluster;
    o.key_file = a.key_file;
    o.json = a.json;
    return r < 0 ? r : bench_options_finish(&o, a.rest, why);
}

#define PARSE(...) parse((const char *const[]){ __VA_ARGS__, NULL })

static unsigned chosen(void)
{
    unsigned n = 0;

    for (unsigned i = 0; i < BENCH_TESTS; i++)
        n += o.tests[i];
    return n;
}

static void without_a_test_all_run(void **state)
{
    (void)state;
    assert_int_equal(PARSE("/mnt"), 0);
    assert_string_equal(o.dir, "/mnt");
    assert_int_equal(chosen(), BENCH_TESTS);
    assert_int_equal(o.size, 1 << 30);
}

static void named_tests_run_alone(void **state)
{
    (void)state;
    assert_int_equal(PARSE("/mnt", "seek", "--json", "first-frame", "--size=64M"), 0);
    assert_int_equal(chosen(), 2);
    assert_true(o.tests[BENCH_SEEK] && o.tests[BENCH_FIRST_FRAME] && o.json);
    assert_int_equal(o.size, 64 << 20);
}

static void a_policy_is_for_the_mount_of_a_cluster(void **state)
{
    (void)state;
    assert_int_equal(PARSE("--cluster", "c.json", "--policy", "round-robin"), 0);
    assert_string_equal(o.policy, "round-robin");
    assert_int_equal(PARSE("--cluster", "c.json", "--policy", "clever"), -EINVAL);
    assert_non_null(strstr(why, "smart, naive, random or round-robin"));
    assert_int_equal(PARSE("/mnt", "--policy", "naive"), -EINVAL);
    assert_non_null(strstr(why, "-o read-policy=naive"));
}

static void a_key_is_for_the_mount_of_a_cluster(void **state)
{
    (void)state;
    assert_int_equal(PARSE("--cluster", "c.json", "--key-file", "k"), 0);
    assert_string_equal(o.key_file, "k");
    assert_int_equal(PARSE("/mnt", "--key-file", "k"), -EINVAL);
    assert_non_null(strstr(why, "--key-file requires --cluster"));
}

static void an_option_of_the_playback_means_the_playback(void **state)
{
    (void)state;
    assert_int_equal(PARSE("/mnt", "--streams", "100", "--bitrate", "2.5M", "--minutes", "0.1"), 0);
    assert_int_equal(chosen(), 1);
    assert_true(o.tests[BENCH_PLAY]);
    assert_int_equal(o.streams, 100);
    assert_true(o.bitrate == 2.5e6 && o.minutes == 0.1);
    assert_int_equal(PARSE("/mnt", "read", "--streams", "100"), 0);
    assert_true(chosen() == 1 && o.tests[BENCH_READ]);
}

static void films_follow_one_flag_up_to_the_next(void **state)
{
    (void)state;
    assert_int_equal(PARSE("/mnt", "--file", "a.mkv", "seek", "--json", "read"), 0);
    assert_int_equal(o.file_count, 2);
    assert_string_equal(o.files[1], "seek");
    assert_true(chosen() == 1 && o.tests[BENCH_READ] && o.json);
}

static void a_cluster_takes_the_place_of_the_folder(void **state)
{
    (void)state;
    assert_int_equal(PARSE("--cluster", "c.json", "write"), 0);
    assert_true(o.dir == NULL && chosen() == 1);
    assert_int_equal(PARSE("/mnt", "--cluster", "c.json"), -EINVAL);
    assert_non_null(strstr(why, "unknown test '/mnt'"));
    assert_int_equal(PARSE("--cluster", "c.json", "--write-dir", "d"), -EINVAL);
}

static void what_makes_no_sense_is_refused_with_a_sentence(void **state)
{
    static const char *const bad[][3] = {
        { "--frob", "1", "unknown option '--frob'" },
        { "--size", "12", "must be 1M to 1T" },
        { "--streams", "1001", "1 to 1000" },
        { "--bitrate", "8MB", "0.1M to 200M" },
        { "--bitrate", "nan", "0.1M to 200M" },
        { "--minutes", "-1", "0.05 to 1440" },
        { "--json", "frob", "unknown test 'frob'" },
        { "--json", "--file", "missing value: --file" },
        { "--json", "--minutes", "missing value: --minutes" },
    };

    (void)state;
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_int_equal(PARSE("/mnt", bad[i][0], bad[i][1]), -EINVAL);
        if (strstr(why, bad[i][2]) == NULL)
            fail_msg("'%s' does not say '%s'", why, bad[i][2]);
    }
    assert_int_equal(PARSE("--json"), -EINVAL);
    assert_non_null(strstr(why, "missing directory"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_a_test_all_run),
        cmocka_unit_test(named_tests_run_alone),
        cmocka_unit_test(a_policy_is_for_the_mount_of_a_cluster),
        cmocka_unit_test(a_key_is_for_the_mount_of_a_cluster),
        cmocka_unit_test(an_option_of_the_playback_means_the_playback),
        cmocka_unit_test(films_follow_one_flag_up_to_the_next),
        cmocka_unit_test(a_cluster_takes_the_place_of_the_folder),
        cmocka_unit_test(what_makes_no_sense_is_refused_with_a_sentence),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
