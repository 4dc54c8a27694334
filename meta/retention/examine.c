/* examine: see the header. */
#include "meta/retention/examine.h"

#include "common/base/file_kind.h"

#define RING_REPLACEMENTS_MIN 3
#define RETRY_S               600

static bool is_media(const struct retention_file *f)
{
    const enum file_kind kind = file_kind_of(f->name, f->name_len);

    if (f->format == RETENTION_FORMAT_VIDEO || f->format == RETENTION_FORMAT_PHOTO)
        return true;
    return kind == FILE_KIND_VIDEO || file_is_picture(f->name, f->name_len);
}

static bool is_older(const struct retention_record *r, int64_t age_s)
{
    return r->file.written_s < r->left_s - age_s || r->file.mtime_s < r->left_s - age_s;
}

static bool is_disposable(enum retention_policy policy)
{
    return policy == RETENTION_POLICY_NO_HOLD || policy == RETENTION_POLICY_CACHE;
}

/* The reasons that need no facts. */
static enum retention_reason evident_reason(const struct retention_record *r)
{
    if (r->file.size == 0 || r->is_housekeeping)
        return RETENTION_REASON_TRIVIAL;
    if (is_disposable(r->policy))
        return RETENTION_REASON_POLICY;
    if (!is_older(r, RETENTION_SETTLE_S) && !is_media(&r->file))
        return RETENTION_REASON_DRAFT;
    return RETENTION_REASON_NONE;
}

int64_t retention_examine_time(const struct retention_record *r)
{
    if (evident_reason(r) != RETENTION_REASON_NONE)
        return r->left_s;
    return r->left_s + RETENTION_SETTLE_S;
}

static bool is_twin_settled(const struct retention_twin *twin, int64_t now_s)
{
    return twin->file.written_s <= now_s - RETENTION_SETTLE_S;
}

/* Two files must not each be routine because of the other: the twin's loss must be a last copy. */
static bool is_twin_safe(const struct retention_twin *twin, int64_t now_s)
{
    if (twin == NULL || is_disposable(twin->policy))
        return false;
    if (twin->policy == RETENTION_POLICY_HOLD)
        return true;
    if (twin->is_housekeeping || !is_twin_settled(twin, now_s))
        return false;
    return !twin->is_in_recorder || !retention_is_written_here(&twin->file);
}

/* A successor that is less than an hour old could still leave as a draft, or be completed. */
static bool awaits_facts(const struct retention_record *r, const struct retention_facts *facts,
                         const struct retention_successor *next, int64_t now_s)
{
    if (now_s >= r->left_s + RETENTION_WAIT_S_MAX)
        return false;
    if (facts->twin != NULL && !is_twin_settled(facts->twin, now_s))
        return true;
    if (next->succession == RETENTION_SUCCESSOR_PENDING)
        return true;
    if (next->candidate == NULL || r->replacements >= RING_REPLACEMENTS_MIN)
        return false;
    return next->candidate->arrived_s > now_s - RETENTION_SETTLE_S;
}

static enum retention_hold damage_of(enum retention_succession succession)
{
    switch (succession) {
    case RETENTION_SUCCESSOR_UNREADABLE:
        return RETENTION_HOLD_UNREADABLE;
    case RETENTION_SUCCESSOR_NO_VIDEO:
        return RETENTION_HOLD_NO_VIDEO;
    case RETENTION_SUCCESSOR_SHORTER:
        return RETENTION_HOLD_SHORTER;
    default:
        return RETENTION_HOLD_NONE;
    }
}

static void examine_replacement(struct retention_verdict *v, const struct retention_record *r,
                                const struct retention_successor *next)
{
    const enum retention_hold damage = damage_of(next->succession);
    const bool is_shorter = damage == RETENTION_HOLD_SHORTER;
    const enum retention_format format = next->candidate->file.format;
    const bool is_readable =
        format != RETENTION_FORMAT_PENDING && format != RETENTION_FORMAT_OPAQUE;
    const bool is_intact = is_readable && damage == RETENTION_HOLD_NONE;
    const bool is_rewritten_soon = next->has_same_name && !is_older(r, RETENTION_SETTLE_S);
    const bool is_ring = next->has_same_name && r->replacements >= RING_REPLACEMENTS_MIN;
    /* a preview after an export, or the segment in which a recorder was stopped */
    const bool may_be_shorter = is_rewritten_soon || is_ring;

    v->successor = next->candidate;
    if (is_rewritten_soon && is_intact)
        v->reason = RETENTION_REASON_DRAFT;
    else if (next->succession == RETENTION_SUCCESSOR_EQUIVALENT)
        v->reason = RETENTION_REASON_SUCCESSOR;
    else if (!is_shorter || !may_be_shorter)
        v->item.hold = damage;
}

static enum retention_class class_of(enum retention_reason reason)
{
    if (reason == RETENTION_REASON_NONE)
        return RETENTION_LAST_COPY;
    if (reason == RETENTION_REASON_SUCCESSOR || reason == RETENTION_REASON_DUPLICATE)
        return RETENTION_REPLACED;
    return RETENTION_ROUTINE;
}

static void apply_archive_policy(struct retention_verdict *v, const struct retention_facts *facts)
{
    /* rsync without --times rewrites a whole archive. Holding that would fill the disks. */
    const bool is_still_archived =
        v->reason == RETENTION_REASON_DUPLICATE && facts->twin->policy == RETENTION_POLICY_HOLD;

    if (!is_still_archived)
        v->item.hold = RETENTION_HOLD_POLICY;
}

/* False: it is too early to say. */
static bool examine_facts(struct retention_verdict *v, const struct retention_record *r,
                          const struct retention_facts *facts, int64_t now_s)
{
    if (is_twin_safe(facts->twin, now_s)) {
        v->reason = RETENTION_REASON_DUPLICATE;
        return true;
    }

    const struct retention_successor next =
        retention_find_successor(r, facts->candidates, facts->candidate_count);

    if (awaits_facts(r, facts, &next, now_s))
        return false;
    if (next.candidate != NULL)
        examine_replacement(v, r, &next);
    else if (facts->recorder != NULL && retention_flow_take_turnover(facts->recorder, r))
        v->reason = RETENTION_REASON_TURNOVER;

    /* Tagging a thousand photos is no mass change, nor is the churn of a working folder. */
    v->item.is_in_stock = v->reason == RETENTION_REASON_NONE && is_older(r, RETENTION_MONTH_S) &&
                          next.succession != RETENTION_SUCCESSOR_DIFFERENT;
    return true;
}

/* A recorder that has made room for its next clip cannot wait an hour for it. */
static bool is_urgent_turnover(const struct retention_record *r,
                               const struct retention_facts *facts)
{
    if (!facts->is_space_missing || facts->recorder == NULL)
        return false;
    if (retention_find_successor(r, facts->candidates, facts->candidate_count).candidate != NULL)
        return false;
    return retention_flow_take_turnover(facts->recorder, r);
}

struct retention_verdict retention_examine(const struct retention_record *r,
                                           const struct retention_facts *facts,
                                           const struct retention_ledger *ledger, int64_t now_s)
{
    struct retention_verdict v = {
        .item = { .seq = r->seq, .bytes = r->bytes, .since_s = r->left_s },
        .reason = evident_reason(r),
    };

    if (now_s < retention_examine_time(r)) {
        if (!is_urgent_turnover(r, facts)) {
            v.retry_s = retention_examine_time(r);
            return v;
        }
        v.reason = RETENTION_REASON_TURNOVER;
    }
    if (v.reason == RETENTION_REASON_NONE && !examine_facts(&v, r, facts, now_s)) {
        v.retry_s = now_s + RETRY_S;
        return v;
    }
    v.item.class = class_of(v.reason);
    v.item.since_s = retention_ledger_entry_time(ledger, now_s);
    if (r->policy == RETENTION_POLICY_HOLD)
        apply_archive_policy(&v, facts);
    v.is_alarm = v.item.hold != RETENTION_HOLD_NONE && v.item.class != RETENTION_ROUTINE &&
                 v.reason != RETENTION_REASON_DUPLICATE;
    /* What has an alarm of its own does not count for another. */
    v.item.is_in_stock = v.item.is_in_stock && !v.is_alarm;
    v.item.is_media = v.item.is_in_stock && is_media(&r->file);
    return v;
}
