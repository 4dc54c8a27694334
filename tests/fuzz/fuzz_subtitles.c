/* Fuzz target: the text of a cue with ASS markup, and the name of a subtitle file. The WebVTT is
 * UTF-8, has one cue at most, and no tags but closed ones for styles. libavformat parses the files
 * themselves, in the sandbox. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/utf8.h"
#include "fs/web/sidecar.h"
#include "ingest/cut/webvtt.h"

#include <stdlib.h>
#include <string.h>

#define TIMING     "00:00:01.000 --> 00:00:02.000"
#define STYLES     "ibu"
#define VIDEO_NAME "Series/Video.mkv"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static void check_payload(const char *at, const char *end)
{
    char open[sizeof(STYLES)];
    size_t depth = 0, n;
    uint32_t code;

    for (; at < end; at += n) {
        n = vs_utf8_char((const uint8_t *)at, (size_t)(end - at), &code);
        VS_ASSERT(n > 0 && code != '>' && (code >= ' ' || code == '\n'));
        if (code == '&') {
            VS_ASSERT(starts_with(at, "&lt;") || starts_with(at, "&gt;") ||
                      starts_with(at, "&amp;"));
        } else if (starts_with(at, "</")) {
            VS_ASSERT(depth > 0 && at[2] == open[depth - 1] && at[3] == '>');
            depth--;
            n = 4;
        } else if (code == '<') {
            VS_ASSERT(depth < strlen(STYLES) && strspn(at + 1, STYLES) == 1 && at[2] == '>');
            open[depth++] = at[1];
            n = 3;
        }
    }
    VS_ASSERT(depth == 0);
}

static void check_cue(const char *text, size_t len)
{
    struct vs_buf out = { 0 };

    VS_ASSERT(webvtt_add_cue(&out, 1000, 2000, text, len) == 0);
    if (out.len > 0) {
        const char *cue, *end;

        VS_ASSERT(vs_buf_append(&out, "", 1, WEBVTT_BYTES_MAX) == 0);
        cue = (const char *)out.data;
        end = cue + out.len - 3;
        VS_ASSERT(starts_with(cue, TIMING "\n") || starts_with(cue, TIMING " line:0\n"));
        VS_ASSERT(strstr(cue, "\n\n") == end);
        check_payload(cue + strcspn(cue, "\n") + 1, end);
    }
    vs_buf_close(&out);
}

static void check_name(const char *path)
{
    char language[SIDECAR_LANGUAGE_BYTES];
    bool matches = sidecar_matches(VIDEO_NAME, path);

    sidecar_language(path, language);
    VS_ASSERT(strstr(path, language) != NULL && strpbrk(language, "./\"<") == NULL);
    VS_ASSERT(matches || !sidecar_matches_strictly(VIDEO_NAME, path));
    if (matches)
        VS_ASSERT(starts_with(path, "Series/Video.") && strchr(path, '/') == strrchr(path, '/'));
    (void)sidecar_matches_strictly(path, "Series/Video.en.srt");
    VS_ASSERT(!matches || sidecar_belongs_to(VIDEO_NAME, path));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    VS_AUTO_FREE char *path = strndup((const char *)data, size);

    check_cue((const char *)data, size);
    if (path != NULL)
        check_name(path);
    return 0;
}
