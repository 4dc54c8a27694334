/* charset: converts a text file of unknown encoding to UTF-8.
 *
 * Happy path: uchardet detects the encoding, and iconv(3) converts it. Failure: the guess can be
 * wrong if the text has few characters beyond ASCII. Invalid bytes are dropped.
 *
 * Threads: any. iconv(3) loads its modules from disk, so this cannot run in the sandbox. */
#ifndef VS_COMMON_TEXT_CHARSET_H
#define VS_COMMON_TEXT_CHARSET_H

#include "common/base/buf.h"

/* Append the text to `out`, which may hold `bytes_max`. Errors: -EMSGSIZE, -ENOMEM; -EINVAL: the
 * encoding is unknown. */
int charset_to_utf8(const uint8_t *text, size_t len, struct vs_buf *out, size_t bytes_max);

/* Load the modules of iconv(3) for good, for a process that will not be able to open files. */
void charset_load_converters(void);

#endif
