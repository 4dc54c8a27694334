/* The job of a view: reads the film through the mount, and puts the stream into the buffer. */
#include "fs/web/view.h"
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

struct making {
    struct view *view;
    struct handle *film;
};

static int64_t film_read(void *arg, uint64_t offset, void *dst, size_t len)
{
    const struct making *m = arg;
    ssize_t n = pread(m->film->fd, dst, len, (off_t)offset);

    return n < 0 ? -errno : n;
}

static int film_told(void *arg, const struct cutter_film *film)
{
    const struct making *m = arg;
    struct cutter_film own = *film;
    int r = view_told(m->view, film);

    cutter_film_close(&own);
    return r;
}

static int film_piece(void *arg, const void *bytes, size_t len)
{
    const struct making *m = arg;

    return view_put(m->view, bytes, len);
}

int view_make(struct view *v, struct cutter *cutter)
{
    struct making m = { .view = v };
    struct cutter_view c = { .from_ms = v->from_ms,
                             .audio = v->audio,
                             .audio_mode = v->audio_mode,
                             .cause = v->cause,
                             .arg = &m,
                             .read = film_read,
                             .film = film_told,
                             .piece = film_piece };
    struct stat st;
    int r = caller_assume(&v->caller);

    if (r == 0)
        r = handles_get(v->web, v->player, v->path, &m.film);
    (void)caller_assume(&caller_server);
    if (r < 0)
        return r;
    if (fstat(m.film->fd, &st) < 0)
        r = -errno;
    else if (!S_ISREG(st.st_mode))
        r = S_ISDIR(st.st_mode) ? -EISDIR : -EACCES;
    if (r == 0) {
        c.file_bytes = (uint64_t)st.st_size;
        r = cutter_view(cutter, &c);
    }
    handles_put(&v->web->handles, m.film);
    return r;
}
