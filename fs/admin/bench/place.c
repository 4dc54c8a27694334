/* place: writes films and small files, and removes them. */
#include "fs/admin/bench/place.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/os/text_file.h"
#include "fs/admin/bench/film.h"
#include "fs/admin/bench/stop.h"
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>

#define FOLDER         "vstack-bench-XXXXXX"
#define DIR_BYTES_MAX  (PLACE_PATH_BYTES - 64) /* room for the folder and a name in it */
#define WRITE_BYTES    (128u << 10)            /* what cp writes at a time */
#define VISIBLE_WAIT_S 300
#define REMOVE_WAIT_S  10
#define POLL_NS        VS_NS_PER_MS

static int64_t now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

/* ---- names ---- */

void place_film_path(const struct place *p, unsigned number, char ret[PLACE_PATH_BYTES])
{
    snprintf(ret, PLACE_PATH_BYTES, "%.*s/film-%u.mkv", DIR_BYTES_MAX, p->read_dir,
             p->films_base + number);
}

void place_small_path(const struct place *p, unsigned number, char ret[PLACE_PATH_BYTES])
{
    snprintf(ret, PLACE_PATH_BYTES, "%.*s/small-%04u.txt", DIR_BYTES_MAX, p->read_dir, number);
}

/* The same name in the folder where it is written. */
static void write_path(const struct place *p, const char *path, char ret[PLACE_PATH_BYTES])
{
    snprintf(ret, PLACE_PATH_BYTES, "%.*s%s", DIR_BYTES_MAX, p->write_dir, strrchr(path, '/'));
}

/* ---- writing ---- */

static int explain_write(int err, const char *path, char *why)
{
    if (err == -EINTR && bench_is_stopped())
        return err;
    if (err == -ENOSPC || err == -EDQUOT)
        return vs_explain(err, why,
                          "%s: the disk is full; free some space, or give a smaller --size", path);
    return vs_explain(err, why, "%s cannot be written: %s", path, vs_err_text(err));
}

/* A mount may remove an empty folder of its inbox: make it again. */
static int create_file(const struct place *p, const char *path)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);

    if (fd < 0 && errno == ENOENT && p->has_inbox && mkdir(p->write_dir, 0755) == 0)
        fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    return fd < 0 ? -errno : fd;
}

static int write_film(int fd, const struct film *f)
{
    VS_AUTO_FREE uint8_t *piece = malloc(film_piece_bytes_max(f));

    if (piece == NULL)
        return -ENOMEM;
    for (size_t i = 0; i < f->pieces; i++) {
        size_t len = film_piece(f, i, piece);

        for (size_t at = 0; at < len; at += WRITE_BYTES) {
            int r = fd_write_all(fd, piece + at, len - at < WRITE_BYTES ? len - at : WRITE_BYTES);

            if (r < 0 || bench_is_stopped())
                return r < 0 ? r : -EINTR;
        }
    }
    return fsync(fd) < 0 ? -errno : 0;
}

/* Wait until the file is seen in DIR with its whole size. */
static int wait_visible(const struct place *p, const char *path, uint64_t bytes, char *why)
{
    int64_t end_ns = now_ns() + VISIBLE_WAIT_S * VS_NS_PER_S;
    struct stat st;

    while (p->has_inbox && (stat(path, &st) < 0 || (uint64_t)st.st_size != bytes)) {
        if (!bench_sleep_until(now_ns() + POLL_NS))
            return -EINTR;
        if (now_ns() > end_ns)
            return vs_explain(-ETIMEDOUT, why,
                              "%s was written to %s, and cannot be seen after %d s; does that "
                              "folder belong to this mount?",
                              path, p->write_dir, VISIBLE_WAIT_S);
    }
    return 0;
}

int place_put_film(const struct place *p, unsigned number, uint64_t bytes, uint64_t *ret_bytes,
                   char why[VS_WHY_BYTES])
{
    char path[PLACE_PATH_BYTES], to[PLACE_PATH_BYTES];
    struct film film;
    int fd, r;

    film_init(&film, bytes, p->bytes_per_s, p->noise, (uint64_t)(p->films_base + number) << 32);
    place_film_path(p, number, path);
    write_path(p, path, to);
    fd = create_file(p, to);
    r = fd < 0 ? fd : write_film(fd, &film);
    if (fd >= 0 && close(fd) < 0 && r == 0)
        r = -errno;
    if (r < 0)
        return explain_write(r, to, why);
    *ret_bytes = film.bytes;
    return wait_visible(p, path, film.bytes, why);
}

int place_check_room(const struct place *p, uint64_t bytes, char why[VS_WHY_BYTES])
{
    struct statvfs fs;
    uint64_t room;

    if (statvfs(p->write_dir, &fs) < 0 || fs.f_blocks == 0) /* some mounts do not know */
        return 0;
    room = (uint64_t)fs.f_bavail * fs.f_frsize;
    if (room >= bytes)
        return 0;
    return vs_explain(-ENOSPC, why,
                      "%s has %.0f MB of free space, and %.0f MB are needed at a time; free some "
                      "space, or give a smaller --size, fewer --streams or --minutes",
                      p->write_dir, (double)room / 1e6, (double)bytes / 1e6);
}

int place_begin_films(struct place *p, unsigned count, uint64_t bytes_each, char why[VS_WHY_BYTES])
{
    int r;

    if (place_clear(p))
        p->films_gone = p->films_end;
    r = place_check_room(p, count * bytes_each, why);
    if (r < 0)
        return r;
    p->films_base = p->films_end;
    p->films_end += count;
    return 0;
}

int place_put_smalls(struct place *p, unsigned count, size_t bytes, char why[VS_WHY_BYTES])
{
    char path[PLACE_PATH_BYTES], to[PLACE_PATH_BYTES];
    int r = 0;

    p->smalls = count;
    for (unsigned i = 0; i < count && r == 0; i++) {
        int fd;

        place_small_path(p, i, path);
        write_path(p, path, to);
        fd = create_file(p, to);
        r = fd < 0 ? fd
                   : fd_write_all(fd, p->noise + i * bytes % (FILM_NOISE_BYTES - bytes), bytes);
        if (fd >= 0 && close(fd) < 0 && r == 0)
            r = -errno;
        if (bench_is_stopped())
            r = -EINTR;
    }
    if (r < 0)
        return explain_write(r, to, why);
    for (unsigned i = 0; i < count && r == 0; i++) {
        place_small_path(p, i, path);
        r = wait_visible(p, path, bytes, why);
    }
    return r;
}

/* ---- the folder ---- */

/* The file may be on its way from the inbox to the tree. An unlink in the inbox may publish it, so
 * that comes first. */
static bool remove_file(const struct place *p, const char *path)
{
    char written[PLACE_PATH_BYTES];
    bool has_left_inbox;

    write_path(p, path, written);
    has_left_inbox = !p->has_inbox || unlink(written) == 0 || errno == ENOENT;
    return (unlink(path) == 0 || errno == ENOENT) && has_left_inbox;
}

bool place_clear(struct place *p)
{
    char path[PLACE_PATH_BYTES];
    bool is_gone = true;

    for (unsigned i = p->films_gone; i < p->films_end; i++) {
        place_film_path(p, i - p->films_base, path); /* unsigned: also for films before the base */
        is_gone = remove_file(p, path) && is_gone;
    }
    for (unsigned i = 0; i < p->smalls; i++) {
        place_small_path(p, i, path);
        is_gone = remove_file(p, path) && is_gone;
    }
    return is_gone;
}

static bool remove_folder(const char *dir)
{
    return rmdir(dir) == 0 || errno == ENOENT;
}

int place_open(struct place *p, const char *dir, const char *write_dir, double bytes_per_s,
               char why[VS_WHY_BYTES])
{
    const char *parent = write_dir != NULL ? write_dir : dir;

    *p = (struct place){ .bytes_per_s = bytes_per_s, .has_inbox = write_dir != NULL };
    if (strlen(dir) + sizeof(FOLDER) > DIR_BYTES_MAX ||
        strlen(parent) + sizeof(FOLDER) > DIR_BYTES_MAX)
        return vs_explain(-ENAMETOOLONG, why,
                          "the path %.200s... is too long; choose a shorter one", dir);
    p->noise = malloc(FILM_NOISE_BYTES);
    if (p->noise == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    vs_rand_system(p->noise, FILM_NOISE_BYTES);
    snprintf(p->write_dir, sizeof(p->write_dir), "%s/" FOLDER, parent);
    if (mkdtemp(p->write_dir) == NULL) {
        int err = -errno;

        free(p->noise);
        *p = (struct place){ .noise = NULL };
        return vs_explain(err, why, "cannot create a directory in %s: %s", parent,
                          vs_err_text(err));
    }
    snprintf(p->read_dir, sizeof(p->read_dir), "%.*s%s", DIR_BYTES_MAX, dir,
             strrchr(p->write_dir, '/'));
    return 0;
}

int place_close(struct place *p, bool keep, char why[VS_WHY_BYTES])
{
    int64_t end_ns = now_ns() + REMOVE_WAIT_S * VS_NS_PER_S;
    int r = 0;

    free(p->noise);
    p->noise = NULL;
    while (p->write_dir[0] != '\0' && !keep && r == 0) {
        struct timespec nap = { 0, 10 * POLL_NS };

        if (place_clear(p) && remove_folder(p->read_dir) && remove_folder(p->write_dir))
            break;
        if (!p->has_inbox || now_ns() > end_ns) /* an inbox may still be publishing */
            r = vs_explain(-EBUSY, why, "%s could not be removed; remove it by hand", p->read_dir);
        nanosleep(&nap, NULL);
    }
    p->write_dir[0] = '\0';
    return r;
}
