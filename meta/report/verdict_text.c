/* verdict_text: builds the advice of a verdict. */
#include "meta/report/verdict_impl.h"
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define NAMES_MAX  5 /* further members are only counted */
#define PATH_BYTES 400

void advise(struct verdict *v, const char *fmt, ...)
{
    size_t len = strlen(v->advice);
    va_list args;

    va_start(args, fmt);
    vsnprintf(v->advice + len, sizeof(v->advice) - len, fmt, args);
    va_end(args);
}

void advise_path(struct verdict *v, const char *path, size_t len)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                "/._-+:,@%=";
    const char *quote = strspn(path, plain) < len ? "'" : "";

    advise(v, "%s", quote);
    for (size_t i = 0; i < len && i < PATH_BYTES; i++)
        advise(v, path[i] == '\'' ? "'\\''" : "%c", path[i]);
    advise(v, "%s", quote);
}

void advise_up_command(struct verdict *v, const struct verdict_facts *f)
{
    const char *slash = strrchr(f->cluster_file, '/');

    advise(v, "`vstackfs up --dir ");
    if (slash == NULL)
        advise(v, ".");
    else
        advise_path(v, f->cluster_file,
                    slash > f->cluster_file ? (size_t)(slash - f->cluster_file) : 1);
}

void advise_node_command(struct verdict *v, const struct verdict_facts *f, const char *verb,
                         const char *id, const char *rest)
{
    advise(v, "`vstackfs node %s %s%s", verb, id, rest);
    if (f->cluster_file != NULL && (f->mountpoint == NULL || f->replica_count > 0)) {
        advise(v, " --cluster ");
        advise_path(v, f->cluster_file, strlen(f->cluster_file));
    }
    advise(v, "`");
}

void verdict_decide(struct verdict *v, enum verdict_state state, const char *cause)
{
    v->state = state;
    v->cause = cause;
}

void verdict_group_add(struct verdict_group *g, const char *name)
{
    size_t len = strlen(g->names);

    if (g->count++ == 0)
        g->first = name;
    if (g->count <= NAMES_MAX + 1)
        snprintf(g->names + len, sizeof(g->names) - len, "%s%.63s", len > 0 ? ", " : "",
                 g->count <= NAMES_MAX ? name : "...");
}
