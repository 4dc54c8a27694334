/* inbox_view: what `vstackfs inbox` and `vstackfs wait` show of uploads and of files that wait,
 * from the list of the inbox (fs/mount/inbox/inbox.h). No I/O. Threads: none. */
#ifndef VS_FS_ADMIN_TERMINAL_INBOX_VIEW_H
#define VS_FS_ADMIN_TERMINAL_INBOX_VIEW_H

#include "fs/admin/terminal/lines.h"
#include "fs/admin/terminal/past.h"

/* Append one line for a file or a result of the list: its state, name, and the reason. */
void inbox_view_entry(struct lines *l, const struct vs_json *e);

/* Append one line with a bar, size, rate, time left and the name of an upload `e`, which is an
 * element of `list`, where the member `id_key` is its name. */
void inbox_view_upload(struct lines *l, const struct past *p, const char *list, const char *id_key,
                       const struct vs_json *e);
/* The titles of these columns. */
extern const char inbox_view_title[];

/* Append the lines for the newest list: uploads first, then what waits, then the last results. At
 * most `rows`. */
void inbox_view(struct lines *l, const struct past *p, unsigned rows);

/* Append one line for each difference between two lists. Without `before` all of `now` is new. */
void inbox_view_changes(struct lines *l, const struct vs_json *before, const struct vs_json *now);

/* Say whether the inbox has no files. */
bool inbox_view_is_empty(const struct vs_json *now);

#endif
