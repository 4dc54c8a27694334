/* A failed assertion logs one line that says where, then calls abort(3).
 *
 * Nothing is flushed or unwound on purpose: whatever is in memory may be wrong, and only what a
 * disk has acknowledged counts. */
#include "common/base/assert.h"

#include "common/base/log.h"

#include <stdlib.h>

[[noreturn]] void vs_assert_fail(const char *expr, const char *file, int line, const char *func)
{
    vs_error("%s:%d %s: assertion \"%s\" failed -> abort", file, line, func, expr);
    abort();
}
