/* host: the host that a request names, in its target or in the header Host. Pure. Threads: any. */
#ifndef VS_COMMON_HTTP_HOST_H
#define VS_COMMON_HTTP_HOST_H

#include <stddef.h>

/* Return the number of bytes before the path in a request target: the length of "http://HOST" in an
 * absolute one (RFC 9112, 3.2.2), 0 in any other. */
size_t http_host_prefix_bytes(const char *target, size_t len);

/* Say whether `value` is valid in a header Host: HOST, HOST:PORT or "" (RFC 9110, 7.2). */
bool http_host_is_valid(const char *value);

#endif
