/* alert_check: picks the nodes, the lost files and the space warning from a status report. */
#include "fs/mount/report/alert_check.h"
#include "fs/mount/report/status.h"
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
    vs_json_free(report);
    return strcmp(ret->verdict.cause, "not_counted") != 0;
}
