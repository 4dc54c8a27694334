/* trash_alarm: see the header. */
#include "meta/report/trash_alarm.h"
#include "common/base/assert.h"
#include "common/base/file_kind.h"
#include "meta/model/trash_guard.h"
#include <string.h>

#define MASS_LOSS_FILES 20 /* are a loss, however many duplicates were removed beside them */

enum trash_fate trash_fate_by_age(const struct trash_record *t, const struct trash_age *age)
{
    if (trash_is_trivial(t, age))
        return TRASH_FATE_TRIVIAL;
    if (age->is_expected)
        return TRASH_FATE_EXPECTED;
    return trash_had_settled(t, age) ? TRASH_FATE_LOST : TRASH_FATE_UNSETTLED;
}

/* A few ordinary deletions do not become a mass loss because duplicates were removed beside them.
 */
static bool is_mass_loss(struct trash_held *const *held, size_t count)
{
    uint64_t lost_files = 0, lost_bytes = 0, reachable_bytes = 0;

    for (size_t n = 0; n < count; n++) {
        if (held[n]->is_mass && held[n]->fate == TRASH_FATE_LOST) {
            lost_files++;
            lost_bytes += held[n]->size;
        }
        if (held[n]->is_mass && held[n]->fate == TRASH_FATE_REACHABLE)
            reachable_bytes += held[n]->size;
    }
    return lost_files >= MASS_LOSS_FILES || lost_bytes > reachable_bytes;
}

/* Whether one accident has probably taken both, so that its remedy must bring both back. */
static bool is_same_event(const struct trash_held *h, const struct trash_held *loss, bool is_mass)
{
    if (loss == NULL || h->fate == TRASH_FATE_EXPECTED)
        return false;
    if (trash_has_passed(h->time, loss->time, TRASH_SETTLE_S) ||
        trash_has_passed(loss->time, h->time, TRASH_SETTLE_S))
        return false;
    if (is_mass && h->is_mass && loss->is_mass)
        return true;
    return h->is_policy && loss->is_policy && h->fate != TRASH_FATE_TRIVIAL;
}

static void mark_alarms(struct trash_held *const *held, size_t count, bool is_mass, bool goes_back)
{
    const struct trash_held *nearest_loss = NULL;

    for (size_t n = 0; n < count; n++) {
        struct trash_held *h = held[goes_back ? count - 1 - n : n];
        const bool looks_like_damage = h->is_damaged || h->is_policy || is_mass;

        if (h->fate == TRASH_FATE_LOST && looks_like_damage && !h->is_superseded)
            nearest_loss = h;
        if (h == nearest_loss || is_same_event(h, nearest_loss, is_mass))
            h->is_alarm = true;
    }
}

/* Of several causes, a mass change is named first, and then the policy. */
static enum trash_hold first_cause(enum trash_hold others, bool is_mass, bool is_policy)
{
    if (is_mass || others == TRASH_HOLD_MASS)
        return TRASH_HOLD_MASS;
    if (is_policy || others == TRASH_HOLD_POLICY)
        return TRASH_HOLD_POLICY;
    return TRASH_HOLD_UNREADABLE;
}

static void widen_alarm(struct trash_alarm *alarm, const struct trash_held *h)
{
    const char *slash = strrchr(h->path, '/');
    size_t len = slash != NULL ? (size_t)(slash - h->path) : 0;

    VS_ASSERT(len < sizeof(alarm->folder));
    if (alarm->files > 0)
        len = trash_common_directory(h->path, len, alarm->folder, strlen(alarm->folder));
    memcpy(alarm->folder, h->path, len);
    alarm->folder[len] = '\0';
    if (alarm->files == 0 || h->time.s < alarm->since_s)
        alarm->since_s = h->time.s;
    alarm->files++;
}

/* A new video or photo may be the only one of its kind, so only a sound successor makes it a draft.
 * An expected loss is no evidence: a mass change that was mostly harmless leaves such files. */
static bool is_draft_or_duplicate(const struct trash_held *h)
{
    const char *slash = strrchr(h->path, '/'), *name = slash != NULL ? slash + 1 : h->path;
    const enum file_kind kind = file_kind_of(name, strlen(name));

    if (h->fate == TRASH_FATE_TRIVIAL || h->fate == TRASH_FATE_REACHABLE)
        return true;
    if (h->fate != TRASH_FATE_UNSETTLED || h->is_damaged)
        return false;
    return h->was_replaced || (kind != FILE_KIND_VIDEO && !file_is_picture(name, strlen(name)));
}

void trash_alarm_decide(struct trash_held *const *held, size_t count, struct trash_alarm *ret)
{
    const bool is_mass = is_mass_loss(held, count);

    *ret = (struct trash_alarm){ .files = 0 };
    for (size_t n = 0; n < count; n++)
        held[n]->is_alarm = false;
    mark_alarms(held, count, is_mass, false);
    mark_alarms(held, count, is_mass, true);
    for (size_t n = 0; n < count; n++) {
        const struct trash_held *h = held[n];

        VS_ASSERT(h->is_damaged || h->is_mass || h->is_policy);
        ret->held_cause = first_cause(ret->held_cause, h->is_mass, h->is_policy);
        if (h->is_alarm) {
            ret->cause = first_cause(ret->cause, is_mass && h->is_mass, h->is_policy);
            widen_alarm(ret, h);
        } else {
            ret->quiet_bytes += h->bytes;
            ret->quiet_last_copies += !is_draft_or_duplicate(h);
        }
    }
}
