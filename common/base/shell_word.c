/* shell_word: see the header. Pure. */
#include "common/base/shell_word.h"
#include "common/base/assert.h"
#include "common/base/utf8.h"
#include <stdio.h>
#include <string.h>

#define ESCAPE_BYTES_MAX 4 /* of one byte of the text */

static bool is_printable(const char *text)
{
    for (size_t left = strlen(text); left > 0;) {
        uint32_t code = 0;
        const size_t len = vs_utf8_char((const uint8_t *)text, left, &code);
        const bool is_control = code < ' ' || (code >= 0x7f && code < 0xa0);

        if (len == 0 || is_control)
            return false;
        text += len;
        left -= len;
    }
    return true;
}

const char *shell_word(const char *text, char *ret, size_t cap)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                "/._-+:,@%=";
    const bool needs_escapes = !is_printable(text);
    size_t len;

    VS_ASSERT(cap >= SHELL_WORD_BYTES(0));
    if (text[0] != '\0' && text[strspn(text, plain)] == '\0')
        return text;
    len = (size_t)snprintf(ret, cap, "%s", needs_escapes ? "$'" : "'");
    for (; *text != '\0' && len + ESCAPE_BYTES_MAX + sizeof("'") <= cap; text++) {
        const bool is_plain = *text == ' ' || strchr(plain, *text) != NULL;

        if (needs_escapes && !is_plain)
            len += (size_t)snprintf(ret + len, cap - len, "\\x%02x", (unsigned char)*text);
        else if (*text == '\'')
            len += (size_t)snprintf(ret + len, cap - len, "'\\''");
        else
            ret[len++] = *text;
    }
    snprintf(ret + len, cap - len, "'");
    return ret;
}
