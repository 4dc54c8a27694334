/* point: decides which points exist, and which are listed. */
#include "fs/mount/trash/snapshot/point.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "fs/mount/trash/keeper/seal.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define MINUTE_S         60
#define HOUR_S           3600
/* Above the inode, a node id has the low bits of the minutes since 1970, or of a seq. They cover
 * more than the longest retention, and twice the seqs that name a point. */
#define NUMBER_MASK      ((UINT64_C(1) << 23) - 1)
#define SEQS_MAX         (NUMBER_MASK / 2)
#define KIND_MASK        (UINT64_C(7) << 61)
#define KIND_CHANGE      SNAPSHOT_NODE_FIRST
#define KIND_MINUTE      SNAPSHOT_NODE_TOP
#define KIND_NOW         KIND_MASK
#define CLOCK_STEP_MAX_S (INT64_C(366) * TRASH_DAY_S) /* backwards, after a point was looked up */
#define TIME_FORMAT      "@GMT-%Y.%m.%d-%H.%M.%S" /* the default of Samba's shadow_copy2, in UTC */

static uint64_t id_of_time(int64_t time_s)
{
    return KIND_MINUTE | ((uint64_t)time_s / MINUTE_S & NUMBER_MASK) << SNAPSHOT_INO_BITS;
}

static uint64_t id_of_seq(uint64_t kind, uint64_t seq)
{
    return kind | (seq & NUMBER_MASK) << SNAPSHOT_INO_BITS;
}

int point_node(const struct point *p, uint64_t ino, uint64_t *ret)
{
    *ret = p->id | ino;
    return ino >> SNAPSHOT_INO_BITS == 0 ? 0 : -EOVERFLOW;
}

void point_name(const struct point *p, char ret[POINT_NAME_BYTES])
{
    const time_t time_s = p->time_s;
    struct tm tm;

    if ((p->id & KIND_MASK) == KIND_NOW)
        snprintf(ret, POINT_NAME_BYTES, SNAPSHOT_NOW_PREFIX "%" PRIu64, p->cut);
    else if ((p->id & KIND_MASK) == KIND_CHANGE)
        snprintf(ret, POINT_NAME_BYTES, SNAPSHOT_SEQ_PREFIX "%" PRIu64, p->cut);
    else
        (void)strftime(ret, POINT_NAME_BYTES, TIME_FORMAT, gmtime_r(&time_s, &tm));
}

/* Return the highest number up to `max` that has these low bits. */
static uint64_t number_complete(uint64_t low, uint64_t max)
{
    return max - ((max - low) & NUMBER_MASK);
}

uint64_t point_oldest_seq(const struct trash_window *w)
{
    const uint64_t end = w->state.next_seq;

    return end > w->complete_from + SEQS_MAX ? end - SEQS_MAX : w->complete_from;
}

/* -ESTALE: there is no such point. */
static int point_find(const struct snapshot_env *s, const struct trash_window *w, uint64_t node,
                      struct point *ret)
{
    const uint64_t number = node >> SNAPSHOT_INO_BITS & NUMBER_MASK, end = w->state.next_seq;
    const uint64_t latest = (uint64_t)(vsfs_now(s->fs).s + CLOCK_STEP_MAX_S) / MINUTE_S;
    int r;

    *ret = (struct point){ .id = node - snapshot_ino(node), .time_s = INT64_MAX };
    if (w->state.days == 0)
        return -ESTALE;
    if ((node & KIND_MASK) != KIND_MINUTE) {
        ret->cut = number_complete(number, end);
        return ret->cut >= point_oldest_seq(w) && ret->cut <= end ? 0 : -ESTALE;
    }
    ret->time_s = (int64_t)number_complete(number, latest) * MINUTE_S;
    if (ret->time_s <= w->state.complete_since.s)
        return -ESTALE;
    r = trash_index_cut(s->index, w, (struct ns_time){ .s = ret->time_s }, &ret->cut);
    return r == 0 && ret->cut < w->complete_from ? -ESTALE : r;
}

static int find_seal(const struct snapshot_env *s, struct point *p)
{
    struct trash_events seals = { .wants_first = true };
    const int r = trash_index_find(s->index, TRASH_BY_INODE, NS_INO_TRASH, NULL, p->cut, &seals);

    p->is_sealed = r == 0 && seals.count > 0 && seals.v[0].seq == p->cut;
    free(seals.v);
    return r;
}

int point_open(const struct snapshot_env *s, uint64_t node, struct point *ret)
{
    struct trash_window w;
    int r = trash_index_update(s->index, &w);

    if (r == 0)
        r = point_find(s, &w, node, ret);
    if (r < 0 || (node & KIND_MASK) != KIND_NOW)
        return r;
    ret->is_sealed = ret->cut == w.state.seal.seq;
    return ret->is_sealed ? 0 : find_seal(s, ret);
}

int point_cookie_limit(const struct snapshot_env *s, const struct point *p, uint64_t *ret)
{
    struct vs_buf texts = { 0 };
    struct trash_record seal;
    int r;

    if (!p->is_sealed) {
        *ret = (p->id & KIND_MASK) == KIND_NOW ? UINT64_MAX : 0;
        return 0;
    }
    r = trash_record_read(s->fs->meta, p->cut, &texts, &seal);
    vs_buf_close(&texts);
    if (r == 0)
        *ret = seal.cookie;
    return r;
}

/* Before the library was created, a snapshot would be an empty directory. */
static int window_read(const struct snapshot_env *s, struct trash_window *ret,
                       int64_t *ret_created_s)
{
    struct meta_req root = { .op = META_GETATTR, .ino = NS_INO_ROOT };
    int r = meta_call(s->fs->meta, &root);

    *ret_created_s = root.attr.btime.s;
    return r < 0 ? r : trash_index_update(s->index, ret);
}

static bool parse_seq(const char *name, const char *prefix, uint64_t *ret)
{
    if (strncmp(name, prefix, strlen(prefix)) != 0)
        return false;
    name += strlen(prefix);
    return vs_decimal(&name, UINT64_MAX, ret) == 0;
}

/* Return a point that may have this name, or 0. */
static uint64_t id_of_name(const char *name, int64_t after_s, int64_t now_s)
{
    struct tm tm = { 0 };
    uint64_t seq;

    if (parse_seq(name, SNAPSHOT_SEQ_PREFIX, &seq))
        return id_of_seq(KIND_CHANGE, seq);
    if (parse_seq(name, SNAPSHOT_NOW_PREFIX, &seq))
        return id_of_seq(KIND_NOW, seq);
    if (strptime(name, TIME_FORMAT, &tm) == NULL || timegm(&tm) <= after_s || timegm(&tm) > now_s)
        return 0;
    return id_of_time(timegm(&tm));
}

/* A library that takes no changes from this mount must still be backed up. Without a seal, `now`
 * is the snapshot before the next change, and may lack the content of open files. But a commit that
 * is in flight would change either snapshot. */
static int id_of_now(const struct snapshot_env *s, struct trash_window *w, uint64_t *ret)
{
    uint64_t cut;
    int r = w->state.days > 0 ? seal_make(s->fs, point_oldest_seq(w), &cut) : -EOPNOTSUPP;
    const bool is_sealed = r == 0;

    if (r == -EHOSTUNREACH)
        return -VS_EDOWN;
    r = trash_index_update(s->index, w);
    *ret = id_of_seq(KIND_NOW, is_sealed ? cut : w->state.next_seq);
    return r;
}

int point_lookup(const struct snapshot_env *s, const char *name, uint64_t *ret)
{
    const bool is_now = strcmp(name, SNAPSHOT_NOW_NAME) == 0;
    const int64_t now_s = vsfs_now(s->fs).s;
    char canonical[POINT_NAME_BYTES];
    struct trash_window w;
    int64_t created_s;
    struct point p;
    uint64_t id = 0;
    int r = window_read(s, &w, &created_s);

    if (r == 0 && is_now)
        r = id_of_now(s, &w, &id);
    else if (r == 0)
        id = id_of_name(name, created_s, now_s);
    if (r < 0)
        return r;
    r = id != 0 ? point_find(s, &w, id, &p) : -ENOENT;
    if (r < 0)
        return r == -ESTALE ? -ENOENT : r;
    point_name(&p, canonical);
    *ret = is_now ? id : id | NS_INO_ROOT;
    return is_now || strcmp(name, canonical) == 0 ? 0 : -ENOENT;
}

/* Each hour of a day, each day of a month, and then the first day of each month. */
static bool is_listed(time_t time_s, int64_t now_s)
{
    struct tm tm;

    if (time_s > now_s - TRASH_DAY_S)
        return true;
    if (time_s % TRASH_DAY_S != 0)
        return false;
    return time_s > now_s - RETENTION_MONTH_S || gmtime_r(&time_s, &tm)->tm_mday == 1;
}

int point_each(const struct snapshot_env *s, point_fn *fn, void *arg)
{
    const int64_t now_s = vsfs_now(s->fs).s;
    struct trash_window w;
    int64_t after_s;
    struct point p;
    int r = window_read(s, &w, &after_s);

    if (r < 0)
        return r;
    if (after_s < now_s - (int64_t)w.state.days * TRASH_DAY_S)
        after_s = now_s - (int64_t)w.state.days * TRASH_DAY_S;
    for (int64_t time_s = now_s - now_s % HOUR_S; r == 0 && time_s > after_s; time_s -= HOUR_S) {
        if (!is_listed(time_s, now_s))
            continue;
        r = point_find(s, &w, id_of_time(time_s), &p);
        if (r == -ESTALE)
            r = 0;
        else if (r == 0 && p.cut > w.state.classes.yielded_seq)
            r = fn(&p, arg);
    }
    return r;
}
