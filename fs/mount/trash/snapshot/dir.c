/* dir: the names that a directory had at a point (fs/mount/trash/past/past.h), without the inbox,
 * and without those that are now out of the reader's reach.
 *
 * Temporary files have no history, so the snapshot of a minute lacks them. `now` has those that
 * still exist, because a backup must not leave out a file for its name. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "fs/mount/trash/past/past.h"
#include "fs/mount/trash/snapshot/point.h"
#include "fs/mount/trash/snapshot/reach.h"
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NAMES_BYTES_MAX (1u << 30) /* of one directory */

struct name {
    uint64_t ino;
    uint32_t at; /* of its text, which ends with a NUL; earlier ones win over the same name */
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
    const struct name n = { ino, (uint32_t)l->texts.len, mode & S_IFMT };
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

/* A temporary name can occur twice, because the log does not show when it was made. */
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

struct lost_names {
    struct trash_event *events; /* ascending by seq */
    size_t count, added;
    bool has_temporaries;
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
    if (!l->has_temporaries && is_temporary(t->place.name, t->place.name_len, t->mode))
        return 0;
    return listing_add(l->to, t->place.name, t->place.name_len, t->ino, t->mode);
}

/* Add the names that existed, and have changed since. */
static int lost_add(const struct snapshot_env *s, const struct point *p,
                    const struct past_name *names, size_t count, struct snapshot_listing *to)
{
    VS_AUTO_FREE struct trash_event *lost = calloc(count + 1, sizeof(*lost));
    struct lost_names l = { .events = lost, .has_temporaries = !point_is_minute(p), .to = to };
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

/* Say whether a live name without events existed. A temporary file may be newer than the point,
 * because the log does not have its creation. */
static int has_existed(const struct snapshot_env *s, const struct point *p, const char *text,
                       const struct name *n)
{
    struct meta_req q = { .op = META_GETATTR, .ino = n->ino };
    struct vs_buf texts = { 0 };
    struct trash_record next;
    int r;

    if (!is_temporary(text, strlen(text), n->mode))
        return n->ino != NS_INO_INBOX;
    if (point_is_minute(p))
        return 0;
    if (p->cut >= trash_index_end(s->index))
        return 1;
    r = meta_call(s->fs->meta, &q);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    r = trash_record_read(s->fs->meta, p->cut, &texts, &next);
    vs_buf_close(&texts);
    return r < 0 ? r : !ns_time_before(next.time, q.attr.btime);
}

/* Fill `ret` with the names at the point, with their node ids. `live` has been read before, and has
 * all names of the directory, or at most `only`. */
static int names_rewind(const struct snapshot_env *s, uint64_t dir, const char *only,
                        const struct snapshot_listing *live, struct snapshot_listing *ret)
{
    const uint32_t hash = only != NULL ? trash_index_name(s->index, only, strlen(only)) : 0;
    VS_AUTO_FREE struct past_name *changed = NULL;
    struct trash_events events = { 0 };
    size_t changed_count = 0;
    struct point p;
    int r = point_open(s, dir, &p);

    if (r == 0)
        r = trash_index_find(s->index, only != NULL ? TRASH_BY_NAME : TRASH_BY_DIR,
                             snapshot_ino(dir), hash, p.cut, &events);
    if (r == 0 && events.count > 0) {
        changed = calloc(events.count, sizeof(*changed));
        r = changed != NULL ? 0 : -ENOMEM;
    }
    if (changed != NULL) {
        changed_count = past_names(events.v, events.count, changed);
        r = lost_add(s, &p, changed, changed_count, ret);
    }
    for (size_t n = 0; r == 0 && n < live->count; n++) {
        const struct name *name = &live->names[n];
        const char *text = text_of(live, name);
        const struct trash_event key = { .ino = name->ino,
                                         .dir = snapshot_ino(dir),
                                         .name = trash_index_name(s->index, text, strlen(text)) };

        if (past_name_find(changed, changed_count, &key) == NULL)
            r = has_existed(s, &p, text, name);
        if (r > 0)
            r = listing_add(ret, text, strlen(text), name->ino, name->mode);
    }
    free(events.v);
    for (size_t n = 0; r == 0 && n < ret->count; n++)
        r = point_node(&p, ret->names[n].ino, &ret->names[n].ino);
    return r;
}

/* ---- lookup ---- */

static int name_find(const struct snapshot_env *s, uint64_t dir, const char *name, uint64_t *ret)
{
    struct meta_req q = {
        .op = META_LOOKUP, .ino = snapshot_ino(dir), .name = name, .name_len = strlen(name)
    };
    struct snapshot_listing live = { 0 }, found = { 0 };
    int r = reach_inode(s, dir, X_OK);

    if (r == 0)
        r = meta_call(s->fs->meta, &q);
    if (r == 0)
        r = listing_add(&live, name, q.name_len, q.attr.ino, q.attr.mode);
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
    (void)fs;
    (void)dir;
    return listing_add(listing, e->name, e->name_len, e->attr.ino, e->attr.mode);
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
