/* view: a film that browsers cannot open, as a stream that they can play (ingest/cut/view.h). For
 * the files fs/web/view*.c.
 *
 *   GET /view/ready                     makes the first view begin sooner
 *   GET /view/info?path=                the video's tracks, and whether it can be remuxed
 *   GET /view/open?path=&from=SECONDS   the same, and the id of a new view; it also takes `audio`,
 *                                       `audio_mode`, and `player`, the ID for fs/web/handles.h
 *   GET /view/next?id=                  the next bytes of its stream; 204 at the end
 *   DELETE /view?id=                    closes it
 *   GET /view/subtitles, /view/related  see view_subtitles.c and view_related.c
 *
 * Happy path: each view has a job, which reads the film and fills a buffer; a request takes what is
 * there, or waits without a thread. While the buffer is full the film is closed, so the mount can
 * be unmounted. Failure: a view without requests for VIEW_IDLE_NS ends; the page then opens another
 * one at its position, as after any error.
 *
 * Threads: handlers run on the server's threads, the job on one of VIEWS_MAX threads. */
#ifndef VS_FS_WEB_VIEW_H
#define VS_FS_WEB_VIEW_H

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "fs/web/web.h"
#include "ingest/cut/view.h"

#define VIEWS_MAX         16u
#define VIEW_IDLE_NS      (60 * VS_NS_PER_S)
#define VIEW_BUFFER_BYTES (4u << 20)   /* limit of the bytes that wait for the page */
#define VIEW_ANSWER_BYTES (256u << 10) /* an answer has as many, unless the film ends */
#define VIEW_BEGIN_BYTES  (1u << 20)   /* so many are sent as soon as they are there */
#define VIEW_FROM_S_MAX   (UINT32_MAX / 1000)
#define VIEW_ID_BYTES     33

struct view {
    struct vs_list link; /* guarded by the lock of fs/web/view.c, like the fields marked so */
    struct vs_job job;
    char id[VIEW_ID_BYTES];
    struct web *web;
    struct caller caller;
    char path[WEB_PATH_BYTES], player[HANDLES_VIEW_BYTES];
    uint32_t from_ms, audio;
    enum cutter_audio_mode audio_mode;
    char cause[CUTTER_CAUSE_BYTES]; /* of a failure; the job writes it before `is_over` */
    bool describes_only;            /* GET /view/info */
    pthread_cond_t moved;           /* locked: signalled when the fields below change */
    /* locked: the request that waits for an answer, or NULL. The first one is that which made the
     * view. */
    struct http_req *asking;
    struct vs_buf bytes; /* locked: what the next answer has */
    int64_t asked_ns;    /* locked: time of the last request */
    uint64_t sent_bytes; /* locked: bytes of all answers */
    bool is_over;        /* locked: no more bytes will come, because of `status` */
    bool is_closed;      /* locked: the page needs no more bytes */
    int status;
};

/* Return what starts the child processes, for pictures, too; NULL if it cannot be started. */
struct cutter *view_cutter(void);

/* The job of a view: make the stream. Returns 0 at the end of the film, or a negative code. */
int view_make(struct view *v, struct cutter *cutter);

/* Functions of fs/web/view.c for the job. They fail with -ECANCELED when the view is closed, or
 * when nobody asks for its bytes. */

/* Answer the request that made the view. */
int view_told(struct view *v, const struct cutter_film *film);
/* Put the next bytes into the buffer, when there is room. */
int view_put(struct view *v, const void *bytes, size_t len);

/* Describe a film for the page. `id` is NULL if it is not sent. */
struct vs_json *view_json(const struct view *v, const struct cutter_film *film, const char *id);

/* Log and report an error of cutter_view(), with the `cause` that it gave. */
void view_log_failure(int err, const char *path, const char *cause);
void view_reply_failure(struct http_req *q, int err, const char *path, const char *cause);

/* Read a number of the query. False: it is there, and is not a number up to `max`. */
bool view_number_arg(const struct http_req *q, const char *name, uint64_t max, uint64_t *ret);

http_req_fn view_subtitles_run, view_related_run;

#endif
