/* web_helper: the process that does for the confined web server what needs its original rights. It
 * is forked before the server has read a byte from the network, and serves fs/web/sandbox/helper.h.
 *
 * Each of the two exits when the other has. The helper also notices the end of the mount. */
#ifndef VS_FS_WEB_PROCESS_WEB_HELPER_H
#define VS_FS_WEB_PROCESS_WEB_HELPER_H

#include "common/base/json.h"
#include "fs/web/sandbox/helper.h"

/* `parent_fd` is that of web_wait_for_end(). Each request gets a thread. */
[[noreturn]] void web_helper_main(int socket, const char *mountpoint, int parent_fd);

/* Carry out one of the actions (web_actions.c). The caller frees *ret, also after an error. */
int web_action_run(const char *mountpoint, const struct helper_request *request,
                   const char *payload, struct vs_json **ret, char why[VS_WHY_BYTES]);

#endif
