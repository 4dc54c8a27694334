/* Checks the head of a request.
 *
 * Happy path: a request line and fields, line by line, as many of them as are whole. Failure modes:
 * the first thing that cannot be the head of an HTTP/1 request is reported; a line that has not
 * ended yet, or is folded, is not checked. */
#include "common/http/head.h"

#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

#define LENGTH_DIGITS_MAX 18 /* A Content-Length of so many digits always fits into 64 bits. */

const char http_head_why_length[] = "Send exactly one Content-Length header and no "
                                    "Transfer-Encoding.";

/* A part of the input; it is not NUL-terminated. */
struct text {
    const char *pos;
    size_t len;
};

static bool is_token(char c)
{
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
           (c != '\0' && strchr("!#$%&'*+-.^_`|~", c) != NULL);
}

static size_t token_len(struct text t)
{
    size_t n = 0;

    while (n < t.len && is_token(t.pos[n]))
        n++;
    return n;
}

/* Return the next line without its line break. False: the rest of the input has no line break. */
static bool next_line(struct text *rest, struct text *ret)
{
    const char *end = memchr(rest->pos, '\n', rest->len);

    if (end == NULL)
        return false;
    *ret = (struct text){ rest->pos, (size_t)(end - rest->pos) };
    rest->len -= ret->len + 1;
    rest->pos = end + 1;
    if (ret->len > 0 && ret->pos[ret->len - 1] == '\r')
        ret->len--;
    return true;
}

static bool is_word(struct text t, const char *word)
{
    return t.len == strlen(word) && strncasecmp(t.pos, word, t.len) == 0;
}

/* ---- the request line -------------------------------------------------------------------------
 */

static int check_version(struct text version, const char **ret_why)
{
    if (is_word(version, "HTTP/1.1") || is_word(version, "HTTP/1.0"))
        return 0;
    if (version.len >= 5 && memcmp(version.pos, "HTTP/", 5) == 0) {
        *ret_why = "Only HTTP/1.1 and HTTP/1.0 are supported.";
        return 505;
    }
    *ret_why = "The request line must be METHOD PATH HTTP/1.1.";
    return 400;
}

static int check_request_line(struct text line, const char **ret_why)
{
    size_t method = token_len(line), end = line.len;

    while (end > 0 && line.pos[end - 1] != ' ')
        end--;
    if (method == 0 || method == line.len || line.pos[method] != ' ' || end < method + 3) {
        *ret_why = "The request line must be METHOD PATH HTTP/1.1.";
        return 400;
    }
    /* The library would close the connection without an answer. */
    if (memchr(line.pos + method + 1, ' ', end - method - 2) != NULL) {
        *ret_why = "A path must not contain spaces; encode them as %20.";
        return 400;
    }
    return check_version((struct text){ line.pos + end, line.len - end }, ret_why);
}

/* Check the beginning of a request line whose end has not arrived. */
static int check_beginning(struct text begun, const char **ret_why)
{
    size_t method = token_len(begun);

    if (method == begun.len || (method > 0 && begun.pos[method] == ' '))
        return 0;
    *ret_why = "Not an HTTP request; this port expects plain HTTP/1.1.";
    return 400;
}

/* ---- header fields ---- */

static int check_length(struct text value, const char **ret_why)
{
    size_t digits = 0;

    while (value.len > 0 && (*value.pos == ' ' || *value.pos == '\t')) {
        value.pos++;
        value.len--;
    }
    while (value.len > 0 && (value.pos[value.len - 1] == ' ' || value.pos[value.len - 1] == '\t'))
        value.len--;
    while (digits < value.len && value.pos[digits] >= '0' && value.pos[digits] <= '9')
        digits++;
    if (digits == 0 || digits != value.len) {
        *ret_why = "Content-Length must be the number of bytes of the body, in digits only.";
        return 400;
    }
    if (digits > LENGTH_DIGITS_MAX) {
        *ret_why = "Content-Length exceeds the maximum body size.";
        return 413;
    }
    return 0;
}

/* Check one header field; *has_host is set when it is Host. */
static int check_field(struct text line, bool *has_host, const char **ret_why)
{
    size_t name = token_len(line);

    if (name == 0 || name == line.len || line.pos[name] != ':') {
        *ret_why = "A header must be Name: value, without a space before the colon.";
        return 400;
    }
    line.len = name;
    if (is_word(line, "Host"))
        *has_host = true;
    return 0;
}

static int check_fields(struct text rest, bool need_host, const char **ret_why)
{
    bool has_host = false;
    struct text line;

    while (next_line(&rest, &line)) {
        struct text name = { line.pos, token_len(line) };
        int r;

        if (line.len == 0 && need_host && !has_host) {
            *ret_why = "An HTTP/1.1 request must have a Host header.";
            return 400;
        }
        if (line.len == 0 || line.pos[0] == ' ' || line.pos[0] == '\t')
            return 0;
        r = check_field(line, &has_host, ret_why);
        /* libmicrohttpd 1.0 would refuse some of these requests itself, with an HTML page. */
        if (r == 0 && is_word(name, "Transfer-Encoding")) {
            *ret_why = http_head_why_length;
            return 400;
        }
        if (r == 0 && is_word(name, "Content-Length"))
            r = check_length((struct text){ line.pos + name.len + 1, line.len - name.len - 1 },
                             ret_why);
        if (r != 0)
            return r;
    }
    return 0;
}

int http_head_check(const char *bytes, size_t len, const char **ret_why)
{
    struct text rest = { bytes, len }, line;
    int r;

    /* RFC 9112, 2.2: empty lines before a request are ignored */
    while (rest.len > 0 && (rest.pos[0] == '\r' || rest.pos[0] == '\n')) {
        rest.pos++;
        rest.len--;
    }
    if (!next_line(&rest, &line))
        return check_beginning(rest, ret_why);
    r = check_request_line(line, ret_why);
    if (r != 0)
        return r;
    return check_fields(rest, line.pos[line.len - 1] == '1', ret_why);
}

/* ---- the host that a request names ---- */

size_t http_head_authority_bytes(const char *target, size_t len)
{
    static const char scheme[] = "http://";
    size_t at = sizeof(scheme) - 1;

    if (len < at || strncasecmp(target, scheme, at) != 0)
        return 0;
    while (at < len && target[at] != '\0' && strchr("/? ", target[at]) == NULL)
        at++;
    return at;
}

bool http_head_is_host(const char *value)
{
    /* further characters that a host may have: reg-name of RFC 3986 */
    static const char others[] = "-._~%!$&'()*+,;=";
    const char *pos = value;

    if (*pos == '[') { /* an IPv6 address */
        pos += 1 + strspn(pos + 1, "0123456789abcdefABCDEF:.");
        if (*pos++ != ']')
            return false;
    } else {
        while ((is_token(*pos) && strchr("#^`|", *pos) == NULL) ||
               (*pos != '\0' && strchr(others, *pos) != NULL))
            pos++;
    }
    if (*pos == ':')
        pos += 1 + strspn(pos + 1, "0123456789");
    return *pos == '\0';
}
