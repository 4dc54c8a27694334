/* heal_report: what the repair has done, is doing, and will do. */
#include "common/base/cleanup.h"
#include "meta/client/sums_read.h"
#include "meta/repair/heal_impl.h"
#include <sys/param.h>

static bool is_surveying(const struct heal *h)
{
    return h->pass.phase == HEAL_SURVEY;
}

/* Once a survey has seen the nodes as they are, its numbers replace the forecast. */
static bool needs_forecast(const struct heal *h)
{
    bool has_gone = false;

    for (unsigned i = 0; i < h->now.count; i++)
        has_gone = has_gone || h->now.at[i].state == HEAL_STORE_GONE;
    return h->now.has_away || (has_gone && (h->is_changed || is_surveying(h)));
}

void heal_report_forecast(struct heal *h, int64_t now_ns)
{
    VS_AUTO_FREE struct chunk_sums *sums = NULL;

    if (needs_forecast(h) && now_ns < h->forecast_at_ns)
        return;
    h->forecast = (struct heal_forecast){ .planned = 0 };
    if (!needs_forecast(h))
        return;
    /* After an error nothing is promised. */
    if (meta_sums_read(h->config.meta, SUMS_WITH_SETS, &sums) == 0 && sums->is_complete)
        (void)heal_forecast_make(&h->now, sums, &h->forecast);
    h->forecast_at_ns =
        now_ns + MAX(h->config.look_ns / 2, CENSUS_REST * (vs_now_ns(h->config.clock) - now_ns));
}

/* Return the seconds until the first node that is down counts as lost; -1 if that is open. */
static int64_t seconds_to_start(const struct heal *h, int64_t now_ns)
{
    int64_t first_ns = h->now.has_away ? INT64_MAX : now_ns;

    for (unsigned i = 0; i < h->now.count; i++)
        if (h->now.at[i].state == HEAL_STORE_AWAY)
            first_ns = MIN(first_ns, h->now.at[i].gone_at_ns);
    return first_ns == INT64_MAX ? -1 : (MAX(first_ns - now_ns, 0) + VS_NS_PER_S - 1) / VS_NS_PER_S;
}

static bool is_auditing(const struct heal *h)
{
    return h->pass.is_auditing || h->files.mode == HEAL_FILES_AUDIT;
}

/* Under h->lock. */
static void recode_report(struct heal *h, struct repair_report *r, int64_t now_ns)
{
    const struct heal_forms *forms = &h->forms;
    struct heal_files *f = &h->files;

    r->recode_due = heal_files_due(f, HEAL_RECODE);
    r->recode_left_s =
        heal_estimate_seconds(&f->recode_estimate, r->recode_due, r->recoded, now_ns);
    r->recode_done = r->recode_due > 0 ? r->recoded - f->recode_estimate.began_done : 0;
    r->recode_stuck_files = 0;
    for (unsigned i = 0; i < f->stuck_count; i++) /* The metadata snapshot is no user's file. */
        r->recode_stuck_files += f->stuck[i].ino >= NS_INO_FIRST;
    r->is_recode_postponed = f->unfunded[HEAL_RECODE] > 0 && h->ctx.queue[HEAL_RECODE].count == 0 &&
                             !h->now.has_deletion_hold;
    if (forms->is_known && !forms->is_stale && forms->changed.len == 0 && !forms->has_new_rules &&
        !forms->has_lost_changes)
        f->settings_read_ns = forms->updated_ns;
}

void heal_report_update(struct heal *h)
{
    const uint64_t due = is_surveying(h) ? 0 : h->ctx.queue[HEAL_REPAIR].count + h->pass.left;
    const bool has_more = h->is_due || h->pass.phase != HEAL_IDLE ||
                          heal_files_is_looking(&h->files) ||
                          (is_auditing(h) && heal_is_in_slice(h));
    const int64_t now_ns = vs_now_ns(h->config.clock);
    struct repair_report *r = &h->report;
    uint64_t corrupt = 0;

    for (unsigned i = 0; i < h->now.count; i++)
        corrupt += h->now.at[i].corrupt_records;
    VS_LOCK_SCOPE(&h->lock);

    if (node_set_is_empty(&h->now.damaged))
        h->corrupt_taken = corrupt;
    r->is_known = true;
    r->fence = h->fence;
    r->has_deletion_hold = h->now.has_deletion_hold;
    r->hold_cause = h->now.hold_cause;
    r->is_looking = (h->is_changed && h->now.count > 0) || (due == 0 && has_more);
    r->is_auditing = is_auditing(h);
    r->tolerates = h->config.counts_tolerance ? h->count.result : (struct tolerance){ 0 };
    r->lost = h->count.lost;
    r->is_loss_in_trash = h->config.counts_tolerance && h->count.is_loss_in_trash;
    r->parity_min = h->count.parity_min;
    r->is_counting = h->config.counts_tolerance && !h->count.result.is_known;
    r->due = due;
    r->failed = h->failed.count;
    recode_report(h, r, now_ns);
    r->move_due = heal_files_due(&h->files, HEAL_BALANCE);
    r->gather_due = heal_files_due(&h->files, HEAL_GATHER);
    r->elsewhere = heal_files_elsewhere(&h->files);
    r->left_s = heal_estimate_seconds(&h->estimate, due, r->healed, now_ns);
    r->done = due > 0 ? r->healed - h->estimate.began_done : 0;
    r->planned = h->forecast.planned;
    r->planned_bytes = h->forecast.planned_bytes;
    r->start_s = seconds_to_start(h, now_ns);
    r->blocked = MAX(h->forecast.blocked, is_surveying(h) || h->is_changed ? 0 : h->pass.waiting);
    if (!is_surveying(h) && !h->is_changed && due == 0)
        r->waiting = r->blocked + r->planned;
}

/* The count takes a node that has not responded yet for down, and only the end of a step updates
 * it, which may wait for a node that hangs. Meanwhile it would report a false loss. */
static void withhold_outdated_count(struct repair_report *r, unsigned up, bool has_unheard)
{
    const bool have_nodes_returned = up > r->tolerates.of_nodes;

    if (!r->tolerates.is_known || (!has_unheard && !have_nodes_returned))
        return;
    r->tolerates = (struct tolerance){ .is_known = false };
    r->lost = 0;
    r->is_loss_in_trash = false;
    r->is_counting = true;
}

void heal_get_report(struct heal *h, struct repair_report *ret)
{
    uint64_t corrupt = 0;
    unsigned up = 0;
    bool has_unheard = false;

    for (unsigned i = 0; i < h->config.stores->count; i++) {
        struct store_health health;

        store_set_health(h->config.stores, i, &health);
        corrupt += health.corrupt_records;
        if (store_set_is_removed(h->config.stores, i))
            continue;
        up += store_health_is_readable(&health);
        has_unheard = has_unheard || health.state == STORE_UNHEARD;
    }
    VS_LOCK_SCOPE(&h->lock);
    *ret = h->report;
    withhold_outdated_count(ret, up, has_unheard);
    if (h->files.settings_read_ns > 0)
        ret->settings_age_ms =
            1 +
            (uint64_t)MAX(vs_now_ns(h->config.clock) - h->files.settings_read_ns, 0) / VS_NS_PER_MS;
    ret->is_looking = ret->is_looking || corrupt != h->corrupt_taken;
}
