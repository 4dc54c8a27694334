/* normal_form: utf8proc_map() would free a buffer with a secret in it, so this owns the buffer. */
#include "common/text/normal_form.h"
#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>

char *normal_form_copy(const char *text, size_t len, enum normal_form form, size_t *ret_len)
{
    const utf8proc_option_t options =
        UTF8PROC_STABLE | (form == NORMAL_FORM_NFC ? UTF8PROC_COMPOSE : UTF8PROC_DECOMPOSE);
    const utf8proc_uint8_t *bytes = (const utf8proc_uint8_t *)text;
    const utf8proc_ssize_t count = utf8proc_decompose(bytes, (ssize_t)len, NULL, 0, options);
    const size_t size = len + 1 + (count > 0 ? (size_t)count * sizeof(utf8proc_int32_t) : 0);
    utf8proc_ssize_t copy_len = -1;
    void *copy = malloc(size);

    if (copy == NULL)
        return NULL;
    if (form != NORMAL_FORM_AS_GIVEN && count > 0 &&
        utf8proc_decompose(bytes, (ssize_t)len, copy, count, options) == count)
        copy_len = utf8proc_reencode(copy, count, options);
    if (copy_len < 0) {
        memcpy(copy, text, len);
        copy_len = (ssize_t)len;
    }
    explicit_bzero((char *)copy + copy_len, size - (size_t)copy_len);
    *ret_len = (size_t)copy_len;
    return copy;
}
