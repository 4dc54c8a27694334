/* One UTF-8 character, by utf8proc. Bad input is a result, not an error. */
#include "common/base/utf8.h"

#include <utf8proc.h>

#define CHARACTER_BYTES_MAX 4

size_t vs_utf8_char(const uint8_t *bytes, size_t len, uint32_t *ret_code)
{
    const size_t usable = len < CHARACTER_BYTES_MAX ? len : CHARACTER_BYTES_MAX;
    utf8proc_int32_t code;
    const utf8proc_ssize_t used = utf8proc_iterate(bytes, (utf8proc_ssize_t)usable, &code);

    if (used <= 0)
        return 0;
    *ret_code = (uint32_t)code;
    return (size_t)used;
}
