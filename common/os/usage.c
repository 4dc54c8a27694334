/* usage: see the header. */
#include "common/os/usage.h"
#include "common/base/version.h"
#include <stdio.h>
#include <string.h>

#define COLUMNS     80
#define TERM_COLUMN 26 /* where the text beside an option begins */

/* Print `text` up to its first newline, wrapped, from `column` on. Returns the next line. */
static const char *print_wrapped(const char *text, int column, int indent)
{
    for (bool is_first = true; *text != '\0' && *text != '\n'; is_first = false) {
        int len = (int)strcspn(text, " \n");

        if (!is_first && column + 1 + len > COLUMNS)
            column = printf("\n%*s", indent, "") - 1;
        else if (!is_first)
            column += printf(" ");
        column += printf("%.*s", len, text);
        text += len + strspn(text + len, " ");
    }
    putchar('\n');
    return text + (*text == '\n');
}

static const char *print_entry(const char *term, int len, const char *text, int indent)
{
    if (len + 4 > indent)
        printf("  %.*s\n%*s", len, term, indent, "");
    else
        printf("  %-*.*s", indent - 2, len, term);
    return print_wrapped(text, indent, indent);
}

static void print_lists(const char *text, int indent)
{
    while (text != NULL && *text != '\0') {
        int len = (int)strcspn(text, "\t\n");

        if (text[len] != '\t')
            putchar('\n');
        text = text[len] == '\t' ? print_entry(text, len, text + len + 1, len == 1 ? 5 : indent)
                                 : print_wrapped(text, 0, 0);
    }
}

void vs_usage_print(const struct conf_command *c)
{
    char text[1024];
    int len = 0;

    for (const struct conf_option *o = c->options; o->syntax != NULL; o++)
        if (o->required)
            len += snprintf(text + len, sizeof(text) - (size_t)len, "%s ", o->syntax);
    snprintf(text + len, sizeof(text) - (size_t)len, "%s%s",
             c->options->syntax != NULL ? "[OPTION]... " : "", c->operands);
    printf("%s - %s\n\n", c->name, c->summary);
    len = printf("Usage: %s%s", c->name, text[0] != '\0' ? " " : "");
    print_wrapped(text, len, len);
    print_lists(c->description, 0);
    print_lists(c->commands, 15);
    puts("\nOptions:");
    for (const struct conf_option *o = c->options; o->syntax != NULL; o++) {
        snprintf(text, sizeof(text), o->preset != NULL ? "%s Default: %s." : "%s", o->help,
                 o->preset);
        print_entry(o->syntax, (int)strlen(o->syntax), text, TERM_COLUMN);
    }
    print_entry("--help", 6, "Print this help.", TERM_COLUMN);
    if (strchr(c->name, ' ') == NULL)
        print_entry("--version", 9, "Print the version.", TERM_COLUMN);
    puts("\nExamples:");
    for (const char *line = c->examples; *line != '\0'; line += len + (line[len] == '\n')) {
        len = (int)strcspn(line, "\n");
        printf("  %.*s\n", len, line);
    }
    if (c->notes == NULL || strstr(c->notes, "Exit status:") == NULL)
        print_lists("Exit status:\n0\tSuccess.\n1\tFailure; the reason is on standard error.", 0);
    print_lists(c->notes, TERM_COLUMN);
}

bool vs_usage_answer(const struct conf_command *c, int argc, char **argv)
{
    for (int i = 0; i < argc; i++) {
        if (strcmp(argv[i], "--version") == 0)
            printf("%.*s %s\n", (int)strcspn(c->name, " "), c->name, vs_version());
        else if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
            vs_usage_print(c);
        else
            continue;
        return true;
    }
    return false;
}
