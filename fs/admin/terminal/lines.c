/* lines: characters of file names come from anybody, so each is looked at. */
#include "fs/admin/terminal/lines.h"
#include "common/base/cleanup.h"
#include "common/base/utf8.h"
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define BAR_CELLS 10

/* Characters that take no column, and those that take two (Unicode 15, East Asian Width W and F,
 * the common ranges). */
static const struct {
    uint32_t first, last;
    unsigned columns;
} widths[] = {
    { 0x0300, 0x036f, 0 },   { 0x1100, 0x115f, 2 },   { 0x200b, 0x200d, 0 },
    { 0x20d0, 0x20f0, 0 },   { 0x2e80, 0xa4cf, 2 },   { 0xac00, 0xd7a3, 2 },
    { 0xf900, 0xfaff, 2 },   { 0xfe00, 0xfe0f, 0 },   { 0xfe30, 0xfe6f, 2 },
    { 0xff00, 0xff60, 2 },   { 0xffe0, 0xffe6, 2 },   { 0x1f300, 0x1f64f, 2 },
    { 0x1f680, 0x1f6ff, 2 }, { 0x1f900, 0x1f9ff, 2 }, { 0x20000, 0x3fffd, 2 },
};

static unsigned columns_of(uint32_t code)
{
    for (size_t i = 0; i < sizeof(widths) / sizeof(widths[0]); i++)
        if (code >= widths[i].first && code <= widths[i].last)
            return widths[i].columns;
    return 1;
}

/* Control characters, and those that make the text after them run the other way. */
static bool is_harmful(uint32_t code)
{
    return code < ' ' || (code >= 0x7f && code < 0xa0) || (code >= 0x2028 && code <= 0x202e) ||
           (code >= 0x2066 && code <= 0x2069);
}

size_t lines_char(const char *text, char ret[LINES_CHAR_BYTES], unsigned *ret_columns)
{
    const uint8_t *bytes = (const uint8_t *)text;
    uint32_t code = bytes[0];
    size_t len = vs_utf8_char(bytes, strnlen(text, 4), &code), n = 0;

    if (len == 0)
        len = 1; /* no UTF-8, or the end of the text */
    else if (is_harmful(code)) {
        for (size_t i = 0; i < len; i++)
            n += (size_t)snprintf(ret + n, LINES_CHAR_BYTES - n, "\\x%02x", bytes[i]);
        *ret_columns = (unsigned)n;
        return len;
    }
    memcpy(ret, text, len);
    ret[len] = '\0';
    *ret_columns = columns_of(code);
    return len;
}

/* Return how many bytes of `text`, as it is shown, fit into `width` columns. */
static bool text_fits(const char *text, unsigned width)
{
    unsigned used = 0, columns;
    char c[LINES_CHAR_BYTES];

    for (; *text != '\0' && used <= width; used += columns)
        text += lines_char(text, c, &columns);
    return used <= width;
}

void lines_add(struct lines *l, const char *fmt, ...)
{
    VS_AUTO_FREE char *text = NULL;
    unsigned used = 0, columns, width;
    char c[LINES_CHAR_BYTES];
    const char *at;
    va_list args;
    int r;

    va_start(args, fmt);
    r = vasprintf(&text, fmt, args);
    va_end(args);
    if (r < 0) {
        text = NULL;
        return;
    }
    width = l->width == 0 || text_fits(text, l->width) ? 0 : l->width;
    for (at = text; *at != '\0'; used += columns) {
        at += lines_char(at, c, &columns);
        if (width > 0 && used + columns >= width) {
            (void)vs_buf_append(&l->text, "…", strlen("…"), LINES_BYTES_MAX);
            break;
        }
        (void)vs_buf_append(&l->text, c, strlen(c), LINES_BYTES_MAX);
    }
    (void)vs_buf_append(&l->text, "\n", 1, LINES_BYTES_MAX);
    l->count++;
}

const char *lines_size(uint64_t bytes, char ret[LINES_CELL_BYTES])
{
    static const char *const units[] = { "B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB" };
    double v = (double)bytes;
    unsigned unit = 0;

    while (v >= 1024 && unit < 6) {
        v /= 1024;
        unit++;
    }
    snprintf(ret, LINES_CELL_BYTES, unit == 0 ? "%.0f %s" : "%.1f %s", v, units[unit]);
    return ret;
}

const char *lines_time(uint64_t seconds, char ret[LINES_CELL_BYTES])
{
    unsigned long long s = seconds;

    if (s < 3600)
        snprintf(ret, LINES_CELL_BYTES, "%llu:%02llu", s / 60, s % 60);
    else
        snprintf(ret, LINES_CELL_BYTES, "%llu:%02llu:%02llu", s / 3600, s / 60 % 60, s % 60);
    return ret;
}

const char *lines_rate(double bytes_per_second, char ret[LINES_CELL_BYTES])
{
    char size[LINES_CELL_BYTES];

    if (bytes_per_second < 0)
        return memcpy(ret, "-", 2);
    snprintf(ret, LINES_CELL_BYTES, "%.24s/s", lines_size((uint64_t)bytes_per_second, size));
    return ret;
}

const char *lines_bar(uint64_t part, uint64_t whole, char ret[LINES_CELL_BYTES])
{
    double done = whole == 0 ? 0 : part >= whole ? 1 : (double)part / (double)whole;
    char bar[BAR_CELLS + 1];

    for (unsigned i = 0; i < BAR_CELLS; i++)
        bar[i] = i < (unsigned)(done * BAR_CELLS) ? '#' : '-';
    bar[BAR_CELLS] = '\0';
    if (whole == 0)
        snprintf(ret, LINES_CELL_BYTES, "[%s]    ?", bar);
    else
        snprintf(ret, LINES_CELL_BYTES, "[%s] %3u %%", bar, (unsigned)(done * 100));
    return ret;
}
