/* verdict_alerts: the rules about a receiver of alerts and a web page that cannot be used. They are
 * faults, because the owner relies on both to learn of the next one. */
#include "meta/report/verdict_impl.h"

void verdict_rule_alert_settings(const struct verdict_facts *f, struct problem_list *p)
{
    if (f->alert_error == NULL)
        return;
    problem_begin(p, VERDICT_DEGRADED, "alert_settings", "A receiver of alerts cannot be used");
    problem_add_consequence(p,
                            "Your files are not affected, but you may not be notified of a fault");
    problem_add_consequence(p, "The reason: %s", f->alert_error);
    problem_add_remedy(p, "If the mistake is in a file, correct it, and run:");
    problem_add_command(p, "vstackfs restart %s", f->mountpoint);
    problem_add_remedy(p, "If it is in an option, correct that, and mount the library again.");
}

void verdict_rule_web_page(const struct verdict_facts *f, struct problem_list *p)
{
    if (f->page_error == NULL)
        return;
    problem_begin(p, VERDICT_DEGRADED, "web_page", "The web page cannot start");
    problem_add_consequence(p, "Your files are not affected");
    problem_add_consequence(p, "The reason: %s", f->page_error);
    problem_add_remedy(p, "Remove that cause, such as another program on its port. The page then "
                          "starts by itself, or at once with:");
    problem_add_command(p, "vstackfs restart %s", f->mountpoint);
    problem_add_remedy(p, "Or give --web another port, and mount the library again.");
}
