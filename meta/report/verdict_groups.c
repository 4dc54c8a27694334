/* verdict_groups: finds the nodes that have a condition, and names them in a problem. */
#include "meta/report/verdict_impl.h"
#include <stdio.h>
#include <string.h>

#define NAMES_MAX 5 /* further members are only counted */

void verdict_group_add(struct verdict_group *g, const char *name)
{
    size_t len = strlen(g->names);

    if (g->count++ == 0)
        g->first = name;
    if (g->count <= NAMES_MAX + 1)
        snprintf(g->names + len, sizeof(g->names) - len, "%s%.63s", len > 0 ? ", " : "",
                 g->count <= NAMES_MAX ? name : "...");
}

bool verdict_node_has(const struct vs_json *node, const char *condition)
{
    const char *state = text_of(node, "state");

    if (strcmp(state, "gone") == 0)
        return false;
    if (condition == NULL || strcmp(state, condition) == 0)
        return true;
    return strcmp(state, "down") != 0 && vs_json_get(node, condition) != NULL;
}

bool verdict_node_is_hidden(const struct vs_json *node)
{
    return verdict_node_has(node, "down") && text_of(node, "hidden_by")[0] != '\0';
}

static void add_node(struct verdict_group *g, const struct vs_json *node)
{
    const bool is_bucket = vs_json_get(node, "bucket") != NULL;

    g->are_all_buckets = is_bucket && (g->count == 0 || g->are_all_buckets);
    if (g->count == 0)
        g->node = node;
    verdict_group_add(g, text_of(node, "id"));
}

struct verdict_group verdict_nodes_with(const struct verdict_facts *f, const char *condition)
{
    struct verdict_group g = { .condition = condition };

    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n))
        if (verdict_node_has(n, condition))
            add_node(&g, n);
    return g;
}

struct verdict_group verdict_group_of_node(const struct vs_json *node)
{
    struct verdict_group g = { .count = 0 };

    add_node(&g, node);
    return g;
}

static void add_place(const struct verdict_facts *f, struct problem_list *p,
                      const struct vs_json *node)
{
    problem_add_place(p, "%s", text_of(node, f->mountpoint != NULL ? "path" : "address"));
    /* If all nodes are directories on one disk, its label would send the user to a working disk. */
    if (f->is_single_device && verdict_node_has(node, "down"))
        return;
    problem_add_place(p, "%s", text_of(node, "model"));
    if (text_of(node, "serial")[0] != '\0')
        problem_add_place(p, "serial %s", text_of(node, "serial"));
}

void verdict_name_nodes(const struct verdict_facts *f, struct problem_list *p,
                        const struct verdict_group *g)
{
    if (g->count == 1) {
        problem_add_node(p, g->first);
        add_place(f, p, g->node);
        return;
    }
    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n))
        if (verdict_node_has(n, g->condition))
            problem_add_node(p, text_of(n, "id"));
}

void verdict_begin_node_fault(const struct verdict_facts *f, struct problem_list *p,
                              const char *cause, const struct verdict_group *g, const char *state)
{
    problem_begin(p, VERDICT_DEGRADED, cause, "%s%s %s %s %s",
                  g->are_all_buckets ? "Bucket" : "Disk", plural(g->count), g->names,
                  is_are(g->count), state);
    verdict_name_nodes(f, p, g);
}
