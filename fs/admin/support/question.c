/* question: prompts, and reads one line. */
#include "fs/admin/support/question.h"
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static bool read_answer(char ret[QUESTION_ANSWER_BYTES])
{
    size_t start, end;

    if (fgets(ret, QUESTION_ANSWER_BYTES, stdin) == NULL) {
        fputc('\n', stderr);
        return false;
    }
    start = strspn(ret, " \t");
    end = strlen(ret);
    while (end > start && isspace((unsigned char)ret[end - 1]))
        end--;
    memmove(ret, ret + start, end - start);
    ret[end - start] = '\0';
    return true;
}

bool question_ask(const char *question, const char *usual, char ret[QUESTION_ANSWER_BYTES])
{
    fflush(stdout);
    do {
        if (usual != NULL)
            fprintf(stderr, "%s [%s]: ", question, usual);
        else
            fprintf(stderr, "%s: ", question);
        if (!read_answer(ret))
            return false;
    } while (ret[0] == '\0' && usual == NULL);
    if (ret[0] == '\0')
        snprintf(ret, QUESTION_ANSWER_BYTES, "%s", usual);
    return true;
}

bool question_confirm(const char *fmt, ...)
{
    char answer[QUESTION_ANSWER_BYTES];
    va_list args;

    fflush(stdout);
    va_start(args, fmt);
    vfprintf(stderr, fmt, args);
    va_end(args);
    fputs(" [y/N] ", stderr);
    return read_answer(answer) && (strcasecmp(answer, "y") == 0 || strcasecmp(answer, "yes") == 0);
}
