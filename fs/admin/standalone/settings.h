/* settings: the answers to `vstackfs setup` that the web page shows and changes. A change runs only
 * the step that it concerns, and never unmounts the library.
 *
 * Failure: `why` is a sentence, without the secret part of an address. Threads: one at a time. */
#ifndef VS_FS_ADMIN_STANDALONE_SETTINGS_H
#define VS_FS_ADMIN_STANDALONE_SETTINGS_H

#include "common/base/json.h"

/* Return whether setup has set up this mount, and the caller is root. The others need that. */
bool settings_apply_to(const char *mountpoint);

/* Set "mirror" and "alerts" (docs/reference/WEB_API.md). */
int settings_describe(struct vs_json *result, char why[VS_WHY_BYTES]);

/* `directory` is the mount point of an empty disk. The files of the previous mirror stay. */
int settings_set_mirror(const char *directory, char why[VS_WHY_BYTES]);
int settings_set_mirror_hour(uint64_t hour, char why[VS_WHY_BYTES]);
/* Start a run in the background. */
int settings_run_mirror(char why[VS_WHY_BYTES]);

/* The address is saved only if it accepts a test. The previous one is notified. */
int settings_set_alert_url(const char *url, char why[VS_WHY_BYTES]);
/* Send a sentence about the library to that address, if there is one. */
int settings_notify(const char *event, const char *sentence, char why[VS_WHY_BYTES]);

#endif
