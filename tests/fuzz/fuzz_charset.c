/* Fuzz target: a subtitle file of unknown encoding is converted within the limit, or refused. */
#include "common/base/assert.h"
#include "common/text/charset.h"

#include <errno.h>

#define SMALL_LIMIT_BYTES 64

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct vs_buf out = { 0 }, small = { 0 };
    const int r = charset_to_utf8(data, size, &out, 8 * size + 8);

    VS_ASSERT(r == 0 || r == -EINVAL);
    VS_ASSERT(charset_to_utf8(data, size, &small, SMALL_LIMIT_BYTES) ==
              (out.len <= SMALL_LIMIT_BYTES ? r : -EMSGSIZE));
    VS_ASSERT(small.len <= SMALL_LIMIT_BYTES);
    vs_buf_close(&small);
    vs_buf_close(&out);
    return 0;
}
