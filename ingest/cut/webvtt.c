/* webvtt: translates ASS markup, and escapes text. */
#include "ingest/cut/webvtt.h"
#include "common/base/utf8.h"
#include <stdio.h>
#include <string.h>

static const char styles[] = "ibu"; /* These tags have the same names in ASS and WebVTT. */
#define STYLES (sizeof(styles) - 1)

struct cue {
    struct vs_buf text;
    int err;
    unsigned wanted, open; /* sets of styles: those of the next character, and of the last one */
    bool is_top, is_drawing;
    bool has_line, needs_break; /* An empty line would end the cue, so breaks wait for text. */
};

static void put(struct cue *c, const void *bytes, size_t len)
{
    if (c->err == 0)
        c->err = vs_buf_append(&c->text, bytes, len, WEBVTT_BYTES_MAX);
}

static void set_styles(struct cue *c, unsigned wanted)
{
    if (wanted == c->open)
        return;
    for (size_t i = STYLES; i-- > 0;)
        if ((c->open >> i & 1) != 0)
            put(c, (char[]){ '<', '/', styles[i], '>' }, 4);
    for (size_t i = 0; i < STYLES; i++)
        if ((wanted >> i & 1) != 0)
            put(c, (char[]){ '<', styles[i], '>' }, 3);
    c->open = wanted;
}

static void put_character(struct cue *c, const char *bytes, size_t len)
{
    const char *entity = *bytes == '<'   ? "&lt;"
                         : *bytes == '>' ? "&gt;"
                         : *bytes == '&' ? "&amp;"
                                         : NULL;

    if (c->is_drawing || (unsigned char)*bytes < ' ' ||
        (*bytes == ' ' && (c->needs_break || !c->has_line)))
        return;
    if (c->needs_break && c->has_line)
        put(c, "\n", 1);
    c->needs_break = false;
    c->has_line = true;
    set_styles(c, c->wanted);
    put(c, entity != NULL ? entity : bytes, entity != NULL ? strlen(entity) : len);
}

/* One override, without its backslash: "i1", "an8", "pos(10,20)". */
static void apply_override(struct cue *c, const char *tag, size_t len)
{
    const char *style = len > 0 ? memchr(styles, tag[0], STYLES) : NULL;
    bool has_number = len > 1 && tag[1] >= '0' && tag[1] <= '9';

    if (style != NULL && has_number && tag[1] != '0')
        c->wanted |= 1u << (style - styles);
    else if (style != NULL && (has_number || len == 1))
        c->wanted &= ~(1u << (style - styles));
    else if (has_number && tag[0] == 'p')
        c->is_drawing = tag[1] != '0';
    else if (len == 3 && tag[0] == 'a' && tag[1] == 'n')
        c->is_top = tag[2] >= '7' && tag[2] <= '9';
    else if (len > 0 && tag[0] == 'r')
        c->wanted = 0;
}

static void apply_overrides(struct cue *c, const char *at, const char *end)
{
    for (at = memchr(at, '\\', (size_t)(end - at)); at != NULL;) {
        const char *next = memchr(at + 1, '\\', (size_t)(end - at - 1));

        apply_override(c, at + 1, (size_t)((next != NULL ? next : end) - at - 1));
        at = next;
    }
}

/* Translate the character, escape or block of overrides at `at`. Returns its length. */
static size_t translate(struct cue *c, const char *at, size_t left)
{
    const char *close = *at == '{' ? memchr(at, '}', left) : NULL;
    int escaped = *at == '\\' && left > 1 ? at[1] : 0;
    uint32_t code;
    size_t len;

    if (close != NULL) {
        apply_overrides(c, at, close);
        return (size_t)(close - at) + 1;
    }
    if (*at == '\n' || escaped == 'N' || escaped == 'n') {
        c->needs_break = true;
        return *at == '\n' ? 1 : 2;
    }
    if (escaped == 'h' || escaped == '{' || escaped == '}' || escaped == '\\') {
        put_character(c, escaped == 'h' ? "\xc2\xa0" : at + 1, escaped == 'h' ? 2 : 1);
        return 2;
    }
    len = vs_utf8_char((const uint8_t *)at, left, &code);
    if (len > 0) {
        put_character(c, *at == '\t' ? " " : at, len);
        return len;
    }
    put_character(c, "\xef\xbf\xbd", 3);
    return 1;
}

static void format_time(uint32_t ms, char ret[16])
{
    snprintf(ret, 16, "%02u:%02u:%02u.%03u", ms / 3600000, ms / 60000 % 60, ms / 1000 % 60,
             ms % 1000);
}

int webvtt_begin(struct vs_buf *out)
{
    return vs_buf_append(out, "WEBVTT\n\n", 8, WEBVTT_BYTES_MAX);
}

int webvtt_add_cue(struct vs_buf *out, uint32_t start_ms, uint32_t end_ms, const char *text,
                   size_t len)
{
    char start[16], end[16], timing[64];
    struct cue c = { .err = 0 };
    int r;

    for (size_t at = 0; at < len;)
        at += translate(&c, text + at, len - at);
    set_styles(&c, 0);
    put(&c, "\n\n", 2);
    r = c.err;
    if (r == 0 && c.has_line && end_ms > start_ms) {
        format_time(start_ms, start);
        format_time(end_ms, end);
        snprintf(timing, sizeof(timing), "%s --> %s%s\n", start, end, c.is_top ? " line:0" : "");
        r = vs_buf_append(out, timing, strlen(timing), WEBVTT_BYTES_MAX);
        if (r == 0)
            r = vs_buf_append(out, c.text.data, c.text.len, WEBVTT_BYTES_MAX);
    }
    vs_buf_close(&c.text);
    return r;
}
