/* disk_cache_dir: checks, locks and opens the directory of the disk cache. */
#include "fs/mount/start/disk_cache_dir.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/dir.h"
#include "sched/disk/disk_cache.h"
#include "sched/fetch/fetch.h"
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define LOCK_NAME    "lock"
#define PROBES_NAME  "probes"
#define LOCK_WAIT_MS 2000 /* a mount that was killed may still be ending */

/* Returns the descriptor of the lock. */
static int dir_lock(int dir_fd, const char *path, char *why)
{
    bool is_new = faccessat(dir_fd, LOCK_NAME, F_OK, 0) < 0 && errno == ENOENT;
    int fd, r;

    if (is_new && vs_dir_is_empty(dir_fd, ".") != 1)
        return vs_explain(-ENOTEMPTY, why,
                          "--cache-dir %s: the directory is not empty and is not a read cache; "
                          "give an empty one",
                          path);
    fd = openat(dir_fd, LOCK_NAME, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return -errno;
    r = vs_dir_lock(fd, LOCK_WAIT_MS);
    if (r < 0)
        close(fd);
    if (r == -EWOULDBLOCK)
        return vs_explain(-EBUSY, why,
                          "--cache-dir %s is in use by another mount; give each mount a directory "
                          "of its own",
                          path);
    return r < 0 ? r : fd;
}

/* Returns the descriptor of the lock. */
static int dir_open(struct pinned_dir *dir, const char *path, char *why)
{
    struct stat st;
    int r = pinned_dir_make(dir, path);

    if (r < 0)
        return r;
    if (fstat(dir->fd, &st) < 0)
        return -errno;
    if (st.st_uid != geteuid() || (st.st_mode & (S_IWGRP | S_IWOTH)) != 0)
        return vs_explain(-EPERM, why,
                          "--cache-dir %s is writable by other users, who could alter videos; "
                          "give a directory that only you can write to",
                          path);
    return dir_lock(dir->fd, path, why);
}

static bool has_hard_disk(struct store_set *set)
{
    for (unsigned i = 0; i < set->count; i++) {
        struct store_health health;

        store_set_health(set, i, &health);
        if (health.disk_type == DISK_HDD)
            return true;
    }
    return false;
}

/* A library that has had a hard disk gets a probe cache, which takes half of `config->bytes_max`.
 */
static void probes_open(struct vsfs *fs, const struct pinned_dir *dir,
                        struct disk_cache_config *config)
{
    struct disk_cache_config half = *config;
    char path[PATH_MAX];
    int r;

    if (has_hard_disk(&fs->stores))
        (void)mkdirat(dir->fd, PROBES_NAME, 0700);
    if (snprintf(path, sizeof(path), "%s/" PROBES_NAME, dir->path) >= (int)sizeof(path))
        return;
    half.bytes_max /= 2;
    r = vs_io_posix_new(&half.io, path);
    if (r == 0)
        r = disk_cache_new(&fs->probes, &half);
    if (r == 0)
        config->bytes_max -= half.bytes_max;
    else if (has_hard_disk(&fs->stores))
        vs_warn("read cache %s/" PROBES_NAME ": %s -> media scans read from the nodes",
                config->path, vs_err_text(r));
    chunk_reader_env(fs->reader)->probes = fs->probes;
}

int disk_cache_dir_open(struct vsfs *fs, char why[VS_WHY_BYTES])
{
    struct disk_cache_config config = { .path = fs->opt.cache_dir,
                                        .bytes_max = fs->opt.cache_dir_bytes,
                                        .exec = fs->exec };
    struct pinned_dir dir;
    int lock, r;

    if (fs->opt.cache_dir == NULL)
        return 0;
    why[0] = '\0';
    lock = dir_open(&dir, fs->opt.cache_dir, why);
    r = lock < 0 ? lock : vs_io_posix_new(&config.io, dir.path);
    if (config.bytes_max == 0)
        config.bytes_max = DISK_CACHE_BYTES_DEFAULT;
    if (r == 0)
        probes_open(fs, &dir, &config);
    pinned_dir_close(&dir);
    if (r == 0)
        r = disk_cache_new(&fs->disk, &config);
    if (r < 0) {
        if (why[0] == '\0')
            vs_why_printf(why, "read cache %s: %s", fs->opt.cache_dir, vs_err_text(r));
        vs_warn("%s -> the mount continues without it", why);
        why[0] = '\0';
        disk_cache_stop(fs->probes);
        disk_cache_free(fs->probes);
        chunk_reader_env(fs->reader)->probes = fs->probes = NULL;
        if (lock >= 0)
            close(lock);
        return 0;
    }
    fs->disk_lock_fd = lock;
    chunk_reader_env(fs->reader)->disk = fs->disk;
    return 0;
}

void disk_cache_dir_close(struct vsfs *fs)
{
    if (fs->disk == NULL)
        return;
    disk_cache_free(fs->probes);
    disk_cache_free(fs->disk);
    fs->probes = fs->disk = NULL;
    close(fs->disk_lock_fd);
}
