/* problem_text: see the header. */
#include "meta/report/problem_text.h"
#include "common/base/time_span.h"
#include <string.h>

#define INDENT         "  "
#define PROGRESS_BYTES 80

static const char *text_of(const struct vs_json *j, const char *key)
{
    const char *text = vs_json_get_text(j, key);

    return text != NULL ? text : "";
}

static void print_bytes(FILE *out, const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++)
        fputc((unsigned char)text[i] < ' ' ? '?' : text[i], out);
}

static void print_between(FILE *out, const char *before, const char *text, const char *after)
{
    if (text[0] == '\0')
        return;
    fputs(before, out);
    print_bytes(out, text, strlen(text));
    fputs(after, out);
}

/* Return the length of the first line: as many whole words as fit, and at least one. */
static size_t first_line_length(const char *text, size_t width)
{
    size_t len = strcspn(text, " ");

    while (text[len] != '\0') {
        const size_t longer = len + 1 + strcspn(text + len + 1, " ");

        if (longer > width)
            break;
        len = longer;
    }
    return len;
}

static void print_paragraph(FILE *out, const char *text, unsigned width)
{
    const size_t text_width = width > strlen(INDENT) ? width - strlen(INDENT) : SIZE_MAX;

    while (*text != '\0') {
        const size_t len = first_line_length(text, text_width);

        fputs(INDENT, out);
        print_bytes(out, text, len);
        fputc('\n', out);
        text += len + strspn(text + len, " ");
    }
}

static const char *describe_progress(const struct vs_json *problem, char ret[PROGRESS_BYTES])
{
    char span[TIME_SPAN_BYTES];
    uint64_t percent, left_s;

    if (vs_json_get_u64(problem, "rebuilt_percent", &percent) < 0)
        return "";
    if (vs_json_get_u64(problem, "seconds_left", &left_s) < 0)
        snprintf(ret, PROGRESS_BYTES, "%u %% is rebuilt.", (unsigned)percent);
    else
        snprintf(ret, PROGRESS_BYTES, "%u %% is rebuilt; about %s left.", (unsigned)percent,
                 time_span_text(left_s, span));
    return ret;
}

static void print_title(FILE *out, const struct vs_json *problem)
{
    print_between(out, "", text_of(problem, "title"), "");
    print_between(out, " (", text_of(problem, "place"), ")");
}

static void print_files(FILE *out, const struct vs_json *problem)
{
    const struct vs_json *files = vs_json_get(problem, "files");
    uint64_t count = 0;

    for (const struct vs_json *f = vs_json_first(files); f != NULL; f = vs_json_next(f))
        if (vs_json_text(f) != NULL)
            print_between(out, INDENT "- ", vs_json_text(f), "\n");
    (void)vs_json_get_u64(problem, "files_count", &count);
    if (vs_json_count(files) > 0 && count > vs_json_count(files))
        fprintf(out, INDENT "and %llu more\n", (unsigned long long)(count - vs_json_count(files)));
}

void problem_print_block(FILE *out, const struct vs_json *problem,
                         const struct problem_layout *layout)
{
    const struct vs_json *remedy = vs_json_first(vs_json_get(problem, "remedies"));
    char progress[PROGRESS_BYTES];

    fputs("! ", out);
    print_title(out, problem);
    fputc('\n', out);
    if (layout->names_files)
        print_files(out, problem);
    print_paragraph(out, text_of(problem, "consequence"), layout->width);
    print_paragraph(out, describe_progress(problem, progress), layout->width);
    for (; remedy != NULL; remedy = vs_json_next(remedy)) {
        print_paragraph(out, text_of(remedy, "text"), layout->width);
        print_between(out, INDENT INDENT, text_of(remedy, "command"), "\n");
    }
}

void problem_print_remedies(FILE *out, const struct vs_json *problem)
{
    const struct vs_json *remedy = vs_json_first(vs_json_get(problem, "remedies"));

    for (const char *space = ""; remedy != NULL; remedy = vs_json_next(remedy), space = " ") {
        print_between(out, space, text_of(remedy, "text"), "");
        print_between(out, " `", text_of(remedy, "command"), "`.");
    }
}

void problem_print_line(FILE *out, const struct vs_json *problem)
{
    char progress[PROGRESS_BYTES];

    print_title(out, problem);
    fputc('.', out);
    print_between(out, " ", text_of(problem, "consequence"), "");
    print_between(out, " ", describe_progress(problem, progress), "");
    fputc(' ', out);
    problem_print_remedies(out, problem);
}
