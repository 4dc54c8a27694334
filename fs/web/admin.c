/* Maintenance, through the mount's control files:
 *
 *   GET /api/node-check?node=n1 refuse if files need this node, which has failed
 *   POST /api/drain?node=n1     drain a node; with stop=1, use it again
 *   POST /api/scrub[?node=n1]   start a scrub
 *   GET /api/folder-settings    the folders that have a setting, with their usage
 *   POST /api/folder-settings?inode=[&limit=][&mirror=][&disks=], /api/trash-policy?path=&policy=
 *   GET /api/trash[?path=]      list the trash
 *   POST /api/restore?path=     restore from it; with first= and last=, only these entries
 *   POST /api/undo?path=&since= return to an earlier state; with dry_run=1, only list the changes
 *   POST /api/release[?path=], /api/empty-trash
 *
 * Failure modes: 409 with the mount's own message if it refuses; 403 if
 * this process is neither root nor the owner of the mount. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/os/conf.h"
#include "fs/mount/trash/request.h"
#include "fs/web/web.h"
#include "meta/model/trash_subtree.h"
#include <fcntl.h>
#include <string.h>
#include <sys/ioctl.h>

/* ---- control commands ---- */

/* Return the response that the mount has left in `fd`. NULL: the request was answered, with the
 * mount's refusal or with the error `err`. */
static struct vs_json *response_read(struct http_req *q, int fd, int err)
{
    struct vs_buf text = { 0 };
    struct vs_json *response = NULL;
    const char *error;
    int r = err < 0 ? err : web_read_all(fd, &text);

    if (r == 0)
        r = vs_json_parse_report((const char *)text.data, text.len, &response);
    vs_buf_close(&text);
    error = vs_json_get_text(response, "error");
    if (r == 0 && error == NULL)
        return response;
    if (r == -EACCES)
        http_reply_error(q, 403, "denied", "Only root and the owner of the mount may do this.");
    else if (r < 0)
        web_reply_error(q, r, ".vstack");
    else
        http_reply_error(q, 409, "refused", "%s", error);
    vs_json_free(response);
    return NULL;
}

static void response_reply(struct http_req *q, struct vs_json *response)
{
    if (response == NULL)
        return;
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, response);
}

/* Send `command`, which is freed, to the mount. The result is that of response_read(). */
static struct vs_json *control_ask(struct web *w, struct http_req *q, struct vs_json *command)
{
    VS_AUTO_FD int fd = web_open(w, ".vstack/control", O_RDWR);
    VS_AUTO_FREE char *text = vs_json_print(command, false);
    int r = fd < 0 ? fd : text == NULL ? -ENOMEM : 0;

    vs_json_free(command);
    if (r == 0 && write(fd, text, strlen(text)) < 0)
        r = -errno;
    return response_read(q, fd, r);
}

static void control_reply(struct web *w, struct http_req *q, struct vs_json *command)
{
    response_reply(q, control_ask(w, q, command));
}

static struct vs_json *node_command(struct http_req *q, const char *verb)
{
    struct vs_json *command = vs_json_object();

    vs_json_set_text(command, "command", verb);
    if (http_req_query(q, "node") != NULL)
        vs_json_set_text(command, "id", http_req_query(q, "node"));
    return command;
}

bool web_node_is_dispensable(struct web *w, struct http_req *q)
{
    struct vs_json *response = control_ask(w, q, node_command(q, "node-check"));
    const bool is_needed = vs_json_get(response, "needed") != NULL;
    const bool is_dispensable = response != NULL && !is_needed;

    if (is_needed)
        http_reply_error(q, 409, "needed",
                         "Some files would be lost without %.63s, so nothing was changed. Files "
                         "can be given up only in a terminal.",
                         http_req_query(q, "node"));
    vs_json_free(response);
    return is_dispensable;
}

static void node_check_answer(struct web *w, struct http_req *q)
{
    if (web_node_is_dispensable(w, q))
        response_reply(q, vs_json_object());
}

static void drain_answer(struct web *w, struct http_req *q)
{
    struct vs_json *command = node_command(q, "node-state");

    vs_json_set_text(command, "state", web_get_flag(q, "stop") ? "in" : "draining");
    control_reply(w, q, command);
}

static void scrub_answer(struct web *w, struct http_req *q)
{
    control_reply(w, q, node_command(q, "scrub"));
}

static void folders_answer(struct web *w, struct http_req *q)
{
    static const char *const names[] = { "limit", "mirror", "disks" };
    const char *number = http_req_query(q, "inode");
    struct vs_json *command, *set;
    uint64_t inode;

    if (http_req_method(q) != HTTP_POST) {
        command = vs_json_object();
        vs_json_set_text(command, "command", "folders");
        vs_json_set_bool(command, "usage", true);
        control_reply(w, q, command);
        return;
    }
    if (number == NULL || vs_conf_number(number, 1, INT64_MAX, &inode) < 0) {
        http_reply_error(q, 400, "invalid", "inode must be the number of a folder.");
        return;
    }
    if (!people_confirm(q))
        return;
    command = vs_json_object();
    set = vs_json_object();
    for (size_t n = 0; n < sizeof(names) / sizeof(names[0]); n++)
        if (http_req_query(q, names[n]) != NULL)
            vs_json_set_text(set, names[n], http_req_query(q, names[n]));
    vs_json_set_text(command, "command", "folder");
    vs_json_set_u64(command, "inode", inode);
    vs_json_set(command, "set", set);
    control_reply(w, q, command);
}

/* ---- the trash ---- */

static void trash_reply(struct web *w, struct http_req *q, const struct trash_request *request)
{
    VS_AUTO_FD int fd = web_open(w, ".vstack/" TRASH_FILE_NAME, O_RDONLY);
    int r = fd;

    if (fd >= 0)
        r = ioctl(fd, TRASH_IOCTL, request) < 0 ? -errno : 0;
    response_reply(q, response_read(q, fd, r));
}

static void trash_answer(struct web *w, struct http_req *q)
{
    struct trash_request request = { .verb = TRASH_LIST };

    if (web_get_flag(q, "settings"))
        request = (struct trash_request){ .verb = TRASH_CONFIG, .days = -1 };
    if (web_get_path(q, request.path))
        trash_reply(w, q, &request);
}

static void undo_answer(struct web *w, struct http_req *q)
{
    struct trash_request request = { .verb = TRASH_UNDO, .is_dry_run = web_get_flag(q, "dry_run") };
    const char *since = http_req_query(q, "since");
    uint64_t since_s;

    if (since == NULL || vs_conf_number(since, 1, UINT32_MAX, &since_s) < 0) {
        http_reply_error(q, 400, "invalid", "since must be a time in seconds since 1970.");
        return;
    }
    request.since_s = (int64_t)since_s;
    if (web_get_path(q, request.path))
        trash_reply(w, q, &request);
}

static void release_answer(struct web *w, struct http_req *q)
{
    struct trash_request request = { .verb = TRASH_RELEASE };

    if (people_confirm(q) && web_get_path(q, request.path))
        trash_reply(w, q, &request);
}

static void policy_answer(struct web *w, struct http_req *q)
{
    const char *policy = http_req_query(q, "policy");
    struct trash_request request = { .verb = TRASH_POLICY, .days = -1 };

    if (policy != NULL)
        request.days = trash_policy_parse(policy, strlen(policy));
    if (request.days < 0)
        http_reply_error(q, 400, "invalid", "policy must be auto, hold, no-hold, off or inherit.");
    else if (people_confirm(q) && web_get_path(q, request.path))
        trash_reply(w, q, &request);
}

static void empty_answer(struct web *w, struct http_req *q)
{
    if (people_confirm(q))
        trash_reply(w, q, &(struct trash_request){ .verb = TRASH_EMPTY });
}

/* Read `first` and `last`, if the query has them. False: the request was answered. */
static bool get_entry_range(struct http_req *q, struct trash_request *request)
{
    const char *first = http_req_query(q, "first"), *last = http_req_query(q, "last");
    uint64_t from, to;

    if (first == NULL && last == NULL)
        return true;
    if (first != NULL && last != NULL && vs_conf_number(first, 0, INT64_MAX, &from) == 0) {
        if (vs_conf_number(last, from, from + UINT32_MAX - 1, &to) == 0) {
            request->first_id = from;
            request->id_count = (uint32_t)(to - from + 1);
            return true;
        }
    }
    http_reply_error(q, 400, "invalid", "first and last must be the ids of entries of the trash.");
    return false;
}

static void restore_answer(struct web *w, struct http_req *q)
{
    struct trash_request request = { .verb = TRASH_RESTORE,
                                     .is_dry_run = web_get_flag(q, "dry_run") };

    static_assert(sizeof(request.path) == WEB_PATH_BYTES, "a checked path fits");
    if (!web_get_path(q, request.path) || !get_entry_range(q, &request))
        return;
    if (request.path[0] == '\0')
        http_reply_error(q, 400, "path", "The path is missing: /api/restore?path=Video.mkv.");
    else
        trash_reply(w, q, &request);
}

WEB_RUN(folders)
WEB_RUN(policy)
WEB_RUN(undo)
WEB_RUN(release)
WEB_RUN(empty)
WEB_RUN(node_check)
WEB_RUN(drain)
WEB_RUN(scrub)
WEB_RUN(trash)
WEB_RUN(restore)

const struct http_route web_admin_routes[] = {
    { .path = "/api/node-check",
      .methods = HTTP_GET,
      .begin = people_who_manage,
      .run = node_check_run },
    { .path = "/api/drain", .methods = HTTP_POST, .begin = people_who_manage, .run = drain_run },
    { .path = "/api/scrub", .methods = HTTP_POST, .begin = people_who_manage, .run = scrub_run },
    { .path = "/api/folder-settings",
      .methods = HTTP_GET | HTTP_POST,
      .begin = people_who_manage,
      .run = folders_run },
    { .path = "/api/trash-policy",
      .methods = HTTP_POST,
      .begin = people_who_manage,
      .run = policy_run },
    { .path = "/api/undo", .methods = HTTP_POST, .begin = people_who_manage, .run = undo_run },
    { .path = "/api/release",
      .methods = HTTP_POST,
      .begin = people_who_manage,
      .run = release_run },
    { .path = "/api/empty-trash",
      .methods = HTTP_POST,
      .begin = people_who_manage,
      .run = empty_run },
    { .path = "/api/trash", .methods = HTTP_GET, .begin = people_who_edit, .run = trash_run },
    { .path = "/api/restore", .methods = HTTP_POST, .begin = people_who_edit, .run = restore_run },
};
const unsigned web_admin_routes_count = sizeof(web_admin_routes) / sizeof(web_admin_routes[0]);
