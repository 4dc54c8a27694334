/* fsck_resume: the list of intact files of an interrupted fsck. */
#include "fs/admin/commands/fsck_resume.h"
#include "common/base/cleanup.h"
#include "common/base/hex.h"
#include "common/base/sha.h"
#include "fs/mount/start/path.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NAME_HASH_BYTES 8
#define LIST_BYTES_MAX  ((off_t)1 << 30)

/* One record of the file, in host byte order. */
struct fsck_intact {
    uint64_t inode;
    int64_t changed_s, changed_ns;
};

static struct fsck_intact intact_of(const struct stat *st)
{
    return (struct fsck_intact){ st->st_ino, st->st_ctim.tv_sec, st->st_ctim.tv_nsec };
}

static int intact_cmp(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct fsck_intact));
}

/* Name the list, and create its directory. */
static bool list_path(const char *top, bool verify, char ret[CLI_PATH_BYTES])
{
    const char *xdg = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
    const bool has_xdg = xdg != NULL && xdg[0] == '/';
    VS_AUTO_FREE char *real = realpath(top, NULL);
    char dir[CLI_PATH_BYTES - 64], name[2 * NAME_HASH_BYTES + 1];
    uint8_t hash[VS_SHA256_BYTES];

    if (real == NULL || (!has_xdg && (home == NULL || home[0] != '/')))
        return false;
    if (snprintf(dir, sizeof(dir), "%s%s/vstack", has_xdg ? xdg : home,
                 has_xdg ? "" : "/.local/state") >= (int)sizeof(dir))
        return false;
    vs_sha256(real, strlen(real), hash);
    vs_hex(hash, NAME_HASH_BYTES, name);
    snprintf(ret, CLI_PATH_BYTES, "%s/fsck-%s%s", dir, name, verify ? "-verify" : "");
    return data_path_make(dir) == 0;
}

/* Read the list, and cut off a torn last record. */
static void list_load(struct fsck_resume *r)
{
    struct stat st;
    ssize_t got = 0;

    if (fstat(r->fd, &st) == 0 && st.st_size > 0 && st.st_size <= LIST_BYTES_MAX)
        r->found = malloc((size_t)st.st_size);
    if (r->found != NULL)
        got = read(r->fd, r->found, (size_t)st.st_size);
    r->count = got > 0 ? (size_t)got / sizeof(*r->found) : 0;
    if (r->count > 0)
        qsort(r->found, r->count, sizeof(*r->found), intact_cmp);
    if (ftruncate(r->fd, (off_t)(r->count * sizeof(*r->found))) < 0) {
        close(r->fd);
        r->fd = -1;
    }
}

void fsck_resume_open(struct fsck_resume *r, const char *top, bool verify, bool resume)
{
    const int flags = O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW;

    *r = (struct fsck_resume){ .fd = -1 };
    if (list_path(top, verify, r->path))
        r->fd = open(r->path, resume ? flags : flags | O_TRUNC, 0600);
    if (r->fd >= 0 && resume)
        list_load(r);
}

bool fsck_resume_has(const struct fsck_resume *r, const struct stat *st)
{
    const struct fsck_intact file = intact_of(st);

    return r->count > 0 && bsearch(&file, r->found, r->count, sizeof(file), intact_cmp) != NULL;
}

void fsck_resume_add(const struct fsck_resume *r, const struct stat *st)
{
    const struct fsck_intact file = intact_of(st);

    if (r->fd >= 0) /* A file that is not recorded is checked again. */
        (void)!write(r->fd, &file, sizeof(file));
}

void fsck_resume_close(struct fsck_resume *r, bool is_complete)
{
    if (r->fd >= 0 && (is_complete || lseek(r->fd, 0, SEEK_END) == 0))
        (void)unlink(r->path);
    if (r->fd >= 0)
        close(r->fd);
    free(r->found);
}
