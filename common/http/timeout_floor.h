/* timeout_floor: lets a test run code with fixed HTTP timeouts on a slow machine. */
#ifndef VS_COMMON_HTTP_TIMEOUT_FLOOR_H
#define VS_COMMON_HTTP_TIMEOUT_FLOOR_H

/* Lower bound for all request and connect timeouts of this process. It is 0 except in tests, which
 * set it before they start an HTTP client. */
extern unsigned http_timeout_floor_ms;

#endif
