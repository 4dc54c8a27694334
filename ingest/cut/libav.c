/* libav: loads libavformat and its family. */
#include "ingest/cut/libav.h"
#include "common/base/cleanup.h"
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

struct libav av;

/* libavformat loads libgcrypt, which prints "Warning: using insecure memory!" if it cannot lock
 * memory. V-Stack gives it no secrets, and systemd would log that line as an error. */
static void *load_quietly(const char *file)
{
    VS_AUTO_FD int saved = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    VS_AUTO_FD int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    const bool is_quiet = saved >= 0 && null >= 0 && dup2(null, STDERR_FILENO) >= 0;
    void *library = dlopen(file, RTLD_LAZY);

    if (is_quiet)
        dup2(saved, STDERR_FILENO);
    return library;
}

int libav_load(void)
{
    void *format = load_quietly(LIBAV_FORMAT_FILE);
    void *codec = dlopen(LIBAV_FILE("avcodec", LIBAVCODEC_VERSION_MAJOR), RTLD_LAZY);
    void *util = dlopen(LIBAV_FILE("avutil", LIBAVUTIL_VERSION_MAJOR), RTLD_LAZY);
    void *resample = dlopen(LIBAV_FILE("swresample", LIBSWRESAMPLE_VERSION_MAJOR), RTLD_LAZY);

    if (format == NULL || codec == NULL || util == NULL || resample == NULL)
        return -ENOENT;
#define LIBAV_FIND(library, name)                                                                  \
    av.name = (typeof(name) *)dlsym(library, #name);                                               \
    if (av.name == NULL)                                                                           \
        return -ENOENT;
    LIBAV_FUNCTIONS(LIBAV_FIND)
    return 0;
}
