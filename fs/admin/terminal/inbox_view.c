/* inbox_view: files are known by their name, results by all that they say. */
#include "fs/admin/terminal/inbox_view.h"
#include "common/base/err.h"
#include "common/base/shell_word.h"
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define TEXT_BYTES 512

const char inbox_view_title[] = "UPLOADED                 SIZE         RATE     LEFT  FILE";

static bool is_uploading(const struct vs_json *e)
{
    return strcmp(past_text(e, "state"), "uploading") == 0;
}

/* For a file whose container says how large it will be: how much of it is there, and when it is
 * published as it is. */
static void size_text(const struct vs_json *e, char ret[TEXT_BYTES])
{
    uint64_t size, whole, left_s;
    char text[LINES_CELL_BYTES];

    ret[0] = '\0';
    if (vs_json_get_u64(e, "publish_in_s", &left_s) == 0)
        snprintf(ret, TEXT_BYTES,
                 "; copy it again, or it will be published as it is in %llu minutes; to publish it "
                 "now: vstackfs inbox publish NAME",
                 (unsigned long long)(left_s + 59) / 60);
    if (vs_json_get_u64(e, "whole_size", &whole) < 0 || vs_json_get_u64(e, "size", &size) < 0 ||
        whole == 0)
        return;
    if (vs_json_get_u64(e, "publish_in_s", &left_s) == 0)
        snprintf(ret, TEXT_BYTES,
                 " (%llu of %llu bytes or more); resume the copy, or it will be published as it is "
                 "in %llu minutes; to publish it now: vstackfs inbox publish NAME",
                 (unsigned long long)size, (unsigned long long)whole,
                 (unsigned long long)(left_s + 59) / 60);
    else
        snprintf(ret, TEXT_BYTES, ": %u %% of %s",
                 size >= whole ? 100 : (unsigned)((double)size / (double)whole * 100),
                 lines_size(whole, text));
}

/* If `note` ends with the command that publishes a file, remove its placeholder, and return the
 * file's name as the operand. Otherwise return "". */
static const char *take_operand(char *note, const char *name, char *word, size_t cap)
{
    static const char command[] = "vstackfs inbox publish NAME";
    const size_t len = strlen(note);

    if (len < strlen(command) || strcmp(note + len - strlen(command), command) != 0)
        return "";
    snprintf(note + len - strlen("NAME"), sizeof("NAME"), "%s", name[0] == '-' ? "-- " : "");
    return shell_word(name, word, cap);
}

void inbox_view_entry(struct lines *l, const struct vs_json *e)
{
    const char *name = vs_json_get_text(e, "name"), *path = vs_json_get_text(e, "path");
    const char *state = vs_json_get_text(e, "state"), *what = vs_json_get_text(e, "what");
    const char *reason = vs_json_get_text(e, "reason");
    char size[TEXT_BYTES], word[SHELL_WORD_BYTES(PATH_MAX)], note[2 * TEXT_BYTES + VS_WHY_BYTES];
    const char *operand;

    size_text(e, size);
    snprintf(note, sizeof(note), "%s%s", reason != NULL ? reason : "", size);
    operand = take_operand(note, name != NULL ? name : "", word, sizeof(word));
    lines_add(l, "%-12s %s%s%s%s%s%s",
              state != NULL  ? state
              : what != NULL ? what
                             : "",
              name != NULL ? name : "", path != NULL ? " -> " : "", path != NULL ? path : "",
              reason != NULL ? ": " : "", note, operand);
}

void inbox_view_upload(struct lines *l, const struct past *p, const char *list, const char *id_key,
                       const struct vs_json *e)
{
    uint64_t size = past_number(e, "size"), whole = past_number(e, "whole_size");
    const char *name = past_text(e, id_key);
    double rate = past_rate(p, list, id_key, name, "size");
    char bar[LINES_CELL_BYTES], bytes[LINES_CELL_BYTES], speed[LINES_CELL_BYTES];
    char left[LINES_CELL_BYTES] = "-";

    if (whole > size && rate >= 1)
        lines_time((uint64_t)((double)(whole - size) / rate), left);
    lines_add(l, "%s %11s %12s %8s  %s", lines_bar(size, whole, bar), lines_size(size, bytes),
              lines_rate(rate, speed), left, name);
}

/* Append the files that are being uploaded, or the others, until l->count is `end`. */
static void files(struct lines *l, const struct past *p, bool uploads, unsigned end)
{
    const struct vs_json *e = vs_json_first(vs_json_get(past_now(p), "files"));

    for (; e != NULL && l->count < end; e = vs_json_next(e)) {
        if (is_uploading(e) != uploads)
            continue;
        if (uploads)
            inbox_view_upload(l, p, "files", "name", e);
        else
            inbox_view_entry(l, e);
    }
}

void inbox_view(struct lines *l, const struct past *p, unsigned rows)
{
    const struct vs_json *results = vs_json_get(past_now(p), "results");
    size_t count = vs_json_count(results), room, n = 0;
    unsigned end = l->count + rows;

    lines_add(l, "%s", inbox_view_is_empty(past_now(p)) ? "The inbox is empty." : inbox_view_title);
    files(l, p, true, end);
    files(l, p, false, end);
    room = end > l->count ? end - l->count : 0;
    for (const struct vs_json *e = vs_json_first(results); e != NULL; e = vs_json_next(e))
        if (n++ + room >= count)
            inbox_view_entry(l, e);
}

static bool is_same(const struct vs_json *a, const struct vs_json *b, const char *key)
{
    return strcmp(past_text(a, key), past_text(b, key)) == 0;
}

static const struct vs_json *find(const struct vs_json *list, const struct vs_json *like)
{
    const struct vs_json *e = vs_json_first(list);

    while (e != NULL && !is_same(e, like, "name"))
        e = vs_json_next(e);
    return e;
}

/* Return the first result of `now` that `before` does not have. Results are added at the end. */
static const struct vs_json *first_new(const struct vs_json *before, const struct vs_json *now)
{
    const struct vs_json *last = NULL, *fresh = vs_json_first(now);

    for (const struct vs_json *e = vs_json_first(before); e != NULL; e = vs_json_next(e))
        last = e;
    for (const struct vs_json *e = vs_json_first(now); last != NULL && e != NULL;
         e = vs_json_next(e))
        if (is_same(e, last, "name") && is_same(e, last, "what") && is_same(e, last, "path") &&
            past_number(e, "time") == past_number(last, "time"))
            fresh = vs_json_next(e);
    return fresh;
}

void inbox_view_changes(struct lines *l, const struct vs_json *before, const struct vs_json *now)
{
    const struct vs_json *old = vs_json_get(before, "files"), *files = vs_json_get(now, "files");
    const struct vs_json *fresh = NULL, *e;

    if (before != NULL)
        fresh = first_new(vs_json_get(before, "results"), vs_json_get(now, "results"));
    for (e = vs_json_first(files); e != NULL; e = vs_json_next(e)) {
        const struct vs_json *was = find(old, e);

        if (was == NULL || !is_same(was, e, "state") || !is_same(was, e, "reason"))
            inbox_view_entry(l, e);
    }
    for (e = vs_json_first(old); e != NULL; e = vs_json_next(e)) {
        const struct vs_json *result = fresh;

        while (result != NULL && !is_same(result, e, "name"))
            result = vs_json_next(result);
        if (result == NULL && find(files, e) == NULL)
            lines_add(l, "%-12s %s", "gone", past_text(e, "name"));
    }
    for (; fresh != NULL; fresh = vs_json_next(fresh))
        inbox_view_entry(l, fresh);
}

bool inbox_view_is_empty(const struct vs_json *now)
{
    const bool lacks_result = vs_json_get(now, "publishing") != NULL;

    return vs_json_count(vs_json_get(now, "files")) == 0 && !lacks_result;
}
