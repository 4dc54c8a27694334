/* edited_file: the reader of the text files that people edit.
 *
 * The text is UTF-8, with or without a byte order mark. A line ends with LF, CRLF or CR. Blank
 * lines and lines that begin with # or ; are comments. Failure: `why` begins with "FILE:LINE: ",
 * and never quotes the text, which may be a secret.
 *
 * The settings of units are read by systemd, by other rules (fs/admin/host/env_file.h).
 *
 * Threads: one for each file. */
#ifndef VS_COMMON_TEXT_EDITED_FILE_H
#define VS_COMMON_TEXT_EDITED_FILE_H

#include "common/base/err.h"
#include <stddef.h>

#define EDITED_FILE_BLANKS " \t"
#define UTF8_BOM           "\xef\xbb\xbf"
#define UTF8_BOM_BYTES     (sizeof(UTF8_BOM) - 1)

struct edited_file {
    const char *name; /* lent by the caller */
    char *text;       /* with its byte order mark; reading splits it in place */
    size_t len;
    char *rest;    /* what has not been read, up to a NUL */
    unsigned line; /* the last one that was read, from 1 */
};

/* Read a file. Errors: those of text_file_load(); -EINVAL: it is UTF-16, or has a NUL. Close `f` in
 * every case. */
int edited_file_load(struct edited_file *f, const char *path, size_t bytes_max,
                     char why[VS_WHY_BYTES]);
/* The same for bytes from another source, which are copied. */
int edited_file_init(struct edited_file *f, const char *name, const char *bytes, size_t len,
                     char why[VS_WHY_BYTES]);
/* Overwrite the text, and free it. */
void edited_file_close(struct edited_file *f);
#define EDITED_FILE_AUTO __attribute__((cleanup(edited_file_close)))

/* Return the next line as it is, without its end. NULL: there is none. */
char *edited_file_next_line(struct edited_file *f);
/* Return the next line that is no comment, without the blanks around it. NULL: there is none. */
char *edited_file_next_entry(struct edited_file *f);
/* Remove, in place, a comment that follows a blank, and the blanks and quotes around the rest. */
char *edited_file_value(char *text);
/* Return whether a comment begins with this line or word. */
bool edited_file_is_comment(const char *text);

/* Describe a mistake in the last line that was read. Returns -EINVAL. */
int edited_file_mistake(const struct edited_file *f, char why[VS_WHY_BYTES], const char *what);

/* Return the length of the byte order mark of UTF-8 at the start of `bytes`, or 0. */
size_t edited_file_bom_bytes(const void *bytes, size_t len);
bool edited_file_has_utf16_bom(const void *bytes, size_t len);

#endif
