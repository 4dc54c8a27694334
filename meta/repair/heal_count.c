/* heal_count: asks for the count of all chunks at intervals. */
#include "meta/repair/heal_count.h"
#include <sys/param.h>

#define REST_MAX_NS (2 * VS_NS_PER_S)

void heal_count_init(struct heal_count *c, struct meta_client *meta, struct store_set *stores)
{
    *c = (struct heal_count){ .config = { .meta = meta, .stores = stores, .is_leader = true } };
}

void heal_count_close(struct heal_count *c)
{
    census_keeper_free(c->keeper);
    c->keeper = NULL;
}

void heal_count_forget(struct heal_count *c)
{
    c->result = (struct tolerance){ .is_known = false };
    c->rest_until_ns = 0;
}

void heal_count_step(struct heal_count *c)
{
    const int64_t began_ns = vs_now_ns(&vs_clock_system);
    struct census_report report;
    int64_t ended_ns;

    if (began_ns < c->rest_until_ns ||
        (c->keeper == NULL && census_keeper_new(&c->keeper, &c->config) < 0))
        return;
    if (census_keeper_get(c->keeper, true, &report) == 0)
        c->result = report.is_counted ? report.census.tolerates : (struct tolerance){ 0 };
    census_report_close(&report);
    ended_ns = vs_now_ns(&vs_clock_system);
    /* A slow count has waited rather than worked, so the rest has a limit. */
    c->rest_until_ns = ended_ns + MIN(CENSUS_REST * (ended_ns - began_ns), REST_MAX_NS);
}
