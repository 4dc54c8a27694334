/* libav: loads libavformat and its family. */
#include "ingest/cut/libav.h"
#include <dlfcn.h>
#include <errno.h>

struct libav av;

int libav_load(void)
{
    void *format = dlopen(LIBAV_FORMAT_FILE, RTLD_LAZY);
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
