/* twin: keeps the inbox from giving the library a twin of one of its names (struct inbox_key),
 * which the clients of Samba could not tell apart.
 *
 * For a file, a twin counts as a taken name, but is never replaced. A directory joins its twin: the
 * journal publishes by the exact path, so the directory of the inbox is stored with the library's
 * spelling, and lookups find it by the other one, too. A sync tool would take that for a rename, so
 * its directories keep their spelling.
 *
 * Failure: if the library cannot be searched, nothing is made or published. */
#include "common/base/assert.h"
#include "fs/mount/inbox/parts.h"
#include "meta/model/name.h"
#include <errno.h>
#include <sys/stat.h>

/* ---- directories ---- */

static void name_store(struct inbox_name from, char *name, size_t *len)
{
    memcpy(name, from.text, from.len);
    name[from.len] = '\0';
    *len = from.len;
}

/* 1: a file or directory of the inbox has this name. */
static int name_is_used(struct vsfs *fs, struct inbox_name at)
{
    struct names_found found;
    const int r = names_find(fs, at.dir, at.text, at.len, &found);

    if (r < 0)
        return r;
    names_found_close(fs, &found);
    return found.kind != NAMES_NONE;
}

int inbox_respell(struct vsfs *fs, uint64_t parent, char *name, size_t *len)
{
    const struct inbox_name at = inbox_name(parent, name, *len);
    const struct inbox_name twin = inbox_dir_twin(fs->inbox, at);
    struct ns_attr attr;
    int r;

    if (twin.dir == 0 || inbox_alias_find(fs, parent, name, *len) != 0)
        return 0;
    r = inbox_is_synced(fs, parent);
    if (r == 0)
        r = name_is_used(fs, at);
    if (r != 0)
        return r < 0 ? r : 0;
    r = inbox_stat(fs, inbox_target(fs->inbox, at), &attr);
    if (r != -ENOENT) /* The library has both spellings, or has got this one meanwhile. */
        return r;
    r = inbox_stat(fs, twin, &attr);
    if (r < 0 || !S_ISDIR(attr.mode))
        return r == -ENOENT ? 0 : r;
    name_store(twin, name, len);
    return 1;
}

int inbox_respell_new_dir(struct vsfs *fs, uint64_t parent, char *name, size_t *len)
{
    struct inbox_route route;
    struct inbox_name place;
    struct ns_attr attr;
    int r;

    if (!inbox_has_dir(fs->inbox, parent))
        return 0;
    r = inbox_is_synced(fs, parent);
    if (r != 0)
        return r < 0 ? r : 0;
    r = inbox_route_find(fs, parent, &route);
    if (r < 0)
        return r;
    place = inbox_name(route.target.ino, name, *len);
    r = inbox_stat_folded(fs, &place, &attr);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    if (place.len == *len && memcmp(place.text, name, *len) == 0)
        return 0;
    r = ns_name_reserved(parent, place.text, place.len);
    if (r < 0)
        return r;
    name_store(place, name, len);
    return 1;
}

int inbox_twin_lease_dir(struct vsfs *fs, struct inbox_name at, struct inbox_lease *lease)
{
    char name[NS_NAME_BYTES_MAX + 1];
    size_t len;
    int r;

    if (!inbox_has_dir(fs->inbox, at.dir))
        return 0;
    r = inbox_lease_name(fs, at, lease);
    if (r < 0 || lease->mount == 0)
        return r;
    name_store(at, name, &len);
    r = inbox_respell_new_dir(fs, at.dir, name, &len);
    return r == 1 ? -ESTALE : r;
}

/* ---- files ---- */

/* Say whether PUBLISH would drop the file at `at` as a duplicate of `there`. */
static bool is_dropped_for(struct vsfs *fs, struct inbox_name at, const struct ns_attr *there)
{
    struct ns_attr file;

    if (inbox_stat(fs, at, &file) < 0)
        return false;
    return (S_ISREG(file.mode) && file.size == 0) || inbox_is_duplicate(fs, &file, there);
}

/* 1: PUBLISH would come to a number that only a twin has. */
static int numbers_meet_twin(struct vsfs *fs, struct inbox_name place, bool replaces)
{
    for (unsigned n = 1; n <= NS_NAME_NUMBER_MAX; n++) {
        const struct inbox_name wanted = inbox_name_numbered(place, n);
        struct inbox_name found = wanted;
        struct ns_attr there;
        const int r = inbox_stat_folded(fs, &found, &there);

        if (r < 0)
            return r == -ENOENT ? 0 : r;
        if (!inbox_name_equal(&found, &wanted))
            return 1;
        if (replaces && !S_ISDIR(there.mode))
            return 0;
    }
    return 0;
}

int inbox_twin_avoid(struct vsfs *fs, struct inbox_name at, uint64_t target, uint8_t taken,
                     struct inbox_name *ret)
{
    const struct inbox_name place = inbox_name(target, at.text, at.len);
    int r = inbox_index_may_have_twin(fs, place);

    if (r == 1)
        r = numbers_meet_twin(fs, place, taken != NS_TAKEN_KEEP_BOTH);
    if (r <= 0)
        return r;
    VS_ASSERT(target != 0);
    for (unsigned n = 1; n <= NS_NAME_NUMBER_MAX; n++) {
        struct inbox_name found = inbox_name_numbered(place, n), to;
        struct ns_attr there;

        r = inbox_stat_folded(fs, &found, &there);
        if (r < 0 && r != -ENOENT)
            return r;
        if (r == -ENOENT || is_dropped_for(fs, at, &there)) {
            to = inbox_name(at.dir, found.text, found.len);
            r = inbox_name_equal(&to, &at) ? 0 : name_is_used(fs, to);
            if (r == 0)
                *ret = to;
            if (r <= 0)
                return r < 0 ? r : 1;
        }
        if (taken == NS_TAKEN_REFUSE)
            break;
    }
    return -EEXIST;
}
