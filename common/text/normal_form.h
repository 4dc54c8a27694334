/* normal_form: the two ways to encode an accented letter (Unicode Standard Annex 15). They look the
 * same, and which one a secret has depends on the system on which it was typed.
 *
 * Threads: any. */
#ifndef VS_COMMON_TEXT_NORMAL_FORM_H
#define VS_COMMON_TEXT_NORMAL_FORM_H

#include <stddef.h>

enum normal_form {
    NORMAL_FORM_AS_GIVEN,
    NORMAL_FORM_NFC,
    NORMAL_FORM_NFD,
    NORMAL_FORM_COUNT,
};

/* Return a copy in this form, on the heap, with a NUL behind its *ret_len bytes. Bytes that are not
 * UTF-8 are copied unchanged. No other copy stays in memory. NULL: out of memory. */
char *normal_form_copy(const char *text, size_t len, enum normal_form form, size_t *ret_len);

#endif
