/* page_mark: lets a mount recognize the confined web server, which has the uid of root or of the
 * mount's owner. Commands such as `backup` make the mount write to any path, and would lead out of
 * the server's sandbox (fs/web/sandbox/sandbox.h).
 *
 * The mark is a value of RLIMIT_LOCKS, which has had no effect since Linux 2.4.25, and which the
 * sandbox does not let the server change. A process outside the mount's PID namespace has none.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_POINT_PAGE_MARK_H
#define VS_FS_MOUNT_POINT_PAGE_MARK_H

#include <stddef.h>
#include <sys/resource.h>
#include <sys/types.h>

#define PAGE_MARK_LIMIT 7 /* so low that any process may set it, and no administrator would */

static inline bool page_mark_set(void)
{
    return setrlimit(RLIMIT_LOCKS, &(struct rlimit){ PAGE_MARK_LIMIT, PAGE_MARK_LIMIT }) == 0;
}

/* `thread` is that of a FUSE request. */
static inline bool page_mark_is_on(pid_t thread)
{
    struct rlimit limit;

    return thread > 0 && prlimit(thread, RLIMIT_LOCKS, NULL, &limit) == 0 &&
           limit.rlim_max == PAGE_MARK_LIMIT;
}

#endif
