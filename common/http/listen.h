/* listen: a listening TCP socket for "HOST:PORT" ("[::1]:8080", "localhost:0"), and whether
 * other machines could reach it. */
#ifndef VS_COMMON_HTTP_LISTEN_H
#define VS_COMMON_HTTP_LISTEN_H

#include "common/base/err.h"
#include <stddef.h>
#include <stdint.h>

#define HTTP_LISTEN_BACKLOG 4096

/* Open a non-blocking socket that listens on `address` and is closed on exec. Port 0 chooses a free
 * port. *ret_port is the port in use. -EINVAL: `address` has another form; -EACCES: other machines
 * could reach it and `beyond_loopback` is false; errors of bind(2). On error `why` is a
 * sentence. */
int http_listen(const char *address, bool beyond_loopback, int *ret_fd, uint16_t *ret_port,
                char why[VS_WHY_BYTES]);

#endif
