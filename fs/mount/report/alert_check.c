/* alert_check: picks the nodes, the lost files and the space warning from a status report, and
 * writes the periodic report. */
#include "fs/mount/report/alert_check.h"
#include "common/base/time_span.h"
#include "fs/mount/report/status.h"
#include "fs/mount/trash/keeper/trash_report.h"
#include "meta/client/trash_read.h"
#include <stdio.h>
#include <string.h>

static bool has_fault(const struct vs_json *node)
{
    const char *state = vs_json_get_text(node, "state");
    const char *warning = vs_json_get_text(node, "warning");

    return (state != NULL && (strcmp(state, "down") == 0 || strcmp(state, "readonly") == 0)) ||
           vs_json_get(node, "error") != NULL || (warning != NULL && warning[0] != '\0');
}

static void read_nodes(struct alert_status *s, const struct vs_json *nodes)
{
    for (const struct vs_json *n = vs_json_first(nodes); n != NULL; n = vs_json_next(n)) {
        const char *id = vs_json_get_text(n, "id");
        const size_t len = strlen(s->nodes);

        if (id != NULL && has_fault(n))
            snprintf(s->nodes + len, sizeof(s->nodes) - len, "%s%s", len > 0 ? " " : "", id);
    }
}

/* A long path loses its beginning. Control characters would let a name forge a line. */
static void add_file(struct alert_status *s, const char *path)
{
    const size_t path_len = strlen(path);
    size_t len = strlen(s->files);

    if (len + ALERT_PATH_BYTES + sizeof("\n...") > sizeof(s->files))
        return;
    if (len > 0)
        s->files[len++] = '\n';
    if (path_len > ALERT_PATH_BYTES) {
        len += (size_t)snprintf(s->files + len, sizeof(s->files) - len, "...");
        for (path += path_len - ALERT_PATH_BYTES; ((uint8_t)*path & 0xc0) == 0x80;)
            path++;
    }
    for (; *path != '\0'; path++)
        s->files[len++] = (char)((uint8_t)*path < ' ' || *path == 0x7f ? '?' : *path);
    s->files[len] = '\0';
    s->files_named++;
}

void alert_status_read(struct alert_status *s, const struct vs_json *report)
{
    const struct vs_json *space = vs_json_get(report, "space");
    const char *warning = vs_json_get_text(space, "warning");

    if (s->verdict.state != VERDICT_OK)
        read_nodes(s, vs_json_get(report, "nodes"));
    for (const struct vs_json *n = vs_json_first(vs_json_get(report, "lost_files")); n != NULL;
         n = vs_json_next(n))
        if (vs_json_text(n) != NULL)
            add_file(s, vs_json_text(n));
    (void)vs_json_get_u64(report, "lost_files_count", &s->files_lost);
    s->is_space_known = space != NULL;
    snprintf(s->space_warning, sizeof(s->space_warning), "%s", warning != NULL ? warning : "");
}

/* ---- the periodic report ---- */

static void write_trash_figures(FILE *out, const struct retention_report *r, int64_t now_s)
{
    char size[VERDICT_SIZE_BYTES], span[TIME_SPAN_BYTES];

    fprintf(out, "Last copies that have left the library since the last report: %llu (%s).\n",
            (unsigned long long)r->new_last_copies.files,
            verdict_size_text(r->new_last_copies.bytes, size));
    if (r->oldest_s == 0)
        return;
    fprintf(out, "Last copies in the trash: %llu (%s). ", (unsigned long long)r->last_copies.files,
            verdict_size_text(r->last_copies.bytes, size));
    if (!r->is_space_short && r->expires_s > now_s)
        fprintf(out, "While there is space, the oldest stays for another %s.\n",
                time_span_text((uint64_t)(r->expires_s - now_s), span));
    else if (r->safe_until_s > now_s)
        fprintf(out, "Space is short, so the oldest may be deleted for good in %s.\n",
                time_span_text((uint64_t)(r->safe_until_s - now_s), span));
    else
        fputs("The oldest are being deleted for good; each stays for at least a week.\n", out);
    fputs("To see them, run: vstackfs trash ls\n", out);
}

static void write_age(FILE *out, const char *what, uint64_t time_s, int64_t now_s)
{
    char span[TIME_SPAN_BYTES];

    if (time_s == 0)
        fprintf(out, " %s: none.", what);
    else
        fprintf(out, " %s: %s ago.", what,
                time_span_text(retention_excess((uint64_t)now_s, time_s), span));
}

static uint64_t newest_backup_s(const struct vs_json *status)
{
    uint64_t newest_s = 0, completed_s;

    for (const struct vs_json *m = vs_json_first(vs_json_get(status, "mirrors")); m != NULL;
         m = vs_json_next(m))
        if (vs_json_get_u64(m, "completed_s", &completed_s) == 0 && completed_s > newest_s)
            newest_s = completed_s;
    return newest_s;
}

/* All data has been verified as recently as the disk whose scrub is the oldest. */
static uint64_t oldest_scrub_s(const struct vs_json *status)
{
    uint64_t oldest_s = UINT64_MAX;

    for (const struct vs_json *n = vs_json_first(vs_json_get(status, "nodes")); n != NULL;
         n = vs_json_next(n)) {
        uint64_t fragments = 0, verified_s = 0;

        (void)vs_json_get_u64(n, "fragments", &fragments);
        (void)vs_json_get_u64(n, "verified_s", &verified_s);
        if (fragments > 0 && vs_json_get(n, "bucket") == NULL && verified_s < oldest_s)
            oldest_s = verified_s;
    }
    return oldest_s != UINT64_MAX ? oldest_s : 0;
}

/* It names no file, so anybody may receive it. */
static void write_report(struct vsfs *fs, const struct vs_json *status, struct alert_status *ret)
{
    const int64_t now_s = vsfs_now(fs).s;
    char size[VERDICT_SIZE_BYTES];
    struct trash_report report;
    struct trash_state s;
    uint64_t room_bytes = 0;
    FILE *out;

    if (fs->trash == NULL || trash_state_read(fs->meta, &s) < 0 ||
        trash_report_read(fs, &s, &report) < 0 || !report.figures.is_due)
        return;
    out = fmemopen(ret->report, sizeof(ret->report) - 1, "w");
    if (out == NULL)
        return;
    write_trash_figures(out, &report.figures, now_s);
    (void)vs_json_get_u64(vs_json_get(status, "space"), "room_bytes", &room_bytes);
    fprintf(out, "Free space: %s.", verdict_size_text(room_bytes, size));
    write_age(out, "Last complete scrub", oldest_scrub_s(status), now_s);
    write_age(out, "Last complete backup", newest_backup_s(status), now_s);
    fclose(out);
    ret->report_serial = report.serial;
}

bool alert_check_mount(void *arg, struct alert_status *ret)
{
    const struct report_reader *reader = ret->names_files ? &reader_admin : &reader_outside;
    struct vs_json *report = status_json_with_verdict(arg, reader, true, &ret->verdict);

    if (ret->wants_files && ret->verdict.state == VERDICT_LOST &&
        vs_json_get(report, "lost_files") == NULL) {
        vs_json_free(report);
        report = status_json_with_verdict(arg, reader, false, &ret->verdict);
    }
    alert_status_read(ret, report);
    if (ret->was_report_delivered)
        (void)trash_report_note(arg, ret->report_serial);
    write_report(arg, report, ret);
    vs_json_free(report);
    return strcmp(ret->verdict.cause, "not_counted") != 0;
}
