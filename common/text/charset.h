/* charset: converts a text file of unknown encoding to UTF-8.
 *
 * Happy path: a byte order mark or valid UTF-8 decides. Otherwise uchardet detects the legacy
 * encoding. Failure: that guess can be wrong for a short text. Invalid bytes become U+FFFD.
 *
 * Threads: any. iconv(3) loads its modules from disk, so this cannot run in the sandbox. */
#ifndef VS_COMMON_TEXT_CHARSET_H
#define VS_COMMON_TEXT_CHARSET_H

#include "common/base/buf.h"

/* Append the text to `out`, which may hold `bytes_max`. `language` is an ISO 639 code, or ""; it
 * narrows the guess. Errors: -EMSGSIZE, -ENOMEM; -EINVAL: iconv lacks the encoding. */
int charset_to_utf8(const uint8_t *text, size_t len, const char *language, struct vs_buf *out,
                    size_t bytes_max);

/* Load the modules of iconv(3) for good, for a process that will not be able to open files. */
void charset_load_converters(void);

#endif
