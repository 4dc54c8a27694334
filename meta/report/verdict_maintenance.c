/* The verdict during an announced maintenance. The state stays what the facts say, because the
 * redundancy is really reduced. It replaces the problems of what is down. */
#include "meta/report/verdict_impl.h"
#include <stdlib.h>
#include <string.h>

/* Say whether everything that is away belongs to the machine. */
static bool explains_all(const struct verdict_facts *f, const struct maintenance *m)
{
    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n)) {
        const char *id = vs_json_get_text(n, "id"), *state = vs_json_get_text(n, "state");

        if (id != NULL && state != NULL && strcmp(state, "down") == 0 && !maintenance_covers(m, id))
            return false;
    }
    for (unsigned i = 0; i < f->replica_count; i++)
        if (!f->replicas[i].reachable && strtoul(f->replicas[i].id, NULL, 10) != m->replica)
            return false;
    return true;
}

bool verdict_report_maintenance(const struct verdict_facts *f, struct problem_list *p)
{
    const struct maintenance *m = metas_ask_maintenance(f->replicas, f->replica_count);
    const uint64_t minutes = m != NULL ? maintenance_minutes_left(m, f->now_s) : 0;
    const bool will_be_rebuilt = f->repair.planned > 0 && f->repair.blocked == 0;
    const struct verdict_group down = verdict_nodes_with(f, "down");

    if (minutes == 0 || !explains_all(f, m))
        return false;
    if (problem_list_has(p, "maintenance"))
        return true;
    problem_begin(p, VERDICT_DEGRADED, "maintenance", "Machine %s is down for maintenance",
                  m->name);
    verdict_name_nodes(f, p, &down);
    problem_add_consequence(p, "%s within %llu minute%s",
                            will_be_rebuilt ? "Its data is rebuilt unless it is back"
                                            : "It is expected back",
                            (unsigned long long)minutes, plural(minutes));
    problem_add_remedy(p, "Leave the other machines running until it is back.");
    return true;
}
