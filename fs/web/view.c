/* The routes of views, and the buffer between a view's job and the page. */
#include "fs/web/view.h"
#include "common/base/cleanup.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "common/base/hex.h"
#include "common/base/json.h"
#include "common/base/log.h"
#include "common/base/rand.h"
#include "common/os/thread.h"
#include <stdio.h>
#include <string.h>

#define VIEWS_LISTED_MAX (4 * VIEWS_MAX) /* with those that are ending */
/* A view without requests for this time ends when all places are taken. */
#define VIEW_SPARE_NS    (10 * VS_NS_PER_S)

static struct {
    pthread_once_t once;
    int started; /* 0, or the error of the start */
    struct vs_exec *exec;
    struct cutter *cutter;
    pthread_mutex_t lock; /* guards the fields below, and those of each view that are marked */
    struct vs_list all;
    unsigned count;
} views = { .once = PTHREAD_ONCE_INIT, .lock = PTHREAD_MUTEX_INITIALIZER };

static void views_start(void)
{
    vs_list_init(&views.all);
    views.started = cutter_start(&views.cutter, "/proc/self/exe");
    if (views.started == 0)
        views.started = vs_exec_start(&views.exec, "vs-view", VIEWS_MAX);
}

struct cutter *view_cutter(void)
{
    pthread_once(&views.once, views_start);
    return views.started == 0 ? views.cutter : NULL;
}

static int64_t view_now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

/* ---- failures ---- */

/* Why the child process has failed; NULL for other errors. */
static const char *child_failure(int err, const char *cause)
{
    switch (err) {
    case -EMEDIUMTYPE:
        return cause;
    case -EPIPE:
        return "the parser process has crashed, or libavformat is not installed";
    case -ETIMEDOUT:
        return "the parser process has timed out";
    case -VS_ECORRUPT:
        return "the parser process has sent an invalid message";
    default:
        return NULL;
    }
}

void view_log_failure(int err, const char *path, const char *cause)
{
    const char *why = child_failure(err, cause);

    if (why != NULL || err == -EIO || err == -ENOMEM)
        vs_warn("%s: %s -> not converted for the browser", path,
                why != NULL ? why : vs_err_text(err));
}

void view_reply_failure(struct http_req *q, int err, const char *path, const char *cause)
{
    const char *why = child_failure(err, cause);

    if (err == -ENODATA)
        http_reply_error(q, 409, "audio-gap",
                         "The audio of '%.300s' has a gap; continue with audio_mode=convert.",
                         path);
    else if (why != NULL)
        http_reply_error(q, 500, "parser", "'%.200s' cannot be converted for browsers: %s.", path,
                         why);
    else
        web_reply_error(q, err, path);
}

/* ---- answers ---- */

/* An answer that is ready, taken from a view under the lock and sent without it. */
struct view_answer {
    struct http_req *q; /* NULL: there is nothing to answer */
    struct vs_buf bytes;
    int status;
    char cause[CUTTER_CAUSE_BYTES];
};

/* Take the answer to the request that waits, if there is enough for one. At the beginning anything
 * is enough, and little is sent at a time, so that the browser can begin. Under the lock. */
static struct view_answer view_take(struct view *v)
{
    struct view_answer a = { .q = NULL };
    bool begins = v->sent_bytes < VIEW_BEGIN_BYTES;
    size_t enough = begins ? 1 : VIEW_ANSWER_BYTES;

    if (v->asking == NULL || (v->bytes.len < enough && !v->is_over && !v->is_closed))
        return a;
    a = (struct view_answer){ .q = v->asking, .status = v->status };
    if (v->is_over)
        memcpy(a.cause, v->cause, sizeof(a.cause));
    if (begins && v->bytes.len > VIEW_ANSWER_BYTES &&
        vs_buf_append(&a.bytes, v->bytes.data, VIEW_ANSWER_BYTES, VIEW_ANSWER_BYTES) == 0) {
        v->bytes.len -= VIEW_ANSWER_BYTES;
        memmove(v->bytes.data, v->bytes.data + VIEW_ANSWER_BYTES, v->bytes.len);
    } else {
        a.bytes = v->bytes;
        v->bytes = (struct vs_buf){ 0 };
    }
    v->sent_bytes += a.bytes.len;
    v->asking = NULL;
    v->asked_ns = view_now_ns();
    if (a.bytes.len == 0) /* The page has everything, and knows how it ended. */
        v->is_closed = true;
    pthread_cond_signal(&v->moved);
    return a;
}

static void view_send(struct view_answer *a, const char *path)
{
    if (a->q == NULL)
        return;
    http_reply_header(a->q, "Cache-Control", "no-store");
    if (a->bytes.len > 0) {
        http_req_set_state(a->q, a->bytes.data); /* freed by next_end() */
        http_reply_lent(a->q, 200, "video/mp4", a->bytes.data, a->bytes.len);
    } else if (a->status == 0 || a->status == -ECANCELED) {
        http_reply(a->q, 204, NULL, "", 0);
    } else {
        view_reply_failure(a->q, a->status, path, a->cause);
    }
}

/* ---- functions for the job ---- */

/* Wait until something moves. Under the lock. -ETIMEDOUT: nobody has asked for a long time. */
static int view_wait(struct view *v)
{
    int64_t until_ns = v->asking != NULL ? INT64_MAX : v->asked_ns + VIEW_IDLE_NS;

    if (v->is_closed)
        return -ECANCELED;
    return vs_cond_wait_until(&v->moved, &views.lock, until_ns) ? 0 : -ETIMEDOUT;
}

int view_told(struct view *v, const struct cutter_film *film)
{
    bool goes_on = !v->describes_only && film->video != CUTTER_NO_STREAM;
    struct vs_json *j = view_json(v, film, goes_on ? v->id : NULL);
    struct http_req *q;

    /* Audio files are expected to fail: the child opens only video containers. */
    if (film->cause[0] != '\0' && strncmp(web_file_type(v->path), "audio/", 6) != 0)
        view_log_failure(-EMEDIUMTYPE, v->path, film->cause);
    {
        VS_LOCK_SCOPE(&views.lock);
        q = v->asking;
        v->asking = NULL;
        v->asked_ns = view_now_ns();
        v->is_closed = !goes_on;
    }
    http_reply_header(q, "Cache-Control", "no-store");
    http_reply_json(q, 200, j);
    return goes_on ? 0 : -ECANCELED;
}

int view_put(struct view *v, const void *bytes, size_t len)
{
    struct view_answer a;
    int r = 0;

    {
        VS_LOCK_SCOPE(&views.lock);
        while (r == 0 && !v->is_closed && v->bytes.len + len > VIEW_BUFFER_BYTES)
            r = view_wait(v);
        if (r < 0) /* An idle view is no failure. */
            v->is_closed = true;
        r = v->is_closed ? -ECANCELED : vs_buf_append(&v->bytes, bytes, len, VIEW_BUFFER_BYTES);
        if (r < 0)
            return r;
        a = view_take(v);
    }
    view_send(&a, v->path);
    return 0;
}

static void view_free(struct view *v)
{
    pthread_cond_destroy(&v->moved);
    vs_buf_close(&v->bytes);
    free(v);
}

static void view_run(struct vs_job *job)
{
    struct view *v = vs_container_of(job, struct view, job);
    struct view_answer a;
    int r = view_make(v, views.cutter);

    view_log_failure(r, v->path, v->cause);
    {
        VS_LOCK_SCOPE(&views.lock);
        v->is_over = true;
        v->status = r;
        a = view_take(v);
    }
    view_send(&a, v->path);
    {
        VS_LOCK_SCOPE(&views.lock);
        while (view_wait(v) == 0) /* until the page has taken what is left */
            ;
        vs_list_del(&v->link);
        views.count--;
    }
    view_free(v);
}

/* ---- requests ---- */

/* Under the lock. */
static struct view *view_find(const char *id)
{
    struct view *v;

    vs_list_each (v, &views.all, link)
        if (id != NULL && strcmp(v->id, id) == 0 && !v->is_closed)
            return v;
    return NULL;
}

/* Add a view. If there are too many, it takes the place of one that nobody asks for, whose page may
 * be gone. Under the lock. False: there is no place. */
static bool view_add(struct view *v)
{
    struct view *old, *idle = NULL;
    unsigned open = 0;

    vs_list_each (old, &views.all, link) {
        open += old->is_closed ? 0 : 1;
        if (!old->is_closed && old->asking == NULL &&
            (idle == NULL || old->asked_ns < idle->asked_ns))
            idle = old;
    }
    if (views.count == VIEWS_LISTED_MAX)
        return false;
    if (open >= VIEWS_MAX) {
        if (idle == NULL || idle->asked_ns + VIEW_SPARE_NS > v->asked_ns)
            return false;
        idle->is_closed = true;
        pthread_cond_signal(&idle->moved);
    }
    vs_list_add_tail(&views.all, &v->link);
    views.count++;
    return true;
}

bool view_number_arg(const struct http_req *q, const char *name, uint64_t max, uint64_t *ret)
{
    const char *text = http_req_query(q, name);

    return text == NULL || (vs_decimal(&text, max, ret) == 0 && *text == '\0');
}

/* False: the argument is there, and is not the name of a mode. */
static bool audio_mode_arg(const struct http_req *q, enum cutter_audio_mode *ret)
{
    static const char *const names[] = { [CUTTER_AUDIO_COPY] = "copy",
                                         [CUTTER_AUDIO_STRICT] = "strict",
                                         [CUTTER_AUDIO_CONVERT] = "convert" };
    const char *text = http_req_query(q, "audio_mode");

    for (unsigned i = 0; text != NULL && i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(text, names[i]) == 0) {
            *ret = i;
            return true;
        }
    }
    return text == NULL;
}

static void view_begin(struct http_req *q, bool describes_only)
{
    uint64_t from_s = 0, audio = CUTTER_BEST_STREAM;
    struct view *v;
    uint8_t id[VIEW_ID_BYTES / 2];
    const char *sound = http_req_query(q, "audio"), *player = http_req_query(q, "player");
    bool is_added = false, is_silent = sound != NULL && strcmp(sound, "none") == 0;

    pthread_once(&views.once, views_start);
    v = views.started == 0 ? calloc(1, sizeof(*v)) : NULL;
    if (v == NULL) {
        http_reply_error(q, 503, "busy", "The server is out of memory; try again later.");
        return;
    }
    if (is_silent)
        audio = CUTTER_NO_STREAM;
    if ((!is_silent && !view_number_arg(q, "audio", MF_STREAMS_MAX, &audio)) ||
        !view_number_arg(q, "from", VIEW_FROM_S_MAX, &from_s) ||
        !audio_mode_arg(q, &v->audio_mode)) {
        http_reply_error(q, 400, "invalid",
                         "'from' must be a number of seconds, 'audio' a track number or none, and "
                         "'audio_mode' copy, strict or convert.");
        free(v);
        return;
    }
    if (!web_get_path(q, v->path)) {
        free(v);
        return;
    }
    v->web = http_req_arg(q);
    v->caller = people_caller_with_link(q);
    v->from_ms = (uint32_t)from_s * 1000;
    v->audio = (uint32_t)audio;
    v->describes_only = describes_only;
    v->asking = q;
    v->asked_ns = view_now_ns();
    snprintf(v->player, sizeof(v->player), "%s", player != NULL ? player : "");
    vs_cond_init(&v->moved);
    vs_rand_system(id, sizeof(id));
    vs_hex(id, sizeof(id), v->id);
    {
        VS_LOCK_SCOPE(&views.lock);
        is_added = view_add(v);
    }
    if (is_added) {
        vs_exec_run(views.exec, &v->job, view_run);
        return;
    }
    view_free(v);
    http_reply_error(q, 503, "busy", "%u videos are being watched here already; close one of them.",
                     VIEWS_MAX);
}

static void ready_run(struct http_req *q)
{
    pthread_once(&views.once, views_start);
    if (views.started == 0)
        (void)cutter_view_prepare(views.cutter); /* The first view tries again, and reports it. */
    http_reply(q, 204, NULL, "", 0);
}

static void info_run(struct http_req *q)
{
    view_begin(q, true);
}

static void open_run(struct http_req *q)
{
    view_begin(q, false);
}

static void reply_gone(struct http_req *q)
{
    http_reply_error(q, 404, "ended", "This playback session has expired; open the video again.");
}

static void next_run(struct http_req *q)
{
    struct view_answer a = { .q = NULL };
    char path[WEB_PATH_BYTES];
    struct http_req *former;
    struct view *v;

    {
        VS_LOCK_SCOPE(&views.lock);
        v = view_find(http_req_query(q, "id"));
        if (v != NULL) {
            former = v->asking; /* Its connection is cut off, or the page would not ask again. */
            v->asking = q;
            v->asked_ns = view_now_ns();
            a = view_take(v);
            memcpy(path, v->path, sizeof(path));
        }
    }
    if (v == NULL) {
        reply_gone(q);
        return;
    }
    if (former != NULL)
        reply_gone(former);
    view_send(&a, path);
}

/* A request has ended whose answer had the bytes of a view. */
static void next_end(struct http_req *q)
{
    free(http_req_state(q));
}

static void close_run(struct http_req *q)
{
    struct http_req *asking = NULL;
    struct view *v;

    {
        VS_LOCK_SCOPE(&views.lock);
        v = view_find(http_req_query(q, "id"));
        if (v != NULL) {
            asking = v->asking;
            v->asking = NULL;
            v->is_closed = true;
            pthread_cond_signal(&v->moved);
        }
    }
    if (asking != NULL)
        reply_gone(asking);
    http_reply(q, 204, NULL, "", 0);
}

const struct http_route web_view_routes[] = {
    { .path = "/view/ready", .methods = HTTP_GET, .begin = people_with_film, .run = ready_run },
    { .path = "/view/info", .methods = HTTP_GET, .begin = people_with_film, .run = info_run },
    { .path = "/view/open", .methods = HTTP_GET, .begin = people_with_film, .run = open_run },
    { .path = "/view/next",
      .methods = HTTP_GET,
      .begin = people_with_film,
      .run = next_run,
      .end = next_end },
    { .path = "/view/subtitles",
      .methods = HTTP_GET,
      .begin = people_with_film,
      .run = view_subtitles_run },
    { .path = "/view/related",
      .methods = HTTP_GET,
      .begin = people_with_film,
      .run = view_related_run },
    { .path = "/view", .methods = HTTP_DELETE, .begin = people_with_film, .run = close_run },
};
const unsigned web_view_routes_count = sizeof(web_view_routes) / sizeof(web_view_routes[0]);
