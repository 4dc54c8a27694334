/* rocks_guard: the names are those of file/filename.cc in RocksDB, and the formats those of
 * db/log_format.h and table/format.h. */
#include "meta/kv/rocks_guard.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/crc.h"
#include "common/foreign/foreign_file.h"
#include "meta/kv/wal_check.h"
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOG_HEAD_BYTES     65536 /* two blocks */
#define TABLE_HEAD_BYTES   1024
#define KEY_TRAILER_BYTES  8 /* type u8, sequence number u56 */
#define KEY_TYPE_VALUE     1 /* 0 is a deletion */
#define VARINT32_BYTES_MAX 5

/* ---- recognizing RocksDB's files ---- */

static int is_log(const char *name, int fd)
{
    VS_AUTO_FREE uint8_t *head = malloc(LOG_HEAD_BYTES);
    ssize_t len;

    if (head == NULL)
        return -ENOMEM;
    len = pread(fd, head, LOG_HEAD_BYTES, 0);
    if (len < 0)
        return -errno;
    return wal_is_recognizable(head, (size_t)len) ? 1 : own_file_is_blank(name, fd);
}

static const uint8_t *read_varint(const uint8_t *at, uint64_t *ret)
{
    *ret = 0;
    for (unsigned i = 0; i < VARINT32_BYTES_MAX; i++) {
        *ret |= (uint64_t)(*at & 0x7f) << (7 * i);
        if ((*at++ & 0x80) == 0)
            break;
    }
    return at;
}

/* A compressed block is its size and a zstd frame. Any other begins with an entry: 0, the lengths
 * of key and value, and the key. Each of our keys begins with a letter. */
static bool begins_with_block(const uint8_t head[TABLE_HEAD_BYTES])
{
    static const uint8_t zstd_magic[] = { 0x28, 0xb5, 0x2f, 0xfd };
    uint64_t first, key_bytes, value_bytes;
    const uint8_t *at = read_varint(head, &first), *key, *trailer;

    if (first != 0)
        return memcmp(at, zstd_magic, sizeof(zstd_magic)) == 0;
    key = read_varint(read_varint(at, &key_bytes), &value_bytes);
    if (key_bytes <= KEY_TRAILER_BYTES || key_bytes > (uint64_t)(head + TABLE_HEAD_BYTES - key))
        return false;
    if (key[0] < 'A' || key[0] > 'z')
        return false;
    trailer = key + key_bytes - KEY_TRAILER_BYTES;
    return trailer[0] <= KEY_TYPE_VALUE && trailer[KEY_TRAILER_BYTES - 1] == 0;
}

/* A table has its magic at the end, so one that is unfinished is known by its first block. */
static int is_table(const char *name, int fd)
{
    static const uint8_t magic[] = { 0xf7, 0xcf, 0xf4, 0x85, 0xb7, 0x41, 0xe2, 0x88 };
    uint8_t head[TABLE_HEAD_BYTES] = { 0 }, tail[sizeof(magic)] = { 0 };
    /* This comes first, because RocksDB may write the first block at any moment. */
    const int is_blank = own_file_is_blank(name, fd);
    struct stat st;

    if (is_blank > 0 || (pread(fd, head, sizeof(head), 0) > 0 && begins_with_block(head)))
        return 1;
    if (fstat(fd, &st) < 0)
        return -errno;
    if (pread(fd, tail, sizeof(tail), st.st_size - (off_t)sizeof(tail)) < 0)
        return errno == EINVAL ? 0 : -errno; /* EINVAL: it is shorter than the magic */
    return memcmp(tail, magic, sizeof(magic)) == 0;
}

/* Return NULL for a name that RocksDB leaves alone. */
static own_file_fn *recognizer_of(const char *name)
{
    static const struct {
        const char *pattern;
        own_file_fn *is_own;
    } kinds[] = {
        { "+([0-9]).log", is_log },
        { "MANIFEST-+([0-9])", is_log },
        { "+([0-9]).@(sst|ldb|blob)", is_table },
        { "@(CURRENT|IDENTITY|LOG*|OPTIONS-*|*.dbtmp)", own_file_is_text },
        { "LOCK", own_file_is_blank },
    };

    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
        if (fnmatch(kinds[i].pattern, name, FNM_EXTMATCH) == 0)
            return kinds[i].is_own;
    return NULL;
}

/* ---- keeping a foreign file ---- */

static bool writes_to(int fd, const struct stat *file)
{
    struct stat st;

    if (fstat(fd, &st) < 0 || st.st_ino != file->st_ino || st.st_dev != file->st_dev)
        return false;
    return (fcntl(fd, F_GETFL) & O_ACCMODE) == O_WRONLY; /* RocksDB never writes to its LOCK. */
}

/* cp(1) overwrites a file in place, and RocksDB would go on appending to it. Give RocksDB a file
 * without a name instead, which is what it has after mv(1). */
static int detach_writers(const struct stat *file)
{
    DIR *fds = opendir("/proc/self/fd");
    const struct dirent *e;
    int r = 0;

    if (fds == NULL)
        return -errno;
    while (r == 0 && (e = readdir(fds)) != NULL) {
        const int fd = (int)strtol(e->d_name, NULL, 10);
        VS_AUTO_FD int nameless = -1;

        if (e->d_name[0] == '.' || !writes_to(fd, file))
            continue;
        nameless = memfd_create("overwritten", MFD_CLOEXEC);
        if (nameless < 0 || dup3(nameless, fd, O_CLOEXEC) < 0)
            r = -errno;
    }
    closedir(fds);
    return r;
}

/* An unreadable file may be RocksDB's own, whose writes must reach the disk or fail. */
static bool is_readable_and_foreign(int dir_fd, const char *name, own_file_fn *is_own)
{
    VS_AUTO_FD int fd = openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

    return fd >= 0 && is_own(name, fd) == 0;
}

static int keep_if_foreign(int dir_fd, const char *name, const struct stat *st, int parent_fd)
{
    own_file_fn *is_own = recognizer_of(name);
    int r;

    /* Closing any descriptor of the empty file LOCK would release RocksDB's lock on it. */
    if (is_own == NULL || st->st_size == 0)
        return 0;
    r = foreign_file_check(dir_fd, name, is_own);
    if (r <= 0)
        return r;
    r = is_readable_and_foreign(dir_fd, name, is_own) ? detach_writers(st) : 0;
    if (r == 0)
        r = foreign_file_link(dir_fd, name, parent_fd);
    return r == -ENOENT ? 0 : r;
}

/* ---- one pass over the directory ---- */

/* Return a number that changes whenever the file is written or replaced. */
static uint64_t stamp_of(const struct stat *st)
{
    const int64_t changes[] = { st->st_size, st->st_ctim.tv_sec, st->st_ctim.tv_nsec };

    return (uint64_t)st->st_ino << 32 | vs_crc32c(0, changes, sizeof(changes));
}

static int compare_stamps(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static bool has_stamp(const struct rocks_guard *g, uint64_t stamp)
{
    return g->count > 0 &&
           bsearch(&stamp, g->stamps, g->count, sizeof(stamp), compare_stamps) != NULL;
}

static int examine_entries(const struct rocks_guard *last, struct rocks_guard *next, DIR *dir,
                           int parent_fd)
{
    const struct dirent *e;

    while ((e = readdir(dir)) != NULL) {
        struct stat st;
        int r = 0;

        if (fstatat(dirfd(dir), e->d_name, &st, AT_SYMLINK_NOFOLLOW) < 0 || !S_ISREG(st.st_mode))
            continue;
        if (!has_stamp(last, stamp_of(&st)))
            r = keep_if_foreign(dirfd(dir), e->d_name, &st, parent_fd);
        if (r < 0)
            return r;
        if (vs_array_room(next->stamps, next->count, next->cap) < 0)
            return -ENOMEM;
        next->stamps[next->count++] = stamp_of(&st);
    }
    return 0;
}

int rocks_guard_run(struct rocks_guard *g, int dir_fd, int parent_fd)
{
    struct rocks_guard next = { .due_ns = g->due_ns };
    VS_AUTO_FD int fd = openat(dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    int r;

    if (dir == NULL)
        return -errno;
    fd = -1;
    r = examine_entries(g, &next, dir, parent_fd);
    closedir(dir);
    if (next.count > 0)
        qsort(next.stamps, next.count, sizeof(next.stamps[0]), compare_stamps);
    rocks_guard_close(g);
    *g = next;
    return r;
}

int rocks_guard_run_if_due(struct rocks_guard *g, int dir_fd, int parent_fd, int64_t now_ns)
{
    int r;

    if (now_ns < g->due_ns)
        return 0;
    r = rocks_guard_run(g, dir_fd, parent_fd);
    if (r == 0)
        g->due_ns = now_ns + ROCKS_GUARD_PAUSE_MS * VS_NS_PER_MS;
    return r;
}

void rocks_guard_close(struct rocks_guard *g)
{
    free(g->stamps);
    *g = (struct rocks_guard){ 0 };
}
