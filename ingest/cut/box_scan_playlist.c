/* box_scan_playlist: reads playlists of recordings. Only the part of a URI after its last slash is
 * compared, without decoding. */
#include "ingest/cut/box_scan_playlist.h"
#include "common/base/file_kind.h"
#include <string.h>

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool begins(const char *line, size_t len, const char *word)
{
    return len >= strlen(word) && memcmp(line, word, strlen(word)) == 0;
}

/* Read the next line of `text` from *at on, without its line break. False: there is none. */
static bool next_line(const char *text, size_t len, size_t *at, const char **ret, size_t *ret_len)
{
    const char *end;

    if (*at >= len)
        return false;
    *ret = text + *at;
    end = memchr(*ret, '\n', len - *at);
    *ret_len = end != NULL ? (size_t)(end - *ret) : len - *at;
    *at += *ret_len + 1;
    if (*ret_len > 0 && (*ret)[*ret_len - 1] == '\r')
        (*ret_len)--;
    return true;
}

/* Find the next value of an XML attribute from *at on. `key` ends with '='. */
static bool next_attribute(const char *text, size_t len, size_t *at, const char *key,
                           const char **ret, size_t *ret_len)
{
    const char *quote = memmem(text + *at, len - *at, key, strlen(key)), *end = text + len;

    if (quote == NULL || (quote += strlen(key)) == end)
        return false;
    *ret = quote + 1;
    end = memchr(*ret, *quote, (size_t)(end - *ret));
    if (end == NULL)
        return false;
    *ret_len = (size_t)(end - *ret);
    *at = (size_t)(end - text);
    return true;
}

static bool manifest_is_dynamic(const char *text, size_t len)
{
    const char *root = memmem(text, len, "<MPD", 4), *end, *type;
    size_t at = 0, n;

    end = root != NULL ? memchr(root, '>', len - (size_t)(root - text)) : NULL;
    return end != NULL && next_attribute(root, (size_t)(end - root), &at, "type=", &type, &n) &&
           begins(type, n, "dynamic");
}

bool box_scan_playlist_is_master(const char *text, size_t len)
{
    static const char tag[] = "\n#EXT-X-STREAM-INF";

    return begins(text, len, "#EXTM3U") && memmem(text, len, tag, sizeof(tag) - 1) != NULL;
}

bool box_scan_playlist_goes_on(const char *text, size_t len)
{
    bool has_parts = false;
    const char *line;
    size_t at = 0, n;

    if (!begins(text, len, "#EXTM3U"))
        return manifest_is_dynamic(text, len);
    while (next_line(text, len, &at, &line, &n)) {
        if (begins(line, n, "#EXT-X-ENDLIST"))
            return false;
        has_parts = has_parts || begins(line, n, "#EXT-X-TARGETDURATION");
    }
    return has_parts;
}

/* Say whether two names are equal except for the numbers in them. */
static bool same_series(const char *a, size_t a_len, const char *b, size_t b_len)
{
    size_t i = 0, k = 0;

    while (i < a_len && k < b_len) {
        if (is_digit(a[i]) && is_digit(b[k])) {
            while (i < a_len && is_digit(a[i]))
                i++;
            while (k < b_len && is_digit(b[k]))
                k++;
        } else if (a[i++] != b[k++]) {
            return false;
        }
    }
    return i == a_len && k == b_len;
}

static void drop_directories(const char **uri, size_t *len)
{
    const char *slash = memrchr(*uri, '/', *len);

    if (slash != NULL) {
        *len -= (size_t)(slash + 1 - *uri);
        *uri = slash + 1;
    }
}

/* Match a DASH template such as "chunk-$RepresentationID$-$Number%05d$.m4s". An ID extends to the
 * character that follows it in the template; all other identifiers are numbers. */
static bool template_matches(const char *t, size_t t_len, const char *name, size_t len)
{
    const char *t_end = t + t_len;
    size_t at = 0;

    while (t < t_end && at < len) {
        const char *close = *t == '$' ? memchr(t + 1, '$', (size_t)(t_end - t - 1)) : NULL;
        bool is_id = begins(t, (size_t)(t_end - t), "$RepresentationID$");
        size_t first = at;

        if (close == NULL) {
            if (*t++ != name[at++])
                return false;
            continue;
        }
        t = close + 1;
        while (at < len && (is_id ? t == t_end || name[at] != *t : is_digit(name[at])))
            at++;
        if (at == first)
            return false;
    }
    return t == t_end && at == len;
}

static bool manifest_names(const char *text, size_t len, const char *name, size_t name_len)
{
    static const char *const keys[] = { "media=", "initialization=", "sourceURL=" };
    const char *uri;
    size_t n;

    for (size_t k = 0; k < sizeof(keys) / sizeof(keys[0]); k++) {
        for (size_t at = 0; next_attribute(text, len, &at, keys[k], &uri, &n);) {
            drop_directories(&uri, &n);
            if (template_matches(uri, n, name, name_len) || same_series(uri, n, name, name_len))
                return true;
        }
    }
    return false;
}

/* Reduce a line to the file name in it: that of a URI, or of the initialization section that all
 * parts need (#EXT-X-MAP). False: the line names no file. */
static bool line_uri(const char **line, size_t *len)
{
    static const char map[] = "#EXT-X-MAP:URI=\"";
    const char *end;

    if (begins(*line, *len, map)) {
        *line += sizeof(map) - 1;
        *len -= sizeof(map) - 1;
        end = memchr(*line, '"', *len);
        *len = end != NULL ? (size_t)(end - *line) : *len;
    } else if (*len == 0 || **line == '#') {
        return false;
    }
    drop_directories(line, len);
    return true;
}

bool box_scan_playlist_names(const char *text, size_t len, const char *name, size_t name_len)
{
    const char *line;
    size_t at = 0, n;

    if (!begins(text, len, "#EXTM3U"))
        return manifest_names(text, len, name, name_len);
    while (next_line(text, len, &at, &line, &n)) {
        if (line_uri(&line, &n) && same_series(line, n, name, name_len))
            return true;
    }
    return false;
}

bool box_scan_playlist_may_name(const char *name, size_t len)
{
    bool is_numbered = false;

    for (size_t i = 0; i < len; i++)
        is_numbered = is_numbered || is_digit(name[i]);
    return is_numbered && (file_type_of(name, len)->traits & FILE_SEGMENT) != 0;
}
