/* open_writers: the query and its responses. */
#include "fs/mount/trash/keeper/open_writers.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/codec.h"
#include "common/os/min_timeout.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/trash/keeper/seal.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define QUERY_XATTR NS_WRITERS_XATTR
#define NAME_BYTES  48
#define RESPONSE_NS (5 * VS_NS_PER_S)
#define POLL_US     20000

static int add(struct open_writers *w, uint64_t ino)
{
    int r = vs_array_room(w->inos, w->count, w->cap);

    if (r == 0)
        w->inos[w->count++] = ino;
    return r;
}

static int add_own(struct vsfs *fs, struct open_writers *w)
{
    VS_AUTO_FREE uint64_t *inos = NULL;
    const int64_t count = inode_list(fs->inodes, &inos);
    int r = count < 0 ? (int)count : 0;

    for (int64_t n = 0; r == 0 && n < count; n++) {
        struct inode *i = inode_find(fs->inodes, inos[n]);
        const struct inode_state s = i != NULL ? inode_state(i) : (struct inode_state){ 0 };

        inode_put(fs->inodes, i);
        if (s.writers > 0 || (s.has_wfile && !s.unlinked))
            r = add(w, inos[n]);
        if (r == 0 && s.provisional && !s.unlinked)
            r = add(w, s.parent);
    }
    return r;
}

/* ---- attributes of the root ---- */

/* Mount 0 is the query. */
static size_t xattr_name(char name[NAME_BYTES], uint64_t mount)
{
    return (size_t)snprintf(name, NAME_BYTES, mount != 0 ? QUERY_XATTR ":%llu" : QUERY_XATTR,
                            (unsigned long long)mount);
}

/* The caller closes `ret`, also after an error. */
static int xattr_get(struct vsfs *fs, uint64_t mount, struct vs_buf *ret)
{
    char name[NAME_BYTES];
    struct meta_req q = { .op = META_GETXATTR, .ino = NS_INO_ROOT, .name = name };
    int r;

    q.name_len = xattr_name(name, mount);
    r = meta_call(fs->meta, &q);
    *ret = q.bytes;
    return r;
}

static int xattr_set(struct vsfs *fs, uint64_t mount, uint64_t query, const struct open_writers *w)
{
    char name[NAME_BYTES];
    struct ns_entry e = { .kind = NS_E_SETXATTR, .ino = NS_INO_ROOT, .name = name };
    struct vs_buf value = { 0 };
    struct vs_wr wr = vs_wr_init(&value, NS_XATTR_VALUE_BYTES_MAX);
    int r;

    vs_wr_u64(&wr, query);
    for (size_t n = 0; w != NULL && n < w->count; n++)
        vs_wr_u64(&wr, w->inos[n]);
    e.name_len = xattr_name(name, mount);
    e.value = value.data;
    e.value_len = value.len;
    r = wr.err < 0 ? wr.err : vsfs_change(fs, &e, NULL);
    vs_buf_close(&value);
    return r;
}

/* One that is left behind is overwritten by the next query. */
static void xattr_remove(struct vsfs *fs, uint64_t mount)
{
    char name[NAME_BYTES];
    struct ns_entry e = { .kind = NS_E_REMOVEXATTR, .ino = NS_INO_ROOT, .name = name };

    e.name_len = xattr_name(name, mount);
    (void)vsfs_change(fs, &e, NULL);
}

void open_writers_respond(struct vsfs *fs, uint64_t *last_query)
{
    struct open_writers w = { .count = 0 };
    struct vs_buf value;
    const int r = xattr_get(fs, 0, &value);
    struct vs_rd rd = vs_rd_init(value.data, value.len);
    const uint64_t query = vs_rd_u64(&rd);
    const bool is_new = r == 0 && rd.err == 0 && query != *last_query;

    if (is_new && seal_await_commits(fs) == 0 && add_own(fs, &w) == 0 &&
        xattr_set(fs, fs->mount, query, &w) == 0)
        *last_query = query;
    vs_buf_close(&value);
    open_writers_close(&w);
}

/* ---- asking ---- */

/* 1: the mount has responded; 0: not yet. */
static int response_take(struct vsfs *fs, uint64_t mount, uint64_t query, struct open_writers *w)
{
    struct vs_buf value;
    int r = xattr_get(fs, mount, &value);
    struct vs_rd rd = vs_rd_init(value.data, value.len);
    const bool is_current = r == 0 && vs_rd_u64(&rd) == query;

    while (is_current && r == 0 && vs_rd_left(&rd) >= sizeof(uint64_t))
        r = add(w, vs_rd_u64(&rd));
    vs_buf_close(&value);
    if (is_current)
        xattr_remove(fs, mount);
    return r < 0 && r != -ENODATA ? r : is_current;
}

static int ino_cmp(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return x < y ? -1 : x > y;
}

static void sort(struct open_writers *w)
{
    if (w->count > 0)
        qsort(w->inos, w->count, sizeof(*w->inos), ino_cmp);
}

/* Return the number of other live mounts that have not responded. `responded` is the set of the
 * others. With `query` 0 nothing is read. */
static int responses_take(struct vsfs *fs, uint64_t query, struct open_writers *responded,
                          struct open_writers *w)
{
    struct vsfs_pairs mounts = { .fs = fs, .scan = META_SCAN_MOUNTS };
    int r, silent = 0;

    while ((r = vsfs_next_pair(&mounts)) == 1) {
        if (mounts.first == fs->mount || open_writers_has(responded, mounts.first))
            continue;
        r = query != 0 ? response_take(fs, mounts.first, query, w) : 0;
        silent += r == 0;
        if (r < 0 || (r > 0 && (r = add(responded, mounts.first)) < 0))
            break;
        sort(responded);
    }
    return r < 0 ? r : silent;
}

static int add_others(struct vsfs *fs, struct open_writers *w)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + vs_timeout_ns(RESPONSE_NS);
    const uint64_t query = (uint64_t)vs_real_ns(&vs_clock_system) | 1;
    struct open_writers responded = { .count = 0 };
    int r = responses_take(fs, 0, &responded, w);

    /* A full metadata disk refuses the query, but not what an undo removes. */
    if (r > 0 && !fs->is_viewer && xattr_set(fs, 0, query, NULL) == 0) {
        do {
            usleep(POLL_US);
            r = responses_take(fs, query, &responded, w);
        } while (r > 0 && vs_now_ns(&vs_clock_system) < until_ns);
        xattr_remove(fs, 0);
    }
    open_writers_close(&responded);
    w->is_incomplete = r > 0;
    return r < 0 ? r : 0;
}

int open_writers_find(struct vsfs *fs, struct open_writers *ret)
{
    int r;

    *ret = (struct open_writers){ .count = 0 };
    r = fs->shared ? add_others(fs, ret) : 0;
    if (r == 0)
        r = add_own(fs, ret);
    sort(ret);
    return r;
}

int open_writers_elsewhere(struct vsfs *fs, uint64_t ino)
{
    struct open_writers w = { .count = 0 };
    int r = fs->shared ? add_others(fs, &w) : 0;

    sort(&w);
    if (r == 0)
        r = open_writers_has(&w, ino) ? 1 : w.is_incomplete ? -EHOSTUNREACH : 0;
    open_writers_close(&w);
    return r;
}

bool open_writers_has(const struct open_writers *w, uint64_t ino)
{
    return w->count > 0 && bsearch(&ino, w->inos, w->count, sizeof(ino), ino_cmp) != NULL;
}

void open_writers_close(struct open_writers *w)
{
    free(w->inos);
    *w = (struct open_writers){ .count = 0 };
}
