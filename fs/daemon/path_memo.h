/* path_memo: the paths of a mount's command line, as they were resolved at its start.
 *
 * A later worker parses the same command line, and must not resolve them again: it has another
 * working directory, and would wait for its own mount. Threads: the main thread. */
#ifndef VS_FS_DAEMON_PATH_MEMO_H
#define VS_FS_DAEMON_PATH_MEMO_H

#include <stddef.h>

/* Record a path. -E2BIG: there is no room. */
int path_memo_add(const char *given, const char *resolved);
/* Return what a path was resolved to, if path_memo_import() knows it; otherwise NULL. */
const char *path_memo_find(const char *given);

/* The paths as bytes, for a LINK_SETUP message (fs/daemon/link.h). */
const char *path_memo_export(size_t *ret_len);
void path_memo_import(const char *bytes, size_t len);
void path_memo_clear(void); /* Forget the paths that were added, but not imported ones. */

#endif
