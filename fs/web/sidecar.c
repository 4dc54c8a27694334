/* Matches the names of subtitle files with those of videos. */
#include "fs/web/sidecar.h"
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

static bool is_one_of(const char *text, size_t len, const char *const *words)
{
    for (; *words != NULL; words++)
        if (strlen(*words) == len && strncasecmp(text, *words, len) == 0)
            return true;
    return false;
}

static bool is_flag(const char *tag, size_t len)
{
    return is_one_of(tag, len, (const char *const[]){ "forced", "default", "sdh", "cc", NULL });
}

/* "en", "deu", "pt-BR", "zh-Hans". A dot follows the tag. */
static bool is_language(const char *tag, size_t len)
{
    size_t letters = strspn(tag, LETTERS);

    if (letters < 2 || letters > 3)
        return false;
    return len == letters || (tag[letters] == '-' && len >= letters + 3 && len <= letters + 5 &&
                              letters + 1 + strspn(tag + letters + 1, LETTERS) == len);
}

size_t sidecar_stem_bytes(const char *path)
{
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
    const char *dot = strrchr(name, '.');

    return dot != NULL && dot > name ? (size_t)(dot - path) : strlen(path);
}

bool sidecar_is_subtitles(const char *name)
{
    const char *extension = name + sidecar_stem_bytes(name);

    return is_one_of(extension, strlen(extension),
                     (const char *const[]){ ".srt", ".ass", ".ssa", ".vtt", NULL });
}

bool sidecar_is_artwork(const char *name)
{
    const char *extension = name + sidecar_stem_bytes(name);

    return is_one_of(extension, strlen(extension),
                     (const char *const[]){ ".jpg", ".jpeg", ".png", ".webp", ".nfo", NULL });
}

bool sidecar_is_artwork_of(const char *video, const char *name)
{
    size_t stem = sidecar_stem_bytes(video), end = sidecar_stem_bytes(name);

    return end >= stem && strncmp(video, name, stem) == 0 && sidecar_is_artwork(name) &&
           is_one_of(name + stem, end - stem,
                     (const char *const[]){ "", "-poster", "-thumb", "-fanart", NULL });
}

bool sidecar_matches(const char *video, const char *path)
{
    size_t stem = sidecar_stem_bytes(video);

    return strncmp(video, path, stem) == 0 && path[stem] == '.' &&
           strchr(path + stem, '/') == NULL && sidecar_is_subtitles(path);
}

bool sidecar_matches_strictly(const char *video, const char *path)
{
    size_t end = sidecar_stem_bytes(path), languages = 0;

    if (!sidecar_matches(video, path))
        return false;
    for (size_t dot = sidecar_stem_bytes(video), len; dot < end; dot += len + 1) {
        const char *tag = path + dot + 1;

        len = strcspn(tag, ".");
        if (!is_flag(tag, len) && (!is_language(tag, len) || ++languages > 1))
            return false;
    }
    return true;
}

void sidecar_language(const char *path, char ret[SIDECAR_LANGUAGE_BYTES])
{
    const char *end = path + sidecar_stem_bytes(path), *dot;

    ret[0] = '\0';
    for (; (dot = memrchr(path, '.', (size_t)(end - path))) != NULL; end = dot) {
        size_t len = (size_t)(end - dot - 1);

        if (is_flag(dot + 1, len))
            continue;
        if (is_language(dot + 1, len))
            snprintf(ret, SIDECAR_LANGUAGE_BYTES, "%.*s", (int)len, dot + 1);
        return;
    }
}
