/* Applies common/base/file_kind.h to paths, and parses the tags of subtitle files. */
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
    return is_one_of(tag, len,
                     (const char *const[]){ "forced", "foreign", "default", "sdh", "cc", NULL });
}

/* "hi" is Hindi, but means "hearing impaired" beside another language. */
static bool is_hi(const char *tag, size_t len)
{
    return len == 2 && strncasecmp(tag, "hi", len) == 0;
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

static const char *name_of(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}

const struct file_type *sidecar_type(const char *path)
{
    const char *name = name_of(path);

    return file_type_of(name, strlen(name));
}

size_t sidecar_stem_bytes(const char *path)
{
    const char *name = name_of(path);

    return (size_t)(name - path) + file_stem_bytes(name, strlen(name));
}

bool sidecar_is_subtitles(const char *path)
{
    const struct file_type *type = sidecar_type(path);

    return type->kind == FILE_KIND_SUBTITLES && (type->traits & FILE_PLAYABLE) != 0;
}

bool sidecar_belongs_to(const char *video, const char *path)
{
    const char *video_name = name_of(video), *name = name_of(path);

    return name - path == video_name - video && memcmp(video, path, (size_t)(name - path)) == 0 &&
           file_is_sidecar_of(name, strlen(name), video_name, strlen(video_name));
}

bool sidecar_matches(const char *video, const char *path)
{
    return sidecar_belongs_to(video, path) && sidecar_is_subtitles(path);
}

bool sidecar_matches_strictly(const char *video, const char *path)
{
    size_t end = sidecar_stem_bytes(path), languages = 0;

    if (!sidecar_matches(video, path))
        return false;
    for (size_t dot = sidecar_stem_bytes(video), len; dot < end; dot += len + 1) {
        const char *tag = path + dot + 1;

        len = strcspn(tag, ".");
        if (!is_flag(tag, len) && !is_hi(tag, len) && (!is_language(tag, len) || ++languages > 1))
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
        if (!is_hi(dot + 1, len))
            return;
    }
}

bool sidecar_follow(const char *video, const char *renamed, const char *sidecar, char *ret,
                    size_t size)
{
    const int len = snprintf(ret, size, "%.*s%s", (int)sidecar_stem_bytes(renamed), renamed,
                             sidecar + sidecar_stem_bytes(video));

    return (size_t)len < size;
}
