/* cost: a row for each store, and their sums. */
#include "fs/mount/report/cost.h"
#include "meta/prices/prices.h"

struct cost_sums {
    struct price_use use;
    double until_now, month;
};

static struct vs_json *cost_row(const struct price_use *use, double until_now, double month)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_u64(j, "writes", use->writes);
    vs_json_set_u64(j, "reads", use->reads);
    vs_json_set_u64(j, "sent_bytes", use->out_bytes);
    vs_json_set_u64(j, "stored_bytes", use->stored_bytes);
    vs_json_set_double(j, "cost", until_now);
    vs_json_set_double(j, "cost_per_month", month);
    return j;
}

static struct price_use cost_use(struct vsfs *fs, unsigned i)
{
    struct store_health h;
    struct store_use u;

    store_set_health(&fs->stores, i, &h);
    store_set_use(&fs->stores, i, &u);
    return (struct price_use){
        .writes = u.puts, .reads = u.gets, .out_bytes = u.get_bytes, .stored_bytes = h.payload_bytes
    };
}

void cost_add(struct vsfs *fs, struct vs_json *report)
{
    double seconds = (double)(vs_now_ns(fs->clock) - fs->started_ns) / VS_NS_PER_S;
    struct cost_sums sum = { .month = 0 };
    struct vs_json *j, *stores, *row;
    struct prices p;

    if (prices_read(fs->meta, &p) < 0)
        return;
    stores = vs_json_array();
    for (unsigned i = 0; i < fs->stores.count; i++) {
        struct price_use use = cost_use(fs, i);
        double until_now = prices_of_requests(&p, &use), month = prices_of_month(&p, &use, seconds);

        if (store_set_is_removed(&fs->stores, i))
            continue;
        row = cost_row(&use, until_now, month);
        vs_json_set_text(row, "id", fs->stores.entries[i].name);
        vs_json_add(stores, row);
        sum.use.writes += use.writes;
        sum.use.reads += use.reads;
        sum.use.out_bytes += use.out_bytes;
        sum.use.stored_bytes += use.stored_bytes;
        sum.until_now += until_now;
        sum.month += month;
    }
    j = cost_row(&sum.use, sum.until_now, sum.month);
    vs_json_set_u64(j, "seconds", (uint64_t)seconds);
    vs_json_set(j, "prices", prices_json(&p));
    vs_json_set(j, "stores", stores);
    vs_json_set(report, "cost", j);
}
