/* env_file: a value is any number of quoted parts, and then an unquoted one, in which quotes are
 * ordinary characters.
 *
 * Pure. */
#include "fs/admin/host/env_file.h"
#include "common/base/assert.h"
#include <string.h>

#define BLANKS    " \t\r"
#define KEY_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define UTF8_BOM  "\xef\xbb\xbf"

struct value_reader {
    const char *at;
    struct env_entry *entry;
    size_t len; /* of entry->value */
};

static bool is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

static void copy_character(struct value_reader *v)
{
    VS_ASSERT(*v->at != '\0');
    if (v->len < ENV_VALUE_BYTES - 1)
        v->entry->value[v->len++] = *v->at;
    v->at++;
}

/* A backslash joins the next line, or makes the next character an ordinary one. */
static void read_escape(struct value_reader *v)
{
    VS_ASSERT(*v->at == '\\');
    v->at++;
    if (is_one_of(*v->at, "\r\n"))
        v->at++;
    else if (*v->at != '\0')
        copy_character(v);
}

static void read_quoted(struct value_reader *v)
{
    const char quote = *v->at++;

    while (*v->at != quote && *v->at != '\0') {
        const bool is_escape = *v->at == '\\' && is_one_of(v->at[1], "\"\\`$\n");

        if (quote == '"' && is_escape)
            read_escape(v);
        else
            copy_character(v);
    }
    if (*v->at == quote)
        v->at++;
    else
        v->entry->has_open_quote = true;
}

static void read_unquoted(struct value_reader *v)
{
    size_t trimmed_len = v->len;
    char inner_quote = '\0'; /* It takes effect when a command line splits the value into words. */

    while (*v->at != '\n' && *v->at != '\0') {
        const char c = *v->at;
        const bool begins_word = inner_quote == '\0' && is_one_of(v->at[-1], BLANKS "\n");

        if (begins_word && is_one_of(c, "#;"))
            v->entry->has_trailing_comment = true;
        if (c == inner_quote)
            inner_quote = '\0';
        else if (begins_word && is_one_of(c, "\"'"))
            inner_quote = c;

        if (c == '\\')
            read_escape(v);
        else
            copy_character(v);
        if (!is_one_of(c, BLANKS))
            trimmed_len = v->len;
    }
    v->entry->value[trimmed_len] = '\0';
}

/* Return the end of the entry. */
static const char *read_value(const char *equals, struct env_entry *entry)
{
    struct value_reader v = { .at = equals + 1, .entry = entry };

    v.at += strspn(v.at, BLANKS);
    while (is_one_of(*v.at, "\"'")) {
        read_quoted(&v);
        v.at += strspn(v.at, BLANKS);
    }
    read_unquoted(&v);
    return v.at;
}

/* systemd takes a byte order mark for a part of a key, which is harmless before a comment. */
static bool is_comment(const char *line)
{
    if (strncmp(line, UTF8_BOM, strlen(UTF8_BOM)) == 0)
        line += strlen(UTF8_BOM);
    return *line == '\0' || is_one_of(*line, "#;\n");
}

bool env_file_next(struct env_reader *reader, struct env_entry *ret)
{
    const char *key = reader->rest + strspn(reader->rest, BLANKS);
    const size_t key_len = strspn(key, KEY_CHARS);
    const char *after_key = key + key_len + strspn(key + key_len, BLANKS);
    const char *end = key + strcspn(key, "\n");

    if (*reader->rest == '\0')
        return false;
    *ret = (struct env_entry){ .text = reader->rest, .line = ++reader->lines_read };
    if (is_comment(key)) {
        ret->kind = ENV_COMMENT;
    } else if (key_len > 0 && key_len < ENV_KEY_BYTES && *after_key == '=') {
        ret->kind = ENV_SETTING;
        memcpy(ret->key, key, key_len);
        end = read_value(after_key, ret);
    } else {
        ret->kind = ENV_STRAY;
    }

    ret->text_len = (size_t)(end - ret->text);
    for (size_t i = 0; i < ret->text_len; i++)
        if (ret->text[i] == '\n')
            reader->lines_read++;
    reader->rest = *end == '\n' ? end + 1 : end;
    return true;
}

char *env_value_next_word(char **rest)
{
    char *word = *rest + strspn(*rest, BLANKS "\n"), *from = word, *to = word;
    char quote = '\0';

    if (*word == '\0')
        return NULL;
    for (; *from != '\0' && (quote != '\0' || !is_one_of(*from, BLANKS "\n")); from++) {
        if (*from == quote)
            quote = '\0';
        else if (quote == '\0' && is_one_of(*from, "\"'"))
            quote = *from;
        else if (*from != '\\')
            *to++ = *from;
        else if (from[1] != '\0')
            *to++ = *++from;
    }
    *rest = *from == '\0' ? from : from + 1;
    *to = '\0';
    return word;
}
