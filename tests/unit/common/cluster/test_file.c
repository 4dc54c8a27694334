/* cluster.json on a disk: whole or as it was. */
#include "common/cluster/file.h"

#include "common/base/err.h"
#include "tests/support/temp_dir.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

struct rig {
    char dir[TEMP_DIR_BYTES], path[TEMP_DIR_BYTES + 32];
    struct cluster_json c, back;
    char why[VS_WHY_BYTES];
};

static int setup(void **state)
{
    struct rig *rig = calloc(1, sizeof(*rig));

    temp_dir_make(rig->dir);
    snprintf(rig->path, sizeof(rig->path), "%s/cluster.json", rig->dir);
    rig->c.cluster.b[0] = 1;
    rig->c.nodes_count = 1;
    snprintf(rig->c.nodes[0].id, sizeof(rig->c.nodes[0].id), "%s", "n1");
    *state = rig;
    return 0;
}

static int teardown(void **state)
{
    struct rig *rig = *state;

    temp_dir_remove(rig->dir);
    free(rig);
    return 0;
}

static void what_was_saved_is_loaded(void **state)
{
    struct rig *rig = *state;

    assert_int_equal(cluster_file_save(rig->path, &rig->c, rig->why), 0);
    rig->c.nodes[0].pid = 7;
    assert_int_equal(cluster_file_save(rig->path, &rig->c, rig->why), 0);
    assert_int_equal(cluster_file_load(rig->path, &rig->back, rig->why), 0);
    assert_int_equal(rig->back.nodes[0].pid, 7);
}

static void none_is_enoent_and_nonsense_names_the_file(void **state)
{
    struct rig *rig = *state;
    int fd;

    assert_int_equal(cluster_file_load(rig->path, &rig->back, rig->why), -ENOENT);
    assert_non_null(strstr(rig->why, rig->path));
    fd = open(rig->path, O_WRONLY | O_CREAT, 0600);
    assert_int_equal(write(fd, "{}", 2), 2);
    close(fd);
    assert_int_equal(cluster_file_load(rig->path, &rig->back, rig->why), -EINVAL);
    assert_non_null(strstr(rig->why, rig->path));
    assert_int_equal(truncate(rig->path, CLUSTER_JSON_BYTES_MAX + 5), 0);
    assert_int_equal(cluster_file_load(rig->path, &rig->back, rig->why), -EMSGSIZE);
    assert_non_null(strstr(rig->why, "the limit is 2097152 bytes"));
}

/* What a person did in an editor: `from` of the saved file became `to`. */
static int edit_and_load(struct rig *rig, const char *from, const char *to)
{
    char text[8192], edited[8192], *at;
    FILE *f = fopen(rig->path, "r");
    size_t n;

    assert_non_null(f);
    n = fread(text, 1, sizeof(text) - 1, f);
    fclose(f);
    text[n] = '\0';
    at = strstr(text, from);
    assert_non_null(at);
    snprintf(edited, sizeof(edited), "%.*s%s%s", (int)(at - text), text, to, at + strlen(from));
    f = fopen(rig->path, "w");
    assert_non_null(f);
    assert_int_equal(fwrite(edited, 1, strlen(edited), f), strlen(edited));
    fclose(f);
    return cluster_file_load(rig->path, &rig->back, rig->why);
}

static void an_edited_file_is_read_and_a_mistake_in_it_is_told(void **state)
{
    struct rig *rig = *state;
    char want[VS_WHY_BYTES];

    assert_int_equal(cluster_file_save(rig->path, &rig->c, rig->why), 0);
    assert_int_equal(edit_and_load(rig, "{", "\xef\xbb\xbf{\r\n"), 0); /* an editor of Windows */
    assert_int_equal(edit_and_load(rig, "\"version\"", "\"mounts\": [],\n\"version\""),
                     -VS_ECORRUPT);
    assert_non_null(strstr(rig->why, "\"mounts\" is given a second time"));

    assert_int_equal(cluster_file_save(rig->path, &rig->c, rig->why), 0);
    assert_int_equal(edit_and_load(rig, ",", "\n"), -VS_ECORRUPT);
    snprintf(want, sizeof(want), "%s: line 4: a comma or } is missing before this", rig->path);
    assert_string_equal(rig->why, want);
}

static void a_save_that_fails_leaves_the_former_file(void **state)
{
    struct rig *rig = *state;
    char fresh[TEMP_DIR_BYTES + 64];

    assert_int_equal(cluster_file_save(rig->path, &rig->c, rig->why), 0);
    snprintf(rig->c.nodes[0].id, sizeof(rig->c.nodes[0].id), "%s", "");
    assert_int_equal(cluster_file_save(rig->path, &rig->c, rig->why), -EINVAL);
    snprintf(rig->c.nodes[0].id, sizeof(rig->c.nodes[0].id), "%s", "n2");
    snprintf(fresh, sizeof(fresh), "%s.new", rig->path);
    assert_int_equal(mkdir(fresh, 0700), 0); /* in the way */
    assert_int_equal(cluster_file_save(rig->path, &rig->c, rig->why), -EISDIR);
    assert_non_null(strstr(rig->why, rig->path));
    assert_int_equal(cluster_file_load(rig->path, &rig->back, rig->why), 0);
    assert_string_equal(rig->back.nodes[0].id, "n1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_was_saved_is_loaded, setup, teardown),
        cmocka_unit_test_setup_teardown(an_edited_file_is_read_and_a_mistake_in_it_is_told, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(none_is_enoent_and_nonsense_names_the_file, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_save_that_fails_leaves_the_former_file, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
