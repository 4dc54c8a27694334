/* Which clusters get a mount for the web page. The mount itself: tests/e2e/cases/web_meta.sh. */
#include "common/cluster/file.h"
#include "fs/web/process/web.h"
#include "tests/support/temp_dir.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

static void mounts_of_pages_are_known_by_their_folder(void **state)
{
    (void)state;
    assert_true(web_mount_is("/srv/cluster/web-mount/films"));
    assert_false(web_mount_is("/srv/films"));
    assert_false(web_mount_is("/films"));
    assert_false(web_mount_is("/srv/web-mount/films/new"));
}

/* A second mount of such a cluster would be refused, and its keeper would wait for the first. */
static void a_cluster_without_replicas_gets_no_second_mount(void **state)
{
    struct cluster_json *c = calloc(1, sizeof(*c));
    char dir[TEMP_DIR_BYTES], file[TEMP_DIR_BYTES + 16], folder[TEMP_DIR_BYTES + 16];
    char mount[CLI_PATH_BYTES], why[VS_WHY_BYTES];

    (void)state;
    assert_non_null(c);
    temp_dir_make(dir);
    snprintf(file, sizeof(file), "%s/cluster.json", dir);
    snprintf(folder, sizeof(folder), "%s/web-mount", dir);
    assert_int_equal(web_mount_start(file, NULL, mount), 1);
    c->cluster.b[0] = 1;
    c->nodes_count = 1;
    snprintf(c->nodes[0].id, sizeof(c->nodes[0].id), "n1");
    assert_int_equal(cluster_file_save(file, c, why), 0);
    assert_int_equal(web_mount_start(file, NULL, mount), 1);
    assert_int_equal(access(folder, F_OK), -1);
    temp_dir_remove(dir);
    free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(mounts_of_pages_are_known_by_their_folder),
        cmocka_unit_test(a_cluster_without_replicas_gets_no_second_mount),
    };

    return cmocka_run_group_tests_name("web_mount", tests, NULL, NULL);
}
