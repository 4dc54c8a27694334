/* cutter_rig: starts and stops the cutter of a group of tests, and makes their folder. */
#include "tests/support/cutter_rig.h"
#include "ingest/cut/impl.h"
#include "tests/support/timing.h"
#include <errno.h>
#include <stdlib.h>

int cutter_rig_start(struct cutter **ret, const char *program)
{
    int r = cutter_start(ret, program);

    if (r == 0)
        (*ret)->host.patience_s = HANG_S;
    return r;
}

int cutter_rig_setup(void **state)
{
    struct cutter_rig *r = calloc(1, sizeof(*r));

    if (r == NULL)
        return -ENOMEM;
    temp_dir_make(r->dir);
    *state = r;
    return cutter_rig_start(&r->cutter, "/proc/self/exe");
}

int cutter_rig_teardown(void **state)
{
    struct cutter_rig *r = *state;

    cutter_stop(r->cutter);
    temp_dir_remove(r->dir);
    free(r);
    return 0;
}
