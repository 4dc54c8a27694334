/* inbox_report: see the header. */
#include "fs/mount/report/inbox_report.h"
#include "fs/mount/inbox/inbox.h"
#include <stdio.h>

/* A published file has a "path", and is judged by where it is now. */
static bool is_entry_shown(struct name_filter *f, const struct vs_json *entry)
{
    const char *published = vs_json_get_text(entry, "path");
    const char *name = vs_json_get_text(entry, "name");
    char path[READER_PATH_BYTES];

    if (published != NULL)
        return name_filter_finds(f, published);
    if (name == NULL || snprintf(path, sizeof(path), "inbox/%s", name) >= (int)sizeof(path))
        return false;
    return name_filter_allows(f, path);
}

struct vs_json *inbox_report_json(struct vsfs *fs, const struct report_reader *reader)
{
    struct name_filter filter = { .fs = fs, .reader = reader };
    struct vs_json *report = inbox_list(fs);

    name_filter_apply(&filter, report, "files", is_entry_shown);
    name_filter_apply(&filter, report, "results", is_entry_shown);
    return report;
}
