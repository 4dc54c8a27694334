/* removed: finds out which removed names of a file have come back.
 *
 * The log keeps a file with the removal of its last name, and only that record is marked as
 * restored or purged. With hard links, each name must be listed and restored on its own. */
#include "fs/mount/trash/plan.h"
#include "meta/model/name.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static bool is_same(const char *a, size_t a_len, const char *b, size_t b_len)
{
    return a_len == b_len && memcmp(a, b, a_len) == 0;
}

/* Say whether `at` has the name of `was`, or that name with a number. */
static bool has_name_of(const struct trash_place *at, const struct trash_place *was)
{
    char numbered[NS_NAME_BYTES_MAX];

    for (size_t n = 0; n < at->name_len; n++) {
        unsigned number = 0;

        for (size_t k = n + 1; at->name[n] == '(' && k < at->name_len && at->name[k] >= '0' &&
                               at->name[k] <= '9' && number <= NS_NAME_NUMBER_MAX;
             k++)
            number = number * 10 + (unsigned)(at->name[k] - '0');
        if (number >= 2 && number <= NS_NAME_NUMBER_MAX &&
            is_same(at->name, at->name_len, numbered,
                    ns_name_numbered(was->name, was->name_len, number, numbered)))
            return true;
    }
    return is_same(at->name, at->name_len, was->name, was->name_len);
}

static bool restores(const struct trash_place *at, const struct trash_place *was)
{
    const bool has_paths = at->path_len >= at->name_len && was->path_len >= was->name_len;

    return (at->dir == was->dir ||
            (has_paths && is_same(at->path, at->path_len - at->name_len, was->path,
                                  was->path_len - was->name_len))) &&
           has_name_of(at, was);
}

/* `gone` has the removed names that are not back yet. Returns their new number. */
static size_t name_returned(const struct trash_record *t, struct trash_record **gone, size_t count)
{
    const struct trash_place *at = t->kind == TRASH_ADDED ? &t->place : &t->new_place;
    bool is_known = false;
    size_t left = 0;

    for (size_t n = 0; n < count && !is_known; n++)
        is_known = restores(at, &gone[n]->place);
    /* A file that is restored under an earlier name has come back from its last removal. */
    for (size_t n = 0; n < count; n++) {
        const bool is_back =
            is_known ? restores(at, &gone[n]->place) : (gone[n]->flags & TRASH_F_RESTORED) != 0;

        gone[n]->flags &= (uint8_t)~TRASH_F_RESTORED;
        if (is_back)
            gone[n]->flags |= TRASH_F_RESTORED;
        else
            gone[left++] = gone[n];
    }
    return left;
}

/* `records` are those of one file, and are used as scratch space. */
static void file_mark(struct trash_record **records, size_t count)
{
    size_t gone = 0;

    for (size_t n = 0; n < count; n++)
        if (records[n]->kind == TRASH_REMOVED)
            records[gone++] = records[n];
        else
            gone = name_returned(records[n], records, gone);
    for (size_t n = 0; n < gone; n++)
        records[n]->flags |= records[gone - 1]->flags & TRASH_F_PURGED;
}

static int record_cmp(const void *a, const void *b)
{
    const struct trash_record *x = *(const struct trash_record *const *)a;
    const struct trash_record *y = *(const struct trash_record *const *)b;

    if (x->ino != y->ino)
        return x->ino < y->ino ? -1 : 1;
    return x->seq < y->seq ? -1 : x->seq > y->seq;
}

void plan_mark_removed(struct plan *p)
{
    struct trash_record **names =
        (struct trash_record **)plan_alloc(p, (p->record_count + 1) * sizeof(void *));
    size_t count = 0;

    if (names == NULL)
        return;
    for (struct trash_record *t = p->records; t < p->records + p->record_count; t++)
        if (t->kind <= TRASH_RENAMED && !S_ISDIR(t->mode))
            names[count++] = t;
    qsort((void *)names, count, sizeof(void *), record_cmp);
    for (size_t first = 0, end; first < count; first = end) {
        for (end = first + 1; end < count && names[end]->ino == names[first]->ino;)
            end++;
        file_mark(names + first, end - first);
    }
}
