/* trash_setup: see the header. */
#include "fs/mount/trash/keeper/trash_setup.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/trash/keeper/trash_room.h"
#include "meta/client/trash_read.h"
#include "meta/model/trash_op.h"
#include <stdlib.h>

static int change(struct vsfs *fs, struct ns_entry e, struct ns_answer *ret)
{
    return meta_change(fs->meta, fs->clock, &e, ret);
}

/* Space in a bucket is money. */
static uint32_t default_days(struct vsfs *fs)
{
    return trash_room_has_bucket(&fs->stores) ? TRASH_DAYS_SHORT : TRASH_DAYS_DEFAULT;
}

int trash_setup_upgrade(struct vsfs *fs, bool is_retention_chosen)
{
    const uint32_t days = is_retention_chosen ? 0 : default_days(fs);
    struct ns_answer answer;
    struct trash_state s;
    int r = trash_state_read(fs->meta, &s);

    if (r < 0 || s.next_seq == 0 || (s.classes.logs_dir_times && s.classes.adopt_from == 0))
        return r;
    do
        r = change(fs, trash_op_upgrade(days), &answer);
    while (r == 0 && trash_has_more(&answer));
    if (r == 0 && !s.classes.is_on && s.days == TRASH_DAYS_SHORT && days > s.days)
        vs_info("trash: it had the former default of %u days -> it keeps %u days while there is "
                "space; see `vstackfs trash config`",
                s.days, days);
    return r;
}

/* A library that has files and has never had a trash gets one too. */
static int turn_trash_on(struct vsfs *fs)
{
    const char *text = getenv("VSTACK_TRASH_DAYS");
    uint64_t days = default_days(fs);
    int r;

    if (text != NULL && (vs_decimal(&text, TRASH_DAYS_MAX, &days) < 0 || *text != '\0')) {
        vs_warn("VSTACK_TRASH_DAYS is not a number from 0 to %u -> it is ignored", TRASH_DAYS_MAX);
        days = default_days(fs);
    }
    if (days == 0)
        return 0;
    r = change(fs, trash_op_init((uint32_t)days), NULL);
    if (r == -EEXIST) {
        r = change(fs, trash_op_upgrade((uint32_t)days), NULL);
        if (r == 0)
            vs_info("trash: the library had none -> it keeps %u days while there is space; see "
                    "`vstackfs trash config`",
                    (unsigned)days);
    }
    return r < 0 ? r : trash_setup_upgrade(fs, true);
}

void trash_setup_library(struct vsfs *fs)
{
    struct trash_state s;
    int r = trash_state_read(fs->meta, &s);

    if (r < 0)
        return;
    if (s.next_seq > 0) { /* The keeper tries again. */
        (void)trash_setup_upgrade(fs, false);
        return;
    }
    r = turn_trash_on(fs);
    if (r < 0)
        vs_warn(
            "trash: cannot be turned on (%s) -> deletions are final; see `vstackfs trash config`",
            vs_err_text(r));
}

int trash_setup_redate(struct vsfs *fs, bool is_confirmed)
{
    struct ns_answer answer;
    struct trash_clock clock;
    struct trash_state s;
    int r = trash_clock_read(fs->meta, &clock);

    if (r == 0)
        r = trash_state_read(fs->meta, &s);
    if (r < 0)
        return r;

    const int64_t now_s = vsfs_now(fs).s;
    const bool is_report_ahead =
        s.classes.ledger.report_s - INT64_C(2) * TRASH_CLOCK_MARGIN_S > now_s &&
        !trash_clock_is_behind(&clock, now_s);

    if (!is_confirmed && !is_report_ahead && !trash_clock_needs_redating(&clock, now_s))
        return 0;
    r = change(fs, trash_op_redate(is_confirmed), &answer);
    while (r == 0 && trash_has_more(&answer))
        r = change(fs, trash_op_redate(false), &answer);
    trash_keeper_wake(fs->trash); /* It indexes the log again. */
    if (r == 0)
        vs_info("trash: the clock was ahead -> the changes of that time get the last right time");
    return r;
}
