/* answer: copies one answer, header line by header line and piece by piece, into a request's
 * memory. For the transport of the HTTP client.
 *
 * Every length is compared with the room there is before a byte is copied. This is no parser of
 * HTTP: libcurl has already split the answer into header lines and pieces of the body.
 *
 * Threads: none; the I/O thread. */
#ifndef VS_COMMON_HTTP_ANSWER_H
#define VS_COMMON_HTTP_ANSWER_H

#include "common/http/client.h"

/* limit of all header lines of one exchange, those of a 1xx included */
#define HTTP_ANSWER_HEADERS_BYTES_MAX 65536u
/* limit of a body that is not copied to the caller's memory */
#define HTTP_ANSWER_OTHER_BYTES_MAX   65536u

struct http_answer {
    struct http_request *request; /* its picks, body and error text are filled in */
    size_t headers_bytes;         /* bytes of header lines that this exchange has received */
    size_t other_bytes;
    bool headers_done;
    bool length_known; /* the headers say where the body ends, so a truncated one is noticed */
    bool names_format, names_other_format; /* see common/http/cluster_format.h */
};

/* Prepare `a` for a new exchange. */
void http_answer_start(struct http_answer *a, struct http_request *r);
/* Handle the next line of the head, status line and empty line included; not NUL-terminated. Each
 * status line begins a new head: there are several after a 1xx or a retry. -EBADMSG: a header is
 * invalid, does not fit or comes twice. */
int http_answer_header(struct http_answer *a, const char *line, size_t len);
/* Handle the next piece of the body. -EMSGSIZE: the body of a 2xx is longer than the caller's
 * memory; -EBADMSG: another body is too long; -ENOMEM. */
int http_answer_body(struct http_answer *a, long code, const void *bytes, size_t len);
/* Check that a finished answer is complete. libcurl takes the end of the stream for the end of the
 * headers, and for the end of a body without a length, so a truncated answer would look whole.
 * Returns 0, -ECONNRESET or -EBADMSG. */
int http_answer_whole(const struct http_answer *a, long code);
/* Say whether the server of a finished answer must be refused as a member of the cluster. */
bool http_answer_has_other_format(const struct http_answer *a, long code);

#endif
