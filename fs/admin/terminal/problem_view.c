/* problem_view: see the header. */
#include "fs/admin/terminal/problem_view.h"
#include "common/base/cleanup.h"
#include "fs/admin/terminal/past.h"
#include "fs/admin/terminal/terminal.h"
#include "meta/report/problem_text.h"
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WRAP_COLUMNS_MAX 80

void problem_view_titles(struct lines *l, const struct vs_json *report, unsigned count_max)
{
    const struct vs_json *problem = vs_json_first(vs_json_get(report, "problems"));

    for (unsigned n = 0; problem != NULL && n < count_max; problem = vs_json_next(problem), n++)
        lines_add(l, "! %s", past_text(problem, "title"));
}

static void print_escaped(const char *text, size_t len)
{
    char shown[LINES_CHAR_BYTES];
    unsigned columns;

    for (const char *end = text + len; text < end;) {
        text += lines_char(text, shown, &columns);
        fputs(shown, stdout);
    }
}

static void print_in_colour(const char *text, const char *state)
{
    const char *no_color = getenv("NO_COLOR");
    const bool has_colour = isatty(STDOUT_FILENO) == 1 && (no_color == NULL || *no_color == '\0');
    const char *colour = "\033[1;31m";

    if (strcmp(state, "ok") == 0)
        colour = "\033[1;32m";
    else if (strcmp(state, "degraded") == 0)
        colour = "\033[1;33m";
    if (has_colour)
        fputs(colour, stdout);
    print_escaped(text, strlen(text));
    if (has_colour)
        fputs("\033[0m", stdout);
}

void problem_view_print_headline(const struct vs_json *report)
{
    const bool is_mount = vs_json_get(report, "mountpoint") != NULL;
    const char *subject = past_text(report, is_mount ? "mountpoint" : "cluster");
    const char *summary = past_text(report, "summary");

    print_escaped(subject, strlen(subject));
    fputs(": ", stdout);
    print_in_colour(past_text(report, "state"), past_text(report, "state"));
    fputs(": ", stdout);
    print_escaped(summary, strlen(summary));
    putchar('\n');
}

static void print_block(const struct vs_json *problem, const struct problem_layout *layout)
{
    const char *state = past_text(problem, "state");
    VS_AUTO_FREE char *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);

    if (out == NULL)
        return;
    problem_print_block(out, problem, layout);
    if (fclose(out) != 0)
        return;
    putchar('\n');
    print_in_colour("!", strcmp(state, "ok") == 0 ? "degraded" : state);
    for (const char *line = text + strlen("!"); *line != '\0'; line += len + 1) {
        len = strcspn(line, "\n");
        print_escaped(line, len);
        putchar('\n');
    }
}

void problem_view_print_blocks(const struct vs_json *report)
{
    const struct vs_json *problem = vs_json_first(vs_json_get(report, "problems"));
    struct problem_layout layout = { .width = 0, .names_files = true };
    unsigned rows;

    if (isatty(STDOUT_FILENO) == 1)
        terminal_size(&layout.width, &rows);
    if (layout.width > WRAP_COLUMNS_MAX)
        layout.width = WRAP_COLUMNS_MAX;
    for (; problem != NULL; problem = vs_json_next(problem))
        print_block(problem, &layout);
}
