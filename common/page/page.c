/* Serves the files of the web page from memory.
 *
 * Happy path: a browser asks for a file, and later whether it has changed (ETag). Failure modes:
 * 404 for a name that is no file of the page. */
#include "common/page/page.h"

#include "common/base/cleanup.h"
#include "common/base/crc.h"
#include "common/os/text_file.h"
#include "common/page/site.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define RESOLVER_BYTES_MAX 65536

/* Nothing comes from another server, and nothing runs that is not in a file of this server. The
 * player hands films to the browser as blob: URLs. */
#define PAGE_POLICY                                                                                \
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; "              \
    "media-src 'self' blob:; connect-src 'self'; base-uri 'none'; form-action 'none'; "            \
    "frame-ancestors 'none'"

#define SHARED_FILES(FILE)                                                                         \
    FILE(icon, "common/page/", "icon.svg")                                                         \
    FILE(copy_js, "common/page/", "copy.js")                                                       \
    FILE(icons_js, "common/page/", "icons.js")                                                     \
    FILE(patch_js, "common/page/", "patch.js")                                                     \
    FILE(verdict_js, "common/page/", "verdict.js")                                                 \
    FILE(style, "common/page/", "style.css")                                                       \
    FILE(text_js, "common/page/", "text.js")
PAGE_DEFINE(shared_files, SHARED_FILES);

static const struct page_file *find_file(const struct page_file *files, const char *name)
{
    while (files->name != NULL && strcmp(files->name, name) != 0)
        files++;
    return files->name != NULL ? files : NULL;
}

static const char *type_of(const char *name)
{
    const char *dot = strrchr(name, '.');

    return strcmp(dot, ".html") == 0  ? "text/html; charset=utf-8"
           : strcmp(dot, ".svg") == 0 ? "image/svg+xml"
           : strcmp(dot, ".css") == 0 ? "text/css; charset=utf-8"
                                      : "text/javascript; charset=utf-8";
}

void page_reply(struct http_req *q, const struct page_file *files, const char *name)
{
    const char *known = http_req_header(q, "If-None-Match");
    const struct page_file *file = find_file(files, name);
    char tag[24];
    size_t len;

    if (file == NULL)
        file = find_file(shared_files, name);
    if (file == NULL) {
        http_reply_error(q, 404, "path", "Not found: /%.100s; the page is at /.", name);
        return;
    }
    len = (size_t)(file->end - file->bytes);
    snprintf(tag, sizeof(tag), "\"%08" PRIx32 "\"", vs_crc32c(0, file->bytes, len));
    http_reply_header(q, "ETag", tag);
    http_reply_header(q, "Cache-Control", "no-cache"); /* ask each time whether it has changed */
    if (known != NULL && strstr(known, tag) != NULL)
        http_reply(q, 304, NULL, "", 0);
    else
        http_reply_lent(q, 200, type_of(name), file->bytes, len);
}

bool page_is_wanted(struct http_req *q)
{
    const char *accept = http_req_header(q, "Accept");

    return accept != NULL && strstr(accept, "text/html") != NULL;
}

/* The file is read each time, because DHCP may write it long after the server has started. */
static bool is_name_from_router(const char *host, const char *machine)
{
    VS_AUTO_FREE char *text = NULL;
    size_t len;

    return text_file_load(SITE_RESOLVER_CONF, RESOLVER_BYTES_MAX, &text, &len) == 0 &&
           site_has_searched_host(host, machine, text);
}

void page_admit(struct http_req *q, const char *own_name)
{
    const char *host = http_req_header(q, "Host"), *origin = http_req_header(q, "Origin");
    bool changes = (http_req_method(q) & (HTTP_GET | HTTP_HEAD)) == 0;
    char machine[HOST_NAME_MAX + 1] = "";

    (void)gethostname(machine, sizeof(machine) - 1);
    http_reply_header(q, "Content-Security-Policy", PAGE_POLICY);
    http_reply_header(q, "X-Content-Type-Options", "nosniff");
    http_reply_header(q, "Referrer-Policy", "no-referrer");
    http_reply_header(q, "Cross-Origin-Resource-Policy", "same-origin");
    if (!site_has_host(host, machine, own_name) && !is_name_from_router(host, machine))
        http_reply_error(q, 421, "other-host",
                         "This server is not '%.100s'; open it by its address, as localhost, or as "
                         "%s.",
                         host != NULL ? host : "", machine);
    else if (changes && !site_is_own(host, origin, http_req_header(q, "Sec-Fetch-Site")))
        http_reply_error(q, 403, "other-site",
                         "Cross-site request from %.100s refused; nothing was changed. Use this "
                         "server's own page.",
                         origin != NULL ? origin : "an unnamed origin");
}
