/* request: what the web server may ask its helper to do with people (docs/reference/WEB_API.md).
 * The server is not trusted: it names a folder by its inode, and cannot take over or change an
 * account that V-Stack has not made.
 *
 * Failure: `why` is a sentence for the user. Threads: any; calls block. */
#ifndef VS_FS_ADMIN_PEOPLE_REQUEST_H
#define VS_FS_ADMIN_PEOPLE_REQUEST_H

#include "common/base/json.h"

/* `payload` is a JSON object. Its "action" is "list", "add", "change", "password" or "remove", with
 * "name", "password" and "grants" as needed: the complete list of {"inode", "access"}. `result`
 * gets the members of household_describe(); a list gets none unless this is the mount from setup.
 */
int people_request_run(const char *mountpoint, const char *payload, struct vs_json *result,
                       char why[VS_WHY_BYTES]);

#endif
