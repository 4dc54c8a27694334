/* catalog: a tree of directories. Recursion is bounded by WEB_PATH_BYTES. */
#include "fs/web/catalog.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/os/conf.h"
#include "common/text/name_fold.h"
#include "common/text/name_order.h"
#include "fs/web/sidecar.h"
#include "fs/web/web.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>

/* Two changes within one tick of a clock have the same ctime. */
#define CATALOG_SETTLE_NS VS_NS_PER_S
#define LIVE_CLIP_MS_MAX  6000 /* twice the usual length */

/* NOLINTBEGIN(misc-no-recursion) */

/* ---- one directory ---- */

void catalog_dir_close(struct catalog_dir *d)
{
    for (size_t i = 0; i < d->count; i++) {
        if (d->v[i].dir != NULL)
            catalog_dir_close(d->v[i].dir);
        free(d->v[i].dir);
        free(d->v[i].name);
    }
    free(d->v);
    *d = (struct catalog_dir){ 0 };
}

bool catalog_shows(const char *name)
{
    return name[0] != '.' && (sidecar_type(name)->traits & FILE_UNLISTED) == 0;
}

static bool is_image(const char *name)
{
    return name[0] != '.' && sidecar_type(name)->kind == FILE_KIND_IMAGE;
}

static bool is_reserved(const char *dir, const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
           (dir[0] == '\0' && (strcmp(name, "inbox") == 0 || strcmp(name, ".vstack") == 0));
}

static int dir_add(struct catalog_dir *d, const struct dirent *found)
{
    const char *name = found->d_name;
    const bool is_dir = found->d_type == DT_DIR;
    size_t name_bytes = strlen(name) + 1, key_bytes;
    char key[NAME_FOLD_BYTES];
    struct catalog_entry *e;

    if (vs_array_room(d->v, d->count, d->cap) < 0)
        return -ENOMEM;
    name_fold(name, key);
    key_bytes = strlen(key) + 1;
    e = &d->v[d->count++];
    *e = (struct catalog_entry){ .name = malloc(name_bytes + key_bytes),
                                 .dir = is_dir ? calloc(1, sizeof(*e->dir)) : NULL,
                                 .inode = found->d_ino };
    if (e->name == NULL || (is_dir && e->dir == NULL))
        return -ENOMEM;
    memcpy(e->name, name, name_bytes);
    e->key = memcpy(e->name + name_bytes, key, key_bytes);
    return 0;
}

static int entry_order(const void *a, const void *b)
{
    const struct catalog_entry *x = a, *y = b;
    int r = name_order(x->key, y->key);

    return r != 0 ? r : strcmp(x->name, y->name);
}

/* ---- artwork ---- */

/* The name of a video and its length without the extension. */
struct stem {
    const char *text;
    size_t len;
};

static int stem_order(const void *a, const void *b)
{
    const struct stem *x = a, *y = b;
    const int r = memcmp(x->text, y->text, x->len < y->len ? x->len : y->len);

    return r != 0 ? r : (x->len > y->len) - (x->len < y->len);
}

/* `videos` is sorted. */
static bool is_artwork(const char *name, const struct stem *videos, size_t count)
{
    const size_t len = strlen(name);

    for (struct stem stem = { name, 1 }; stem.len < len; stem.len++) {
        const bool may_end_here = name[stem.len] == '.' || name[stem.len] == '-';
        const struct stem *video =
            may_end_here ? bsearch(&stem, videos, count, sizeof(stem), stem_order) : NULL;

        if (video != NULL && file_is_sidecar(name, len, stem.len))
            return !file_may_be_photo(name, len, strcasecmp(video->text + video->len, ".mov") == 0);
    }
    return file_is_folder_artwork(name, len) && !file_may_be_photo(name, len, false);
}

/* Leave out the images that belong to a video or to the folder. The others are photos. */
static int dir_hide_artwork(struct catalog_dir *d)
{
    VS_AUTO_FREE struct stem *videos = calloc(d->count + 1, sizeof(*videos));
    size_t video_count = 0, kept = 0;

    if (videos == NULL)
        return -ENOMEM;
    for (const struct catalog_entry *e = d->v; e < d->v + d->count; e++) {
        const size_t len = e->dir == NULL ? file_video_stem(e->name, strlen(e->name)) : 0;

        if (len > 0)
            videos[video_count++] = (struct stem){ e->name, len };
    }
    qsort(videos, video_count, sizeof(*videos), stem_order);
    for (size_t i = 0; i < d->count; i++) {
        const struct catalog_entry e = d->v[i];

        if (e.dir == NULL && is_image(e.name) && is_artwork(e.name, videos, video_count))
            free(e.name);
        else
            d->v[kept++] = e;
    }
    d->hidden += d->count - kept;
    d->count = kept;
    return 0;
}

int catalog_dir_read(int folder, const char *path, bool all, struct catalog_dir *ret)
{
    int fd = web_open_below(folder, path, O_RDONLY | O_DIRECTORY), r = 0;
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;

    *ret = (struct catalog_dir){ 0 };
    if (fd < 0)
        return fd;
    if (dir == NULL) {
        close(fd);
        return -ENOMEM;
    }
    while (r == 0 && ret->count < CATALOG_NAMES_MAX) {
        const struct dirent *e;

        errno = 0;
        e = readdir(dir); /* Only this thread uses `dir`. NOLINT(concurrency-mt-unsafe) */
        if (e == NULL) {
            r = -errno;
            break;
        }
        if (is_reserved(path, e->d_name))
            continue;
        if (all || catalog_shows(e->d_name) || is_image(e->d_name))
            r = dir_add(ret, e);
        else
            ret->hidden++;
    }
    closedir(dir);
    if (r == 0 && !all && ret->count > 0)
        r = dir_hide_artwork(ret);
    if (r == 0 && ret->count > 0)
        qsort(ret->v, ret->count, sizeof(ret->v[0]), entry_order);
    return r;
}

/* ---- Live Photos ---- */

/* Find the first regular file with the stem of `name` and one of these extensions. */
static bool find_with_extension(int dir, const char *name, const char *const *extensions,
                                char ret[NAME_MAX + 1])
{
    const int stem = (int)sidecar_stem_bytes(name);
    struct stat st;

    for (; *extensions != NULL; extensions++)
        if (snprintf(ret, NAME_MAX + 1, "%.*s%s", stem, name, *extensions) <= NAME_MAX &&
            fstatat(dir, ret, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode))
            return true;
    return false;
}

static bool is_short_clip(int dir, const char *name)
{
    VS_AUTO_FD int fd = web_open_no_links(dir, name, O_PATH);
    char link[WEB_FD_PATH_BYTES], text[32] = "";
    uint64_t duration_ms;

    if (fd < 0 ||
        getxattr(web_fd_path(fd, link), "user.vstack.duration", text, sizeof(text) - 1) <= 0)
        return false;
    return vs_conf_number(text, 1, LIVE_CLIP_MS_MAX, &duration_ms) == 0;
}

bool catalog_find_other_half(int dir, const char *name, char ret[NAME_MAX + 1])
{
    static const char *const photos[] = { ".HEIC", ".heic", ".HEIF", ".heif", ".JPG",
                                          ".jpg",  ".JPEG", ".jpeg", NULL };
    static const char *const clips[] = { ".MOV", ".mov", ".MP4", ".mp4", NULL };
    char photo[NAME_MAX + 1], clip[NAME_MAX + 1];
    bool is_mov;

    if (!find_with_extension(dir, name, clips, clip) ||
        !find_with_extension(dir, name, photos, photo))
        return false;
    if (strcmp(name, photo) != 0 && strcmp(name, clip) != 0)
        return false;
    is_mov = strcasecmp(clip + sidecar_stem_bytes(clip), ".mov") == 0;
    if (!file_may_be_photo(photo, strlen(photo), is_mov) || !is_short_clip(dir, clip))
        return false;
    snprintf(ret, NAME_MAX + 1, "%s", strcmp(name, photo) == 0 ? clip : photo);
    return true;
}

/* ---- the tree ---- */

struct walk {
    struct catalog *c;
    int folder;
    size_t names;
    char path[WEB_PATH_BYTES];
    void *arg;
    catalog_fn *fn;
};

void catalog_init(struct catalog *c)
{
    *c = (struct catalog){ .refreshed_ns = INT64_MIN };
    pthread_mutex_init(&c->refresh_lock, NULL);
    pthread_rwlock_init(&c->lock, NULL);
}

void catalog_close(struct catalog *c)
{
    catalog_dir_close(&c->root);
}

/* Append a name to the first `len` bytes of the path. False: it does not fit. */
static bool walk_enter(struct walk *w, size_t len, const char *name)
{
    size_t name_bytes = strlen(name) + 1;

    if (len + 1 + name_bytes > sizeof(w->path))
        return false;
    if (len > 0)
        w->path[len++] = '/';
    memcpy(w->path + len, name, name_bytes);
    return true;
}

/* Exchange the contents of `d` and `fresh`. Subdirectories that remain keep theirs. */
static void dir_exchange(struct catalog *c, struct catalog_dir *d, struct catalog_dir *fresh)
{
    struct catalog_dir old = *d;

    pthread_rwlock_wrlock(&c->lock);
    for (size_t i = 0; i < fresh->count && old.count > 0; i++) {
        struct catalog_entry *e = &fresh->v[i], *was;
        struct catalog_dir *empty = e->dir;

        was = empty != NULL ? bsearch(e, old.v, old.count, sizeof(*e), entry_order) : NULL;
        if (was != NULL && was->dir != NULL) {
            e->dir = was->dir;
            was->dir = empty;
        }
    }
    *d = *fresh;
    *fresh = old;
    pthread_rwlock_unlock(&c->lock);
}

static int dir_refresh(struct walk *w, struct catalog_dir *d)
{
    int64_t now_ns = vs_real_ns(&vs_clock_system), changed_ns;
    struct catalog_dir fresh = { 0 };
    struct stat st = { 0 };
    int r = fstatat(w->folder, w->path, &st, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW) < 0 ? -errno : 0;

    changed_ns = web_time_ns(&st.st_ctim);
    if (r == 0 && d->is_settled && d->ino == st.st_ino && d->changed_ns == changed_ns)
        return 0;
    if (r == 0)
        r = catalog_dir_read(w->folder, w->path, false, &fresh);
    if (r == 0) {
        fresh.ino = st.st_ino;
        fresh.changed_ns = changed_ns;
        fresh.is_settled = llabs(now_ns - changed_ns) > CATALOG_SETTLE_NS;
    } else if (r == -ENOENT || r == -ENOTDIR || r == -EACCES || r == -EXDEV) {
        catalog_dir_close(&fresh);
        r = 0;
    }
    if (r == 0)
        dir_exchange(w->c, d, &fresh);
    catalog_dir_close(&fresh);
    return r;
}

static int tree_refresh(struct walk *w, struct catalog_dir *d)
{
    size_t len = strlen(w->path);
    int r = dir_refresh(w, d);

    w->names += d->count;
    for (size_t i = 0; r == 0 && i < d->count && w->names < CATALOG_NAMES_MAX; i++)
        if (d->v[i].dir != NULL && walk_enter(w, len, d->v[i].name))
            r = tree_refresh(w, d->v[i].dir);
    return r;
}

/* The holder of a link could open nothing but its file. */
static int assume_reader(const struct caller *caller)
{
    struct caller person = *caller;

    person.link.id[0] = '\0';
    return caller_assume(caller->kind == CALLER_PERSON ? &person : &caller_server);
}

int catalog_refresh(struct catalog *c, int folder)
{
    struct walk w = { .c = c, .folder = folder };
    int64_t asked_ns = vs_now_ns(&vs_clock_system), started_ns;
    struct caller caller = *caller_current();
    int r;
    VS_LOCK_SCOPE(&c->refresh_lock);

    if (c->refreshed_ns > asked_ns) /* Callers that have waited share one refresh. */
        return 0;
    started_ns = vs_now_ns(&vs_clock_system);
    r = assume_reader(&caller);
    if (r == 0)
        r = tree_refresh(&w, &c->root);
    if (caller_assume(&caller) < 0)
        r = -EACCES;
    if (r == 0) {
        c->refreshed_ns = started_ns;
        c->is_incomplete = w.names >= CATALOG_NAMES_MAX;
    }
    return r;
}

static int tree_each(struct walk *w, const struct catalog_dir *d)
{
    size_t len = strlen(w->path);
    int r = 0;

    for (size_t i = 0; r >= 0 && i < d->count; i++) {
        r = w->fn(w->arg, w->path, d, &d->v[i]);
        if (r >= 0 && d->v[i].dir != NULL && walk_enter(w, len, d->v[i].name))
            r = tree_each(w, d->v[i].dir);
        w->path[len] = '\0';
    }
    return r;
}

int catalog_each(struct catalog *c, void *arg, catalog_fn *fn)
{
    struct walk w = { .arg = arg, .fn = fn };
    int r;

    pthread_rwlock_rdlock(&c->lock);
    r = tree_each(&w, &c->root);
    pthread_rwlock_unlock(&c->lock);
    return r;
}

/* NOLINTEND(misc-no-recursion) */

/* ---- the catalogs of people ---- */

struct person_catalog {
    struct person_catalog *next;
    uint32_t uid;
    struct catalog catalog;
};

void catalogs_init(struct catalogs *all)
{
    *all = (struct catalogs){ .lock = PTHREAD_MUTEX_INITIALIZER };
    catalog_init(&all->library);
}

struct catalog *catalogs_get(struct catalogs *all)
{
    const uint32_t uid = caller_ids()->uid;
    struct person_catalog *p;

    if (!caller_is_person())
        return &all->library;
    VS_LOCK_SCOPE(&all->lock);
    for (p = all->people; p != NULL; p = p->next)
        if (p->uid == uid)
            return &p->catalog;
    p = malloc(sizeof(*p));
    if (p == NULL)
        return NULL;
    *p = (struct person_catalog){ .next = all->people, .uid = uid };
    catalog_init(&p->catalog);
    all->people = p;
    return &p->catalog;
}
