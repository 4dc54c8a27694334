/* health_json: writes and reads the members of a node's report. */
#include "node/store/health_json.h"
#include "common/base/disk_json.h"

#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

static const char *const state_words[] = { [STORE_UP] = "up",
                                           [STORE_READONLY] = "readonly",
                                           [STORE_DOWN] = "down",
                                           [STORE_UNHEARD] = "down" };

struct member {
    const char *key;
    size_t offset; /* in struct store_health */
    bool is_in_row;
};

/* These are present only if true. */
static const struct member flags[] = {
    { "may_return", offsetof(struct store_health, may_return), false },
    { "failing", offsetof(struct store_health, is_failing), false },
    { "keeps_versions", offsetof(struct store_health, keeps_versions), true },
    { "unlisted", offsetof(struct store_health, is_unlisted), true },
    { "hung", offsetof(struct store_health, is_hung), true },
    { "idle", offsetof(struct store_health, is_idle), true },
    { "waking", offsetof(struct store_health, is_waking), true },
    { "scrub_overdue", offsetof(struct store_health, is_scrub_overdue), true },
};

/* A message must have these. */
static const struct member numbers[] = {
    { "fragments", offsetof(struct store_health, fragments), true },
    { "payload_bytes", offsetof(struct store_health, payload_bytes), false },
    { "free_bytes", offsetof(struct store_health, free_bytes), true },
    { "total_bytes", offsetof(struct store_health, total_bytes), true },
    { "device", offsetof(struct store_health, device), false },
    { "corrupt_records", offsetof(struct store_health, corrupt_records), true },
};

enum layout { LAYOUT_MESSAGE, LAYOUT_ROW };

const char *store_state_text(enum store_state state)
{
    return state_words[state];
}

/* ---- writing ---- */

static void set_common_members(const struct store_health *h, enum layout layout, struct vs_json *j)
{
    const char *base = (const char *)h;

    if (h->version[0] != '\0')
        vs_json_set_text(j, "version", h->version);
    for (const struct member *m = numbers; m < numbers + COUNT_OF(numbers); m++) {
        uint64_t value;

        memcpy(&value, base + m->offset, sizeof(value));
        if (layout == LAYOUT_MESSAGE || m->is_in_row)
            vs_json_set_u64(j, m->key, value);
    }
    for (const struct member *m = flags; m < flags + COUNT_OF(flags); m++) {
        const bool is_set = *(const bool *)(base + m->offset);

        if (is_set && (layout == LAYOUT_MESSAGE || m->is_in_row))
            vs_json_set_bool(j, m->key, true);
    }
    if (h->disk_type != DISK_UNKNOWN)
        vs_json_set_text(j, "disk_type", disk_type_name(h->disk_type));
}

#define HEX_BYTES 17

static const char *format_hex(uint64_t value, char text[HEX_BYTES])
{
    snprintf(text, HEX_BYTES, "%016" PRIx64, value);
    return text;
}

static struct vs_json *held_to_json(const struct store_held *held)
{
    struct vs_json *j = vs_json_object();
    char hex[HEX_BYTES];

    vs_json_set_text(j, "run", format_hex(held->run, hex));
    vs_json_set_u64(j, "fragments", held->sum.count);
    vs_json_set_text(j, "digest", format_hex(held->sum.digest, hex));
    vs_json_set_u64(j, "damaged", held->damaged);
    return j;
}

void store_health_to_message(const struct store_health *h, struct vs_json *message)
{
    const struct disk_set disks = store_health_disks(h);
    struct vs_json *disk_ids = vs_json_array();
    char hex[HEX_BYTES];

    vs_json_set_text(message, "state", store_state_text(h->state));
    vs_json_set_text(message, "why", h->why);
    vs_json_set_text(message, "place", vs_place_name(h->place));
    set_common_members(h, LAYOUT_MESSAGE, message);
    if (h->is_failing && h->state == STORE_UP)
        vs_json_set_text(message, "error_code", h->error_code);
    if (h->dir[0] != '\0')
        vs_json_set_text(message, "data", h->dir);
    for (unsigned n = 0; n < disks.count; n++)
        vs_json_add_text(disk_ids, format_hex(disks.id[n], hex));
    vs_json_set(message, "disks", disk_ids);
    vs_json_set_text(message, "machine", format_hex(h->machine, hex));
    disk_condition_set_drive(&h->condition, message);
    vs_json_set(message, "held", held_to_json(&h->held));
}

void store_health_to_row(const struct store_health *h, struct vs_json *row)
{
    set_common_members(h, LAYOUT_ROW, row);
    disk_condition_to_json(&h->condition, row);
    if (h->verified_s > 0)
        vs_json_set_u64(row, "verified_s", h->verified_s);
    if (h->scrub_found > 0)
        vs_json_set_u64(row, "scrub_found", h->scrub_found);
    if (h->is_scrubbing)
        vs_json_set_u64(row, "scrub_percent", h->scrub_percent);
    if (h->scrub_left_s > 0)
        vs_json_set_u64(row, "scrub_left_s", h->scrub_left_s);
    if (h->is_scrub_paused)
        vs_json_set_bool(row, "scrub_paused", true);
    if (h->scrub_needs_s > 0) {
        vs_json_set_u64(row, "scrub_needs_s", h->scrub_needs_s);
        vs_json_set_u64(row, "scrub_period_s", h->scrub_period_s);
    }
}

/* ---- reading ---- */

static bool read_state(const struct vs_json *message, enum store_state *ret)
{
    const char *text = vs_json_get_text(message, "state");

    for (unsigned i = 0; text != NULL && i < COUNT_OF(state_words); i++) {
        if (strcmp(text, state_words[i]) == 0) {
            *ret = (enum store_state)i;
            return true;
        }
    }
    return false;
}

static bool read_numbers(const struct vs_json *message, struct store_health *h)
{
    bool has_all = true;

    for (const struct member *m = numbers; m < numbers + COUNT_OF(numbers); m++) {
        uint64_t value = 0;

        if (vs_json_get_u64(message, m->key, &value) < 0)
            has_all = false;
        memcpy((char *)h + m->offset, &value, sizeof(value));
    }
    return has_all && h->free_bytes <= h->total_bytes;
}

static void read_text(const struct vs_json *message, const char *key, char *to, size_t cap)
{
    const char *text = vs_json_get_text(message, key);

    if (text != NULL)
        snprintf(to, cap, "%s", text);
}

/* 0 if the value is missing. */
static uint64_t read_hex(const struct vs_json *value)
{
    const char *text = value != NULL ? vs_json_text(value) : NULL;

    return text != NULL ? strtoull(text, NULL, 16) : 0;
}

static void read_hardware(const struct vs_json *message, struct store_health *h)
{
    const struct vs_json *disks = vs_json_get(message, "disks");

    h->machine = read_hex(vs_json_get(message, "machine"));
    h->disk_type = disk_type_from_name(vs_json_get_text(message, "disk_type"));
    disk_condition_from_json(vs_json_get(message, "drive"), &h->condition);
    if (!vs_json_is_array(disks))
        return;
    for (const struct vs_json *d = vs_json_first(disks); d != NULL; d = vs_json_next(d))
        disk_set_add(&h->disks, read_hex(d));
}

static void read_held(const struct vs_json *j, struct store_held *held)
{
    (void)vs_json_get_u64(j, "fragments", &held->sum.count);
    (void)vs_json_get_u64(j, "damaged", &held->damaged);
    held->sum.digest = read_hex(vs_json_get(j, "digest"));
    held->run = read_hex(vs_json_get(j, "run"));
}

/* Not every node reports a scrub. */
static void read_scrub(const struct vs_json *scrub, struct store_health *h)
{
    uint64_t done = 0, total = 0;

    (void)vs_json_get_u64(scrub, "ended_s", &h->verified_s);
    (void)vs_json_get_u64(scrub, "pass_found", &h->scrub_found);
    (void)vs_json_get_bool(scrub, "running", &h->is_scrubbing);
    (void)vs_json_get_bool(scrub, "paused", &h->is_scrub_paused);
    (void)vs_json_get_u64(scrub, "left_s", &h->scrub_left_s);
    (void)vs_json_get_u64(scrub, "needs_s", &h->scrub_needs_s);
    (void)vs_json_get_u64(scrub, "period_s", &h->scrub_period_s);
    (void)vs_json_get_u64(scrub, "done_bytes", &done);
    (void)vs_json_get_u64(scrub, "total_bytes", &total);
    if (h->is_scrubbing)
        h->scrub_percent = store_scrub_percent(done, total);
}

int store_health_from_message(const struct vs_json *message, struct store_health *h)
{
    bool has_state, has_numbers;

    *h = (struct store_health){ .place = vs_place_from_name(vs_json_get_text(message, "place")) };
    if (h->place == VS_PLACE_ANY) /* The short report of docs/API.md lacks it. */
        h->place = VS_PLACE_DISK;
    has_state = read_state(message, &h->state);
    has_numbers = read_numbers(message, h);
    for (const struct member *m = flags; m < flags + COUNT_OF(flags); m++)
        (void)vs_json_get_bool(message, m->key, (bool *)((char *)h + m->offset));
    if (h->state != STORE_UP || h->is_failing) {
        read_text(message, "why", h->why, sizeof(h->why));
        if (h->why[0] == '\0')
            snprintf(h->why, sizeof(h->why), "The storage node reports no reason.");
    }
    read_text(message, "data", h->dir, sizeof(h->dir));
    vs_version_copy(h->version, vs_json_get_text(message, "version"));
    read_hardware(message, h);
    read_held(vs_json_get(message, "held"), &h->held);
    read_scrub(vs_json_get(message, "scrub"), h);
    return has_state && has_numbers ? 0 : -EINVAL;
}
