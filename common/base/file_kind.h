/* file_kind: classifies files by name, and decides which files belong to a video.
 *
 * A sidecar file has the name of its video without the extension (the stem), then a suffix:
 *
 *   Film.srt  Film.default.en.forced.ass  Film.English Commentary.en.mp3   any tags between dots
 *   Film.jpg  Film-poster.jpg  Film-fanart-2.jpg                           artwork
 *   C0001M01.XML                                                           Sony cameras
 *
 * The tags are those of Jellyfin ("External Subtitles and Audio Tracks"), which include those of
 * Plex. If several videos fit, the file belongs to the one with the longest stem.
 *
 * Names have no slash, and need no NUL. Extensions match in any case. Pure. Threads: any. */
#ifndef VS_COMMON_BASE_FILE_KIND_H
#define VS_COMMON_BASE_FILE_KIND_H

#include <stddef.h>

enum file_kind {
    FILE_KIND_OTHER,
    FILE_KIND_VIDEO,
    FILE_KIND_PLAYLIST, /* an HLS playlist or a DASH manifest */
    FILE_KIND_DESKTOP,  /* metadata of a file manager: .DS_Store, ._NAME, Thumbs.db */
    /* The remaining kinds can be sidecar files. */
    FILE_KIND_AUDIO,
    FILE_KIND_SUBTITLES,
    FILE_KIND_IMAGE,
    FILE_KIND_METADATA, /* includes the proxy videos of cameras */
};

enum file_trait {
    FILE_PLAYABLE = 1,        /* the web player opens it: a video, sound, or text subtitles */
    FILE_UNLISTED = 2,        /* the web interface does not list it */
    FILE_SEGMENT = 4,         /* HLS and DASH recorders use this extension */
    FILE_HEIF = 8,            /* a photo that few browsers decode */
    FILE_ORIGINAL_PHOTO = 16, /* a camera's raw file or a scan, which is never artwork */
};

struct file_type {
    const char *extension;
    enum file_kind kind;
    unsigned traits;        /* enum file_trait */
    const char *media_type; /* for HTTP; NULL if browsers do not display it */
};

/* Never returns NULL. */
const struct file_type *file_type_of(const char *name, size_t len);

static inline enum file_kind file_kind_of(const char *name, size_t len)
{
    return file_type_of(name, len)->kind;
}

static inline bool file_is_picture(const char *name, size_t len)
{
    const struct file_type *type = file_type_of(name, len);

    return type->kind == FILE_KIND_IMAGE || (type->traits & FILE_ORIGINAL_PHOTO) != 0;
}

/* Return the length of the name without its extension. A leading dot starts no extension. */
size_t file_stem_bytes(const char *name, size_t len);
/* The same for the name of a video; 0 for any other name. */
size_t file_video_stem(const char *name, size_t len);

/* Say whether this is a sidecar file of a video whose stem is the first `stem` bytes of `name`. */
bool file_is_sidecar(const char *name, size_t len, size_t stem);
/* Say whether `name` is a sidecar file of `video`, unless a video with a longer stem exists. */
bool file_is_sidecar_of(const char *name, size_t len, const char *video, size_t video_len);

/* Say whether media servers take this image for the artwork of its folder, such as poster.jpg. */
bool file_is_folder_artwork(const char *name, size_t len);

/* Say whether a camera may have taken this image, even if it is named like artwork: it is HEIF, or
 * a JPEG with a camera's name, with an upper-case extension, or beside the .mov of a Live Photo. */
bool file_may_be_photo(const char *name, size_t len, bool is_beside_mov);

/* Say whether this is "._NAME", in which macOS keeps the extended attributes of NAME. */
bool file_is_apple_double(const char *name, size_t len);

#endif
