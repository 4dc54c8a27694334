/* May a cluster be made here? What is there is only looked at. */
#include "fs/admin/up/cluster_new.h"

#include "common/base/err.h"
#include "tests/support/temp_dir.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

/* In a directory that holds `paths` ("a/" a folder, "a" a file). */
static int check(const char *const paths[], char why[VS_WHY_BYTES])
{
    char dir[TEMP_DIR_BYTES], path[TEMP_DIR_BYTES + 64];
    int r;

    temp_dir_make(dir);
    for (; *paths != NULL; paths++) {
        size_t len = strlen(*paths);

        snprintf(path, sizeof(path), "%s/%s", dir, *paths);
        if ((*paths)[len - 1] == '/')
            assert_int_equal(mkdir(path, 0700), 0);
        else
            close(open(path, O_WRONLY | O_CREAT, 0600));
    }
    why[0] = '\0';
    r = cluster_new_check(dir, why);
    temp_dir_remove(dir);
    return r;
}

static void an_empty_directory_or_an_interrupted_start_is_taken(void **state)
{
    static const char *const good[][8] = {
        { NULL },
        { "lost+found/", NULL },
        { "up.lock", "nodes/", "log/", "metas/", NULL },
        { "up.lock", "nodes/", "log/", "metas/", "metas/setup", "cluster.json.new", NULL },
        { "nodes/", "nodes/n1/", "metas/", "metas/setup", "metas/1/", "log/", "log/n1.log", NULL },
    };
    char why[VS_WHY_BYTES];

    (void)state;
    for (unsigned i = 0; i < sizeof(good) / sizeof(good[0]); i++)
        assert_int_equal(check(good[i], why), 0);
}

static void anything_else_is_named_and_refused(void **state)
{
    static const struct {
        const char *paths[4], *why;
    } bad[] = {
        { { "letter.txt", NULL }, " holds other files (letter.txt) and no cluster; choose a new" },
        { { "up.lock", "Films/", NULL }, "(Films)" },
        { { "log/", "log/mail.log", NULL }, "(log/mail.log)" },
        { { "meta/", "meta/page.html", NULL }, "(meta)" },
        { { "meta/", "meta/namespace/", "nodes/", NULL }, "the data directory of a single mount" },
        { { "nodes/", "nodes/n1/", NULL }, "cluster.json is lost" },
        { { "metas/", "metas/1/", NULL }, "cluster.json is lost" },
    };
    char why[VS_WHY_BYTES];

    (void)state;
    for (unsigned i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_int_equal(check(bad[i].paths, why), -EEXIST);
        if (strstr(why, bad[i].why) == NULL)
            fail_msg("%s: %s", bad[i].paths[0], why);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_empty_directory_or_an_interrupted_start_is_taken),
        cmocka_unit_test(anything_else_is_named_and_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
