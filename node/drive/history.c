/* history: the rules for warnings about a disk, and the stored form of its history. */
#include "node/drive/history.h"
#include "common/base/assert.h"
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

static const char *const counter_names[SMART_COUNTERS] = { "reallocated", "pending",
                                                           "uncorrectable" };

/* The first count of reallocated sectors becomes the accepted one. The other counters accept 0. */
static const struct history_drive new_drive = { .sectors = { [SMART_REALLOCATED] =
                                                                 SMART_UNKNOWN } };

/* ---- taking notes ---- */

void history_note_damage(struct disk_history *h, uint64_t now_s, uint64_t scrub_pass,
                         uint64_t fragments, uint64_t read_errors)
{
    struct history_incident *last = &h->incidents[MAX(h->incident_count, 1) - 1];

    if (fragments + read_errors == 0)
        return;
    if (h->incident_count == 0 || last->scrub_pass != scrub_pass ||
        now_s >= last->at_s + HISTORY_INCIDENT_S) {
        if (h->incident_count == HISTORY_INCIDENTS_MAX)
            memmove(h->incidents, h->incidents + 1, --h->incident_count * sizeof(*last));
        last = &h->incidents[h->incident_count++];
        *last = (struct history_incident){ .at_s = now_s, .scrub_pass = scrub_pass };
    }
    last->fragments += fragments;
    last->read_errors += read_errors;
    h->is_changed = true;
}

void history_note_reads(struct disk_history *h, uint64_t now_s, uint64_t reads, uint64_t slow)
{
    uint64_t windows = h->slow_windows;

    h->window_reads += reads;
    h->window_slow_reads += slow;
    if (h->window_s == 0 || now_s < h->window_s)
        h->window_s = now_s;
    if (now_s < h->window_s + HISTORY_SLOW_WINDOW_S)
        return;
    if (h->window_slow_reads >= HISTORY_SLOW_READS)
        windows = MIN(windows + 1, HISTORY_SLOW_WINDOWS);
    else if (h->window_reads >= UINT64_C(10) * HISTORY_SLOW_READS)
        windows = 0;
    h->is_changed = h->is_changed || windows != h->slow_windows;
    h->slow_windows = windows;
    h->window_s = now_s;
    h->window_reads = h->window_slow_reads = 0;
}

/* Return the index of the disk's record, or h->drive_count. */
static unsigned drive_find(const struct disk_history *h, const struct smart_disk *d)
{
    unsigned i = 0;

    while (i < h->drive_count && strcmp(h->drives[i].serial, d->serial) != 0)
        i++;
    return i;
}

static struct history_drive *drive_get(struct disk_history *h, const struct smart_disk *d)
{
    unsigned i = drive_find(h, d);

    if (i < h->drive_count)
        return &h->drives[i];
    if (i == DISK_SET_MAX) /* The oldest record gives way. */
        memmove(h->drives, h->drives + 1, --i * sizeof(h->drives[0]));
    h->drive_count = i + 1;
    h->drives[i] = new_drive;
    memcpy(h->drives[i].serial, d->serial, sizeof(d->serial));
    return &h->drives[i];
}

void history_note_smart(struct disk_history *h, const struct smart_disk *disks, unsigned count)
{
    VS_ASSERT(count <= DISK_SET_MAX);
    for (const struct smart_disk *d = disks; d < disks + count; d++)
        for (unsigned c = 0; c < SMART_COUNTERS; c++) {
            /* A count that has fallen is the new level: pending sectors get resolved. */
            if (d->sectors[c] == SMART_UNKNOWN || d->sectors[c] >= drive_get(h, d)->sectors[c])
                continue;
            drive_get(h, d)->sectors[c] = d->sectors[c];
            h->is_changed = true;
        }
}

void history_acknowledge(struct disk_history *h, const struct smart_disk *disks, unsigned count)
{
    for (const struct smart_disk *d = disks; d < disks + count; d++) {
        struct history_drive *drive = drive_get(h, d);

        for (unsigned c = 0; c < SMART_COUNTERS; c++)
            if (d->sectors[c] != SMART_UNKNOWN)
                drive->sectors[c] = d->sectors[c];
        drive->is_failure_accepted = d->has_failed;
        drive->accepted_caution = d->caution;
        drive->accepted_c = d->is_hot ? MAX(d->temperature_c, 1) : 0;
    }
    h->incident_count = 0;
    h->slow_windows = h->window_slow_reads = 0;
    h->is_changed = true;
}

/* ---- judging ---- */

enum severity {
    SEVERITY_NONE,
    SEVERITY_HEAT,
    SEVERITY_CAUTION,
    SEVERITY_SECTORS,
    SEVERITY_FAILURE
};

static enum severity smart_warning(const struct disk_history *h, const struct smart_disk *d,
                                   char ret[DISK_WARNING_BYTES])
{
    const unsigned i = drive_find(h, d);
    const struct history_drive *known = i < h->drive_count ? &h->drives[i] : &new_drive;

    if (d->has_failed && !known->is_failure_accepted) {
        snprintf(ret, DISK_WARNING_BYTES, "its SMART self-assessment has failed");
        return SEVERITY_FAILURE;
    }
    for (unsigned c = 0; c < SMART_COUNTERS; c++) {
        if (d->sectors[c] == SMART_UNKNOWN || d->sectors[c] <= known->sectors[c])
            continue;
        if (known->sectors[c] == 0 && c != SMART_REALLOCATED)
            snprintf(ret, DISK_WARNING_BYTES, "it has %" PRIu64 " %s sector%s", d->sectors[c],
                     counter_names[c], d->sectors[c] == 1 ? "" : "s");
        else
            snprintf(ret, DISK_WARNING_BYTES,
                     "its %s sectors have grown from %" PRIu64 " to %" PRIu64, counter_names[c],
                     known->sectors[c], d->sectors[c]);
        return SEVERITY_SECTORS;
    }
    if (d->caution != SMART_CAUTION_NONE && d->caution != known->accepted_caution) {
        snprintf(ret, DISK_WARNING_BYTES, "%s",
                 d->caution == SMART_CAUTION_WORN
                     ? "it has reached its rated writes"
                     : "it reports a warning, which smartctl -H shows");
        return SEVERITY_CAUTION;
    }
    if (!d->is_hot || MAX(d->temperature_c, 1) <= known->accepted_c)
        return SEVERITY_NONE;
    snprintf(ret, DISK_WARNING_BYTES, "it is too hot, at %u degrees Celsius", d->temperature_c);
    return SEVERITY_HEAT;
}

/* False: the node's own observations give no warning, and `ret` is unchanged. */
static bool own_warning(const struct disk_history *h, uint64_t now_s, char ret[DISK_WARNING_BYTES])
{
    unsigned damaged = 0, failed = 0;
    uint64_t fragments = 0, fragments_at_once = 0, read_errors = 0;

    for (const struct history_incident *i = h->incidents; i < h->incidents + h->incident_count;
         i++) {
        if (now_s > i->at_s + HISTORY_MEMORY_DAYS * UINT64_C(86400))
            continue;
        damaged += i->fragments > 0;
        failed += i->read_errors > 0;
        fragments += i->fragments;
        fragments_at_once = MAX(fragments_at_once, i->fragments);
        read_errors += i->read_errors;
    }
    if (failed >= HISTORY_ERROR_INCIDENTS)
        snprintf(ret, DISK_WARNING_BYTES, "%" PRIu64 " reads have failed, on %u occasions",
                 read_errors, failed);
    else if (damaged >= HISTORY_DAMAGE_INCIDENTS)
        snprintf(ret, DISK_WARNING_BYTES, "%" PRIu64 " fragments were damaged, on %u occasions",
                 fragments, damaged);
    else if (fragments_at_once >= HISTORY_DAMAGE_FRAGMENTS)
        snprintf(ret, DISK_WARNING_BYTES, "%" PRIu64 " fragments were damaged on one occasion",
                 fragments_at_once);
    else if (h->slow_windows >= HISTORY_SLOW_WINDOWS)
        snprintf(ret, DISK_WARNING_BYTES, "its reads have been slow for at least %u minutes",
                 HISTORY_SLOW_WINDOWS * HISTORY_SLOW_WINDOW_S / 60);
    else
        return false;
    return true;
}

void history_judge(const struct disk_history *h, const struct smart_disk *disks, unsigned count,
                   uint64_t now_s, struct disk_condition *ret)
{
    const struct smart_disk *shown = disks;
    enum severity worst = SEVERITY_NONE;

    *ret = (struct disk_condition){ .all_pass_smart = count > 0 };
    for (const struct smart_disk *d = disks; d < disks + count; d++) {
        char warning[DISK_WARNING_BYTES];
        const enum severity severity = smart_warning(h, d, warning);

        ret->all_pass_smart = ret->all_pass_smart && d->has_passed;
        ret->any_fails_smart = ret->any_fails_smart || d->has_failed;
        if (severity <= worst)
            continue;
        worst = severity;
        shown = d;
        memcpy(ret->warning, warning, sizeof(warning));
    }
    /* The node's own observations cannot tell the members of an array apart. */
    if (count == 0 || (worst <= SEVERITY_CAUTION && count > 1)) {
        if (own_warning(h, now_s, ret->warning) || count == 0)
            return;
    } else if (worst <= SEVERITY_CAUTION) {
        (void)own_warning(h, now_s, ret->warning);
    }
    memcpy(ret->device, shown->name, sizeof(ret->device));
    memcpy(ret->model, shown->model, sizeof(ret->model));
    memcpy(ret->serial, shown->serial, sizeof(ret->serial));
    ret->temperature_c = shown->temperature_c;
    ret->has_failed = worst == SEVERITY_FAILURE && count == 1;
}

/* ---- the stored form ---- */

char *history_print(const struct disk_history *h)
{
    struct vs_json *j = vs_json_object(), *incidents = vs_json_array(), *drives = vs_json_array();
    char *text;

    for (unsigned i = 0; i < h->incident_count; i++) {
        struct vs_json *one = vs_json_object();

        vs_json_set_u64(one, "at_s", h->incidents[i].at_s);
        vs_json_set_u64(one, "scrub_pass", h->incidents[i].scrub_pass);
        vs_json_set_u64(one, "fragments", h->incidents[i].fragments);
        vs_json_set_u64(one, "read_errors", h->incidents[i].read_errors);
        vs_json_add(incidents, one);
    }
    for (const struct history_drive *d = h->drives; d < h->drives + h->drive_count; d++) {
        struct vs_json *one = vs_json_object();

        vs_json_set_text(one, "serial", d->serial);
        for (unsigned c = 0; c < SMART_COUNTERS; c++)
            if (d->sectors[c] != SMART_UNKNOWN)
                vs_json_set_u64(one, counter_names[c], d->sectors[c]);
        vs_json_set_u64(one, "accepted_c", d->accepted_c);
        vs_json_set_u64(one, "accepted_caution", d->accepted_caution);
        vs_json_set_bool(one, "failure_accepted", d->is_failure_accepted);
        vs_json_add(drives, one);
    }
    vs_json_set(j, "incidents", incidents);
    vs_json_set(j, "drives", drives);
    vs_json_set_u64(j, "slow_windows", h->slow_windows);
    text = vs_json_print(j, false);
    vs_json_free(j);
    return text;
}

void history_parse(const char *text, size_t len, struct disk_history *ret)
{
    const struct vs_json *one;
    struct vs_json *j;

    *ret = (struct disk_history){ .is_changed = false };
    if (vs_json_parse(text, len, &j) < 0)
        return;
    for (one = vs_json_first(vs_json_get(j, "incidents"));
         one != NULL && ret->incident_count < HISTORY_INCIDENTS_MAX; one = vs_json_next(one)) {
        struct history_incident *i = &ret->incidents[ret->incident_count++];

        (void)vs_json_get_u64(one, "at_s", &i->at_s);
        (void)vs_json_get_u64(one, "scrub_pass", &i->scrub_pass);
        (void)vs_json_get_u64(one, "fragments", &i->fragments);
        (void)vs_json_get_u64(one, "read_errors", &i->read_errors);
    }
    for (one = vs_json_first(vs_json_get(j, "drives"));
         one != NULL && ret->drive_count < DISK_SET_MAX; one = vs_json_next(one)) {
        struct history_drive *d = &ret->drives[ret->drive_count++];

        disk_label_copy(d->serial, sizeof(d->serial), vs_json_get_text(one, "serial"));
        for (unsigned c = 0; c < SMART_COUNTERS; c++)
            if (vs_json_get_u64(one, counter_names[c], &d->sectors[c]) < 0)
                d->sectors[c] = SMART_UNKNOWN;
        /* Without this member, the two counts may only be the first ones that were seen. */
        if (vs_json_get_u64(one, "accepted_caution", &d->accepted_caution) < 0)
            d->sectors[SMART_PENDING] = d->sectors[SMART_UNCORRECTABLE] = 0;
        (void)vs_json_get_u64(one, "accepted_c", &d->accepted_c);
        (void)vs_json_get_bool(one, "failure_accepted", &d->is_failure_accepted);
    }
    (void)vs_json_get_u64(j, "slow_windows", &ret->slow_windows);
    vs_json_free(j);
}
