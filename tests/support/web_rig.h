/* web_rig: routes of the web page, served from a private directory in place of a mount. */
#ifndef VS_TESTS_WEB_RIG_H
#define VS_TESTS_WEB_RIG_H

#include "fs/web/web.h"
#include "tests/support/raw_http.h"
#include "tests/support/temp_dir.h"

struct web_rig {
    struct web web;
    struct http_server *server;
    uint16_t port;
    char dir[TEMP_DIR_BYTES];
};

void web_rig_start(struct web_rig *r, const struct http_route *routes, unsigned count);
void web_rig_stop(struct web_rig *r);
/* Wait until no task runs: one goes on after its reply. */
void web_rig_wait(struct web_rig *r);

/* Make a file below the directory, and the folders before it. */
void web_rig_write(struct web_rig *r, const char *path, const void *bytes, size_t len);
/* GET a target; the status. `headers` are whole lines, each with its \r\n. `a` may be NULL. */
int web_rig_get(struct web_rig *r, struct raw_answer *a, const char *target, const char *headers);

#endif
