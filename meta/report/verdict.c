/* verdict: runs the rules, the most urgent first, and sums up the problems that they list. */
#include "common/base/cleanup.h"
#include "common/cluster/file.h"
#include "meta/report/problem_text.h"
#include "meta/report/verdict_impl.h"
#include <ctype.h>
#include <string.h>

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

static void list_problems(const struct verdict_facts *f, struct problem_list *p)
{
    /* While the library is down, most other facts are missing or outdated. */
    static verdict_rule_fn *const outages[] = {
        verdict_rule_mount_silent,
        verdict_rule_other_format,
        verdict_rule_metadata_down,
        verdict_rule_metadata_old,
    };
    static verdict_rule_fn *const faults[] = {
        verdict_rule_lost,
        verdict_rule_metadata_disk,
        verdict_rule_metadata_full,
        verdict_rule_change_error,
        verdict_rule_node_hung,
        verdict_rule_node_down,
        verdict_rule_node_error,
        verdict_rule_node_read_only,
        verdict_rule_replica_down,
        verdict_rule_replica_apart,
        verdict_rule_node_silent,
        verdict_rule_disk_failing,
        verdict_rule_space_not_freed,
        verdict_rule_node_full,
        verdict_rule_too_few_nodes,
        verdict_rule_redundancy,
        verdict_rule_not_counted,
        verdict_rule_machines,
        verdict_rule_shared_disk,
        verdict_rule_metadata_unconfirmed,
        verdict_rule_log_stalled,
        verdict_rule_lock_lost,
    };
    /* These cannot wait for the end of an outage. */
    static verdict_rule_fn *const others[] = {
        verdict_rule_trash_hold,    verdict_rule_clock_behind,  verdict_rule_certificates,
        verdict_rule_mirrors,       verdict_rule_scrub_overdue, verdict_rule_alert_settings,
        verdict_rule_web_page,      verdict_rule_move,          verdict_rule_deletion_hold,
        verdict_rule_other_history, verdict_rule_low_space,     verdict_rule_held_space,
        verdict_rule_trash_damaged, verdict_rule_full_folders,
    };

    for (size_t i = 0; i < COUNT_OF(outages) && p->state != VERDICT_DOWN; i++)
        outages[i](f, p);
    for (size_t i = 0; i < COUNT_OF(faults) && p->state != VERDICT_DOWN; i++)
        faults[i](f, p);
    for (size_t i = 0; i < COUNT_OF(others); i++)
        others[i](f, p);
}

static void write_summary(const struct verdict_facts *f, const struct problem_list *p,
                          char ret[VERDICT_SUMMARY_BYTES])
{
    const char *title = text_of(vs_json_first(p->problems), "title");
    const unsigned others = p->fault_count - 1;

    if (p->fault_count == 0)
        verdict_write_remark(f, ret);
    else if (others == 0)
        snprintf(ret, VERDICT_SUMMARY_BYTES, "%s", title);
    else if (p->state != VERDICT_DEGRADED)
        snprintf(ret, VERDICT_SUMMARY_BYTES, "%s; %u other problem%s", title, others,
                 plural(others));
    else
        snprintf(ret, VERDICT_SUMMARY_BYTES, "%u problems%s", p->fault_count,
                 f->count == VERDICT_COUNT_DONE ? "; all files can be read" : "");
    ret[0] = (char)tolower((unsigned char)ret[0]);
}

/* Append all of `text`, or nothing: a command that was cut could have another meaning. */
static bool append_whole(char to[VERDICT_ADVICE_BYTES], const char *separator, const char *text)
{
    const size_t len = strlen(to);

    if (len + strlen(separator) + strlen(text) >= VERDICT_ADVICE_BYTES)
        return false;
    snprintf(to + len, VERDICT_ADVICE_BYTES - len, "%s%s", len > 0 ? separator : "", text);
    return true;
}

/* A problem that is too long is represented by its title. */
static void append_problem(char to[VERDICT_ADVICE_BYTES], const struct vs_json *problem,
                           bool as_block)
{
    static const struct problem_layout layout = { .width = 0, .names_files = false };
    const char *separator = as_block ? "\n" : " ";
    VS_AUTO_FREE char *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);

    if (out != NULL && as_block)
        problem_print_block(out, problem, &layout);
    else if (out != NULL)
        problem_print_line(out, problem);
    if (out == NULL || fclose(out) != 0 || !append_whole(to, separator, text))
        (void)append_whole(to, separator, text_of(problem, "title"));
}

void verdict_make(const struct verdict_facts *f, struct vs_json *report, struct verdict *ret)
{
    const bool is_counting = f->count == VERDICT_COUNT_RUNNING || verdict_awaits_machine_count(f);
    struct problem_list p;

    problem_list_init(&p);
    list_problems(f, &p);
    *ret = (struct verdict){ .state = p.state, .cause = p.cause };
    if (p.state == VERDICT_OK && is_counting)
        ret->cause = "not_counted";
    memcpy(ret->causes, p.causes, sizeof(ret->causes));
    write_summary(f, &p, ret->summary);
    if (p.state == VERDICT_OK)
        snprintf(ret->advice, sizeof(ret->advice), "%s%s", ret->summary,
                 vs_json_count(p.problems) > 0 ? "." : "");
    for (const struct vs_json *j = vs_json_first(p.problems); j != NULL; j = vs_json_next(j)) {
        append_problem(ret->advice, j, false);
        append_problem(ret->blocks, j, true);
    }
    vs_json_set_text(report, "state", verdict_state_text(ret->state));
    vs_json_set_text(report, "cause", ret->cause);
    vs_json_set_text(report, "summary", ret->summary);
    vs_json_set_text(report, "advice", ret->advice);
    vs_json_set(report, "problems", p.problems);
}

bool verdict_is_local_cluster(const struct cluster_json *file)
{
    for (unsigned i = 0; i < file->nodes_count; i++)
        if (file->nodes[i].pid != 0)
            return true;
    return false;
}

const char *verdict_state_text(enum verdict_state state)
{
    static const char *const text[] = { "ok", "degraded", "lost", "down" };

    return text[state];
}
