/* exec_counted: an executor with threads that knows when it has no work, so that a test can wait
 * for the end of all background activity. */
#ifndef VS_TESTS_EXEC_COUNTED_H
#define VS_TESTS_EXEC_COUNTED_H

#include "common/os/exec.h"

/* As vs_exec_start(). */
int vs_exec_counted_start(struct vs_exec **ret, const char *name, unsigned threads);
/* Wait until no submitted job is queued or running. Jobs of vs_exec_after() do not count. */
void vs_exec_await_idle(struct vs_exec *e);

#endif
