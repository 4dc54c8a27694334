/* name_fold: folds one character at a time. Marks are removed, so their order does not matter. */
#include "common/text/name_fold.h"
#include <string.h>
#include <utf8proc.h>

#define REPLACEMENT_CHARACTER 0xfffd
#define DECOMPOSED_MAX        18 /* code points that one character can become (U+FDFA) */
#define FOLD_OPTIONS                                                                               \
    (UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_STRIPMARK |               \
     UTF8PROC_IGNORE | UTF8PROC_LUMP)

/* Letters that Unicode does not decompose, and what people type for them. */
static const struct {
    int32_t letter;
    char plain[3];
} spellings[] = { { 0xe6, "ae" }, { 0xf0, "d" },  { 0xf8, "o" },  { 0xfe, "th" }, { 0x111, "d" },
                  { 0x127, "h" }, { 0x131, "i" }, { 0x142, "l" }, { 0x153, "oe" } };

/* Write up to 4 bytes, and return their number. */
static size_t encode(int32_t c, char *to)
{
    for (size_t i = 0; i < sizeof(spellings) / sizeof(spellings[0]); i++)
        if (spellings[i].letter == c) {
            memcpy(to, spellings[i].plain, sizeof(spellings[i].plain));
            return strlen(to);
        }
    return (size_t)utf8proc_encode_char(c, (uint8_t *)to);
}

void name_fold(const char *text, char ret[NAME_FOLD_BYTES])
{
    const uint8_t *at = (const uint8_t *)text, *end = at + strlen(text);
    size_t len = 0;

    while (at < end && len + (size_t)4 * DECOMPOSED_MAX < NAME_FOLD_BYTES) {
        int32_t c = *at, parts[DECOMPOSED_MAX];
        int boundary = 0;
        utf8proc_ssize_t n;

        if (c < 0x80) {
            ret[len++] = (char)(c >= 'A' && c <= 'Z' ? c + 32 : c);
            at++;
            continue;
        }
        n = utf8proc_iterate(at, end - at, &c);
        c = n > 0 ? c : REPLACEMENT_CHARACTER;
        at += n > 0 ? n : 1;
        n = utf8proc_decompose_char(c, parts, DECOMPOSED_MAX, FOLD_OPTIONS, &boundary);
        for (utf8proc_ssize_t i = 0; i < n && i < DECOMPOSED_MAX; i++)
            len += encode(parts[i], ret + len);
    }
    ret[len] = '\0';
}

size_t name_fold_case(const char *name, size_t len, char ret[NAME_FOLD_BYTES])
{
    const uint8_t *at = (const uint8_t *)name, *end = at + len;
    size_t bytes = 0;

    while (at < end && bytes + (size_t)4 * DECOMPOSED_MAX < NAME_FOLD_BYTES) {
        int32_t c = 0, parts[DECOMPOSED_MAX];
        int boundary = 0;
        utf8proc_ssize_t n = *at < 0x80 ? 0 : utf8proc_iterate(at, end - at, &c);

        if (n <= 0) {
            ret[bytes++] = (char)(*at >= 'a' && *at <= 'z' ? *at - 32 : *at);
            at++;
            continue;
        }
        at += n;
        n = utf8proc_decompose_char(c, parts, DECOMPOSED_MAX, UTF8PROC_DECOMPOSE, &boundary);
        for (utf8proc_ssize_t i = 0; i < n && i < DECOMPOSED_MAX; i++)
            bytes +=
                (size_t)utf8proc_encode_char(utf8proc_toupper(parts[i]), (uint8_t *)ret + bytes);
    }
    return bytes;
}

uint32_t name_fold_upper(uint32_t code)
{
    return (uint32_t)utf8proc_toupper((utf8proc_int32_t)code);
}
