/* shifted_clock: a library for LD_PRELOAD that lets days pass.
 *
 * The file that SHIFTED_CLOCK_FILE names holds the seconds to add to CLOCK_REALTIME, and optionally
 * those to add to CLOCK_MONOTONIC. It is mapped, so that all processes jump together. A shift of
 * the monotonic clock also needs short_waits.c; without one, timeouts stay real. Without the file,
 * nothing changes.
 *
 * A third number adds running time, which the trash needs to expire, and leaves timeouts alone. */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

struct shift {
    int64_t realtime_s;
    int64_t monotonic_s; /* zero beyond the end of a shorter file */
    int64_t running_s;
};

static const volatile struct shift *shift;
static bool is_mount; /* The daemons' HTTP server has its timeouts from the coarse clock. */

__attribute__((constructor)) static void map_shift(int argc, char **argv)
{
    const char *path = getenv("SHIFTED_CLOCK_FILE");
    const int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    void *map;

    is_mount = argc > 0 && strstr(argv[0], "vstackfs") != NULL;
    if (fd < 0)
        return;
    map = mmap(NULL, sizeof(*shift), PROT_READ, MAP_SHARED, fd, 0);
    if (map != MAP_FAILED)
        shift = map;
    (void)close(fd);
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
int clock_gettime(clockid_t id, struct timespec *ts)
{
    const int r = (int)syscall(SYS_clock_gettime, id, ts);

    if (r != 0 || shift == NULL)
        return r;
    if (id == CLOCK_REALTIME)
        ts->tv_sec += shift->realtime_s;
    else if (id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_RAW) /* libcurl uses the second */
        ts->tv_sec += shift->monotonic_s;
    else if (id == CLOCK_MONOTONIC_COARSE && is_mount)
        ts->tv_sec += shift->running_s;
    return r;
}

/* libcurl dates the signatures of requests to a bucket with this. */
/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
time_t time(time_t *ret)
{
    struct timespec now = { 0 };

    (void)clock_gettime(CLOCK_REALTIME, &now);
    if (ret != NULL)
        *ret = now.tv_sec;
    return now.tv_sec;
}
