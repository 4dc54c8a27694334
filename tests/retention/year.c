/* year: the calendar, with a holiday, a failed disk, and an owner who reads messages weekly. */
#include "tests/retention/world.h"

#include "common/base/assert.h"
#include <stdlib.h>

#define YEAR_DAYS    400 /* so that the first losses expire */
#define HOLIDAY_DAYS 10
#define REPAIR_DAYS  2

const int64_t year_speeds_s[YEAR_SPEEDS] = { 60, HOUR_S, DAY_S, 7 * DAY_S, 30 * DAY_S };

struct calendar {
    int64_t holiday_s, incident_s, repair_s, rare_s[HOUSEHOLD_RARE_ACTS];
    int64_t next_reading_s;
};

static int64_t random_time(struct world *w, uint64_t first_day, uint64_t last_day)
{
    const uint64_t ticks = DAY_S / TICK_S;

    return START_S + (int64_t)random_between(w, first_day * ticks, last_day * ticks) * TICK_S;
}

static struct calendar plan_year(struct world *w)
{
    struct calendar c;

    c.holiday_s = random_time(w, 60, 80);
    c.incident_s = random_time(w, 100, 300);
    c.repair_s = random_time(w, 100, 360);
    for (unsigned n = 0; n < HOUSEHOLD_RARE_ACTS; n++)
        c.rare_s[n] = random_time(w, 100, 360);
    c.next_reading_s = random_time(w, 0, 7);
    return c;
}

/* An alarm about a disaster makes the owner stop it and restore. A report never does. */
static void read_messages(struct world *w)
{
    w->read_s = w->now_s;
    if (w->has_incident_alarm && !incident_is_harmless(w->setting->incident)) {
        w->victim_count = w->victims_done;
        keeper_restore_victims(w);
    }
    w->has_incident_alarm = false;
    keeper_release(w);
}

/* A repair takes the failed disk's share until the new disk is there. If the files themselves do
 * not fit on the other disks, it waits for that. */
static void repair_disk(struct world *w)
{
    const bool fits = w->present_bytes + w->disk_bytes <= w->capacity_bytes / 100 * 98;

    if (fits && space_obtain(w, w->disk_bytes, BY_REPAIR))
        w->scratch_bytes = w->disk_bytes;
}

static void live_tick(struct world *w, struct calendar *c)
{
    keeper_turn(w);
    if (w->now_s >= c->next_reading_s) {
        read_messages(w);
        c->next_reading_s = w->now_s + 7 * DAY_S;
    }
    if (w->setting->has_recorder)
        household_record(w);
    household_live(w);
    for (unsigned n = 0; n < HOUSEHOLD_RARE_ACTS; n++) {
        if (w->now_s == c->rare_s[n])
            household_act_rarely(w, n);
    }
    if (w->now_s == c->repair_s)
        repair_disk(w);
    if (w->now_s == c->repair_s + REPAIR_DAYS * DAY_S)
        w->scratch_bytes = 0;
    if (w->now_s == c->incident_s)
        incident_begin(w);
    if (w->victims_done < w->victim_count)
        incident_continue(w, w->now_s - c->incident_s);
}

static struct world *world_new(const struct year_setting *setting, struct year_result *result)
{
    struct world *w = calloc(1, sizeof(*w));

    VS_ASSERT(w != NULL);
    w->setting = setting;
    w->result = result;
    vs_rand_init(&w->rand, setting->seed);
    w->capacity_bytes = setting->terabytes * 1000 * GB;
    w->disk_bytes = w->capacity_bytes / (5 + setting->terabytes / 14); /* 5, 6 or 12 disks */
    w->files = calloc(FILES_MAX, sizeof(*w->files));
    w->folders = calloc(FOLDERS_MAX, sizeof(*w->folders));
    VS_ASSERT(w->files != NULL && w->folders != NULL);
    for (size_t n = 0; n < TOPS; n++)
        TAILQ_INIT(&w->tops[n].written_here);
    for (size_t n = 0; n < RETENTION_CLASSES; n++)
        TAILQ_INIT(&w->queues[n]);
    TAILQ_INIT(&w->held);
    return w;
}

static void world_free(struct world *w)
{
    for (size_t n = 0; n < TOPS; n++)
        free(w->tops[n].files);
    free(w->victims);
    free(w->seasons);
    free(w->folders);
    free(w->files);
    free(w);
}

void year_live(const struct year_setting *setting, struct year_result *ret)
{
    struct world *w = world_new(setting, ret);
    struct calendar calendar = plan_year(w);

    *ret = (struct year_result){ .alarm_delay_s = -1, .shortest_stay_s = INT64_MAX };
    household_move_in(w);
    for (; w->now_s < START_S + YEAR_DAYS * DAY_S; w->now_s += TICK_S, w->running_s += TICK_S) {
        if (w->now_s == calendar.holiday_s)
            w->now_s += HOLIDAY_DAYS * DAY_S;
        live_tick(w, &calendar);
    }
    oracle_check_end(w);
    world_free(w);
}

const char *year_violation(const struct year_result *r)
{
    for (unsigned n = 0; n < YEAR_ORACLES; n++) {
        if (r->violations[n] > 0)
            return r->first_violation[n];
    }
    return NULL;
}
