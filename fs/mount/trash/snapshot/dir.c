/* dir: the names that a directory had at a point (fs/mount/trash/past/past.h), without the inbox,
 * and without those that are now out of the reader's reach.
 *
 * Only a seal gives temporary names a history (struct trash_seal). So `now` has them, because a
 * backup must not leave out a file for its name, and the other snapshots lack them. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "fs/mount/trash/past/past.h"
#include "fs/mount/trash/snapshot/point.h"
#include "fs/mount/trash/snapshot/reach.h"
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAMES_BYTES_MAX (1u << 30) /* of one directory */
#define PAGE_NAMES      32

struct name {
    uint64_t ino;
    uint64_t cookie; /* of a live name; after a lookup it may be lower than the real one */
    uint32_t at;     /* of its text, which ends with a NUL; earlier ones win over the same name */
    uint32_t mode;
};

/* Sorted by name, so that the cookies are valid in the next worker. */
struct snapshot_listing {
    struct name *names;
    size_t count, cap;
    struct vs_buf texts;
};

static void listing_close(struct snapshot_listing *l)
{
    free(l->names);
    vs_buf_close(&l->texts);
}

void snapshot_listing_free(struct snapshot_listing *l)
{
    if (l != NULL)
        listing_close(l);
    free(l);
}

static const char *text_of(const struct snapshot_listing *l, const struct name *n)
{
    return (const char *)l->texts.data + n->at;
}

static int listing_add(struct snapshot_listing *l, const char *text, size_t len, uint64_t ino,
                       uint32_t mode)
{
    const struct name n = { .ino = ino, .at = (uint32_t)l->texts.len, .mode = mode & S_IFMT };
    int r = vs_array_room(l->names, l->count, l->cap);

    if (r == 0)
        r = vs_buf_append(&l->texts, text, len, NAMES_BYTES_MAX);
    if (r == 0)
        r = vs_buf_append(&l->texts, "", 1, NAMES_BYTES_MAX);
    if (r == 0)
        l->names[l->count++] = n;
    return r;
}

static int name_cmp(const void *a, const void *b, void *listing)
{
    const struct name *x = a, *y = b;
    const int order = strcmp(text_of(listing, x), text_of(listing, y));

    return order != 0 ? order : x->at < y->at ? -1 : x->at > y->at;
}

/* Without a seal, a temporary name can occur twice. */
static void listing_sort(struct snapshot_listing *l)
{
    size_t kept = 0;

    if (l->count > 0)
        qsort_r(l->names, l->count, sizeof(*l->names), name_cmp, l);
    for (size_t n = 0; n < l->count; n++)
        if (kept == 0 || strcmp(text_of(l, &l->names[kept - 1]), text_of(l, &l->names[n])) != 0)
            l->names[kept++] = l->names[n];
    l->count = kept;
}

/* ---- from the live names to those at the point ---- */

static bool is_temporary(const char *name, size_t len, uint32_t mode)
{
    return !S_ISDIR(mode) && trash_is_temporary(name, len);
}

static int seq_cmp(const void *a, const void *b)
{
    const struct trash_event *x = a, *y = b;

    return x->seq < y->seq ? -1 : x->seq > y->seq;
}

/* A point, and its point_cookie_limit(), which is read when a temporary name needs it. */
struct rewind {
    const struct snapshot_env *s;
    struct point point;
    bool has_limit;
    uint64_t limit;
};

/* 1: the point has the temporary name with this cookie; 0: it has not. */
static int has_cookie(struct rewind *w, uint64_t cookie)
{
    const int r = w->has_limit ? 0 : point_cookie_limit(w->s, &w->point, &w->limit);

    w->has_limit = r == 0;
    return r < 0 ? r : cookie < w->limit;
}

struct lost_names {
    struct trash_event *events; /* ascending by seq */
    size_t count, added;
    struct rewind *rewind;
    struct snapshot_listing *to;
};

static uint64_t lost_next(const struct trash_scan *scan, uint64_t seq)
{
    const struct lost_names *l = scan->arg;
    size_t low = 0, high = l->count;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (l->events[middle].seq < seq)
            low = middle + 1;
        else
            high = middle;
    }
    return low < l->count ? l->events[low].seq : scan->to;
}

static int lost_record_add(struct trash_scan *scan, const struct trash_record *t)
{
    struct lost_names *l = scan->arg;

    l->added++;
    if (is_temporary(t->place.name, t->place.name_len, t->mode)) {
        const int r = has_cookie(l->rewind, t->cookie);

        if (r <= 0)
            return r;
    }
    return listing_add(l->to, t->place.name, t->place.name_len, t->ino, t->mode);
}

/* Add the names that existed, and have changed since. */
static int lost_add(struct rewind *w, const struct past_name *names, size_t count,
                    struct snapshot_listing *to)
{
    const struct snapshot_env *s = w->s;
    VS_AUTO_FREE struct trash_event *lost = calloc(count + 1, sizeof(*lost));
    struct lost_names l = { .events = lost, .rewind = w, .to = to };
    struct trash_scan scan = { .arg = &l, .next_wanted = lost_next };
    int r;

    if (lost == NULL)
        return -ENOMEM;
    for (const struct past_name *n = names; n < names + count; n++) {
        if (!n->existed)
            continue;
        r = n->exists ? 0 : reach_lost_name(s, &n->first);
        if (r == 0)
            lost[l.count++] = n->first;
        else if (r != -EACCES)
            return r;
    }
    qsort(lost, l.count, sizeof(*lost), seq_cmp);
    scan.to = l.count > 0 ? lost[l.count - 1].seq + 1 : 0;
    r = trash_log_scan(s->fs->meta, &scan, lost_record_add);
    return r == 0 && l.added < l.count ? -ESTALE : r;
}

/* Without a seal, only the time of the next change bounds the temporary files of `now`. */
static int is_born_before_cut(const struct snapshot_env *s, const struct point *p, uint64_t ino)
{
    struct meta_req q = { .op = META_GETATTR, .ino = ino };
    struct vs_buf texts = { 0 };
    struct trash_record next;
    int r;

    if (p->cut >= trash_index_end(s->index))
        return 1;
    r = meta_call(s->fs->meta, &q);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    r = trash_record_read(s->fs->meta, p->cut, &texts, &next);
    vs_buf_close(&texts);
    return r < 0 ? r : !ns_time_before(next.time, q.attr.btime);
}

/* Say whether a live name without events existed. */
static int has_existed(struct rewind *w, const char *text, const struct name *n)
{
    int r;

    if (!is_temporary(text, strlen(text), n->mode))
        return n->ino != NS_INO_INBOX;
    r = has_cookie(w, n->cookie);
    return r <= 0 || w->point.is_sealed ? r : is_born_before_cut(w->s, &w->point, n->ino);
}

/* Fill `ret` with the names at the point, with their node ids. `live` has been read before, and has
 * all names of the directory, or at most `only`. */
static int names_rewind(const struct snapshot_env *s, uint64_t dir, const char *only,
                        const struct snapshot_listing *live, struct snapshot_listing *ret)
{
    VS_AUTO_FREE struct past_name *changed = NULL;
    struct trash_events events = { 0 };
    size_t changed_count = 0;
    struct rewind w = { .s = s };
    int r = point_open(s, dir, &w.point);

    if (r == 0)
        r = trash_index_find(s->index, only != NULL ? TRASH_BY_NAME : TRASH_BY_DIR,
                             snapshot_ino(dir), only, point_first_change(&w.point), &events);
    if (r == 0 && events.count > 0) {
        changed = calloc(events.count, sizeof(*changed));
        r = changed != NULL ? 0 : -ENOMEM;
    }
    if (changed != NULL) {
        changed_count = past_names(events.v, events.count, changed);
        r = lost_add(&w, changed, changed_count, ret);
    }
    for (size_t n = 0; r == 0 && n < live->count; n++) {
        const struct name *name = &live->names[n];
        const char *text = text_of(live, name);
        const struct trash_event key = { .ino = name->ino,
                                         .dir = snapshot_ino(dir),
                                         .name = trash_index_name(s->index, text, strlen(text)) };

        if (past_name_find(changed, changed_count, &key) == NULL)
            r = has_existed(&w, text, name);
        if (r > 0)
            r = listing_add(ret, text, strlen(text), name->ino, name->mode);
    }
    free(events.v);
    for (size_t n = 0; r == 0 && n < ret->count; n++)
        r = point_node(&w.point, ret->names[n].ino, &ret->names[n].ino);
    return r;
}

/* ---- lookup ---- */

/* A lookup returns no cookie, so search the names that are newer than the seal. */
static int find_newer_cookie(const struct snapshot_env *s, uint64_t dir, const char *name,
                             uint64_t *ret)
{
    struct ns_dirent page[PAGE_NAMES];
    struct meta_req q = {
        .op = META_READDIR, .ino = snapshot_ino(dir), .dirents = page, .dirents_max = PAGE_NAMES
    };
    uint64_t limit;
    struct point p;
    int r = point_open(s, dir, &p);

    if (r < 0 || !p.is_sealed)
        return r;
    r = point_cookie_limit(s, &p, &limit);
    if (r < 0)
        return r;
    q.cookie = limit - 1;
    while ((r = meta_call(s->fs->meta, &q)) == 0 && q.dirents_count > 0) {
        for (const struct ns_dirent *e = page; e < page + q.dirents_count; e++)
            if (e->name_len == strlen(name) && memcmp(e->name, name, e->name_len) == 0)
                *ret = e->cookie;
        q.cookie = page[q.dirents_count - 1].cookie;
    }
    return r;
}

/* Add the name, if it exists. -ENOENT. */
static int live_find(const struct snapshot_env *s, uint64_t dir, const char *name,
                     struct snapshot_listing *to)
{
    struct meta_req q = {
        .op = META_LOOKUP, .ino = snapshot_ino(dir), .name = name, .name_len = strlen(name)
    };
    struct meta_req again = q;
    uint64_t cookie = 0;
    int r = meta_call(s->fs->meta, &q);

    if (r == 0 && is_temporary(name, q.name_len, q.attr.mode)) {
        r = find_newer_cookie(s, dir, name, &cookie);
        if (r == 0) /* The search misses a name that has gone. If it was sealed, the log has it. */
            r = meta_call(s->fs->meta, &again);
        if (r == 0 && again.attr.ino != q.attr.ino)
            r = -ENOENT;
    }
    if (r == 0)
        r = listing_add(to, name, q.name_len, q.attr.ino, q.attr.mode);
    if (r == 0)
        to->names[to->count - 1].cookie = cookie;
    return r;
}

static int name_find(const struct snapshot_env *s, uint64_t dir, const char *name, uint64_t *ret)
{
    struct snapshot_listing live = { 0 }, found = { 0 };
    int r = reach_inode(s, dir, X_OK);

    if (r == 0)
        r = live_find(s, dir, name, &live);
    if (r == 0 || r == -ENOENT)
        r = names_rewind(s, dir, name, &live, &found);
    *ret = 0;
    for (size_t n = 0; r == 0 && n < found.count && *ret == 0; n++)
        *ret = strcmp(text_of(&found, &found.names[n]), name) == 0 ? found.names[n].ino : 0;
    listing_close(&live);
    listing_close(&found);
    return r == 0 && *ret == 0 ? -ENOENT : r;
}

int snapshot_lookup(const struct snapshot_env *s, uint64_t dir, const char *name,
                    struct snapshot_file *ret)
{
    uint64_t node;
    int r =
        dir == SNAPSHOT_NODE_TOP ? point_lookup(s, name, &node) : name_find(s, dir, name, &node);

    return r < 0 ? r : snapshot_stat(s, node, ret);
}

/* ---- listing ---- */

static int live_add(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *listing)
{
    struct snapshot_listing *l = listing;
    const int r = listing_add(l, e->name, e->name_len, e->attr.ino, e->attr.mode);

    (void)fs;
    (void)dir;
    if (r == 0)
        l->names[l->count - 1].cookie = e->cookie;
    return r;
}

static int point_add(const struct point *p, void *listing)
{
    char name[POINT_NAME_BYTES];

    point_name(p, name);
    return listing_add(listing, name, strlen(name), p->id | NS_INO_ROOT, S_IFDIR);
}

static int listing_new(const struct snapshot_env *s, uint64_t dir, struct snapshot_listing **ret)
{
    struct snapshot_listing live = { 0 }, *l = calloc(1, sizeof(*l));
    int r;

    if (l == NULL)
        return -ENOMEM;
    if (dir == SNAPSHOT_NODE_TOP)
        r = point_each(s, point_add, l);
    else if ((r = reach_inode(s, dir, R_OK)) == 0 &&
             (r = vsfs_each_name(s->fs, snapshot_ino(dir), false, live_add, &live)) == 0)
        r = names_rewind(s, dir, NULL, &live, l);
    listing_close(&live);
    if (r < 0) {
        snapshot_listing_free(l);
        return r == -ENOENT ? -ESTALE : r; /* readdir(3) takes ENOENT for an empty directory. */
    }
    listing_sort(l);
    *ret = l;
    return 0;
}

int snapshot_readdir(const struct snapshot_env *s, uint64_t dir, struct snapshot_listing **listing,
                     uint64_t cookie, struct ns_dirent *ret, unsigned max)
{
    unsigned count = 0;
    int r;

    if (cookie == 0)
        snapshot_listing_free(vs_take(listing));
    r = *listing == NULL ? listing_new(s, dir, listing) : 0;
    for (; r == 0 && count < max && cookie < (*listing)->count; cookie++) {
        const struct name *n = &(*listing)->names[cookie];
        const char *text = text_of(*listing, n);
        struct ns_dirent *e = &ret[count++];

        e->cookie = cookie + 1;
        e->attr = (struct ns_attr){ .ino = n->ino, .mode = n->mode };
        e->name_len = (uint8_t)strlen(text);
        memcpy(e->name, text, e->name_len);
    }
    return r < 0 ? r : (int)count;
}
