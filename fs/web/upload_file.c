/* upload_file: creates, names and removes the files of uploads by system calls on the mount. */
#include "fs/web/upload_file.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/json.h"
#include "fs/mount/inbox/inbox.h"
#include "fs/mount/inbox/rules.h"
#include "fs/web/replacement.h"
#include "meta/model/name.h"
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <time.h>

#define INBOX         "inbox"
#define COMPARE_BYTES (1u << 20)

/* ---- folders ---- */

/* Return the name in a path, after its folders. */
static const char *name_of(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}

/* Open the deepest folder of `path` that the library has; *ret_len is the length of its path. */
static int destination_open(int root, const char *path, size_t *ret_len)
{
    char dir[WEB_PATH_BYTES];
    int fd;

    snprintf(dir, sizeof(dir), "%s", path);
    do {
        char *slash = strrchr(dir, '/');

        *(slash != NULL ? slash : dir) = '\0';
        fd = web_open_below(root, dir, O_PATH | O_DIRECTORY);
    } while (fd < 0 && fd != -EACCES && dir[0] != '\0');
    *ret_len = strlen(dir);
    return fd;
}

int web_upload_file_resolve(const struct web *w, char path[WEB_PATH_BYTES])
{
    VS_AUTO_FD int root = web_open_folder(w);
    char real[WEB_PATH_BYTES];
    size_t len = 0, real_len;
    VS_AUTO_FD int dir = root < 0 ? root : destination_open(root, path, &len);

    if (dir >= 0 && web_check_grant_writes(dir) < 0)
        return -EACCES;
    /* Whoever may write to the inbox may add to the top of the library. */
    if (dir < 0 || len == 0 || web_real_path(root, dir, real) < 0)
        return dir == -EACCES ? dir : 0;
    real_len = strlen(real);
    if (real_len > 0 && web_check_access(dir, W_OK | X_OK) == -EACCES)
        return -EACCES;
    len += real_len == 0;
    if (real_len + strlen(path + len) < WEB_PATH_BYTES) {
        memmove(path + real_len, path + len, strlen(path + len) + 1);
        memcpy(path, real, real_len);
    }
    return 0;
}

/* The mode of new folders, by their destination. */
static mode_t new_mode(const struct web_upload_place *p)
{
    VS_AUTO_FD int root = web_open_folder(p->web);
    size_t len;
    VS_AUTO_FD int dir = destination_open(root, p->path, &len);

    return web_new_mode(p->web, dir);
}

/* Return the directory below which files are written. */
static const char *staging_top(void)
{
    return caller_is_person() ? "" : INBOX;
}

/* Open the folder in which the file is written. */
static int folder_open(const struct web_upload_place *p)
{
    char path[sizeof(INBOX) + WEB_PATH_BYTES];
    size_t len = (size_t)(name_of(p->path) - p->path);

    if (caller_is_person()) {
        snprintf(path, sizeof(path), "%.*s", (int)(len - (len > 0)), p->path);
        return web_open(p->web, path, O_PATH | O_DIRECTORY);
    }
    /* The path ends with its last '/', or is the inbox itself. */
    snprintf(path, sizeof(path), "%s/%.*s", INBOX, (int)len, p->path);
    path[strlen(path) - 1] = '\0';
    return web_open(p->web, path, O_PATH | O_DIRECTORY);
}

/* Make a folder in `above` that shows an upload to nobody who cannot see its destination, which is
 * the first `len` bytes of the path. It admits all others, or the inbox would take it for a private
 * folder. */
static int folder_make_one(const struct web_upload_place *p, size_t len, int above,
                           const char *name, mode_t mode)
{
    const mode_t public = S_IROTH | S_IXOTH;
    VS_AUTO_FD int destination = -1, made = -1;
    char path[WEB_PATH_BYTES];
    struct stat st;
    bool is_public;

    if (caller_is_person()) /* It is the destination. */
        return mkdirat(above, name, mode) == 0 || errno == EEXIST ? 0 : -errno;
    snprintf(path, sizeof(path), "%.*s", (int)len, p->path);
    destination = web_open(p->web, path, O_PATH | O_DIRECTORY);
    if (destination >= 0)
        is_public = fstat(destination, &st) == 0 && (st.st_mode & public) == public;
    else
        is_public = destination == -ENOENT || destination == -ENOTDIR;
    if (mkdirat(above, name, is_public ? mode : mode & S_IRWXU) < 0)
        return errno == EEXIST ? 0 : -errno;
    if (is_public || destination < 0)
        return 0;
    made = web_open_no_links(above, name, O_RDONLY | O_DIRECTORY);
    return made < 0 ? made : replacement_admit_like(made, destination);
}

/* Like folder_open(), and make the folders that are missing. */
static int folder_make(const struct web_upload_place *p, mode_t mode)
{
    int dir = folder_open(p);
    const char *at = p->path, *slash;

    if (dir != -ENOENT)
        return dir;
    dir = web_open(p->web, staging_top(), O_PATH | O_DIRECTORY);
    for (; dir >= 0 && (slash = strchr(at, '/')) != NULL; at = slash + 1) {
        VS_AUTO_FREE char *name = strndup(at, (size_t)(slash - at));
        VS_AUTO_FD int above = dir;

        if (name == NULL)
            return -ENOMEM;
        dir = web_open_no_links(above, name, O_PATH | O_DIRECTORY);
        if (dir != -ENOENT)
            continue;
        if (caller_check_file(above, W_OK | X_OK) < 0)
            return -EACCES;
        dir = folder_make_one(p, (size_t)(slash - p->path), above, name, mode);
        if (dir == 0)
            dir = web_open_no_links(above, name, O_PATH | O_DIRECTORY);
    }
    return dir;
}

/* ---- the unfinished file ---- */

/* The new version of a private file is private from its first byte. */
static int limit_to_replaced(const struct web_upload_place *p, int fd)
{
    VS_AUTO_FD int replaced = web_open(p->web, p->replaced, O_PATH);
    struct stat st;
    const int r = replaced < 0 ? replaced : web_check_file(replaced, &st);

    if (r == -ENOENT || r == -EISDIR)
        return 0;
    return r < 0 ? r : replacement_prepare(fd, replaced);
}

int web_upload_file_open(const struct web_upload_place *p, uint64_t *ret_bytes)
{
    char part[NS_NAME_BYTES_MAX + 1];
    mode_t mode = new_mode(p);
    VS_AUTO_FD int dir = folder_make(p, mode);
    int fd, r;

    if (dir < 0)
        return dir;
    if (caller_check_file(dir, W_OK | X_OK) < 0)
        return -EACCES;
    web_upload_part_name(name_of(p->path), p->id, part);
    fd = openat(dir, part, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, mode & 0666);
    if (fd < 0)
        return -errno;
    r = p->replaced[0] != '\0' ? limit_to_replaced(p, fd) : 0;
    if (r < 0) {
        close(fd);
        return r;
    }
    *ret_bytes = (uint64_t)lseek(fd, 0, SEEK_END);
    return fd;
}

/* ---- the whole file ---- */

/* `fd` may be an O_PATH descriptor. */
static bool has_hash(int fd)
{
    char path[WEB_FD_PATH_BYTES];

    web_fd_path(fd, path);
    return getxattr(path, "user.vstack.sha256", NULL, 0) > 0;
}

static bool has_same_bytes(int a, int b, uint64_t bytes)
{
    VS_AUTO_FREE uint8_t *memory = malloc((size_t)2 * COMPARE_BYTES);
    uint64_t at = 0;
    ssize_t n = 1;

    while (memory != NULL && at < bytes && n > 0) {
        n = pread(a, memory, COMPARE_BYTES, (off_t)at);
        if (n <= 0 || pread(b, memory + COMPARE_BYTES, (size_t)n, (off_t)at) != n ||
            memcmp(memory, memory + COMPARE_BYTES, (size_t)n) != 0)
            return false;
        at += (uint64_t)n;
    }
    return memory != NULL && at == bytes;
}

/* The inbox knows a film by the hash of the whole file. One that came in parts has none, because of
 * a cut connection for example, so the bytes themselves are compared here. */
bool web_upload_file_is_known(const struct web_upload_place *p, uint64_t bytes)
{
    char part[NS_NAME_BYTES_MAX + 1];
    VS_AUTO_FD int dir = folder_open(p);
    VS_AUTO_FD int root = web_open_folder(p->web);
    VS_AUTO_FD int place = root >= 0 ? web_open_below(root, p->path, O_PATH) : -1;
    VS_AUTO_FD int film = -1;
    VS_AUTO_FD int file = -1;
    struct stat st;

    if (dir < 0 || place < 0 || fstat(place, &st) < 0 || (uint64_t)st.st_size != bytes)
        return false;
    web_upload_part_name(name_of(p->path), p->id, part);
    file = openat(dir, part, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (file < 0 || (!caller_is_person() && has_hash(file) && has_hash(place)))
        return false;
    /* Only now, because the inbox keeps a duplicate of a file that was open during its upload. */
    film = web_open_unwatched(root, p->path);
    return film >= 0 && web_check_file(film, &st) == 0 && (uint64_t)st.st_size == bytes &&
           has_same_bytes(file, film, bytes);
}

/* Write the `n`th choice for a name: itself, then such as "episode (2).mkv". */
static void numbered_name(const char *name, unsigned n, char ret[NS_NAME_BYTES_MAX + 1])
{
    if (n == 1)
        snprintf(ret, NS_NAME_BYTES_MAX + 1, "%s", name);
    else
        ret[ns_name_numbered(name, strlen(name), n, ret)] = '\0';
}

static int rename_to_free_name(int dir, const char *part, const char *wanted)
{
    char name[NS_NAME_BYTES_MAX + 1];
    int r = -EEXIST;

    for (unsigned n = 1; r == -EEXIST && n <= NS_NAME_NUMBER_MAX; n++) {
        numbered_name(wanted, n, name);
        r = renameat2(dir, part, dir, name, RENAME_NOREPLACE) < 0 ? -errno : 0;
    }
    return r;
}

int web_upload_file_finish(const struct web_upload_place *p, uint64_t bytes, int64_t modified_ms,
                           uint64_t *ret_ino)
{
    const struct timespec times[] = {
        { .tv_nsec = UTIME_OMIT },
        { .tv_sec = modified_ms / 1000, .tv_nsec = modified_ms % 1000 * VS_NS_PER_MS },
    };
    char part[NS_NAME_BYTES_MAX + 1];
    VS_AUTO_FD int dir = folder_open(p);
    struct stat st;

    if (dir < 0)
        return dir;
    web_upload_part_name(name_of(p->path), p->id, part);
    if (fstatat(dir, part, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return -errno;
    if ((uint64_t)st.st_size != bytes)
        return -EIO;
    if (modified_ms >= 0 && utimensat(dir, part, times, AT_SYMLINK_NOFOLLOW) < 0)
        return -errno;
    *ret_ino = st.st_ino;
    if (caller_is_person())
        return rename_to_free_name(dir, part, name_of(p->path));
    return renameat(dir, part, dir, name_of(p->path)) < 0 ? -errno : 0;
}

void web_upload_file_remove(const struct web_upload_place *p)
{
    char part[NS_NAME_BYTES_MAX + 1];
    VS_AUTO_FD int dir = folder_open(p);

    web_upload_part_name(name_of(p->path), p->id, part);
    if (dir >= 0)
        (void)unlinkat(dir, part, 0); /* If it stays, web_upload_files_sweep() removes it. */
}

int web_upload_file_space(const struct web *w, uint64_t *ret_bytes)
{
    VS_AUTO_FD int fd = web_open(w, staging_top(), O_PATH | O_DIRECTORY);
    struct statvfs st;

    if (fd < 0)
        return fd;
    if (fstatvfs(fd, &st) < 0)
        return -errno;
    *ret_bytes = (uint64_t)st.f_bavail * st.f_frsize;
    return 0;
}

void web_upload_files_sweep(const struct web *w)
{
    char path[WEB_PATH_BYTES], *const roots[] = { path, NULL };
    int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    VS_AUTO_FD int fd = web_open(w, INBOX, O_PATH | O_DIRECTORY);
    FTSENT *e;
    FTS *tree;

    snprintf(path, sizeof(path), "%s/%s", w->mountpoint, INBOX);
    tree = fd >= 0 ? fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL) : NULL;
    if (tree == NULL)
        return;
    while ((e = fts_read(tree)) != NULL) {
        if (e->fts_info == FTS_F && web_upload_is_part_name(e->fts_name) &&
            now_s - e->fts_statp->st_mtime > WEB_UPLOAD_KEEP_S)
            (void)unlink(e->fts_accpath);
    }
    fts_close(tree);
}

/* ---- what became of it ---- */

/* Say whether this path of the mounted folder leads to the file with this inode number. */
static bool is_at(const struct web *w, const char *path, uint64_t ino)
{
    VS_AUTO_FD int fd = web_open(w, path, O_PATH | O_NOFOLLOW);
    struct stat st;

    return fd >= 0 && fstat(fd, &st) == 0 && st.st_ino == ino;
}

/* Say whether a result of the inbox is about the file with this inode number. Others of the same
 * name may have been published just now. */
static bool is_about(const struct web_upload_place *p, const struct vs_json *result, uint64_t ino)
{
    const char *path = vs_json_get_text(result, "path"), *what = vs_json_get_text(result, "what");
    uint64_t its_ino;

    if (vs_json_get_u64(result, "inode", &its_ino) < 0 || its_ino != ino)
        return false;
    /* A film that the library had already keeps its inode number. */
    return path != NULL && what != NULL &&
           (strcmp(what, INBOX_SAME_TEXT) == 0 || is_at(p->web, path, ino));
}

/* Return the newest entry of that name in the array `key`; NULL when there is none. With `ino` it
 * must be about this file. */
static const struct vs_json *entry_find(const struct web_upload_place *p,
                                        const struct vs_json *inbox, const char *key, uint64_t ino)
{
    const struct vs_json *e = vs_json_first(vs_json_get(inbox, key)), *found = NULL;

    for (; e != NULL; e = vs_json_next(e)) {
        const char *name = vs_json_get_text(e, "name");

        if (name != NULL && strcmp(name, p->path) == 0 && (ino == 0 || is_about(p, e, ino)))
            found = e;
    }
    return found;
}

void web_upload_file_result_unknown(const struct web_upload_place *p, struct web_upload_result *ret)
{
    ret->phase = WEB_UPLOAD_STORED;
    snprintf(ret->path, sizeof(ret->path), "%s/%.*s", INBOX,
             (int)(sizeof(ret->path) - sizeof(INBOX) - 1), p->path);
    snprintf(ret->note, sizeof(ret->note), "It is in the inbox, and not in the library yet.");
}

/* The file has its name, and is still in the inbox: 1 if it will stay there for a while. */
static int result_waits(const struct web_upload_place *p, const struct vs_json *inbox,
                        const struct vs_json *file, struct web_upload_result *ret)
{
    const struct vs_json *refused = entry_find(p, inbox, "results", 0);
    const char *why = vs_json_get_text(file, "reason");

    if (why != NULL && strcmp(why, inbox_why_text(INBOX_FOR_START)) == 0)
        return 0; /* for INBOX_START_WAIT_S at most */
    web_upload_file_result_unknown(p, ret);
    if (why != NULL) {
        snprintf(ret->note, sizeof(ret->note), "It waits in the inbox: %s.", why);
        return 1;
    }
    why = vs_json_get_text(refused, "reason");
    if (why == NULL)
        return 0;
    ret->phase = WEB_UPLOAD_REFUSED;
    snprintf(ret->note, sizeof(ret->note),
             "It cannot be published: %s (%s). It stays in the inbox; remove it there, or upload "
             "it under another name.",
             vs_json_get_text(refused, "what"), why);
    return 1;
}

static int result_published(const struct vs_json *result, struct web_upload_result *ret)
{
    const char *what = vs_json_get_text(result, "what");

    ret->phase = WEB_UPLOAD_STORED;
    snprintf(ret->path, sizeof(ret->path), "%s", vs_json_get_text(result, "path"));
    snprintf(ret->note, sizeof(ret->note), "%s", strcmp(what, "published") != 0 ? what : "");
    return 1;
}

/* The file of a person is stored when it has its name, whatever happens to that afterwards. */
static int result_of_person(const struct web_upload_place *p, uint64_t ino,
                            struct web_upload_result *ret)
{
    VS_AUTO_FD int dir = folder_open(p);
    const char *wanted = name_of(p->path);
    char name[NS_NAME_BYTES_MAX + 1];
    struct stat st;

    *ret = (struct web_upload_result){ .phase = WEB_UPLOAD_STORED };
    snprintf(ret->path, sizeof(ret->path), "%s", p->path);
    for (unsigned n = 2; dir >= 0 && n <= NS_NAME_NUMBER_MAX; n++) {
        numbered_name(wanted, n, name);
        if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
            break;
        if (st.st_ino != ino)
            continue;
        snprintf(ret->path, sizeof(ret->path), "%.*s%s", (int)(wanted - p->path), p->path, name);
        snprintf(ret->note, sizeof(ret->note), "Its name was taken, so it got a number.");
        break;
    }
    return 1;
}

int web_upload_file_result(const struct web_upload_place *p, uint64_t ino,
                           struct web_upload_result *ret)
{
    VS_AUTO_FD int fd = -1;
    struct vs_buf text = { 0 };
    const struct vs_json *e;
    struct vs_json *inbox = NULL;
    int r;

    /* Looking for the film at its place makes the inbox publish it, and waits for that. */
    if (is_at(p->web, p->path, ino)) {
        *ret = (struct web_upload_result){ .phase = WEB_UPLOAD_STORED };
        snprintf(ret->path, sizeof(ret->path), "%s", p->path);
        return 1;
    }
    if (caller_is_person())
        return result_of_person(p, ino, ret);
    fd = web_open(p->web, ".vstack/inbox", O_RDONLY);
    r = fd < 0 ? fd : web_read_all(fd, &text);
    if (r == 0)
        r = vs_json_parse_report((const char *)text.data, text.len, &inbox);
    vs_buf_close(&text);
    if (r < 0)
        return 0;
    e = entry_find(p, inbox, "files", 0);
    r = e != NULL ? result_waits(p, inbox, e, ret) : 0;
    if (e == NULL) {
        e = entry_find(p, inbox, "results", ino);
        r = e != NULL ? result_published(e, ret) : 0;
    }
    vs_json_free(inbox);
    return r;
}
