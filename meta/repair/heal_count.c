/* heal_count: asks for the count at intervals, and compares it with what the repair knows. */
#include "meta/repair/heal_count.h"
#include "meta/inventory/lost_in_trash.h"
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define REST_MAX_NS (2 * VS_NS_PER_S)
#define FRESH_NS    VS_NS_PER_S /* longest wait for the nodes to report what they hold */

/* The text is the number of lost chunks if only the trash needs them, and otherwise 0. */
char *heal_count_describe_lost(void *meta, const struct vs_id *ids, size_t count)
{
    const struct lost_in_trash q = { .meta = meta, .lost = ids, .lost_count = count };
    char *text;

    return asprintf(&text, "%zu", lost_in_trash_search(&q) ? count : 0) < 0 ? NULL : text;
}

static bool has_loss_only_in_trash(const struct census_report *report)
{
    const uint64_t lost = report->census.lost;

    if (report->lost_text == NULL || lost == 0 || report->census.gone != lost)
        return false;
    return strtoull(report->lost_text, NULL, 10) == lost;
}

void heal_count_forget(struct heal_count *c)
{
    c->is_loss_in_trash = false;
    c->result = (struct tolerance){ .is_known = false };
    c->rest_until_ns = 0;
}

static bool is_resting(const struct heal_count *c)
{
    return vs_now_ns(&vs_clock_system) < c->rest_until_ns;
}

/* A single copy is in a bucket, or has no node to spare anyway. */
static unsigned least_parity(const struct form_sums *forms)
{
    unsigned least = 0;

    for (const struct form_sum *sum = forms->of; sum < forms->of + forms->count; sum++) {
        const bool is_redundant = sum->chunks > 0 && sum->red.m > 0;

        if (is_redundant && (least == 0 || sum->red.m < least))
            least = sum->red.m;
    }
    return least;
}

/* Return a measure of the damage beyond `waiting` chunks; c->unplanned if there is no count. */
static uint64_t count(struct heal_count *c, enum census_mode mode, uint64_t waiting)
{
    const int64_t began_ns = vs_now_ns(&vs_clock_system);
    struct census_report report;
    const int r = census_keeper_get(c->keeper, mode, &report);
    const int64_t ended_ns = vs_now_ns(&vs_clock_system);
    const bool is_counted = r == 0 && report.result == CENSUS_COUNTED;

    c->is_loss_in_trash = is_counted && has_loss_only_in_trash(&report);
    census_report_close(&report);
    /* A slow count has waited rather than worked, so the rest has a limit. */
    c->rest_until_ns = ended_ns + MIN(CENSUS_REST * (ended_ns - began_ns), REST_MAX_NS);
    c->degraded = is_counted ? report.census.degraded : UINT64_MAX;
    if (r == 0) {
        c->result = is_counted ? report.census.tolerates : (struct tolerance){ 0 };
        c->lost = report.census.lost;
        c->parity_min = least_parity(&report.census.forms);
    }
    if (!is_counted && report.missing == 0)
        return c->unplanned;
    /* `missing` shows damage to chunks that are degraded anyway, because a node is down. */
    return report.missing + report.census.degraded - MIN(report.census.degraded, waiting);
}

void heal_count_update(struct heal_count *c)
{
    if (!is_resting(c))
        (void)count(c, CENSUS_NO_WAIT, 0);
}

bool heal_count_finds_damage(struct heal_count *c, uint64_t waiting, uint64_t repaired)
{
    c->degraded = UINT64_MAX;
    if (is_resting(c))
        return false;
    /* What the last pass has repaired must not hide as much new damage. */
    if (c->has_new_pass && repaired != c->repaired_before)
        c->unplanned = 0;
    c->has_new_pass = false;
    c->found = count(c, CENSUS_RECENT, waiting);
    if (c->found > c->unplanned) { /* A node's last report may be older than a repair. */
        store_set_refresh(c->stores, FRESH_NS);
        c->found = count(c, CENSUS_RECENT, waiting);
    }
    c->unplanned = MIN(c->unplanned, c->found);
    return c->found > c->unplanned;
}

void heal_count_accept(struct heal_count *c, uint64_t repaired)
{
    c->unplanned = c->found;
    c->repaired_before = repaired;
    c->has_new_pass = true;
}
