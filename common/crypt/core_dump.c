/* core_dump: clears the filter of core(5). PR_SET_DUMPABLE would also hide /proc/PID from the
 * process's own user. */
#include "common/crypt/core_dump.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include <fcntl.h>
#include <unistd.h>

void core_dump_omit_memory(void)
{
    VS_AUTO_FD int fd = open("/proc/self/coredump_filter", O_WRONLY | O_CLOEXEC);

    if (fd < 0 || write(fd, "0", 1) != 1)
        vs_debug("core dumps cannot be filtered: %s", vs_err_text(-errno));
}
