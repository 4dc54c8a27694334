/* file_end_scan: reads and searches a file for the checks of the formats, and judges what follows
 * the end that a format states. Pure. */
#include "common/base/assert.h"
#include "ingest/cut/file_end_impl.h"
#include <string.h>

#define PADDING_STEP_BYTES 4096

const uint8_t *end_bytes(struct end_scan *s, uint64_t at, size_t len)
{
    VS_ASSERT(len > 0 && len <= sizeof(s->window));
    if (s->has_given_up || at > s->size || len > s->size - at)
        return NULL;
    if (at < s->window_at || at + len > s->window_at + s->window_len) {
        s->window_at = at;
        s->window_len = (size_t)end_min(s->size - at, sizeof(s->window));
        s->read_bytes += sizeof(s->window);
        s->has_given_up = s->read_bytes > FILE_END_SCAN_BYTES_MAX ||
                          s->read(s->arg, at, s->window, s->window_len) != (int64_t)s->window_len;
    }
    return s->has_given_up ? NULL : s->window + (at - s->window_at);
}

uint64_t end_be(struct end_scan *s, uint64_t at, unsigned len)
{
    const uint8_t *b = end_bytes(s, at, len);

    return b != NULL ? box_scan_be(b, len) : 0;
}

uint64_t end_le(struct end_scan *s, uint64_t at, unsigned len)
{
    const uint8_t *b = end_bytes(s, at, len);
    uint64_t value = 0;

    while (b != NULL && len-- > 0)
        value = value << 8 | b[len];
    return value;
}

bool end_matches(struct end_scan *s, uint64_t at, const char *text, size_t len)
{
    const uint8_t *b = end_bytes(s, at, len);

    return b != NULL && memcmp(b, text, len) == 0;
}

uint64_t end_search(struct end_scan *s, uint64_t from, uint64_t to, const char *text, size_t len)
{
    to = end_min(to, s->size);
    while (from < to && len <= to - from) {
        const uint8_t *b = end_bytes(s, from, len), *found;
        size_t available;

        if (b == NULL)
            break;
        available = (size_t)(end_min(to, s->window_at + s->window_len) - from);
        found = memmem(b, available, text, len);
        if (found != NULL)
            return from + (uint64_t)(found - b);
        from += available - len + 1; /* The text may cross the end of the window. */
    }
    return END_NOT_FOUND;
}

uint64_t end_search_tail(struct end_scan *s, uint64_t bytes, const char *text, size_t len)
{
    uint64_t at = end_search(s, s->size - end_min(s->size, bytes), s->size, text, len);
    uint64_t last = at;

    for (; at != END_NOT_FOUND; at = end_search(s, at + 1, s->size, text, len))
        last = at;
    return last;
}

uint64_t end_padding_start(struct end_scan *s)
{
    uint64_t start = s->size;

    while (start > 0 && s->size - start < END_PADDING_BYTES) {
        size_t len = (size_t)end_min(start, PADDING_STEP_BYTES);
        const uint8_t *b = end_bytes(s, start - len, len);

        if (b == NULL)
            break;
        for (; len > 0; len--, start--)
            if (b[len - 1] != 0x00 && b[len - 1] != 0xff)
                return start;
    }
    return start;
}

bool end_has_closing_mark(struct end_scan *s)
{
    static const char *const marks[] = {
        "SEFT",                             /* Samsung: photos, with or without a video */
        "8db42d694ccc418790edff439fe026bf", /* Insta360: motion data after a video or photo */
    };

    for (size_t n = 0; n < sizeof(marks) / sizeof(marks[0]); n++) {
        const size_t len = strlen(marks[n]);

        if (s->size >= len && end_matches(s, s->size - len, marks[n], len))
            return true;
    }
    return false;
}

struct file_end end_stated_at(struct end_scan *s, uint64_t offset)
{
    if (offset > s->size)
        return (struct file_end){ .state = FILE_END_CUT, .offset = offset };
    if (offset == s->size || end_padding_start(s) <= offset)
        return (struct file_end){ .state = FILE_END_COMPLETE, .offset = offset };
    if (end_has_closing_mark(s))
        return (struct file_end){ .state = FILE_END_COMPLETE, .offset = s->size };
    return end_unknown(); /* The trailer may be a depth map or a video, and may be cut itself. */
}
