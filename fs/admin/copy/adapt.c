/* adapt: fits the scanned entries to the limits of the destinations, before anything is written.
 *
 * The names depend only on the source, so a repeated run finds its copies. Failure: what no
 * destination can hold is reported and marked COPY_FAILED. */
#include "common/base/utf8.h"
#include "common/text/name_fold.h"
#include "fs/admin/copy/copy.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A name that is taken in a directory, in upper case. */
struct claim {
    UT_hash_handle hh;
    uint32_t codes[];
};

bool copy_has_limit(const struct copy_root *root, enum copy_limit limit)
{
    return (root->limits & limit) != 0;
}

bool copy_any_has_limit(const struct copy *c, enum copy_limit limit)
{
    for (unsigned d = 0; d < c->destination_count; d++)
        if (copy_has_limit(&c->destinations[d], limit))
            return true;
    return false;
}

bool copy_can_hold(const struct copy_root *root, const struct copy_entry *e)
{
    return copy_limit_obstacle(root->limits, e->mode, e->size) == NULL;
}

static const char *stored_path(const struct copy_entry *e, bool has_windows_names)
{
    return has_windows_names && e->windows_path != NULL ? e->windows_path : e->path;
}

static const char *last_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? slash + 1 : path;
}

const char *copy_stored_name(const struct copy_root *root, const struct copy_entry *e)
{
    return last_name(stored_path(e, copy_has_limit(root, COPY_WINDOWS_NAMES)));
}

int copy_open_stored(const struct copy_root *root, const struct copy_entry *dir, bool syncs)
{
    return copy_open_directory(root->fd, stored_path(dir, copy_has_limit(root, COPY_WINDOWS_NAMES)),
                               syncs);
}

void copy_report_planned_names(struct copy *c)
{
    for (const struct copy_entry *e = c->first; e != NULL; e = e->next) {
        const char *name = last_name(stored_path(e, true));

        if (e->state != COPY_FAILED && strcmp(name, e->name) != 0)
            copy_report(c, COPY_RENAMED, e, name);
    }
}

/* `name` is valid UTF-8. -EEXIST: it is taken. */
static int claim_name(struct claim **claims, const char *name)
{
    const size_t len = strlen(name);
    struct claim *claim = calloc(1, sizeof(*claim) + len * sizeof(uint32_t)), *known;
    size_t count = 0;

    if (claim == NULL)
        return -ENOMEM;
    for (size_t at = 0; at < len && count < len; count++) {
        uint32_t code = 0;

        at += vs_utf8_char((const uint8_t *)name + at, len - at, &code);
        claim->codes[count] = name_fold_upper(code);
    }
    HASH_FIND(hh, *claims, claim->codes, count * sizeof(uint32_t), known);
    if (known == NULL && vs_table_add(*claims, codes, count * sizeof(uint32_t), claim))
        return 0;
    free(claim);
    return known != NULL ? -EEXIST : -ENOMEM;
}

static void claims_free(struct claim *claims)
{
    struct claim *claim = claims;

    HASH_CLEAR(hh, claims);
    while (claim != NULL) {
        struct claim *next = claim->hh.next;

        free(claim);
        claim = next;
    }
}

static int assign_name(struct claim **claims, struct copy_entry *e, const char *name)
{
    const char *above = stored_path(e->parent, true);
    const int r = claim_name(claims, name);
    char *path;

    if (r < 0)
        return r;
    if (asprintf(&path, "%s%s%s", above, above[0] != '\0' ? "/" : "", name) < 0)
        return -ENOMEM;
    e->windows_path = path;
    return 0;
}

static void move_after(struct copy *c, struct copy_entry *e, struct copy_entry *before)
{
    if (e->previous == before)
        return;
    e->previous->next = e->next;
    *(e->next != NULL ? &e->next->previous : &c->last) = e->previous;
    e->previous = before;
    e->next = before->next;
    before->next->previous = e;
    before->next = e;
}

/* Name the entries of one directory, from `first` up to `end`. Those that can keep their names
 * choose first. The files are copied in the opposite order: a name depends only on those that were
 * chosen before it, so it stays the same when an interrupted move has deleted some. */
static int name_siblings(struct copy *c, struct copy_entry *first, const struct copy_entry *end)
{
    char allowed[COPY_NAME_BYTES], numbered[COPY_NAME_BYTES];
    struct copy_entry *before = first->previous, *next;
    struct claim *claims = NULL;
    int r = 0;

    for (struct copy_entry *e = first; r != -ENOMEM && e != end; e = e->next) {
        copy_windows_name(e->name, allowed);
        if (strcmp(allowed, e->name) == 0)
            r = assign_name(&claims, e, allowed);
    }
    for (struct copy_entry *e = first; e != end; e = next) {
        next = e->next;
        if (e->windows_path == NULL && !S_ISDIR(e->mode))
            move_after(c, e, before);
        copy_windows_name(e->name, allowed);
        /* Each sibling takes at most one of the numbers. */
        for (unsigned number = 1; r != -ENOMEM && e->windows_path == NULL; number++) {
            copy_numbered_name(allowed, number, numbered);
            r = assign_name(&claims, e, numbered);
        }
    }
    claims_free(claims);
    return r == -ENOMEM ? r : 0;
}

/* The scan lists the entries of a directory together, sorted, and after the directory itself. */
static int name_entries(struct copy *c)
{
    struct copy_entry *end = c->first;
    int r = 0;

    for (struct copy_entry *first = end; r == 0 && first != NULL; first = end) {
        while (end != NULL && end->parent == first->parent)
            end = end->next;
        if (first->parent != NULL)
            r = name_siblings(c, first, end);
    }
    return r;
}

static void exclude_if_unstorable(struct copy *c, struct copy_entry *e)
{
    /* A copy is complete when it has all content, and a move when the source is empty. */
    const bool is_failure = S_ISREG(e->mode) || c->deletes_source;

    for (unsigned d = 0; d < c->destination_count; d++)
        if (copy_can_hold(&c->destinations[d], e))
            return;
    e->state = COPY_FAILED;
    copy_report(c, is_failure ? COPY_LEFT : COPY_SKIPPED, e,
                copy_limit_obstacle(c->destinations->limits, e->mode, e->size));
}

int copy_adapt(struct copy *c)
{
    const bool fills_holes = copy_any_has_limit(c, COPY_NO_HARD_LINKS);

    for (struct copy_entry *e = c->first; e != NULL; e = e->next) {
        if (e->state != COPY_FAILED)
            exclude_if_unstorable(c, e);
        if (fills_holes)
            e->allocated_bytes = e->size;
    }
    return copy_any_has_limit(c, COPY_WINDOWS_NAMES) ? name_entries(c) : 0;
}
