/* seal: see the header. */
#include "fs/mount/trash/keeper/seal.h"
#include "common/base/cleanup.h"
#include "common/base/codec.h"
#include "common/os/min_timeout.h"
#include "common/os/thread.h"
#include "fs/mount/trash/keeper/open_writers.h"
#include "meta/client/trash_read.h"
#include "meta/model/trash_op.h"
#include <errno.h>
#include <string.h>

#define SEAL_BYTES   (2 * sizeof(uint64_t))
#define OPEN_NS_MAX  (60 * VS_NS_PER_S)              /* Its mount has died by then. */
#define REUSE_NS_MAX (TRASH_DAY_S / 2 * VS_NS_PER_S) /* half the shortest retention */
#define COMMITS_NS   (4 * VS_NS_PER_S)
#define CLOSING_NS   2 /* so that its time differs from the opened one, even if the clock stands */
#define TRIES_MAX    9 /* Those for a silent mount outlast its default lease. */

static pthread_mutex_t sealing = PTHREAD_MUTEX_INITIALIZER; /* held in seal_make() */

static struct {
    pthread_once_t once;
    pthread_mutex_t lock;
    pthread_cond_t has_ended;
    struct vs_list in_flight; /* of struct seal_commit, the oldest first */
    uint64_t begun;
} commits = { .once = PTHREAD_ONCE_INIT, .lock = PTHREAD_MUTEX_INITIALIZER };

static uint64_t ns_of(struct ns_time time)
{
    return (uint64_t)time.s * VS_NS_PER_S + time.ns;
}

static uint64_t now_ns(const struct vsfs *fs)
{
    return ns_of(vsfs_now(fs));
}

/* A writer demands a version with the tag of no seal, so a seal must not have that. */
static uint64_t seal_time(uint64_t time_ns)
{
    return time_ns + (trash_seal_tag(time_ns) == trash_seal_tag(0));
}

int seal_read(struct vsfs *fs, struct seal *ret)
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = NS_INO_ROOT,
                          .name = TRASH_SEAL_XATTR,
                          .name_len = strlen(TRASH_SEAL_XATTR) };
    const int r = meta_call(fs->meta, &q);
    struct vs_rd rd = vs_rd_init(q.bytes.data, q.bytes.len);

    *ret = (struct seal){ .cut = 0 };
    if (r == 0 && q.bytes.len == SEAL_BYTES) {
        ret->time_ns = vs_rd_u64(&rd);
        ret->cut = vs_rd_u64(&rd);
    }
    vs_buf_close(&q.bytes);
    return r == -ENODATA ? 0 : r;
}

static int seal_write(struct vsfs *fs, const struct seal *s)
{
    struct ns_entry e = { .kind = NS_E_SETXATTR,
                          .ino = NS_INO_ROOT,
                          .name = TRASH_SEAL_XATTR,
                          .name_len = strlen(TRASH_SEAL_XATTR) };
    struct vs_buf value = { 0 };
    struct vs_wr wr = vs_wr_init(&value, SEAL_BYTES);
    int r;

    vs_wr_u64(&wr, s->time_ns);
    vs_wr_u64(&wr, s->cut);
    e.value = value.data;
    e.value_len = value.len;
    r = wr.err < 0 ? wr.err : vsfs_change(fs, &e, NULL);
    vs_buf_close(&value);
    return r;
}

bool seal_is_open(const struct vsfs *fs, const struct seal *s)
{
    const uint64_t now = now_ns(fs);
    const uint64_t distance_ns = now > s->time_ns ? now - s->time_ns : s->time_ns - now;

    return s->time_ns != 0 && s->cut == 0 && distance_ns < OPEN_NS_MAX;
}

/* ---- commits in flight ---- */

static void commits_init(void)
{
    vs_cond_init(&commits.has_ended);
    vs_list_init(&commits.in_flight);
}

void seal_commit_begin(struct seal_commit *c)
{
    pthread_once(&commits.once, commits_init);
    VS_LOCK_SCOPE(&commits.lock);
    c->number = commits.begun++;
    vs_list_add_tail(&commits.in_flight, &c->link);
}

void seal_commit_end(struct seal_commit *c)
{
    VS_LOCK_SCOPE(&commits.lock);
    vs_list_del(&c->link);
    pthread_cond_broadcast(&commits.has_ended);
}

/* under commits.lock */
static bool has_commit_before(uint64_t number)
{
    return !vs_list_empty(&commits.in_flight) &&
           vs_container_of(commits.in_flight.next, struct seal_commit, link)->number < number;
}

static int await_earlier_commits(void)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + vs_timeout_ns(COMMITS_NS);
    bool has_time = true;
    uint64_t begun;

    pthread_once(&commits.once, commits_init);
    VS_LOCK_SCOPE(&commits.lock);
    begun = commits.begun;
    while (has_time && has_commit_before(begun))
        has_time = vs_cond_wait_until(&commits.has_ended, &commits.lock, until_ns);
    return has_commit_before(begun) ? -EHOSTUNREACH : 0;
}

int seal_await_commits(struct vsfs *fs)
{
    struct seal s;
    const int r = seal_read(fs, &s);

    return r == 0 && seal_is_open(fs, &s) ? await_earlier_commits() : r;
}

/* ---- making a seal ---- */

/* The other mounts await their commits before they respond to this query. */
static int await_all_commits(struct vsfs *fs)
{
    const int r = open_writers_elsewhere(fs, 0); /* No file has this number. */

    return r < 0 ? r : await_earlier_commits();
}

static int seal_try(struct vsfs *fs, uint64_t *ret_cut)
{
    const struct seal opened = { .time_ns = seal_time(now_ns(fs)) };
    const struct ns_entry cut = trash_op_seal();
    struct ns_answer answer;
    struct seal found, closed;
    int r = seal_write(fs, &opened);

    if (r == 0)
        r = await_all_commits(fs);
    if (r == 0)
        r = vsfs_change(fs, &cut, &answer);
    if (r == 0)
        r = seal_read(fs, &found);
    if (r < 0)
        return r;
    /* The cut is right only if the seal was open until it was logged. */
    if (found.time_ns != opened.time_ns || !seal_is_open(fs, &found))
        return -EAGAIN;
    *ret_cut = trash_cut_of(&answer);
    closed = (struct seal){ .time_ns = seal_time(now_ns(fs) + CLOSING_NS), .cut = *ret_cut };
    return seal_write(fs, &closed);
}

/* 1: the last seal is still the present state, because the first commit after it would have made a
 * record, unless the trash was off. A seal ends with its record, so an old one is not reused if a
 * new one can be made. */
static int find_current_seal(struct vsfs *fs, bool may_seal, uint64_t oldest_cut, uint64_t *ret_cut)
{
    struct trash_state state;
    struct seal last;
    int r = seal_read(fs, &last);

    if (r == 0)
        r = trash_state_read(fs->meta, &state);
    if (r < 0 || last.cut == 0 || last.cut != state.seal.seq)
        return r;
    if (last.cut + 1 != state.next_seq || state.seal.is_outdated)
        return 0;
    if (last.cut < oldest_cut || last.time_ns <= ns_of(state.complete_since))
        return 0;
    if (may_seal && now_ns(fs) > last.time_ns + REUSE_NS_MAX)
        return 0;
    *ret_cut = last.cut;
    return 1;
}

int seal_make(struct vsfs *fs, uint64_t oldest_cut, uint64_t *ret_cut)
{
    /* A read-only mount of a cluster must tell the writers too. */
    const bool may_seal = !fs->is_viewer && (fs->shared || !fs->opt.read_only);
    int r = -EAGAIN;

    VS_LOCK_SCOPE(&sealing);
    for (unsigned tries = 0; (r == -EAGAIN || r == -EHOSTUNREACH) && tries < TRIES_MAX; tries++) {
        r = find_current_seal(fs, may_seal, oldest_cut, ret_cut);
        if (r == 0)
            r = may_seal ? seal_try(fs, ret_cut) : -EROFS;
    }
    return r < 0 ? r : 0;
}
