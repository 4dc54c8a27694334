/* head: checks whether the first bytes of a connection can be the head of an HTTP/1 request. If
 * not, the result is a status and a sentence, so that people who mistype a header read what is
 * wrong with it. The HTTP library checks everything else.
 *
 * RFC 9112, 3 (request line) and 5 (fields); RFC 9110, 8.6 (Content-Length). Pure. Threads: any. */
#ifndef VS_COMMON_HTTP_HEAD_H
#define VS_COMMON_HTTP_HEAD_H

#include <stdbool.h>
#include <stddef.h>

/* The reason for refusing a body without one definite length. Its error code is "length". */
extern const char http_head_why_length[];

/* Returns 0 when nothing is wrong with these bytes, which may be only the beginning of a head.
 * Otherwise the result is the status 400, 413 or 505, and *ret_why is a sentence in static
 * storage. */
int http_head_check(const char *bytes, size_t len, const char **ret_why);

/* Return the number of bytes before the path in a request target: the length of "http://HOST" in an
 * absolute one (RFC 9112, 3.2.2), 0 in any other. */
size_t http_head_authority_bytes(const char *target, size_t len);

/* Say whether `value` is valid in a header Host: HOST, HOST:PORT or "" (RFC 9110, 7.2). */
bool http_head_is_host(const char *value);

#endif
