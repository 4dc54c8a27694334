/* cutter_rig: a cutter whose child is the test program itself, and a folder for films. main() of
 * the test calls cutter_main() for the argument --cutter. */
#ifndef VS_TESTS_CUTTER_RIG_H
#define VS_TESTS_CUTTER_RIG_H

#include "ingest/cut/cutter.h"
#include "tests/support/temp_dir.h"

struct cutter_rig {
    char dir[TEMP_DIR_BYTES];
    struct cutter *cutter;
};

/* For cmocka_run_group_tests(): *state is the rig. */
int cutter_rig_setup(void **state);
int cutter_rig_teardown(void **state);

/* As cutter_start(), but the host process may take HANG_S to start. */
int cutter_rig_start(struct cutter **ret, const char *program);

#endif
