/* srt_times: see the header. Pure. */
#include "ingest/cut/srt_times.h"
#include <stdio.h>
#include <string.h>

#define ARROW            "-->"
#define FIELD_DIGITS_MAX 3

/* The unread part of a line. */
struct scanner {
    const uint8_t *at, *end;
};

struct cue_time {
    unsigned hours, minutes, seconds, ms;
    bool is_complete;
};

static bool take_text(struct scanner *s, const char *text)
{
    const size_t len = strlen(text);

    if ((size_t)(s->end - s->at) < len || memcmp(s->at, text, len) != 0)
        return false;
    s->at += len;
    return true;
}

static void skip_blanks(struct scanner *s)
{
    while (take_text(s, " ") || take_text(s, "\t"))
        ;
}

/* Return the number of digits. */
static unsigned take_number(struct scanner *s, unsigned *ret)
{
    unsigned digits = 0;

    for (*ret = 0; digits < FIELD_DIGITS_MAX && s->at < s->end; digits++, s->at++) {
        if (*s->at < '0' || *s->at > '9')
            break;
        *ret = 10 * *ret + (unsigned)(*s->at - '0');
    }
    return digits;
}

/* [HOURS:]MINUTES:SECONDS[,FRACTION] */
static bool take_time(struct scanner *s, struct cue_time *ret)
{
    bool has_hours, has_fraction;

    *ret = (struct cue_time){ .hours = 0 };
    skip_blanks(s);
    if (take_number(s, &ret->minutes) == 0 || !take_text(s, ":") ||
        take_number(s, &ret->seconds) == 0)
        return false;
    has_hours = take_text(s, ":");
    if (has_hours) {
        ret->hours = ret->minutes;
        ret->minutes = ret->seconds;
        if (take_number(s, &ret->seconds) == 0)
            return false;
    }
    has_fraction = take_text(s, ",") || take_text(s, ".");
    for (unsigned digits = has_fraction ? take_number(s, &ret->ms) : 0; digits < 3; digits++)
        ret->ms *= 10;
    ret->is_complete = has_hours && has_fraction;
    skip_blanks(s);
    return true;
}

static int append_line(struct scanner line, struct vs_buf *to, size_t bytes_max)
{
    struct scanner rest = line;
    struct cue_time start, end;
    const bool has_times =
        take_time(&rest, &start) && take_text(&rest, ARROW) && take_time(&rest, &end);
    char times[96];
    int r;

    if (!has_times || (start.is_complete && end.is_complete))
        return vs_buf_append(to, line.at, (size_t)(line.end - line.at), bytes_max);
    snprintf(times, sizeof(times), "%02u:%02u:%02u,%03u " ARROW " %02u:%02u:%02u,%03u ",
             start.hours, start.minutes, start.seconds, start.ms, end.hours, end.minutes,
             end.seconds, end.ms);
    r = vs_buf_append(to, times, strlen(times), bytes_max);
    return r < 0 ? r : vs_buf_append(to, rest.at, (size_t)(rest.end - rest.at), bytes_max);
}

int srt_times_complete(const uint8_t *text, size_t len, struct vs_buf *ret, size_t bytes_max)
{
    int r = 0;

    for (size_t at = 0, next; r == 0 && at < len; at = next) {
        const uint8_t *line_feed = memchr(text + at, '\n', len - at);

        next = line_feed != NULL ? (size_t)(line_feed - text) + 1 : len;
        r = append_line((struct scanner){ text + at, text + next }, ret, bytes_max);
    }
    return r;
}
