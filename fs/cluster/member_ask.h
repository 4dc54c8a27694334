/* member_ask: sends one HTTP request from a command to a process of a cluster.
 *
 * Threads: that of the command, which waits for at most MEMBER_ASK_MS. */
#ifndef VS_FS_CLUSTER_MEMBER_ASK_H
#define VS_FS_CLUSTER_MEMBER_ASK_H

#include "common/http/client.h"

#define MEMBER_ASK_MS        10000u
#define MEMBER_ASK_WHY_BYTES 512

/* Send `json` as the body. `header` may be NULL. Returns the HTTP status, or a negative code when
 * the process does not answer. For a status other than 200, `why` is the sentence that the process
 * has answered. */
int member_ask(const char *origin, enum http_method method, const char *path,
               const struct http_header *header, const char *json, char why[MEMBER_ASK_WHY_BYTES]);

#endif
