/* read_only: the shadow of a read-only data directory, and a metadata client that only reads. */
#include "fs/mount/start/read_only.h"
#include "common/base/cleanup.h"
#include "fs/mount/start/clean_mark.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <ftw.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#define COPY_STEP_BYTES (1u << 30)
#define WALK_FDS_MAX    8

/* ---- the shadow ---- */

typedef int shadow_entry_fn(const char *from, const char *to, const char *name);

/* Call `fn` with the source and target path of each entry of the directory `from`. */
static int each_entry(const char *from, const char *to, shadow_entry_fn *fn)
{
    char source[DATA_PATH_BYTES], target[DATA_PATH_BYTES];
    DIR *dir = opendir(from);
    const struct dirent *e;
    int r = 0;

    if (dir == NULL)
        return -errno;
    for (errno = 0; r == 0 && (e = readdir(dir)) != NULL; errno = 0) {
        if (e->d_name[0] == '.' || strcmp(e->d_name, "lost+found") == 0)
            continue;
        snprintf(source, sizeof(source), "%s/%s", from, e->d_name);
        snprintf(target, sizeof(target), "%s/%s", to, e->d_name);
        r = fn(source, target, e->d_name);
    }
    r = r < 0 ? r : -errno;
    closedir(dir);
    return r;
}

static int copy_file(const char *from, const char *to)
{
    VS_AUTO_FD int in = open(from, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    VS_AUTO_FD int out = in >= 0 ? open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
    ssize_t n = out >= 0 ? 1 : -1;

    while (n > 0)
        n = sendfile(out, in, NULL, COPY_STEP_BYTES);
    return n < 0 ? -errno : 0;
}

static int shadow_directory(const char *from, const char *to, shadow_entry_fn *fn)
{
    return mkdir(to, 0700) < 0 ? -errno : each_entry(from, to, fn);
}

static int shadow_database_entry(const char *from, const char *to, const char *name)
{
    if (fnmatch("*.sst", name, 0) == 0) /* RocksDB never changes a table file. */
        return symlink(from, to) < 0 ? -errno : 0;
    return copy_file(from, to);
}

static int shadow_meta_entry(const char *from, const char *to, const char *name)
{
    if (strcmp(name, "acceptor") == 0 || fnmatch("namespace*", name, 0) == 0)
        return shadow_directory(from, to, shadow_database_entry);
    return fnmatch("acceptor.*", name, 0) == 0 ? copy_file(from, to) : 0;
}

static int shadow_data_entry(const char *from, const char *to, const char *name)
{
    if (strcmp(name, "meta") == 0)
        return shadow_directory(from, to, shadow_meta_entry);
    if (strcmp(name, "staging") == 0)
        return mkdir(to, 0700) < 0 ? -errno : 0;
    if (strcmp(name, CLEAN_MARK_NAME) == 0)
        return 0;
    return symlink(from, to) < 0 ? -errno : 0;
}

static int shadow_make(const char *from, shadow_entry_fn *fn, char ret[SHADOW_PATH_BYTES])
{
    const char *const places[] = { getenv("TMPDIR"), "/tmp", "/dev/shm" };
    int r = -ENOENT;

    for (size_t i = 0; r < 0 && i < sizeof(places) / sizeof(places[0]); i++) {
        if (places[i] == NULL || places[i][0] != '/' ||
            snprintf(ret, SHADOW_PATH_BYTES, "%s/vstack-ro.XXXXXX", places[i]) >= SHADOW_PATH_BYTES)
            continue;
        if (mkdtemp(ret) == NULL) {
            r = -errno;
            continue;
        }
        r = each_entry(from, ret, fn);
        if (r < 0)
            shadow_remove(ret);
    }
    if (r < 0)
        ret[0] = '\0';
    return r;
}

int shadow_create(const char *data, char ret[SHADOW_PATH_BYTES])
{
    return shadow_make(data, shadow_data_entry, ret);
}

int shadow_create_meta(const char *meta, char ret[SHADOW_PATH_BYTES])
{
    return shadow_make(meta, shadow_meta_entry, ret);
}

static int remove_entry(const char *path, const struct stat *st, int kind, struct FTW *walk)
{
    (void)st;
    (void)kind;
    (void)walk;
    (void)remove(path);
    return 0;
}

void shadow_remove(char shadow[SHADOW_PATH_BYTES])
{
    if (shadow[0] != '\0') /* FTW_PHYS: the links into the library are not followed. */
        (void)nftw(shadow, remove_entry, WALK_FDS_MAX, FTW_DEPTH | FTW_PHYS);
    shadow[0] = '\0';
}

/* ---- the metadata client ---- */

struct read_only_meta {
    struct meta_client client;
    struct meta_client *inner;
    struct vs_exec *exec; /* runs the callbacks of refused requests */
};

static struct read_only_meta *read_only_of(struct meta_client *c)
{
    return vs_container_of(c, struct read_only_meta, client);
}

static bool is_change(const struct meta_req *r)
{
    return r->op == META_CHANGE || r->op == META_REG_CREATE || r->op == META_REG_CHANGE;
}

static void refuse_job(struct vs_job *job)
{
    struct meta_req *r = vs_container_of(job, struct meta_req, job);

    r->status = -EROFS;
    r->done(r);
}

static void read_only_submit(struct meta_client *c, struct meta_req *r)
{
    if (is_change(r))
        vs_exec_run(read_only_of(c)->exec, &r->job, refuse_job);
    else
        meta_submit(read_only_of(c)->inner, r);
}

static bool read_only_answer(struct meta_client *c, struct meta_req *r)
{
    return !is_change(r) && meta_answer(read_only_of(c)->inner, r);
}

static void read_only_stop(struct meta_client *c)
{
    struct read_only_meta *m = read_only_of(c);

    meta_client_stop(m->inner);
    vs_exec_stop(m->exec);
    free(m);
}

int read_only_wrap_meta(struct meta_client **meta)
{
    static const struct meta_client_ops ops = { .submit = read_only_submit,
                                                .answer = read_only_answer,
                                                .stop = read_only_stop };
    struct read_only_meta *m = calloc(1, sizeof(*m));
    int r = m != NULL ? vs_exec_start(&m->exec, "meta-ro", 1) : -ENOMEM;

    if (r < 0) {
        free(m);
        return r;
    }
    m->inner = *meta;
    m->client = **meta;
    m->client.ops = &ops;
    *meta = &m->client;
    return 0;
}
