/* past: see the header. */
#include "fs/mount/trash/past/past.h"
#include "common/base/assert.h"
#include "common/base/mutant.h"
#include <errno.h>
#include <stdlib.h>

#define VERSION_HOPS_MAX 1024

static int compare_numbers(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

/* ---- names ---- */

/* A struct past_name begins with an event, so this compares those too. */
static int compare_names(const void *a, const void *b)
{
    const struct trash_event *x = a, *y = b;

    if (x->ino != y->ino)
        return compare_numbers(x->ino, y->ino);
    if (x->dir != y->dir)
        return compare_numbers(x->dir, y->dir);
    return compare_numbers(x->name, y->name);
}

static int compare_name_events(const void *a, const void *b)
{
    const struct trash_event *x = a, *y = b;
    const int order = compare_names(x, y);

    if (order != 0)
        return order;
    /* A rename can lose and gain names with one hash. */
    return x->seq != y->seq ? compare_numbers(x->seq, y->seq) : x->links - y->links;
}

size_t past_names(struct trash_event *events, size_t count, struct past_name *ret)
{
    size_t names = 0;

    if (count > 0)
        qsort(events, count, sizeof(*events), compare_name_events);
    for (size_t n = 0; n < count; n++) {
        const struct trash_event *e = &events[n];
        struct past_name *name;

        if (e->links == 0)
            continue;
        if (names == 0 || compare_names(&ret[names - 1], e) != 0)
            ret[names++] = (struct past_name){ .first = *e, .existed = e->links < 0 };
        name = &ret[names - 1];
        if (PX_MUTANT == 70)
            name->existed = e->links < 0;
        name->exists = e->links > 0;
    }
    return names;
}

const struct past_name *past_name_find(const struct past_name *names, size_t count,
                                       const struct trash_event *key)
{
    return count > 0 ? bsearch(key, names, count, sizeof(*names), compare_names) : NULL;
}

const struct past_name *past_names_of(const struct past_name *names, size_t count, uint64_t ino)
{
    size_t low = 0, high = count;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (names[middle].first.ino < ino)
            low = middle + 1;
        else
            high = middle;
    }
    return names + low;
}

/* ---- attributes ---- */

void past_attributes(const struct trash_record *first, const struct trash_event *events,
                     size_t count, struct ns_attr *attr)
{
    int64_t links = attr->nlink;

    VS_ASSERT(count > 0 && first->seq == events[0].seq);
    for (size_t n = 0; n < count; n++)
        links -= events[n].links;
    attr->nlink = links > 1 ? (uint32_t)links : 1;
    attr->mode = first->mode;
    attr->uid = first->uid;
    attr->gid = first->gid;
    attr->atime = first->atime;
    attr->mtime = first->mtime;
}

struct ns_time past_directory_time(const struct trash_record *t, uint64_t dir)
{
    return t->place.dir == dir ? t->place.dir_mtime : t->new_place.dir_mtime;
}

bool past_is_first_xattr(const struct trash_event *events, size_t at)
{
    if (events[at].kind != TRASH_XATTR)
        return false;
    for (size_t n = at; n-- > 0 && PX_MUTANT != 71;)
        if (events[n].kind == TRASH_XATTR && events[n].name == events[at].name)
            return false;
    return true;
}

size_t past_first_rewrite(const struct trash_event *events, size_t count)
{
    size_t found = count;

    for (size_t n = 0; n < count && (found == count || PX_MUTANT == 72); n++)
        if (events[n].kind == TRASH_REWRITTEN)
            found = n;
    return found;
}

/* ---- content ---- */

/* A version that was reverted to is still kept, until it is purged. */
static bool is_extracted(const struct trash_record *t)
{
    return (t->flags & (TRASH_F_KEPT | TRASH_F_RESTORED | TRASH_F_PURGED)) == TRASH_F_RESTORED;
}

int past_content(struct past_rewrites *source, uint64_t ino, struct past_content *ret)
{
    struct past_content c = { .ino = ino, .holder = ino };

    for (unsigned hops = 0; hops < VERSION_HOPS_MAX; hops++) {
        const struct trash_record *t;
        const int r = source->first(source, c.ino, &t);

        if (r < 0)
            return r;
        if (t == NULL || (PX_MUTANT == 73 && hops > 0)) {
            *ret = c;
            return 0;
        }
        VS_ASSERT(t->kind == TRASH_REWRITTEN && t->ino == c.ino);
        c.holder = is_extracted(t) ? t->version_ino : t->ino;
        c.version_seq = is_extracted(t) ? 0 : t->seq;
        c.ino = t->version_ino;
        c.size = t->size;
    }
    return -ELOOP;
}
