/* Fuzz target: a subtitle file of unknown encoding. The input is its language, a NUL, and its text.
 * The result is always UTF-8 within the limit, and valid UTF-8 stays as it is. */
#include "common/base/assert.h"
#include "common/base/utf8.h"
#include "common/text/charset.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#define SMALL_LIMIT_BYTES 64

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_utf8(const uint8_t *text, size_t len)
{
    uint32_t code;
    size_t n;

    for (size_t at = 0; at < len; at += n) {
        n = vs_utf8_char(text + at, len - at, &code);
        if (n == 0)
            return false;
    }
    return true;
}

/* A NUL among the first two bytes means UTF-16, and a byte order mark is dropped. */
static bool is_plain_utf8(const uint8_t *text, size_t len)
{
    return len >= 3 && text[0] != 0 && text[1] != 0 && memcmp(text, "\xef\xbb\xbf", 3) != 0 &&
           is_utf8(text, len);
}

static void convert(const char *language, const uint8_t *text, size_t len)
{
    struct vs_buf out = { 0 }, small = { 0 };
    int r;

    VS_ASSERT(charset_to_utf8(text, len, language, &out, 8 * len + 8) == 0);
    VS_ASSERT(is_utf8(out.data, out.len));
    if (is_plain_utf8(text, len))
        VS_ASSERT(out.len == len && memcmp(out.data, text, len) == 0);
    r = charset_to_utf8(text, len, language, &small, SMALL_LIMIT_BYTES);
    VS_ASSERT(r == (out.len <= SMALL_LIMIT_BYTES ? 0 : -EMSGSIZE));
    VS_ASSERT(small.len <= SMALL_LIMIT_BYTES);
    vs_buf_close(&small);
    vs_buf_close(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *end = memchr(data, '\0', size);

    if (end == NULL)
        convert("", data, size);
    else
        convert((const char *)data, end + 1, size - (size_t)(end + 1 - data));
    return 0;
}
