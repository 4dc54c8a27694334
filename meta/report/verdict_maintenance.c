/* The verdict during an announced maintenance. The state stays what the facts say, because the
 * redundancy is really reduced. Only cause and advice change. */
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

void verdict_add_maintenance(const struct verdict_facts *f, struct verdict *v)
{
    const struct maintenance *m = metas_ask_maintenance(f->replicas, f->replica_count);
    uint64_t minutes = m != NULL ? maintenance_minutes_left(m, f->now_s) : 0;

    if (minutes == 0)
        return;
    if ((strcmp(v->cause, "node_down") == 0 || strcmp(v->cause, "replica_down") == 0) &&
        explains_all(f, m)) {
        *v = (struct verdict){ .state = VERDICT_DEGRADED, .cause = "maintenance" };
        advise(v, "%s is down for maintenance: %s within %llu minute%s", m->name,
               f->repair.planned > 0 && f->repair.blocked == 0
                   ? "its data is rebuilt unless it is back"
                   : "it is expected back",
               (unsigned long long)minutes, plural(minutes));
    } else {
        advise(v, "; %s is in maintenance for at most %llu more minute%s", m->name,
               (unsigned long long)minutes, plural(minutes));
    }
}
