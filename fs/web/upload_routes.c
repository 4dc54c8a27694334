/* The routes of uploads (docs/reference/WEB_API.md): arguments in, the state of the upload out.
 *
 * Happy path: POST /upload begins an upload, POST /upload/ID appends a piece, and the answer to the
 * last one says where the film is. Failure modes: every error has its status and its sentence here,
 * and comes with the offset at which the client can go on. A piece that cannot be taken is refused
 * before there is memory for it. */
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/os/memory_size.h"
#include "fs/mount/inbox/rules.h"
#include "fs/mount/report/control.h"
#include "fs/web/upload.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define WEB_UPLOAD_PIECE_BYTES_MAX (8u << 20)
/* Limit of all pieces that arrive or are written at the same time. Films that play need memory,
 * too. */
#define WEB_UPLOAD_MEMORY_BYTES    (64u << 20)
#define SENTENCE_BYTES             512

/* ---- answers ---- */

static struct vs_json *view_json(const struct web_upload_view *v)
{
    struct vs_json *j = vs_json_object();
    char url_path[WEB_PATH_ENCODED_BYTES];

    web_path_encode(v->path, url_path);
    vs_json_set_text(j, "url_path", url_path);
    vs_json_set_text(j, "id", v->id);
    vs_json_set_text(j, "state", web_upload_phase_text(v->phase));
    vs_json_set_text(j, "path", v->path);
    vs_json_set_u64(j, "offset", v->offset);
    vs_json_set_u64(j, "size", v->size);
    if (v->note[0] != '\0')
        vs_json_set_text(j, "note", v->note);
    return j;
}

struct fault {
    int err, status;
    const char *code, *sentence;
};

static const struct fault faults[] = {
    { -EBUSY, 503, "busy", "Other pieces are being written; try again in a second." },
    { -ESTALE, 409, "offset", "The upload continues at another position; see `offset`." },
    { -EFBIG, 400, "size", "This piece would make the file longer than `size`." },
    { -EEXIST, 409, "id", "This id belongs to the upload of another file; start without an id." },
    { -EALREADY, 409, "stored", "The upload is complete; delete the file in the library instead." },
    { -ECANCELED, 410, "gone", "The upload was cancelled; start it again." },
    { -ENOSPC, 507, "full",
      "The library has no free space for this file: delete files or add a disk, then resume." },
    { -EACCES, 403, "denied",
      "You have no permission to write to the inbox, or to that folder in it. An administrator "
      "can give the inbox to the library's group." },
    { -EROFS, 403, "denied", "This folder is read-only." },
    { -EISDIR, 409, "folder", "The inbox has a folder of that name; choose another name." },
    { -ENOTDIR, 409, "folder",
      "A file has the name of one of the folders; choose another folder." },
    { -ENAMETOOLONG, 400, "path", "A name has at most 255 bytes; choose a shorter one." },
    { -ENOTCONN, 503, "ended", "The library was unmounted; mount it again, then resume." },
};

/* Say whether repeating the request cannot help. */
static bool is_refusal(int err)
{
    static const int refusals[] = { -EACCES, -EROFS, -EISDIR, -ENOTDIR, -ENAMETOOLONG, -ECANCELED };

    for (size_t i = 0; i < sizeof(refusals) / sizeof(refusals[0]); i++)
        if (err == refusals[i])
            return true;
    return false;
}

/* Answer with the state of the upload, and with an error if there is one. */
static void reply(struct web_upload *u, void *arg, int err)
{
    const struct fault *f = faults, *end = faults + sizeof(faults) / sizeof(faults[0]);
    struct http_req *q = arg;
    struct web_upload_view view;
    struct vs_json *j;

    web_upload_look(u, &view);
    j = view_json(&view);
    while (f < end && f->err != err)
        f++;
    if (err < 0 && f < end) {
        vs_json_set_text(j, "error", f->sentence);
        vs_json_set_text(j, "code", f->code);
        if (is_refusal(err))
            vs_json_set_text(j, "state", web_upload_phase_text(WEB_UPLOAD_REFUSED));
    } else if (err < 0) {
        char text[SENTENCE_BYTES];

        snprintf(text, sizeof(text), "The file cannot be written: %s.", vs_err_text(err));
        vs_json_set_text(j, "error", text);
        vs_json_set_text(j, "code", "write");
    }
    if (err < 0 && f < end && f->status == 503)
        http_reply_header(q, "Retry-After", "1");
    http_reply_json(q, err == 0 ? 200 : f < end ? f->status : 500, j);
}

/* ---- arguments ---- */

/* Get a number of the query. False: it is missing or no number, and `q` was answered. */
static bool get_number(struct http_req *q, const char *name, uint64_t *ret)
{
    const char *text = http_req_query(q, name), *pos = text;

    if (text != NULL && vs_decimal(&pos, INT64_MAX, ret) == 0 && *pos == '\0')
        return true;
    http_reply_error(q, 400, name, "The URL must have %s=BYTES, an integer.", name);
    return false;
}

/* Return what is wrong with the path of a film, so that nobody learns it after the last byte; NULL
 * if it is one. */
static const char *path_fault(const char *path)
{
    const char *name = strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;

    if (name[0] == '\0')
        return "The URL must have path=FOLDER/NAME.";
    if (strlen(name) > NS_NAME_BYTES_MAX)
        return "A name has at most 255 bytes; choose a shorter one.";
    if (inbox_is_temporary(name, strlen(name)))
        return "This name marks a temporary file, which is never published; choose another one.";
    if (control_check_name(NS_INO_INBOX, path, strcspn(path, "/"), true) < 0)
        return "This name is reserved; choose another one.";
    return NULL;
}

static bool get_film_path(struct http_req *q, char path[WEB_PATH_BYTES])
{
    const char *why;

    if (!web_get_path(q, path))
        return false;
    /* Whoever looks at the inbox and uploads there means the library, too. */
    if (strncmp(path, "inbox/", strlen("inbox/")) == 0)
        memmove(path, path + strlen("inbox/"), strlen(path + strlen("inbox/")) + 1);
    why = path_fault(path);
    if (why != NULL)
        http_reply_error(q, 400, "path", "%s", why);
    return why == NULL;
}

/* ---- handlers ---- */

static atomic_size_t pieces_bytes; /* of the pieces of all requests */

/* Count the piece of a request, before there is memory for it. False: there are too many, and the
 * request was answered. */
static bool count_piece(struct http_req *q)
{
    uint64_t limit =
        memory_scale(WEB_UPLOAD_MEMORY_BYTES, UINT64_C(2) * WEB_UPLOAD_PIECE_BYTES_MAX);
    size_t bytes = http_req_body_bytes(q);

    if (atomic_fetch_add(&pieces_bytes, bytes) + bytes <= limit || bytes == 0)
        return true;
    http_reply_error(q, 503, "busy", "Too many uploads are starting; try again in a second.");
    return false;
}

static void request_end(struct http_req *q)
{
    atomic_fetch_sub(&pieces_bytes, http_req_body_bytes(q));
    if (http_req_state(q) != NULL)
        web_upload_cut(http_req_state(q), q);
    web_upload_put(http_req_state(q));
}

static void post_begin(struct http_req *q)
{
    if (count_piece(q))
        people_who_upload(q);
}

/* False: the request was answered. */
static bool get_replaced_path(struct http_req *q, char ret[WEB_PATH_BYTES])
{
    const char *text = http_req_query(q, "replaces");

    ret[0] = '\0';
    if (text == NULL)
        return true;
    if (!people_edits(q))
        http_reply_error(q, 403, "denied", "Only who may manage files can replace one.");
    else if (web_path_check(text, ret) < 0)
        http_reply_error(q, 400, "path", "replaces must be a path in the library.");
    else
        return true;
    return false;
}

static void post_answer(struct web *w, struct http_req *q)
{
    const char *id = http_req_query(q, "id"), *modified = http_req_query(q, "modified");
    uint64_t size = http_req_body_bytes(q), modified_ms = 0;
    char path[WEB_PATH_BYTES], replaced[WEB_PATH_BYTES];
    struct web_upload *u;
    const void *bytes;
    size_t len;
    int r;

    if (!get_film_path(q, path) || !get_replaced_path(q, replaced) ||
        ((size == 0 || http_req_query(q, "size") != NULL) && !get_number(q, "size", &size)) ||
        (modified != NULL && !get_number(q, "modified", &modified_ms)))
        return;
    if (id != NULL && !web_upload_is_id(id)) {
        http_reply_error(q, 400, "id", "id must come from an earlier POST /upload.");
        return;
    }
    r = web_upload_file_resolve(w, path);
    if (r < 0) {
        http_reply_error(q, 403, "denied", "You have no permission to add '%.300s'.", path);
        return;
    }
    r = web_upload_new(w, path, replaced, id, size, modified != NULL ? (int64_t)modified_ms : -1,
                       &u);
    if (r < 0) {
        http_reply_error(q, r == -EEXIST ? 409 : 503, r == -EEXIST ? "id" : "busy",
                         r == -EEXIST
                             ? "This id belongs to the upload of another file; start without an id."
                             : "Too many uploads at once; try again in a second.");
        return;
    }
    http_req_set_state(q, u);
    bytes = http_req_body(q, &len);
    r = web_upload_begin(u, len > 0 ? 0 : WEB_UPLOAD_AT_END, len, q, reply);
    if (r == 0) {
        web_upload_arrived(u, q, bytes, len);
        r = web_upload_whole(u, q);
    } else if (r == -ESTALE && len == 0) {
        reply(u, q, 0); /* It is whole, and the answer says where. */
        return;
    }
    if (r < 0)
        reply(u, q, r);
}

WEB_RUN(post)

static struct web_upload *find(struct http_req *q)
{
    struct caller caller = people_caller(q);
    struct web_upload *u = web_upload_get(http_req_tail(q), &caller);

    http_req_set_state(q, u);
    if (u == NULL)
        http_reply_error(q, 404, "id",
                         "This upload no longer exists; POST /upload with the same path, size and "
                         "id resumes it.");
    return u;
}

static void piece_begin(struct http_req *q)
{
    struct web_upload *u;
    uint64_t offset;
    int r;

    if (!count_piece(q) || !people_may_upload(q) || !get_number(q, "offset", &offset))
        return;
    u = find(q);
    r = u != NULL ? web_upload_begin(u, offset, http_req_body_bytes(q), q, reply) : 0;
    if (r < 0)
        reply(u, q, r);
}

static void piece_body(struct http_req *q, const void *bytes, size_t len)
{
    web_upload_arrived(http_req_state(q), q, bytes, len);
}

static void piece_run(struct http_req *q)
{
    struct web_upload *u = http_req_state(q);
    int r = web_upload_whole(u, q);

    if (r < 0)
        reply(u, q, r);
}

static void status_run(struct http_req *q)
{
    struct web_upload *u = find(q);

    if (u != NULL)
        reply(u, q, 0);
}

static void delete_run(struct http_req *q)
{
    struct web_upload *u = find(q);
    int r = u != NULL ? web_upload_give_up(u) : 0;

    if (r < 0)
        reply(u, q, r);
    else if (u != NULL)
        http_reply(q, 204, NULL, "", 0);
}

const struct http_route web_upload_routes[] = {
    { .path = "/upload",
      .methods = HTTP_POST,
      .body_bytes_max = WEB_UPLOAD_PIECE_BYTES_MAX,
      .begin = post_begin,
      .run = post_run,
      .end = request_end },
    { .path = "/upload/status/",
      .methods = HTTP_GET,
      .begin = people_who_upload,
      .run = status_run,
      .end = request_end },
    { .path = "/upload/",
      .methods = HTTP_POST,
      .body_bytes_max = WEB_UPLOAD_PIECE_BYTES_MAX,
      .begin = piece_begin,
      .body = piece_body,
      .run = piece_run,
      .end = request_end },
    { .path = "/upload/",
      .methods = HTTP_DELETE,
      .begin = people_who_upload,
      .run = delete_run,
      .end = request_end },
};
const unsigned web_upload_routes_count = sizeof(web_upload_routes) / sizeof(web_upload_routes[0]);
