/* upload: keeps the uploads, writes their pieces, publishes whole files, and looks after idle ones.
 */
#include "fs/web/upload.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/hex.h"
#include "common/base/rand.h"
#include "common/os/text_file.h"
#include "fs/mount/inbox/inbox.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>

#define CARE_S          1
#define SLICE_BYTES     (1u << 20)   /* bytes of a piece that are written at a time */
#define SLICE_BYTES_MIN (256u << 10) /* fewer wait for more, or for the end of the piece */
#define SWEEP_S         3600
#define REFUSAL_MS      1000 /* time after which a refusal counts */
#define PUBLISH_ASK_MS  20   /* the first pause before the inbox is asked again; each is longer */

/* The piece that a request sends. It is written while it arrives. */
struct piece {
    void *arg; /* the request; NULL when there is none */
    web_upload_done_fn *done;
    uint64_t from; /* where it begins, until that was checked; then WEB_UPLOAD_AT_END */
    const uint8_t *bytes;
    size_t arrived, taken; /* bytes of it that have arrived, and that are written or lost */
    bool whole;            /* all of it has arrived */
    bool working;          /* a thread writes it, or is about to */
    int err;               /* the first error; later bytes of the piece are not written */
};

struct web_upload {
    struct vs_list link;
    struct web_upload_state s;
    const struct web *web;
    struct caller owner; /* Each job assumes it. After a failure, no path can be opened. */
    char id[WEB_UPLOAD_ID_BYTES];
    char path[WEB_PATH_BYTES], replaced[WEB_PATH_BYTES];
    int64_t modified_ms;
    struct web_upload_result
        result; /* set before the phase becomes WEB_UPLOAD_STORED or WEB_UPLOAD_REFUSED */
    struct piece piece;
    /* The fields from here on belong to the thread that works on the piece. */
    struct vs_job job;
    uint64_t ino;     /* of the file that waits to be published */
    int64_t named_ns; /* monotonic time at which that file got its name */
};

static struct {
    pthread_mutex_t lock;
    struct vs_list list;
    unsigned count;
    struct vs_exec *exec; /* started with the first upload */
    struct vs_job care_job;
    bool caring; /* care_job runs, or will */
    const struct web *web;
    int64_t swept_ns;
} all = { .lock = PTHREAD_MUTEX_INITIALIZER, .list = VS_LIST_INIT(all.list) };

static int64_t now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

static struct web_upload_place place_of(const struct web_upload *u)
{
    return (struct web_upload_place){
        .web = u->web, .path = u->path, .id = u->id, .replaced = u->replaced
    };
}

/* ---- the uploads ---- */

/* Close and remove the file of an upload that was given up, and free it. */
static void remove_job(struct vs_job *job)
{
    struct web_upload *u = vs_container_of(job, struct web_upload, job);
    struct web_upload_place p = place_of(u);

    (void)caller_assume(&u->owner);
    if (u->s.fd >= 0)
        close(u->s.fd);
    web_upload_file_remove(&p);
    free(u);
}

/* Remove a reference. The caller holds the lock. */
static void put_locked(struct web_upload *u)
{
    u->s.used_ns = now_ns();
    u->s.requests--;
    if (u->s.requests > 0 || !u->s.given_up)
        return;
    vs_list_del(&u->link);
    all.count--;
    vs_exec_run(all.exec, &u->job, remove_job);
}

void web_upload_put(struct web_upload *u)
{
    if (u == NULL)
        return;
    VS_LOCK_SCOPE(&all.lock);
    put_locked(u);
}

/* Return an upload with a reference, or NULL. The caller holds the lock. */
static struct web_upload *get_locked(const char *id, const struct caller *owner)
{
    struct web_upload *u;

    vs_list_each (u, &all.list, link) {
        if (strcmp(u->id, id) != 0 || u->s.given_up || !caller_equals(&u->owner, owner))
            continue;
        u->s.requests++;
        return u;
    }
    return NULL;
}

struct web_upload *web_upload_get(const char *id, const struct caller *owner)
{
    VS_LOCK_SCOPE(&all.lock);

    return get_locked(id, owner);
}

/* ---- looking after idle uploads ---- */

/* Close the file of an idle upload, which commits what it has. */
static void close_job(struct vs_job *job)
{
    struct web_upload *u = vs_container_of(job, struct web_upload, job);

    /* After an error the file is shorter, which the next piece finds out. */
    close(u->s.fd);
    VS_LOCK_SCOPE(&all.lock);
    u->s.fd = -1;
    u->s.busy = false;
    put_locked(u);
}

static void care_job(struct vs_job *job)
{
    int64_t now = now_ns();
    struct web_upload *u;

    if (now - all.swept_ns >= SWEEP_S * VS_NS_PER_S) {
        (void)caller_assume(&caller_server);
        web_upload_files_sweep(all.web);
        all.swept_ns = now;
    }
    VS_LOCK_SCOPE(&all.lock);
    vs_list_each (u, &all.list, link) {
        enum web_upload_care care = web_upload_state_care(&u->s, now);

        if (care == WEB_UPLOAD_KEEP)
            continue;
        u->s.requests++;
        u->s.busy = care == WEB_UPLOAD_CLOSE;
        u->s.given_up = care == WEB_UPLOAD_REMOVE;
        if (care == WEB_UPLOAD_CLOSE)
            vs_exec_run(all.exec, &u->job, close_job);
        else
            put_locked(u);
    }
    all.caring = !vs_list_empty(&all.list);
    if (all.caring)
        vs_exec_after(all.exec, job, CARE_S * VS_NS_PER_S);
}

/* Start what is not running while there are no uploads. The caller holds the lock. */
static int start_locked(const struct web *w)
{
    int r = all.exec == NULL ? vs_exec_start(&all.exec, "vs-web-upload", WEB_UPLOAD_THREADS) : 0;

    if (r < 0 || all.caring)
        return r;
    if (all.web == NULL)
        all.swept_ns = now_ns() - SWEEP_S * VS_NS_PER_S;
    all.web = w;
    all.caring = true;
    vs_exec_run(all.exec, &all.care_job, care_job);
    return 0;
}

/* Forget the idle upload that was used the longest time ago, if there is one. An unfinished one can
 * still go on, because its file stays. The caller holds the lock. */
static void forget_one_locked(void)
{
    struct web_upload *u, *oldest = NULL;

    vs_list_each (u, &all.list, link) {
        if (u->s.fd < 0 && u->s.requests == 0 &&
            (oldest == NULL || u->s.used_ns < oldest->s.used_ns))
            oldest = u;
    }
    if (oldest == NULL)
        return;
    vs_list_del(&oldest->link);
    all.count--;
    free(oldest);
}

static struct web_upload *make(const struct web *w, const char *path, const char *id, uint64_t size,
                               int64_t modified_ms)
{
    struct web_upload *u = calloc(1, sizeof(*u));
    uint8_t chance[(WEB_UPLOAD_ID_BYTES - 1) / 2];

    if (u == NULL)
        return NULL;
    u->s = (struct web_upload_state){ .size = size, .fd = -1, .requests = 1 };
    u->web = w;
    u->owner = *caller_current();
    u->modified_ms = modified_ms;
    snprintf(u->path, sizeof(u->path), "%s", path);
    vs_rand_system(chance, sizeof(chance));
    if (id != NULL)
        snprintf(u->id, sizeof(u->id), "%s", id);
    else
        vs_hex(chance, sizeof(chance), u->id);
    return u;
}

int web_upload_new(const struct web *w, const char *path, const char *replaced, const char *id,
                   uint64_t size, int64_t modified_ms, struct web_upload **ret)
{
    struct web_upload *u;
    int r;

    VS_LOCK_SCOPE(&all.lock);
    r = start_locked(w);
    if (r < 0)
        return r;
    u = id != NULL ? get_locked(id, caller_current()) : NULL;
    if (u != NULL && (u->s.size != size || strcmp(u->path, path) != 0)) {
        put_locked(u);
        return -EEXIST;
    }
    if (u == NULL) {
        if (all.count == WEB_UPLOADS_MAX)
            forget_one_locked();
        if (all.count == WEB_UPLOADS_MAX)
            return -EBUSY;
        u = make(w, path, id, size, modified_ms);
        if (u == NULL)
            return -ENOMEM;
        snprintf(u->replaced, sizeof(u->replaced), "%s", replaced);
        vs_list_add_tail(&all.list, &u->link);
        all.count++;
    }
    *ret = u;
    return 0;
}

int web_upload_give_up(struct web_upload *u)
{
    VS_LOCK_SCOPE(&all.lock);

    if (u->s.phase != WEB_UPLOAD_RECEIVING)
        return -EALREADY;
    u->s.given_up = true;
    return 0;
}

void web_upload_look(struct web_upload *u, struct web_upload_view *ret)
{
    bool done;

    VS_LOCK_SCOPE(&all.lock);
    done = u->s.phase >= WEB_UPLOAD_STORED; /* Before that another thread may write the result. */
    *ret =
        (struct web_upload_view){ .phase = u->s.phase, .size = u->s.size, .offset = u->s.offset };
    memcpy(ret->id, u->id, sizeof(ret->id));
    memcpy(ret->path, done ? u->result.path : u->path, sizeof(ret->path));
    if (done)
        memcpy(ret->note, u->result.note, sizeof(ret->note));
}

/* ---- pieces ---- */

/* Set what others may read meanwhile. */
static void set(struct web_upload *u, enum web_upload_phase phase, uint64_t offset, int fd)
{
    VS_LOCK_SCOPE(&all.lock);

    u->s.phase = phase;
    u->s.offset = offset;
    u->s.fd = fd;
}

/* Answer the request, and stop working on its piece. */
static void answer(struct web_upload *u, int err)
{
    struct piece p = u->piece;

    pthread_mutex_lock(&all.lock);
    u->piece = (struct piece){ 0 };
    u->s.busy = false; /* before the client can send the next piece */
    pthread_mutex_unlock(&all.lock);
    p.done(u, p.arg, err);
    web_upload_put(u);
}

/* Open the file, which may be shorter than the client thinks. */
static int open_file(struct web_upload *u)
{
    struct web_upload_place p = place_of(u);
    uint64_t there, space;
    int fd = web_upload_file_open(&p, &there), r;

    if (fd < 0)
        return fd;
    r = there > u->s.size ? -EEXIST : web_upload_file_space(u->web, &space);
    if (r == 0 && space < u->s.size - there)
        r = -ENOSPC;
    if (r == 0) {
        set(u, WEB_UPLOAD_RECEIVING, there, fd);
        return 0;
    }
    close(fd);
    if (there == 0)
        web_upload_file_remove(&p);
    return r;
}

/* Open the file, and check that the piece begins at its end. */
static int begin_piece(struct web_upload *u)
{
    int r = u->s.fd < 0 ? open_file(u) : 0;

    if (r == 0 && u->piece.from != WEB_UPLOAD_AT_END && u->piece.from != u->s.offset)
        r = -ESTALE;
    u->piece.from = WEB_UPLOAD_AT_END;
    return r;
}

static int write_slice(struct web_upload *u, const void *bytes, size_t len)
{
    int r = fd_write_all(u->s.fd, bytes, len);

    if (r < 0)
        close(u->s.fd);
    set(u, WEB_UPLOAD_RECEIVING, u->s.offset + (r == 0 ? len : 0), r == 0 ? u->s.fd : -1);
    return r;
}

/* Copy the next bytes of the piece, because its memory ends with its request, which may be cut off
 * at any moment. With NULL they are lost. Returns their number; 0: the piece has ended; -EAGAIN:
 * the rest has not arrived, and the upload is no longer the caller's. */
static ssize_t take_slice(struct web_upload *u, uint8_t *slice)
{
    struct piece *p = &u->piece;
    size_t n;

    VS_LOCK_SCOPE(&all.lock);
    n = p->arrived - p->taken < SLICE_BYTES ? p->arrived - p->taken : SLICE_BYTES;
    if (n > 0 && slice != NULL)
        memcpy(slice, p->bytes + p->taken, n);
    p->taken += n;
    if (n > 0 || p->whole)
        return (ssize_t)n;
    p->working = false;
    u->s.busy = p->arg != NULL;
    put_locked(u);
    return -EAGAIN;
}

/* From now on the upload cannot be given up. False: it was. */
static bool begin_storing(struct web_upload *u)
{
    VS_LOCK_SCOPE(&all.lock);

    if (!u->s.given_up)
        u->s.phase = WEB_UPLOAD_STORING;
    return !u->s.given_up;
}

/* All bytes were written: make them durable, and give the file its name. 1: the library had the
 * film already. */
static int name_file(struct web_upload *u)
{
    struct web_upload_place p = place_of(u);
    int fd = u->s.fd, r;

    if (!begin_storing(u))
        return -ECANCELED;
    set(u, WEB_UPLOAD_STORING, u->s.size, -1);
    r = close(fd) < 0 ? -errno : 0;
    if (r == 0 && web_upload_file_is_known(&p, u->s.size)) {
        web_upload_file_remove(&p);
        u->result.phase = WEB_UPLOAD_STORED;
        snprintf(u->result.path, sizeof(u->result.path), "%s", u->path);
        snprintf(u->result.note, sizeof(u->result.note), "%s", INBOX_SAME_TEXT);
        set(u, WEB_UPLOAD_STORED, u->s.size, -1);
        return 1;
    }
    if (r == 0)
        r = web_upload_file_finish(&p, u->s.size, u->modified_ms, &u->ino);
    if (r < 0)
        set(u, WEB_UPLOAD_RECEIVING, u->s.size, -1);
    u->named_ns = now_ns();
    return r;
}

/* Ask the inbox what became of the file, until it is published. */
static void publish_job(struct vs_job *job)
{
    struct web_upload *u = vs_container_of(job, struct web_upload, job);
    int64_t waited_ns = now_ns() - u->named_ns;
    struct web_upload_place p = place_of(u);
    bool known =
        caller_assume(&u->owner) == 0 && web_upload_file_result(&p, u->ino, &u->result) == 1;

    /* The inbox may report the refusal of an earlier file of that name until it has looked at this
     * one. */
    if (known && u->result.phase == WEB_UPLOAD_REFUSED && waited_ns < REFUSAL_MS * VS_NS_PER_MS)
        known = false;
    if (!known && u->s.size > 0 && waited_ns < WEB_UPLOAD_PUBLISH_S * VS_NS_PER_S) {
        job->fn = publish_job;
        vs_exec_after(all.exec, job, PUBLISH_ASK_MS * VS_NS_PER_MS + waited_ns / 4);
        return;
    }
    if (!known)
        web_upload_file_result_unknown(&p, &u->result);
    set(u, u->result.phase, u->s.size, -1);
    answer(u, 0);
}

static void write_job(struct vs_job *job)
{
    struct web_upload *u = vs_container_of(job, struct web_upload, job);
    VS_AUTO_FREE uint8_t *slice = malloc(SLICE_BYTES);
    int r = slice != NULL ? u->piece.err : -ENOMEM;
    ssize_t n;

    if (r == 0)
        r = caller_assume(&u->owner);
    if (r == 0)
        r = begin_piece(u);
    u->piece.err = r;
    while ((n = take_slice(u, r == 0 ? slice : NULL)) > 0) {
        if (r == 0)
            r = u->piece.err = write_slice(u, slice, (size_t)n);
    }
    if (n < 0)
        return;
    if (r == 0 && u->s.offset == u->s.size) {
        r = name_file(u);
        if (r == 0) {
            publish_job(job);
            return;
        }
    }
    answer(u, r < 0 ? r : 0);
}

/* ---- requests ---- */

/* Let a thread write what has arrived. The caller holds the lock. */
static void work_locked(struct web_upload *u)
{
    if (u->piece.working)
        return;
    u->piece.working = true;
    u->s.requests++; /* until the thread stops working on it */
    vs_exec_run(all.exec, &u->job, write_job);
}

/* The rest of the piece will not arrive, and its memory ends. The caller holds the lock. */
static void cut_locked(struct web_upload *u)
{
    u->piece.arg = NULL;
    u->piece.arrived = u->piece.taken;
    u->s.busy = u->piece.working;
}

int web_upload_begin(struct web_upload *u, uint64_t offset, size_t len, void *arg,
                     web_upload_done_fn *done)
{
    int r;

    VS_LOCK_SCOPE(&all.lock);
    if (u->piece.arg != NULL && !u->piece.whole)
        cut_locked(u); /* The client would not begin again if it still had that connection. */
    r = web_upload_state_check(&u->s, offset, len);
    if (r < 0)
        return r;
    u->s.busy = true;
    u->piece = (struct piece){ .arg = arg, .done = done, .from = offset };
    return 0;
}

void web_upload_arrived(struct web_upload *u, void *arg, const void *bytes, size_t len)
{
    struct piece *p = &u->piece;

    VS_LOCK_SCOPE(&all.lock);
    if (p->arg != arg)
        return;
    if (p->bytes == NULL)
        p->bytes = bytes;
    p->arrived += len;
    if (p->arrived - p->taken >= SLICE_BYTES_MIN)
        work_locked(u);
}

int web_upload_whole(struct web_upload *u, void *arg)
{
    VS_LOCK_SCOPE(&all.lock);

    if (u->piece.arg != arg)
        return -ESTALE;
    u->piece.whole = true;
    work_locked(u);
    return 0;
}

void web_upload_cut(struct web_upload *u, void *arg)
{
    VS_LOCK_SCOPE(&all.lock);

    if (u->piece.arg == arg && !u->piece.whole)
        cut_locked(u);
}
