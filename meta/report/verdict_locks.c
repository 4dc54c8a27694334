/* verdict_locks: the rule about a file lock that another mount has got while its holder here still
 * runs. Only the mount of that holder reports it. */
#include "meta/report/verdict_impl.h"
#include <stdio.h>

void verdict_rule_lock_lost(const struct verdict_facts *f, struct problem_list *p)
{
    char pid[sizeof("-2147483648")];

    if (f->lost_lock_pid == 0)
        return;
    problem_begin(p, VERDICT_DEGRADED, "lock_lost", "A program has lost a file lock");
    problem_add_consequence(p, "Another mount got the lock while this one did not respond");
    problem_add_consequence(p, "Nothing can be changed through this mount, so that the program "
                               "cannot overwrite newer data");
    problem_add_remedy(p, "End that program. The log of this mount names the file.");
    if (f->lost_lock_pid < 0)
        return;
    /* Not `kill`: the process may have passed the lock on, and its id may be in use again. */
    problem_add_remedy(p, "To see the process that took the lock, if it still runs:");
    snprintf(pid, sizeof(pid), "%d", (int)f->lost_lock_pid);
    problem_add_command(p, "ps -fp %s", pid);
}
