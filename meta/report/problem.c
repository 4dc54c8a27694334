/* problem: the list is kept as JSON, so that no path or command has a limit that could cut it. */
#include "meta/report/problem.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/shell_word.h"
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Return NULL if there is no memory. */
static char *format_text(const char *fmt, va_list args)
{
    char *text = NULL;

    if (vasprintf(&text, fmt, args) < 0)
        return NULL;
    return text;
}

/* Append to a text member; `separator` is used only if it exists already. */
static void append_member(struct vs_json *object, const char *key, const char *separator,
                          const char *text, const char *end)
{
    const char *old = vs_json_get_text(object, key);
    VS_AUTO_FREE char *joined = NULL;

    if (text == NULL)
        return;
    if (old == NULL)
        old = separator = "";
    if (asprintf(&joined, "%s%s%s%s", old, separator, text, end) < 0)
        joined = NULL;
    else
        vs_json_set_text(object, key, joined);
}

/* Return the new member, or NULL if there is no memory. */
static struct vs_json *add_array(struct vs_json *object, const char *key)
{
    struct vs_json *array = vs_json_array();

    vs_json_set(object, key, array);
    return vs_json_get(object, key) != NULL ? array : NULL;
}

static struct vs_json *add_object(struct vs_json *array)
{
    const size_t count = vs_json_count(array);
    struct vs_json *object = vs_json_object();

    vs_json_add(array, object);
    return vs_json_count(array) > count ? object : NULL;
}

void problem_list_init(struct problem_list *p)
{
    *p = (struct problem_list){ .state = VERDICT_OK, .cause = "none", .problems = vs_json_array() };
}

bool problem_list_has(const struct problem_list *p, const char *cause)
{
    const size_t len = strlen(cause);

    for (const char *word = p->causes; *word != '\0'; word += strcspn(word, " ") + 1)
        if (strncmp(word, cause, len) == 0 && word[len] == ' ')
            return true;
    return false;
}

static void count_fault(struct problem_list *p, enum verdict_state state, const char *cause)
{
    const size_t len = strlen(p->causes);

    if (p->fault_count++ == 0) {
        p->state = state;
        p->cause = cause;
    }
    VS_ASSERT(state <= p->state); /* The most urgent fault comes first. */
    if (len + strlen(cause) + 1 < sizeof(p->causes))
        snprintf(p->causes + len, sizeof(p->causes) - len, "%s ", cause);
}

void problem_begin(struct problem_list *p, enum verdict_state state, const char *cause,
                   const char *title, ...)
{
    VS_AUTO_FREE char *text = NULL;
    va_list args;

    va_start(args, title);
    text = format_text(title, args);
    va_end(args);
    p->is_last_a_fault = state != VERDICT_OK;
    if (p->is_last_a_fault)
        count_fault(p, state, cause);
    p->last = add_object(p->problems);
    vs_json_set_text(p->last, "cause", cause);
    vs_json_set_text(p->last, "state", verdict_state_text(state));
    append_member(p->last, "title", "", text, "");
    p->nodes = add_array(p->last, "nodes");
    p->remedies = add_array(p->last, "remedies");
    p->remedy = NULL;
}

void problem_add_place(struct problem_list *p, const char *fmt, ...)
{
    VS_AUTO_FREE char *text = NULL;
    va_list args;

    va_start(args, fmt);
    text = format_text(fmt, args);
    va_end(args);
    if (text != NULL && text[0] != '\0')
        append_member(p->last, "place", ", ", text, "");
}

void problem_add_consequence(struct problem_list *p, const char *fmt, ...)
{
    VS_AUTO_FREE char *text = NULL;
    va_list args;

    va_start(args, fmt);
    text = format_text(fmt, args);
    va_end(args);
    if (text == NULL || text[0] == '\0')
        return;
    text[0] = (char)toupper((unsigned char)text[0]);
    append_member(p->last, "consequence", " ", text, text[strlen(text) - 1] == '.' ? "" : ".");
}

void problem_add_node(struct problem_list *p, const char *id)
{
    p->has_disk_fault = p->has_disk_fault || p->is_last_a_fault;
    vs_json_add_text(p->nodes, id);
}

void problem_set_files(struct problem_list *p, const struct vs_json *paths, uint64_t count)
{
    struct vs_json *files = add_array(p->last, "files");

    for (const struct vs_json *path = vs_json_first(paths); path != NULL; path = vs_json_next(path))
        if (vs_json_text(path) != NULL)
            vs_json_add_text(files, vs_json_text(path));
    vs_json_set_u64(p->last, "files_count", count);
}

void problem_set_progress(struct problem_list *p, unsigned percent, uint64_t left_s)
{
    VS_ASSERT(percent <= 100);
    vs_json_set_u64(p->last, "rebuilt_percent", percent);
    if (left_s > 0)
        vs_json_set_u64(p->last, "seconds_left", left_s);
}

void problem_add_remedy(struct problem_list *p, const char *fmt, ...)
{
    VS_AUTO_FREE char *text = NULL;
    va_list args;

    va_start(args, fmt);
    text = format_text(fmt, args);
    va_end(args);
    p->remedy = add_object(p->remedies);
    append_member(p->remedy, "text", "", text, "");
}

static void print_word(FILE *out, const char *text)
{
    const size_t cap = SHELL_WORD_BYTES(strlen(text));
    VS_AUTO_FREE char *word = malloc(cap);

    /* Without an operand, some commands would apply to the whole library. */
    fputs(word != NULL ? shell_word(text, word, cap) : "''", out);
}

void problem_add_command(struct problem_list *p, const char *fmt, ...)
{
    VS_AUTO_FREE char *command = NULL;
    size_t len;
    FILE *out = open_memstream(&command, &len);
    va_list args;

    if (out == NULL)
        return;
    va_start(args, fmt);
    for (; *fmt != '\0'; fmt++) {
        if (*fmt != '%') {
            fputc(*fmt, out);
            continue;
        }
        fmt++;
        VS_ASSERT(*fmt == 's');
        print_word(out, va_arg(args, const char *));
    }
    va_end(args);
    if (fclose(out) == 0)
        append_member(p->remedy, "command", "", command, "");
}

void problem_set_action(struct problem_list *p, const char *action, const char *node)
{
    vs_json_set_text(p->remedy, "action", action);
    if (node != NULL)
        vs_json_set_text(p->remedy, "node", node);
}
