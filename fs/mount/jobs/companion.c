/* companion: see the header. */
#include "fs/mount/jobs/companion.h"
#include <stdio.h>
#include <string.h>
#include <strings.h>

static const char *const text_extensions[] = {
    "srt", "ass", "ssa", "vtt", "sub", "idx", "smi", "nfo", NULL,
};
static const char *const image_extensions[] = { "jpg", "jpeg", "png", "webp", "tbn", NULL };
static const char *const video_extensions[] = { "mkv", "mp4", "m4v", "avi", "mov", "ts", NULL };
/* The last word of a stem, as in "poster", "season01-poster" and "backdrop2". */
static const char *const artwork_words[] = {
    "poster", "folder",    "cover",    "default",    "movie", "show",      "season",
    "art",    "fanart",    "backdrop", "background", "thumb", "landscape", "banner",
    "logo",   "clearlogo", "clearart", "disc",       "cdart", "discart",   NULL,
};

static bool is_among(const char *word, const char *const words[])
{
    while (*words != NULL && strcasecmp(word, *words) != 0)
        words++;
    return *words != NULL;
}

/* This cuts the digits off the end of `stem`. */
static bool names_artwork(char *stem)
{
    size_t end = strlen(stem), start;

    while (end > 0 && stem[end - 1] >= '0' && stem[end - 1] <= '9')
        stem[--end] = '\0';
    for (start = end; start > 0 && strchr("-._ ", stem[start - 1]) == NULL;)
        start--;
    return is_among(stem + start, artwork_words);
}

static bool has_video(struct meta_client *meta, uint64_t dir, const char *stem)
{
    for (const char *const *extension = video_extensions; *extension != NULL; extension++) {
        char name[2 * NS_NAME_BYTES_MAX];
        struct meta_req q = { .op = META_LOOKUP, .ino = dir, .name = name };

        q.name_len = (size_t)snprintf(name, sizeof(name), "%s.%s", stem, *extension);
        if (q.name_len <= NS_NAME_BYTES_MAX && meta_call(meta, &q) == 0)
            return true;
    }
    return false;
}

bool companion_is(struct meta_client *meta, uint64_t dir, const char *name, size_t len)
{
    char stem[NS_NAME_BYTES_MAX + 1], *extension;

    snprintf(stem, sizeof(stem), "%.*s", (int)len, name);
    extension = strrchr(stem, '.');
    if (extension == NULL)
        return false;
    *extension++ = '\0';
    if (!is_among(extension, image_extensions))
        return is_among(extension, text_extensions);
    return has_video(meta, dir, stem) || names_artwork(stem);
}
