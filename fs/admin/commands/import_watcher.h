/* import_watcher: lets another command run `vstackfs import`, and follow its progress.
 *
 * Threads: that of the command. */
#ifndef VS_FS_ADMIN_COMMANDS_IMPORT_WATCHER_H
#define VS_FS_ADMIN_COMMANDS_IMPORT_WATCHER_H

#include "fs/admin/copy/copy.h"

struct import_watcher {
    /* Several times a second after the scan, and once at the end. */
    void (*on_progress)(struct import_watcher *w, const struct copy *c);
    struct vs_json *former_accounts; /* whose ids the sources have; NULL: this machine's */
    bool was_interrupted;            /* by a signal; set at the end */
};

/* Returns the exit code. */
int cli_import_watched(const struct cli_args *a, struct import_watcher *w);

#endif
