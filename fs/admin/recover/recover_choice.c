/* recover_choice: see the header. Pure. */
#include "fs/admin/recover/recover_choice.h"
#include "common/base/assert.h"
#include <errno.h>
#include <string.h>

static bool has_prefix(const struct vs_id *library, const char *prefix)
{
    char text[VS_ID_TEXT_BYTES];

    vs_id_to_text(library, text);
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool is_eligible(const struct recover_candidate *node, const struct recover_hints *hints)
{
    if (vs_id_is_zero(&node->library))
        return false;
    if (hints->prefix != NULL)
        return has_prefix(&node->library, hints->prefix);
    return !hints->is_own_empty || vs_id_cmp(&node->library, &hints->own) != 0;
}

/* Find the only library among the nodes up to this origin. */
static int only_library(const struct recover_candidate nodes[], size_t count,
                        const struct recover_hints *hints, enum recover_origin last,
                        struct vs_id *ret)
{
    const struct vs_id *found = NULL;

    for (size_t i = 0; i < count && nodes[i].origin <= last; i++) {
        if (!is_eligible(&nodes[i], hints))
            continue;
        if (found != NULL && vs_id_cmp(found, &nodes[i].library) != 0)
            return -ENOTUNIQ;
        found = &nodes[i].library;
    }
    if (found == NULL)
        return -ENOENT;
    *ret = *found;
    return 0;
}

int recover_choose_library(const struct recover_candidate nodes[], size_t count,
                           const struct recover_hints *hints, struct vs_id *ret)
{
    const bool has_own = !vs_id_is_zero(&hints->own);
    int r;

    if (hints->prefix != NULL)
        return only_library(nodes, count, hints, RECOVER_ELSEWHERE, ret);
    r = only_library(nodes, count, hints, RECOVER_GIVEN, ret);
    if (!has_own || hints->is_own_empty) {
        if (r == -ENOENT)
            r = only_library(nodes, count, hints, RECOVER_IN_DATA, ret);
        if (r == -ENOENT)
            r = only_library(nodes, count, hints, RECOVER_ELSEWHERE, ret);
    }
    if (r != -ENOENT || !has_own)
        return r;
    *ret = hints->own;
    return 0;
}

int recover_choose_copies(struct recover_candidate nodes[], size_t count,
                          const struct vs_id *library, size_t ret_clones[2])
{
    int used = 0;

    VS_ASSERT(!vs_id_is_zero(library));
    for (size_t i = 0; i < count; i++) {
        nodes[i].is_used = vs_id_cmp(&nodes[i].library, library) == 0;
        for (size_t k = 0; nodes[i].is_used && k < i; k++) {
            if (!nodes[k].is_used || vs_id_cmp(&nodes[k].uuid, &nodes[i].uuid) != 0)
                continue;
            VS_ASSERT(nodes[k].origin <= nodes[i].origin);
            if (nodes[k].origin == nodes[i].origin) {
                ret_clones[0] = k;
                ret_clones[1] = i;
                return -ENOTUNIQ;
            }
            nodes[i].is_used = false;
        }
        used += nodes[i].is_used;
    }
    return used;
}

unsigned recover_choose_history(const struct history_id histories[], unsigned count)
{
    unsigned chosen = 0, most = 0;

    VS_ASSERT(count > 0);
    for (unsigned i = 0; i < count; i++) {
        unsigned matches = 0;

        for (unsigned k = 0; k < count; k++)
            matches += history_id_matches(&histories[i], &histories[k]);
        if (matches > most) {
            most = matches;
            chosen = i;
        }
    }
    return chosen;
}

enum recover_state recover_combine_states(const enum recover_state states[], unsigned count)
{
    unsigned in_state[RECOVER_CURRENT + 1] = { 0 };

    VS_ASSERT(count > 0);
    for (unsigned i = 0; i < count; i++)
        in_state[states[i]]++;
    if (in_state[RECOVER_CURRENT] + in_state[RECOVER_OLD] > count / 2) {
        /* A replica that is only behind catches up with a current one. */
        return in_state[RECOVER_CURRENT] > 0 ? RECOVER_CURRENT : RECOVER_OLD;
    }
    if (in_state[RECOVER_EMPTY] > 0)
        return RECOVER_EMPTY;
    if (in_state[RECOVER_FOREIGN] > 0)
        return RECOVER_FOREIGN;
    return in_state[RECOVER_DAMAGED] > 0 ? RECOVER_DAMAGED : RECOVER_MISSING;
}

int recover_choose_action(const struct recover_findings *found, bool should_keep)
{
    if (found->state != RECOVER_CURRENT && !should_keep)
        return RECOVER_SALVAGE;
    if (found->state != RECOVER_CURRENT)
        return found->state == RECOVER_OLD ? RECOVER_KEEP : -ENODATA;
    if (found->has_lost_replica) /* This comes first, because a merge starts the replicas. */
        return RECOVER_REPLACE;
    return found->is_behind && !should_keep ? RECOVER_MERGE : RECOVER_NOTHING;
}
