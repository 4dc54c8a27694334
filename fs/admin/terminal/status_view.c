/* status_view: one function per row. */
#include "fs/admin/terminal/status_view.h"
#include "common/base/time_span.h"
#include "fs/admin/terminal/past.h"
#include "meta/report/repair_report.h"
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define ROW_BYTES           8192
#define PATH_COLUMNS_MAX    60 /* A longer path shifts only its own row. */
#define TRASH_PERCENT_SHOWN 10 /* of the capacity */
#define DAY_S               UINT64_C(86400)

struct row {
    char text[ROW_BYTES];
};

__attribute__((format(printf, 2, 3))) static void append(struct row *r, const char *fmt, ...)
{
    const size_t len = strlen(r->text);
    va_list args;

    va_start(args, fmt);
    vsnprintf(r->text + len, sizeof(r->text) - len, fmt, args);
    va_end(args);
}

static void add_fact(struct lines *l, const char *name, const struct row *r)
{
    lines_add(l, "  %-9s %s", name, r->text);
}

static bool has(const struct vs_json *j, const char *key)
{
    return vs_json_get(j, key) != NULL;
}

static bool is_true(const struct vs_json *j, const char *key)
{
    bool value = false;

    (void)vs_json_get_bool(j, key, &value);
    return value;
}

static unsigned long long number(const struct vs_json *j, const char *key)
{
    return past_number(j, key);
}

static const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

/* 48210 is "48,210". */
static void append_count(struct row *r, unsigned long long count)
{
    unsigned long long unit = 1;

    while (count / unit >= 1000)
        unit *= 1000;
    append(r, "%llu", count / unit);
    for (unit /= 1000; unit > 0; unit /= 1000)
        append(r, ",%03llu", count / unit % 1000);
}

static void append_size(struct row *r, uint64_t bytes)
{
    char size[LINES_CELL_BYTES];

    append(r, "%s", lines_size(bytes, size));
}

static void append_age(struct row *r, uint64_t then_s, int64_t now_s)
{
    char span[TIME_SPAN_BYTES];

    append(r, "%s ago",
           time_span_text(then_s < (uint64_t)now_s ? (uint64_t)now_s - then_s : 0, span));
}

static unsigned percent_of(uint64_t part, uint64_t whole)
{
    return whole == 0 ? 0 : (unsigned)(100 * (double)part / (double)whole + 0.5);
}

/* ---- facts ---- */

static void add_tolerance(struct lines *l, const struct vs_json *status)
{
    const struct vs_json *t = vs_json_get(status, "tolerates");
    const struct repair_report repair = repair_report_read(vs_json_get(status, "repair"));
    const char *conjunction = number(t, "disks") > 0 ? "but not" : "nor";
    struct row r = { "" };

    if (t == NULL)
        return;
    if (number(t, "disks") == 0)
        append(&r, "the loss of no disk (%llu in use)", number(t, "of_disks"));
    else
        append(&r, "the loss of any %llu of %llu disks", number(t, "disks"), number(t, "of_disks"));
    if (number(t, "machines") > 0)
        append(&r, ", or any %llu of %llu machines", number(t, "machines"),
               number(t, "of_machines"));
    else if (number(t, "of_machines") > 1)
        append(&r, ", %s of a machine (%llu in use)", conjunction, number(t, "of_machines"));
    else if (has(t, "machines"))
        append(&r, ", %s of %s machine", conjunction, has(status, "cluster") ? "their" : "this");
    if (repair.due + repair.planned > 0 && number(status, "chunks_degraded") > 0)
        append(&r, ", until the rebuild has finished");
    add_fact(l, "survives", &r);
}

static void add_space(struct lines *l, const struct vs_json *space, uint64_t trash_bytes)
{
    const uint64_t archived = number(space, "archive_trash_bytes");
    const uint64_t used = number(space, "file_bytes") + archived;
    const uint64_t free_bytes = number(space, "room_bytes");
    const uint64_t free_trash = trash_bytes > archived ? trash_bytes - archived : 0;
    const uint64_t taken = used + (free_trash < free_bytes ? free_trash : free_bytes);
    char span[TIME_SPAN_BYTES];
    struct row r = { "" };

    if (!has(space, "room_bytes"))
        return;
    if (has(space, "too_few_nodes")) {
        append(&r, "unknown while too few disks accept new data");
        add_fact(l, "space", &r);
        return;
    }
    append(&r, "%u %% full", percent_of(used, used + free_bytes));
    /* The trash counts as free, because it yields to new files, if only after a week. */
    if (percent_of(taken - used, used + free_bytes) >= TRASH_PERCENT_SHOWN)
        append(&r, ", %u %% with the trash", percent_of(taken, used + free_bytes));
    append(&r, "; ");
    append_size(&r, free_bytes);
    append(&r, " free");
    if (number(space, "days_left") > 1)
        append(&r, ", for about %s", time_span_text(number(space, "days_left") * DAY_S, span));
    add_fact(l, "space", &r);
}

static void append_trash(struct row *r, const struct vs_json *trash)
{
    const unsigned long long days = number(trash, "days");
    const time_t oldest_s = (time_t)number(trash, "oldest_last_copy_s");
    struct tm tm;

    append(r, "; trash ");
    append_size(r, number(trash, "bytes") + number(trash, "small_bytes"));
    if (days > 0)
        append(r, ", kept up to %llu day%s", days, plural(days));
    else
        append(r, ", turned off");
    if (is_true(trash, "space_short") && gmtime_r(&oldest_s, &tm) != NULL)
        append(r, "; space is short, and it reaches back to %d-%02d-%02d", tm.tm_year + 1900,
               tm.tm_mon + 1, tm.tm_mday);
    if (number(trash, "held_files") > 0)
        append(r, "; %llu held", number(trash, "held_files"));
    if (number(trash, "held_bytes") > 0) {
        append(r, ", ");
        append_size(r, number(trash, "held_bytes"));
    }
}

static void add_files(struct lines *l, const struct vs_json *status)
{
    struct row r = { "" };

    if (!has(status, "files")) /* No metadata replica can be reached. */
        return;
    append_count(&r, number(status, "files"));
    append(&r, ", ");
    append_size(&r, number(status, "logical_bytes"));
    if (has(status, "trash"))
        append_trash(&r, vs_json_get(status, "trash"));
    if (has(status, "chunks_counted_s_ago"))
        append(&r, "; checked %llu s ago", number(status, "chunks_counted_s_ago"));
    add_fact(l, "files", &r);
    lines_add(l, "  %-9s new files are stored as %s", "scheme",
              past_text(status, "new_files_stored_as"));
}

static void add_mirror(struct lines *l, const struct vs_json *mirror, int64_t now_s)
{
    char span[TIME_SPAN_BYTES];
    struct row r = { "" };

    if (number(mirror, "completed_s") > 0)
        append_age(&r, number(mirror, "completed_s"), now_s);
    else
        append(&r, "never complete");
    append(&r, ", to %s", past_text(mirror, "destination"));
    if ((has(mirror, "has_newer_disk") || has(mirror, "takes_turns")) && has(mirror, "disk"))
        append(&r, " (disk %s)", past_text(mirror, "disk"));
    if (number(mirror, "inexact") > 0)
        append(&r, "; inexact copies: %llu", (unsigned long long)number(mirror, "inexact"));
    if (number(mirror, "damaged") > 0)
        append(&r, "; damaged");
    if (has(mirror, "failure"))
        append(&r, "; last run: %s", past_text(mirror, "failure"));
    if (is_true(mirror, "overdue"))
        append(&r, "; due every %s", time_span_text(number(mirror, "overdue_s"), span));
    if (number(mirror, "verified_s") > 0) {
        append(&r, "; verified ");
        append_age(&r, number(mirror, "verified_s"), now_s);
    }
    add_fact(l, "mirror", &r);
}

/* The newest complete run has measured it. */
static void add_no_backup(struct lines *l, const struct vs_json *mirrors)
{
    const struct vs_json *newest = NULL;
    const char *separator = ", most in ";
    struct row r = { "" };

    for (const struct vs_json *m = vs_json_first(mirrors); m != NULL; m = vs_json_next(m))
        if (number(m, "state_of_ms") > number(newest, "state_of_ms"))
            newest = m;
    if (number(newest, "no_backup_bytes") == 0)
        return;
    append(&r, "%s", number(newest, "no_backup_unknown") > 0 ? "at least " : "");
    append_size(&r, number(newest, "no_backup_bytes"));
    for (const struct vs_json *place = vs_json_first(vs_json_get(newest, "no_backup_in"));
         vs_json_text(place) != NULL; place = vs_json_next(place), separator = ", ")
        append(&r, "%s%s", separator, vs_json_text(place)[0] != '\0' ? vs_json_text(place) : ".");
    add_fact(l, "no backup", &r);
}

/* All data has been verified as recently as the disk whose scrub is the oldest. */
static bool is_damage_repaired(const struct vs_json *status)
{
    const uint64_t left = number(status, "chunks_degraded") + number(status, "chunks_lost") +
                          number(status, "bad_fragments");

    return has(status, "chunks_degraded") && left == 0;
}

static void add_scrub(struct lines *l, const struct vs_json *status, int64_t now_s)
{
    uint64_t oldest_s = UINT64_MAX;
    struct row r = { "" }, damaged = { "" };

    for (const struct vs_json *n = vs_json_first(vs_json_get(status, "nodes")); n != NULL;
         n = vs_json_next(n)) {
        if (has(n, "bucket") || number(n, "fragments") == 0 ||
            strcmp(past_text(n, "state"), "down") == 0)
            continue;
        if (number(n, "scrub_found") > 0)
            append(&damaged, "%s%s", damaged.text[0] != '\0' ? ", " : " on ", past_text(n, "id"));
        if (number(n, "verified_s") < oldest_s)
            oldest_s = number(n, "verified_s");
    }
    if (oldest_s == UINT64_MAX)
        return;
    if (oldest_s == 0)
        append(&r, "not finished on all disks yet");
    else
        append_age(&r, oldest_s, now_s);
    if (damaged.text[0] != '\0' || number(status, "bad_fragments") > 0)
        append(&r, ", damage was found%s, and %s", damaged.text,
               is_damage_repaired(status) ? "has been repaired" : "is not repaired yet");
    else if (oldest_s > 0)
        append(&r, ", no damage found");
    add_fact(l, "scrub", &r);
}

static void add_cache(struct lines *l, const struct vs_json *cache)
{
    struct row r = { "" };

    if (cache == NULL)
        return;
    append(&r, "%s: %s, ", past_text(cache, "path"), past_text(cache, "state"));
    append_size(&r, number(cache, "bytes"));
    append(&r, " of ");
    append_size(&r, number(cache, "bytes_max"));
    append(&r, "; %llu hits, ", number(cache, "hits"));
    append_size(&r, number(cache, "bytes_saved"));
    append(&r, " served");
    add_fact(l, "cache", &r);
}

void status_view_facts(struct lines *l, const struct vs_json *status, int64_t now_s)
{
    const struct vs_json *mirror = vs_json_first(vs_json_get(status, "mirrors"));

    add_tolerance(l, status);
    if (has(status, "move"))
        lines_add(l, "  %-9s %s", "", "only for the files that have moved into the library");
    add_space(l, vs_json_get(status, "space"), number(vs_json_get(status, "trash"), "bytes"));
    add_files(l, status);
    if (mirror == NULL && has(status, "files"))
        lines_add(l, "  %-9s none", "mirror");
    for (; mirror != NULL; mirror = vs_json_next(mirror))
        add_mirror(l, mirror, now_s);
    add_no_backup(l, vs_json_get(status, "mirrors"));
    if (has(status, "mountpoint"))
        add_scrub(l, status, now_s);
    add_cache(l, vs_json_get(status, "disk_cache"));
    if (has(status, "brake"))
        lines_add(l, "  %-9s %s", "hold", past_text(status, "brake"));
    if (has(status, "metas"))
        lines_add(l, "  %-9s %s; the metadata is on its replicas", "cluster",
                  past_text(status, "cluster"));
    else if (has(status, "cluster"))
        lines_add(l, "  %-9s %s; the metadata is held by %s, in %s/meta: back it up", "cluster",
                  past_text(status, "cluster"), past_text(status, "metadata"),
                  past_text(status, "data"));
    if (has(status, "cluster") && has(status, "version"))
        lines_add(l, "  %-9s version %s", "mount", past_text(status, "version"));
}

/* ---- tables ---- */

/* Members that are down report no version. */
static void append_remarks(struct row *r, const struct vs_json *member)
{
    if (has(member, "version"))
        append(r, "  version %s", past_text(member, "version"));
    if (has(member, "why"))
        append(r, "  %s", past_text(member, "why"));
}

static void add_trimmed(struct lines *l, const struct row *r)
{
    size_t len = strlen(r->text);

    while (len > 0 && r->text[len - 1] == ' ')
        len--;
    lines_add(l, "%.*s", (int)len, r->text);
}

static void add_replica(struct lines *l, const struct vs_json *replica)
{
    struct row r = { "" };

    append(&r, "  meta %-3s %-6s %-9s %s", past_text(replica, "id"), past_text(replica, "state"),
           past_text(replica, "role"), past_text(replica, "url"));
    if (has(replica, "applied"))
        append(&r, "  applied %llu", number(replica, "applied"));
    append_remarks(&r, replica);
    add_trimmed(l, &r);
}

struct disk_columns {
    const char *path_key;
    int path, serial; /* widths; 0 leaves the serial numbers out */
    bool has_temperature;
};

static int widen(int width, const char *text)
{
    const int len = (int)strlen(text);

    return len > width && len <= PATH_COLUMNS_MAX ? len : width;
}

static struct disk_columns measure_disks(const struct vs_json *status)
{
    struct disk_columns c = { .path_key = has(status, "mountpoint") ? "path" : "address",
                              .path = (int)strlen("path") };

    for (const struct vs_json *n = vs_json_first(vs_json_get(status, "nodes")); n != NULL;
         n = vs_json_next(n)) {
        c.path = widen(c.path, past_text(n, c.path_key));
        if (has(n, "serial"))
            c.serial = widen(widen(c.serial, "serial"), past_text(n, "serial"));
        c.has_temperature = c.has_temperature || has(n, "temperature_c");
    }
    return c;
}

static void add_scrub_warning(struct lines *l, const struct vs_json *node)
{
    const uint64_t needs_s = number(node, "scrub_needs_s");
    const bool in_days = needs_s >= 2 * DAY_S;
    const double unit_s = in_days ? (double)DAY_S : 3600;

    if (needs_s > 0)
        lines_add(l,
                  "         scrub window too short: a pass takes %.1f %s, the period is %.1f; "
                  "increase --scrub-window, --scrub-period or --scrub-rate",
                  (double)needs_s / unit_s, in_days ? "days" : "hours",
                  (double)number(node, "scrub_period_s") / unit_s);
}

static void add_disk(struct lines *l, const struct vs_json *n, const struct disk_columns *c)
{
    const uint64_t total = number(n, "total_bytes"), free_bytes = number(n, "free_bytes");
    const bool is_down = strcmp(past_text(n, "state"), "down") == 0;
    char size[LINES_CELL_BYTES];
    struct row r = { "" };

    append(&r, "  %-6s %-8s %-*s", past_text(n, "id"), past_text(n, "state"), c->path,
           past_text(n, c->path_key));
    if (c->serial > 0)
        append(&r, "  %-*s", c->serial, past_text(n, "serial"));
    if (!is_down && total > 0 && free_bytes <= total)
        append(&r, "  %10s  %3u %%", lines_size(total, size),
               percent_of(total - free_bytes, total));
    if (!is_down && has(n, "temperature_c"))
        append(&r, "  %2llu °C", number(n, "temperature_c"));
    if (has(n, "idle")) /* Whether it has spun down is not known. */
        append(&r, "  idle");
    if (has(n, "full"))
        append(&r, "  full");
    append_remarks(&r, n);
    add_trimmed(l, &r);
    add_scrub_warning(l, n);
}

void status_view_tables(struct lines *l, const struct vs_json *status)
{
    const struct vs_json *replica = vs_json_first(vs_json_get(status, "metas"));
    const struct vs_json *node = vs_json_first(vs_json_get(status, "nodes"));
    const struct disk_columns c = measure_disks(status);
    struct row heading = { "" };

    if (replica != NULL)
        lines_add(l, "%s", "");
    for (; replica != NULL; replica = vs_json_next(replica))
        add_replica(l, replica);
    if (node == NULL)
        return;
    append(&heading, "  %-6s %-8s %-*s", "disk", "state", c.path, "path");
    if (c.serial > 0)
        append(&heading, "  %-*s", c.serial, "serial");
    append(&heading, "  %10s  %5s%s", "size", "full", c.has_temperature ? "   temp" : "");
    lines_add(l, "%s", "");
    add_trimmed(l, &heading);
    for (; node != NULL; node = vs_json_next(node))
        add_disk(l, node, &c);
}
