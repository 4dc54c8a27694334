/* edited_file: see the header. */
#include "common/text/edited_file.h"
#include "common/os/text_file.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

size_t edited_file_bom_bytes(const void *bytes, size_t len)
{
    const bool has_bom = len >= UTF8_BOM_BYTES && memcmp(bytes, UTF8_BOM, UTF8_BOM_BYTES) == 0;

    return has_bom ? UTF8_BOM_BYTES : 0;
}

bool edited_file_has_utf16_bom(const void *bytes, size_t len)
{
    return len >= 2 && (memcmp(bytes, "\xff\xfe", 2) == 0 || memcmp(bytes, "\xfe\xff", 2) == 0);
}

int edited_file_mistake(const struct edited_file *f, char why[VS_WHY_BYTES], const char *what)
{
    return vs_explain(-EINVAL, why, "%.300s:%u: %.400s", f->name, f->line, what);
}

static int begin_reading(struct edited_file *f, char why[VS_WHY_BYTES])
{
    const size_t text_len = strlen(f->text);

    f->rest = f->text + edited_file_bom_bytes(f->text, f->len);
    if (text_len == f->len && !edited_file_has_utf16_bom(f->text, f->len))
        return 0;
    f->line = 1;
    if (edited_file_has_utf16_bom(f->text, f->len))
        return edited_file_mistake(f, why, "the text is UTF-16; save it as UTF-8");
    for (size_t i = 0; i < text_len; i++)
        f->line += f->text[i] == '\n';
    return edited_file_mistake(f, why, "the text has a NUL byte; save it as plain text in UTF-8");
}

int edited_file_load(struct edited_file *f, const char *path, size_t bytes_max,
                     char why[VS_WHY_BYTES])
{
    int r;

    *f = (struct edited_file){ .name = path };
    r = text_file_load(path, bytes_max, &f->text, &f->len);
    if (r == -EMSGSIZE)
        return vs_explain(r, why, "%.300s: too large; the limit is %zu bytes", path, bytes_max);
    if (r < 0)
        return vs_explain(r, why, "%.300s: %s", path, vs_err_text(r));
    return begin_reading(f, why);
}

int edited_file_init(struct edited_file *f, const char *name, const char *bytes, size_t len,
                     char why[VS_WHY_BYTES])
{
    *f = (struct edited_file){ .name = name, .text = malloc(len + 1), .len = len };
    if (f->text == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    memcpy(f->text, bytes, len);
    f->text[len] = '\0';
    return begin_reading(f, why);
}

void edited_file_close(struct edited_file *f)
{
    if (f->text != NULL)
        explicit_bzero(f->text, f->len);
    free(f->text);
    *f = (struct edited_file){ .name = NULL };
}

char *edited_file_next_line(struct edited_file *f)
{
    char *line = f->rest, *end = line + strcspn(line, "\r\n");

    if (*line == '\0')
        return NULL;
    f->rest = end;
    if (*f->rest == '\r')
        f->rest++;
    if (*f->rest == '\n')
        f->rest++;
    *end = '\0';
    f->line++;
    return line;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

bool edited_file_is_comment(const char *text)
{
    return text[0] == '#' || text[0] == ';';
}

static char *trim_blanks(char *text)
{
    size_t len = strlen(text);

    while (len > 0 && is_blank(text[len - 1]))
        len--;
    text[len] = '\0';
    return text + strspn(text, EDITED_FILE_BLANKS);
}

char *edited_file_next_entry(struct edited_file *f)
{
    char *line;

    while ((line = edited_file_next_line(f)) != NULL) {
        line = trim_blanks(line);
        if (line[0] != '\0' && !edited_file_is_comment(line))
            break;
    }
    return line;
}

char *edited_file_value(char *text)
{
    char *first = text + strspn(text, EDITED_FILE_BLANKS);
    char *closing = *first == '"' || *first == '\'' ? strchr(first + 1, *first) : NULL;

    if (closing != NULL) {
        const char *after = closing + 1 + strspn(closing + 1, EDITED_FILE_BLANKS);

        if (*after == '\0' || edited_file_is_comment(after)) {
            *closing = '\0';
            return first + 1;
        }
    }
    for (char *at = text; *at != '\0'; at++) {
        if (is_blank(at[0]) && edited_file_is_comment(at + 1)) {
            *at = '\0';
            break;
        }
    }
    return trim_blanks(text);
}
