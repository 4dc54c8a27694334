/* The pages of a metadata replica for browsers: GET / and GET /consensus/{chunk}.
 *
 * Happy path: a browser that follows a link gets replica.html, whose script asks for the JSON of
 * the other routes. Failure modes: a browser that came through another name, or from another site,
 * is refused (common/page/page.h). Programs are not concerned: replicas may have any name. */
#include "meta/daemon/server.h"

#include "common/page/page.h"
#include "meta/daemon/history_admit.h"

#include <string.h>

#define PAGE "replica.html"

#define REPLICA_FILES(FILE)                                                                        \
    FILE(replica, "meta/daemon/page/", PAGE)                                                       \
    FILE(replica_css, "meta/daemon/page/", "replica.css")                                          \
    FILE(replica_js, "meta/daemon/page/", "replica.js")                                            \
    FILE(consensus_js, "meta/daemon/page/", "consensus.js")
PAGE_DEFINE(files, REPLICA_FILES);

void meta_page_admit(struct http_req *q)
{
    const struct meta_server *m = http_req_arg(q);
    const char *agent = http_req_header(q, "User-Agent");

    /* All browsers begin their name like this, and programs send no Origin. */
    if ((agent != NULL && strncmp(agent, "Mozilla/", 8) == 0) || http_req_header(q, "Origin"))
        page_admit(q, m->own_name);
    else
        meta_history_exchange(q);
}

void meta_page_run(struct http_req *q)
{
    const char *name = http_req_tail(q);

    page_reply(q, files, name[0] != '\0' ? name : PAGE);
}

void meta_consensus_run(struct http_req *q)
{
    http_reply_header(q, "Vary", "Accept");
    if (page_is_wanted(q) && http_req_query(q, "json") == NULL)
        page_reply(q, files, PAGE);
    else
        meta_api_start(q, meta_consensus);
}
