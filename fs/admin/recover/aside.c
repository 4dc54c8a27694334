/* --set-aside of `restore` and `salvage`: the old metadata directory DIR is renamed to
 * DIR.aside-TIME before new metadata is made in DIR. If none was made, it gets its old name back.
 *
 * Failure: metadata that a process has open is not renamed; the error names that process. */
#include "fs/admin/recover/aside.h"
#include "common/base/clock.h"
#include "fs/mount/point/mount_unit.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define SAME_SECOND_MAX 1000 /* Directories that are set aside within one second are numbered. */

/* Return the process that has the metadata in `dir` open, or 0. RocksDB locks the file LOCK of each
 * of its directories. */
static pid_t aside_user(const char *dir)
{
    static const char *const files[] = { "acceptor/LOCK", "namespace/LOCK" };
    pid_t user = 0;

    for (unsigned i = 0; user == 0 && i < sizeof(files) / sizeof(files[0]); i++) {
        struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
        char path[CLI_PATH_BYTES];
        int fd;

        snprintf(path, sizeof(path), "%s/%s", dir, files[i]);
        fd = open(path, O_RDWR | O_CLOEXEC);
        if (fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK)
            user = lock.l_pid;
        if (fd >= 0)
            close(fd);
    }
    return user;
}

int cli_set_aside(const char *dir, char kept[CLI_PATH_BYTES])
{
    int len = (int)strlen(dir);
    time_t now = (time_t)(vs_real_ns(&vs_clock_system) / VS_NS_PER_S);
    char when[32] = "", number[16] = "";
    struct tm tm;
    pid_t user;

    kept[0] = '\0';
    while (len > 1 && dir[len - 1] == '/')
        len--;
    if (rmdir(dir) == 0 || errno == ENOENT)
        return 0; /* there was no old metadata */
    user = aside_user(dir);
    if (user != 0)
        return cli_fail("%s is in use by process %d; stop it first (%s)", dir, (int)user,
                        mount_unit_has_process(user) ? MOUNT_UNIT_STOP
                                                     : "unmount the library, or stop its cluster");
    if (gmtime_r(&now, &tm) != NULL)
        strftime(when, sizeof(when), "%Y%m%d-%H%M%S", &tm);
    for (unsigned n = 2; n <= SAME_SECOND_MAX; n++) {
        errno = ENAMETOOLONG;
        if (snprintf(kept, CLI_PATH_BYTES, "%.*s.aside-%s%s", len, dir, when, number) >=
            CLI_PATH_BYTES)
            break;
        if (access(kept, F_OK) < 0) {
            if (rename(dir, kept) == 0)
                return 0;
            break;
        }
        errno = EEXIST;
        snprintf(number, sizeof(number), "-%u", n);
    }
    kept[0] = '\0';
    return cli_fail("%s cannot be set aside: %s; move its content elsewhere by hand", dir,
                    strerror(errno));
}

void cli_aside_settle(const char *dir, const char *kept, bool made)
{
    if (kept[0] == '\0')
        return;
    if (made)
        fprintf(stderr,
                "the old metadata is kept in %s; keep it until `vstackfs fsck` passes and your "
                "newest files are in the library\n",
                kept);
    else if (rename(kept, dir) < 0)
        fprintf(stderr, "vstackfs: %s: %s; the old metadata is in %s\n", dir, strerror(errno),
                kept);
}
