/* child_heif: decodes a HEIF photo with libheif. Phones store them as a grid of tiles, which
 * libavformat does not assemble. The library is optional, and loaded only by a child that needs it.
 *
 * Failure: the child ends without a picture. If the library is to blame, it reports that. */
#include "ingest/cut/child_heif.h"
#include "ingest/cut/child.h"
#include <dlfcn.h>
#include <errno.h>
#include <libheif/heif.h>
#include <stdio.h>
#include <string.h>

#define HEIF_FILE_BYTES_MAX (128 << 20)
#define HEIF_VERSION_IOS_18 0x01120000 /* 1.18.0 */
#define HEIF_BRANDS_BYTES   64         /* The box `ftyp` is no longer. */

#define HEIF_FUNCTIONS(F)                                                                          \
    F(heif_get_version_number)                                                                     \
    F(heif_init)                                                                                   \
    F(heif_context_alloc)                                                                          \
    F(heif_context_set_max_decoding_threads)                                                       \
    F(heif_context_read_from_memory_without_copy)                                                  \
    F(heif_context_get_primary_image_handle)                                                       \
    F(heif_decode_image)                                                                           \
    F(heif_image_get_width)                                                                        \
    F(heif_image_get_height)                                                                       \
    F(heif_image_get_plane)

static struct {
#define HEIF_FIELD(name) typeof(name) *(name);
    HEIF_FUNCTIONS(HEIF_FIELD)
} lib;

static bool has_failed(struct heif_error error)
{
    return error.code != heif_error_Ok;
}

static const char no_library[] =
    "HEIC photos need libheif, which the server lacks: install libheif1";
static const char old_library[] =
    "HEIC photos of iOS 18 and later need libheif 1.18, and the server's is older: on Debian 12, "
    "install libheif1 from bookworm-backports";
static const char *limitation = no_library;

static int find_functions(void)
{
    void *library = dlopen("libheif.so.1", RTLD_NOW);

    if (library == NULL)
        return -ENOENT;
#define HEIF_FIND(name)                                                                            \
    lib.name = (typeof(name) *)dlsym(library, #name);                                              \
    if (lib.name == NULL)                                                                          \
        return -ENOENT;
    HEIF_FUNCTIONS(HEIF_FIND)
    return 0;
}

const char *child_heif_limitation(void)
{
    if (find_functions() < 0)
        return no_library;
    return lib.heif_get_version_number() < HEIF_VERSION_IOS_18 ? old_library : NULL;
}

void child_heif_load(void)
{
    limitation = child_heif_limitation();
    if (limitation != no_library)
        (void)lib.heif_init(NULL); /* It loads the plugins. One that fails may not be needed. */
}

static int report_limitation(void)
{
    char message[sizeof(old_library) + 1];

    snprintf(message, sizeof(message), "%c%s", CUTTER_FAILED_MEDIA, limitation);
    (void)child_send(CUTTER_FAILED, message, strlen(message));
    return -ENOTSUP;
}

/* The photos of iOS 18 have a tone map, whose metadata older versions refuse. */
static bool is_too_new(const uint8_t *bytes, size_t len)
{
    return limitation == old_library &&
           memmem(bytes, FFMIN(len, HEIF_BRANDS_BYTES), "tmap", strlen("tmap")) != NULL;
}

/* This process ends after the picture, which frees everything. */
int child_heif_decode(AVIOContext *file, AVFrame *ret)
{
    const int64_t len = av.avio_size(file);
    uint8_t *bytes = len > 0 && len <= HEIF_FILE_BYTES_MAX ? av.av_malloc((size_t)len) : NULL;
    struct heif_image_handle *handle;
    struct heif_context *context;
    struct heif_image *image;

    if (limitation == no_library)
        return report_limitation();
    context = lib.heif_context_alloc();
    if (context == NULL || bytes == NULL || av.avio_read(file, bytes, (int)len) != len)
        return -EIO;
    lib.heif_context_set_max_decoding_threads(context, 0);
    if (has_failed(
            lib.heif_context_read_from_memory_without_copy(context, bytes, (size_t)len, NULL)))
        return is_too_new(bytes, (size_t)len) ? report_limitation() : -ENOTSUP;
    if (has_failed(lib.heif_context_get_primary_image_handle(context, &handle)))
        return -ENOTSUP;
    if (has_failed(lib.heif_decode_image(handle, &image, heif_colorspace_RGB,
                                         heif_chroma_interleaved_RGB, NULL)))
        return -ENOTSUP;
    ret->format = AV_PIX_FMT_RGB24;
    ret->width = lib.heif_image_get_width(image, heif_channel_interleaved);
    ret->height = lib.heif_image_get_height(image, heif_channel_interleaved);
    ret->data[0] = lib.heif_image_get_plane(image, heif_channel_interleaved, &ret->linesize[0]);
    return ret->data[0] != NULL ? 0 : -ENOTSUP;
}
