/* disk_space: decides which changes a replica with a full disk accepts, and paces the writes that
 * wait for space. Locks: s->lock is taken before that of the journal; s->refilling is taken alone.
 */
#include "meta/replica/disk_space.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/os/file_io.h"
#include "common/os/free_space.h"
#include "common/os/thread.h"
#include "meta/client/small_files.h"
#include "meta/kv/reserve.h"
#include "meta/model/trash_op.h"
#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#define RETRY_NS (500 * VS_NS_PER_MS) /* pause before a blocked write is tried again */

struct disk_space {
    int dir_fd; /* -1 for databases in memory */
    pthread_mutex_t refilling;
    _Atomic bool was_full; /* result of the last check; written under `refilling` */
    pthread_mutex_t lock;
    pthread_cond_t quit;
    /* `lock` guards the fields from here on. */
    _Atomic unsigned blocked_writes; /* also read without the lock */
    disk_space_blocked_fn *blocked;  /* NULL after disk_space_quit() */
    void *arg;
};

static bool check_full(struct disk_space *s, bool verify)
{
    bool is_full;

    /* Nobody waits for another thread's check, which may wait for the disk. */
    if (pthread_mutex_trylock(&s->refilling) != 0)
        return s->was_full;
    is_full = s->dir_fd >= 0 && !kv_reserve_refill(s->dir_fd, verify);
    if (is_full && !s->was_full)
        vs_warn("metadata: its disk is full -> writes get ENOSPC until space is freed there; "
                "reading and deleting still work");
    else if (!is_full && s->was_full)
        vs_info("metadata: its disk has free space again -> writes are accepted");
    s->was_full = is_full;
    pthread_mutex_unlock(&s->refilling);
    return is_full;
}

bool disk_space_is_blocked(const struct disk_space *s)
{
    return s->blocked_writes > 0;
}

bool disk_space_is_full(struct disk_space *s)
{
    return disk_space_is_blocked(s) || check_full(s, false);
}

static int add_file_bytes(void *sum, const char *name, uint64_t file_bytes)
{
    (void)name;
    *(uint64_t *)sum += file_bytes;
    return 0;
}

bool disk_space_sends_small_files_to_nodes(const struct disk_space *s)
{
    struct small_files_facts facts = { .namespace_bytes = 0 };
    struct free_space space;
    struct vs_io *io;
    char path[64];

    if (s->dir_fd < 0)
        return false;
    space = free_space_of(s->dir_fd);
    facts.disk_bytes = space.total_bytes;
    facts.free_bytes = space.free_bytes;
    snprintf(path, sizeof(path), "/proc/self/fd/%d/namespace", s->dir_fd);
    if (vs_io_posix_new_read_only(&io, path) == 0) {
        (void)vs_io_list(io, add_file_bytes, &facts.namespace_bytes);
        vs_io_free(io);
    }
    return small_files_go_to_nodes(&facts);
}

/* Say whether an entry adds to the namespace. The commit of an upload does not count: its chunks
 * are stored already, and refusing it would lose them. Uploads are refused when they request ids.
 */
static bool entry_adds(const struct ns_entry *e)
{
    switch (e->kind) {
    case NS_E_CREATE:
    case NS_E_MEDIA:
        return e->content.session == 0 && e->session == 0;
    case NS_E_SWAP:
        return e->content.kind == NS_CONTENT_INLINE && e->content.size > 0;
    case NS_E_TRASH:
        return e->flags == TRASH_OP_UPGRADE && e->base_version == TRASH_UPGRADE_INDEX;
    case NS_E_LINK:
    case NS_E_SETXATTR:
    case NS_E_SESSION_OPEN:
    case NS_E_SESSION_EXTEND:
    case NS_E_VIEWS:
        return true;
    default:
        return false;
    }
}

bool disk_space_admits(struct disk_space *s, const struct ns_entry *e)
{
    /* Every change checks, so that a replica that only deletes refills its reserve, too. */
    return !disk_space_is_full(s) || (!disk_space_is_blocked(s) && !entry_adds(e));
}

static bool on_write_blocked(void *arg, enum kv_blocked step)
{
    struct disk_space *s = arg;

    VS_LOCK_SCOPE(&s->lock);
    if (s->blocked == NULL)
        return false;
    if (step == KV_BLOCKED_BEGIN && s->blocked_writes++ == 0) {
        vs_error("metadata: its disk is full and the reserve is used up -> nothing can be changed "
                 "or deleted here until space is freed on that disk");
        s->blocked(s->arg, true);
    } else if (step == KV_BLOCKED_END && --s->blocked_writes == 0) {
        s->blocked(s->arg, false);
    } else if (step == KV_BLOCKED_WAIT) {
        (void)vs_cond_wait_until(&s->quit, &s->lock, vs_now_ns(&vs_clock_system) + RETRY_NS);
    }
    return s->blocked != NULL;
}

int disk_space_new(struct disk_space **ret, const char *path)
{
    VS_AUTO_FREE struct disk_space *s = calloc(1, sizeof(*s));

    if (s == NULL)
        return -ENOMEM;
    s->dir_fd = path == NULL ? -1 : open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (path != NULL && s->dir_fd < 0)
        return -errno;
    pthread_mutex_init(&s->refilling, NULL); /* These calls cannot fail on Linux. */
    pthread_mutex_init(&s->lock, NULL);
    vs_cond_init(&s->quit);
    (void)check_full(s, true);
    *ret = vs_take(&s);
    return 0;
}

void disk_space_watch(struct disk_space *s, struct meta_dir *dir, disk_space_blocked_fn *fn,
                      void *arg)
{
    pthread_mutex_lock(&s->lock);
    s->blocked = fn;
    s->arg = arg;
    pthread_mutex_unlock(&s->lock);
    kv_rocks_wait_for_space(dir->acceptor, on_write_blocked, s);
    kv_rocks_wait_for_space(dir->ns, on_write_blocked, s);
}

void disk_space_quit(struct disk_space *s)
{
    if (s == NULL)
        return;
    VS_LOCK_SCOPE(&s->lock);
    s->blocked = NULL;
    pthread_cond_broadcast(&s->quit);
}

void disk_space_free(struct disk_space *s)
{
    if (s == NULL)
        return;
    if (s->dir_fd >= 0)
        close(s->dir_fd);
    pthread_cond_destroy(&s->quit);
    pthread_mutex_destroy(&s->lock);
    pthread_mutex_destroy(&s->refilling);
    free(s);
}
