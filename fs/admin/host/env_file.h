/* env_file: reads the text of an EnvironmentFile= as systemd does (systemd.exec(5)).
 *
 * Happy path: each entry is a line KEY=VALUE. A value may be quoted, and continues on the next line
 * inside quotes or after a backslash. Failure: none. What systemd silently ignores is an entry too,
 * so that it can be reported.
 *
 * Pure. Threads: one for each reader. */
#ifndef VS_FS_ADMIN_HOST_ENV_FILE_H
#define VS_FS_ADMIN_HOST_ENV_FILE_H

#include <stddef.h>

#define ENV_KEY_BYTES   128  /* A line with a longer key is stray. */
#define ENV_VALUE_BYTES 4096 /* A longer value is truncated. */

enum env_kind {
    ENV_COMMENT, /* or a blank line */
    ENV_SETTING,
    ENV_STRAY, /* any other line */
};

struct env_entry {
    enum env_kind kind;
    const char *text; /* points into the file's text */
    size_t text_len;  /* of all its lines, without the last newline */
    unsigned line;    /* of its start, from 1 */
    /* The rest is empty unless it is a setting. */
    char key[ENV_KEY_BYTES];
    char value[ENV_VALUE_BYTES]; /* without quotes and escapes */
    bool has_trailing_comment;   /* which is part of the value */
    bool has_open_quote;         /* so the rest of the file is part of the value */
};

/* Begin with { .rest = text }, which ends with a NUL. */
struct env_reader {
    const char *rest;
    unsigned lines_read;
};

/* Read the next entry. False: the text has ended. */
bool env_file_next(struct env_reader *reader, struct env_entry *ret);

/* Split the next word off a value, in place, as systemd does for $OPTIONS in a command line: quotes
 * and backslashes are removed. NULL: there is none. */
char *env_value_next_word(char **rest);

#endif
