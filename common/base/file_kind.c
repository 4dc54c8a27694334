/* file_kind: the table of extensions, and the rule for sidecar files. */
#include "common/base/file_kind.h"
#include <ctype.h>
#include <string.h>
#include <strings.h>

#define ARTWORK_DIGITS_MAX 2 /* A longer number is more likely a date or a counter. */
#define CAMERA_PREFIX_MAX  8
#define CAMERA_DIGITS_MIN  4

static const struct file_type types[] = {
    { ".3gp", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".asf", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".avi", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".divx", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".flv", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".m2ts", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".m4v", FILE_KIND_VIDEO, FILE_PLAYABLE, "video/mp4" },
    { ".mkv", FILE_KIND_VIDEO, FILE_PLAYABLE, "video/x-matroska" },
    { ".mov", FILE_KIND_VIDEO, FILE_PLAYABLE, "video/mp4" },
    { ".mp4", FILE_KIND_VIDEO, FILE_PLAYABLE, "video/mp4" },
    { ".mpeg", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".mpg", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".mts", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".ogm", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".ogv", FILE_KIND_VIDEO, FILE_PLAYABLE, "video/ogg" },
    { ".rm", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".rmvb", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".ts", FILE_KIND_VIDEO, FILE_PLAYABLE | FILE_SEGMENT, NULL },
    { ".vob", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".webm", FILE_KIND_VIDEO, FILE_PLAYABLE, "video/webm" },
    { ".wmv", FILE_KIND_VIDEO, FILE_PLAYABLE, NULL },
    { ".braw", FILE_KIND_VIDEO, 0, NULL },
    { ".crm", FILE_KIND_VIDEO, 0, NULL },
    { ".dv", FILE_KIND_VIDEO, 0, NULL },
    { ".insv", FILE_KIND_VIDEO, 0, NULL },
    { ".m2t", FILE_KIND_VIDEO, 0, NULL },
    { ".mod", FILE_KIND_VIDEO, 0, NULL },
    { ".mxf", FILE_KIND_VIDEO, 0, NULL },
    { ".r3d", FILE_KIND_VIDEO, 0, NULL },
    { ".tod", FILE_KIND_VIDEO, 0, NULL },
    { ".m3u8", FILE_KIND_PLAYLIST, 0, NULL },
    { ".mpd", FILE_KIND_PLAYLIST, 0, NULL },
    { ".m4s", FILE_KIND_OTHER, FILE_SEGMENT, NULL },
    { ".flac", FILE_KIND_AUDIO, FILE_PLAYABLE, "audio/flac" },
    { ".m4a", FILE_KIND_AUDIO, FILE_PLAYABLE, "audio/mp4" },
    { ".mp3", FILE_KIND_AUDIO, FILE_PLAYABLE, "audio/mpeg" },
    { ".oga", FILE_KIND_AUDIO, FILE_PLAYABLE, NULL },
    { ".ogg", FILE_KIND_AUDIO, FILE_PLAYABLE, "audio/ogg" },
    { ".opus", FILE_KIND_AUDIO, FILE_PLAYABLE, "audio/ogg" },
    { ".wav", FILE_KIND_AUDIO, FILE_PLAYABLE, "audio/wav" },
    { ".aac", FILE_KIND_AUDIO, FILE_SEGMENT, NULL },
    { ".ac3", FILE_KIND_AUDIO, 0, NULL },
    { ".dts", FILE_KIND_AUDIO, 0, NULL },
    { ".eac3", FILE_KIND_AUDIO, 0, NULL },
    { ".mka", FILE_KIND_AUDIO, 0, NULL },
    { ".ass", FILE_KIND_SUBTITLES, FILE_PLAYABLE | FILE_UNLISTED, NULL },
    { ".srt", FILE_KIND_SUBTITLES, FILE_PLAYABLE | FILE_UNLISTED, NULL },
    { ".ssa", FILE_KIND_SUBTITLES, FILE_PLAYABLE | FILE_UNLISTED, NULL },
    { ".vtt", FILE_KIND_SUBTITLES, FILE_PLAYABLE | FILE_UNLISTED | FILE_SEGMENT, "text/vtt" },
    { ".idx", FILE_KIND_SUBTITLES, FILE_UNLISTED, NULL },
    { ".mks", FILE_KIND_SUBTITLES, FILE_UNLISTED, NULL },
    { ".sami", FILE_KIND_SUBTITLES, FILE_UNLISTED, NULL },
    { ".smi", FILE_KIND_SUBTITLES, FILE_UNLISTED, NULL },
    { ".sub", FILE_KIND_SUBTITLES, FILE_UNLISTED, NULL },
    { ".sup", FILE_KIND_SUBTITLES, FILE_UNLISTED, NULL },
    { ".jpeg", FILE_KIND_IMAGE, FILE_UNLISTED, "image/jpeg" },
    { ".jpg", FILE_KIND_IMAGE, FILE_UNLISTED, "image/jpeg" },
    { ".png", FILE_KIND_IMAGE, FILE_UNLISTED, "image/png" },
    { ".webp", FILE_KIND_IMAGE, FILE_UNLISTED, "image/webp" },
    { ".gif", FILE_KIND_IMAGE, 0, "image/gif" },
    { ".heic", FILE_KIND_IMAGE, FILE_HEIF, NULL },
    { ".heif", FILE_KIND_IMAGE, FILE_HEIF, NULL },
    { ".tbn", FILE_KIND_IMAGE, 0, NULL },
    { ".thm", FILE_KIND_IMAGE, 0, NULL },
    { ".arw", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".avif", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".cr2", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".cr3", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".dng", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".jxl", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".nef", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".nrw", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".orf", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".pef", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".raf", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".rw2", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".srw", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".tif", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".tiff", FILE_KIND_OTHER, FILE_ORIGINAL_PHOTO, NULL },
    { ".nfo", FILE_KIND_METADATA, FILE_UNLISTED, NULL },
    { ".aae", FILE_KIND_METADATA, 0, NULL },
    { ".edl", FILE_KIND_METADATA, 0, NULL },
    { ".gpx", FILE_KIND_METADATA, 0, NULL },
    { ".json", FILE_KIND_METADATA, 0, NULL },
    { ".lrf", FILE_KIND_METADATA, 0, NULL },
    { ".lrv", FILE_KIND_METADATA, 0, NULL },
    { ".moi", FILE_KIND_METADATA, 0, NULL },
    { ".xml", FILE_KIND_METADATA, 0, NULL },
    { ".xmp", FILE_KIND_METADATA, 0, NULL },
};

static bool is_one_of(const char *text, size_t len, const char *const *words)
{
    for (; *words != NULL; words++)
        if (strlen(*words) == len && strncasecmp(text, *words, len) == 0)
            return true;
    return false;
}

bool file_is_apple_double(const char *name, size_t len)
{
    return len > 2 && name[0] == '.' && name[1] == '_';
}

size_t file_stem_bytes(const char *name, size_t len)
{
    const char *dot = memrchr(name, '.', len);

    return dot != NULL && dot > name ? (size_t)(dot - name) : len;
}

const struct file_type *file_type_of(const char *name, size_t len)
{
    static const char *const desktop_names[] = { ".DS_Store", "Thumbs.db", "desktop.ini", NULL };
    static const struct file_type desktop = { "", FILE_KIND_DESKTOP, 0, NULL };
    static const struct file_type other = { "", FILE_KIND_OTHER, 0, NULL };
    size_t stem = file_stem_bytes(name, len);

    if (file_is_apple_double(name, len) || is_one_of(name, len, desktop_names))
        return &desktop;
    for (size_t n = 0; n < sizeof(types) / sizeof(types[0]); n++)
        if (strlen(types[n].extension) == len - stem &&
            strncasecmp(name + stem, types[n].extension, len - stem) == 0)
            return &types[n];
    return &other;
}

size_t file_video_stem(const char *name, size_t len)
{
    return file_kind_of(name, len) == FILE_KIND_VIDEO ? file_stem_bytes(name, len) : 0;
}

/* "poster", "fanart-2" or "fanart2". A number alone is more often that of a photo. */
static bool is_artwork_word(const char *text, size_t len)
{
    static const char *const words[] = { "art",      "backdrop",  "background", "banner",
                                         "clearart", "clearlogo", "cover",      "disc",
                                         "discart",  "fanart",    "keyart",     "landscape",
                                         "logo",     "poster",    "squareart",  "thumb",
                                         NULL };
    size_t digits = 0;

    for (; digits < ARTWORK_DIGITS_MAX && len > 0; digits++, len--)
        if (text[len - 1] < '0' || text[len - 1] > '9')
            break;
    if (digits > 0 && len > 0 && text[len - 1] == '-')
        len--;
    return is_one_of(text, len, words);
}

/* What follows the stem of the video, up to the extension: "", "-poster", ".cover", or the same
 * after the video's own extension, as in Film.mkv.jpg. */
static bool is_artwork_suffix(const char *name, size_t stem, size_t dot)
{
    size_t end = stem + 1;

    while (end < dot && name[end] != '.' && name[end] != '-')
        end++;
    if (stem < dot && file_video_stem(name, end) == stem)
        stem = end;
    if (stem == dot)
        return true;
    return (name[stem] == '-' || name[stem] == '.') &&
           is_artwork_word(name + stem + 1, dot - stem - 1);
}

bool file_is_folder_artwork(const char *name, size_t len)
{
    static const char *const stems[] = { "backdrop", "banner", "clearart", "clearlogo",
                                         "cover",    "fanart", "folder",   "landscape",
                                         "logo",     "poster", "thumb",    NULL };
    const size_t stem = file_stem_bytes(name, len), prefix = strlen("season");
    const char *dash = memrchr(name, '-', stem);
    const bool is_of_season = dash != NULL && stem > prefix && memcmp(name, "season", prefix) == 0;

    if (file_kind_of(name, len) != FILE_KIND_IMAGE)
        return false;
    if (is_of_season) /* season01-poster.jpg */
        return is_one_of(dash + 1, (size_t)(name + stem - dash - 1), stems);
    return is_one_of(name, stem, stems);
}

/* IMG_0001, DSC01234, IMG_E0001, PXL_20260301_143000 or 2026-03-01 14.30.00 */
static bool has_camera_name(const char *name, size_t stem)
{
    size_t at = 0, digits = 0;

    while (at < stem && at < CAMERA_PREFIX_MAX &&
           (isalpha((unsigned char)name[at]) || name[at] == '_' || name[at] == '-'))
        at++;
    while (at + digits < stem && isdigit((unsigned char)name[at + digits]))
        digits++;
    return digits >= CAMERA_DIGITS_MIN;
}

static bool ends_in_artwork_word(const char *name, size_t stem)
{
    const char *dash = memrchr(name, '-', stem);

    return dash != NULL && is_artwork_word(dash + 1, (size_t)(name + stem - dash - 1));
}

bool file_may_be_photo(const char *name, size_t len, bool is_beside_mov)
{
    static const char *const jpeg[] = { ".jpg", ".jpeg", NULL };
    const size_t stem = file_stem_bytes(name, len);

    if ((file_type_of(name, len)->traits & FILE_HEIF) != 0)
        return true;
    if (!is_one_of(name + stem, len - stem, jpeg) || ends_in_artwork_word(name, stem))
        return false;
    return is_beside_mov || name[stem + 1] == 'J' || has_camera_name(name, stem);
}

bool file_is_sidecar(const char *name, size_t len, size_t stem)
{
    size_t dot = file_stem_bytes(name, len);
    enum file_kind kind;

    if (stem == 0 || stem > dot)
        return false;
    kind = file_kind_of(name, len);
    if (kind < FILE_KIND_AUDIO)
        return false;
    if (kind == FILE_KIND_IMAGE)
        return is_artwork_suffix(name, stem, dot);
    return name[stem] == '.' ||
           (kind == FILE_KIND_METADATA && dot - stem == 3 && memcmp(name + stem, "M0", 2) == 0);
}

bool file_is_sidecar_of(const char *name, size_t len, const char *video, size_t video_len)
{
    size_t stem = file_stem_bytes(video, video_len);

    return stem < len && memcmp(name, video, stem) == 0 && file_is_sidecar(name, len, stem);
}
