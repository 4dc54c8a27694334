/* Base64, by OpenSSL. Its decoder is lenient, so each group of four letters is encoded again: a
 * text that the writer would not have written is refused. */
#include "common/base/base64.h"

#include "common/base/assert.h"

#include <errno.h>
#include <limits.h>
#include <openssl/evp.h>
#include <string.h>

void vs_base64(const uint8_t *bytes, size_t len, char *text)
{
    VS_ASSERT(len <= INT_MAX / 2);
    (void)EVP_EncodeBlock((unsigned char *)text, bytes, (int)len);
}

int vs_base64_bytes(const char *text, uint8_t *bytes, size_t cap)
{
    size_t len = 0;

    if (strlen(text) % 4 != 0)
        return -EINVAL;
    for (; *text != '\0'; text += 4) {
        const size_t count = text[4] == '\0' ? 3 - (text[2] == '=') - (text[3] == '=') : 3;
        char again[VS_BASE64_TEXT_BYTES(3)];
        uint8_t group[3];

        if (count > cap - len || EVP_DecodeBlock(group, (const unsigned char *)text, 4) != 3)
            return -EINVAL;
        vs_base64(group, count, again);
        if (memcmp(again, text, 4) != 0)
            return -EINVAL;
        memcpy(bytes + len, group, count);
        len += count;
    }
    return (int)len;
}
