/* shell_word: quotes a path or name for a command that a user will paste into a shell.
 *
 * A word with control characters, or with bytes that are not UTF-8, is written as $'...' with
 * escapes, because terminals and JSON would change these bytes. Pure. */
#ifndef VS_COMMON_BASE_SHELL_WORD_H
#define VS_COMMON_BASE_SHELL_WORD_H

#include <stddef.h>

/* Enough for a text of `len` bytes. */
#define SHELL_WORD_BYTES(len) (4 * (len) + 8)

/* Return `text` itself if it needs no quotes, and otherwise `ret`. A text that does not fit into
 * `cap` bytes, which are at least SHELL_WORD_BYTES(0), loses its end. */
const char *shell_word(const char *text, char *ret, size_t cap);

#endif
