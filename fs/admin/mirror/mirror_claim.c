/* mirror_claim: finds out which names of the destination are the mirror's own, and records that
 * for the next run (fs/admin/copy/mirror_paths.h). */
#include "common/base/cleanup.h"
#include "fs/admin/mirror/mirror.h"
#include "fs/admin/mirror/mirror_content.h"
#include "fs/mount/trash/snapshot/names.h"
#include <dirent.h>
#include <string.h>

/* A sorted set of inode numbers. */
struct inodes {
    uint64_t *numbers;
    size_t count;
};

static int compare_numbers(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static bool inodes_have(const struct inodes *set, uint64_t number)
{
    return bsearch(&number, set->numbers, set->count, sizeof(number), compare_numbers) != NULL;
}

static int list_source_inodes(const struct mirror *m, struct inodes *ret)
{
    ret->numbers = calloc(m->source.last->number + 1, sizeof(*ret->numbers));
    if (ret->numbers == NULL)
        return -ENOMEM;
    for (const struct copy_entry *e = m->source.first; e != NULL; e = e->next)
        ret->numbers[ret->count++] = snapshot_ino(e->identity[1]);
    qsort(ret->numbers, ret->count, sizeof(*ret->numbers), compare_numbers);
    return 0;
}

static int list_staged_inodes(const struct mirror *m, struct inodes *ret)
{
    VS_AUTO_FREE struct dirent **names = NULL;
    const int count = scandirat(m->stage, ".", &names, NULL, NULL);

    if (count < 0)
        return -errno;
    ret->numbers = calloc((size_t)count + 1, sizeof(*ret->numbers));
    for (int i = 0; i < count; i++) {
        if (ret->numbers != NULL && names[i]->d_name[0] != '.')
            ret->numbers[ret->count++] = mirror_version_parse(names[i]->d_name).inode;
        free(names[i]);
    }
    if (ret->numbers == NULL)
        return -ENOMEM;
    qsort(ret->numbers, ret->count, sizeof(*ret->numbers), compare_numbers);
    return 0;
}

struct copy_entry *mirror_source_entry(const struct mirror *m, const char *path)
{
    struct copy_entry *e;

    HASH_FIND(by_path, m->source.by_path, path, strlen(path), e);
    return e;
}

/* ---- reading ---- */

static void read_origin(const struct mirror *m, struct mirror_name *n)
{
    const struct copy_entry *e = n->entry;
    VS_AUTO_FD int dir = copy_open_directory(m->root, e->parent->path, false);
    struct stat st;
    VS_AUTO_FD int fd = dir < 0 ? dir : copy_open(dir, e->name, &st);

    if (fd < 0 || e->state == COPY_FAILED)
        return;
    if (S_ISREG(e->mode) || S_ISDIR(e->mode))
        n->has_origin = mirror_origin(m->mark.id, fd, n->identity);
    else
        n->has_origin = m->names[e->parent->number].has_origin;
}

/* False: out of memory. */
static bool index_name(struct mirror *m, const struct copy_entry *e)
{
    struct mirror_name *n = &m->names[e->number], *first;

    n->entry = e;
    n->source = mirror_source_entry(m, e->path);
    for (const struct copy_entry *same = n->source; same != NULL; same = same->earlier)
        m->files[same->number].twin = n;
    if (e->described != NULL && e->state != COPY_FAILED)
        n->has_origin = mirror_origin_parse(m->mark.id, e->described->texts, n->identity);
    else
        read_origin(m, n);
    n->is_damaged = strcmp(n->identity, MIRROR_ORIGIN_DAMAGED) == 0;
    n->inode = mirror_version_parse(n->identity).inode;
    if (n->inode == 0)
        return true;
    HASH_FIND(hh, m->by_inode, &n->inode, sizeof(n->inode), first);
    if (first == NULL)
        return vs_table_add(m->by_inode, inode, sizeof(n->inode), n);
    n->same_inode = first->same_inode;
    first->same_inode = n;
    return true;
}

static bool has_source_moved(const struct mirror *m, const struct inodes *source, uint64_t inode)
{
    const struct mirror_name *n;

    HASH_FIND(hh, m->by_inode, &inode, sizeof(inode), n);
    for (; n != NULL; n = n->same_inode)
        if (n->source != NULL)
            return false;
    return inode != 0 && inodes_have(source, inode);
}

static void claim_name(struct mirror *m, const struct inodes *source, struct mirror_name *n)
{
    const struct copy_entry *e = n->entry;
    const struct mirror_evidence evidence = {
        .is_directory = S_ISDIR(e->mode),
        .has_origin = n->has_origin,
        .has_list = m->paths.exists,
        .is_listed = mirror_paths_own(&m->paths, e->path, mirror_path_type(e->mode), n->inode),
        .has_source_path = n->source != NULL,
        .has_source_moved = !m->paths.exists && has_source_moved(m, source, n->inode),
    };

    n->claim = mirror_claim_decide(&evidence);
}

static bool claim_names(struct mirror *m)
{
    struct inodes source = { 0 };

    m->files = calloc(m->source.last->number + 1, sizeof(*m->files));
    m->names = calloc(m->target.last->number + 1, sizeof(*m->names));
    if (m->files == NULL || m->names == NULL)
        return false;
    m->names[0] = (struct mirror_name){
        .entry = m->target.first, .has_origin = true, .claim = MIRROR_CLAIM_OWN, .is_settled = true
    };
    m->files[0].twin = &m->names[0];
    for (const struct copy_entry *e = m->target.first->next; e != NULL; e = e->next)
        if (!index_name(m, e))
            return false;
    if (list_source_inodes(m, &source) < 0)
        return false;
    for (const struct copy_entry *e = m->target.first->next; e != NULL; e = e->next)
        claim_name(m, &source, &m->names[e->number]);
    free(source.numbers);
    return true;
}

int mirror_claim_names(struct mirror *m)
{
    if (!claim_names(m))
        return cli_fail("too many files for one run; mirror one directory at a time");
    return 0;
}

void mirror_forget_claims(struct mirror *m)
{
    HASH_CLEAR(hh, m->by_inode);
    free(vs_take(&m->files));
    free(vs_take(&m->names));
    mirror_paths_close(&m->paths);
}

/* ---- recording ---- */

/* Whether add_source_names() claims the own name `n` too. Without a second entry for it, a run that
 * changes nothing need not write the list. */
static bool is_listed_with_source(const struct mirror_name *n, bool is_final)
{
    const struct copy_entry *e = n->entry, *source = n->source;

    if (source == NULL)
        return false;
    if (source->state == COPY_DONE)
        return true;
    if (is_final || mirror_path_type(source->mode) != mirror_path_type(e->mode))
        return false;
    return n->inode == 0 || n->inode == snapshot_ino(source->identity[1]);
}

static int add_existing_names(const struct mirror *m, bool is_final, struct mirror_paths *list)
{
    int r = 0;

    for (const struct copy_entry *e = m->target.first->next; r == 0 && e != NULL; e = e->next) {
        const struct mirror_name *n = &m->names[e->number];
        const struct mirror_path entry = { e->path, n->inode, mirror_path_type(e->mode),
                                           MIRROR_PATH_OWN };

        if (n->claim == MIRROR_CLAIM_OWN && !n->is_gone && !is_listed_with_source(n, is_final))
            r = mirror_paths_add(list, entry);
    }
    return r;
}

/* `twin` has the path of `e` in the destination. During a hold the library may not have
 * been asked, so its last judgement stays. */
static bool is_judged_damaged(const struct mirror *m, const struct copy_entry *e,
                              const struct mirror_name *twin)
{
    if (twin == NULL || !S_ISREG(e->mode) || e->state == COPY_DONE)
        return false;
    if (mirror_freeze_names(&m->freeze, mirror_folder(m), e->path, twin->inode))
        return true;
    return m->hold != NULL && mirror_paths_damaged(&m->paths, e->path, 'f', 0);
}

static int add_source_names(const struct mirror *m, bool is_final, struct mirror_paths *list)
{
    int r = 0;

    for (const struct copy_entry *e = m->source.first->next; r == 0 && e != NULL; e = e->next) {
        const struct mirror_name *twin = mirror_twin(m, e);
        const bool may_create = !is_final && (twin == NULL || twin->claim == MIRROR_CLAIM_OWN);
        struct mirror_path entry = { e->path, snapshot_ino(e->identity[1]),
                                     mirror_path_type(e->mode), MIRROR_PATH_WANTED };

        if (may_create || e->state == COPY_DONE)
            entry.flags |= MIRROR_PATH_OWN;
        if (is_judged_damaged(m, e, twin))
            entry.flags |= MIRROR_PATH_DAMAGED;
        r = mirror_paths_add(list, entry);
    }
    return r;
}

/* Two kinds of entries outlast their run: the paths of staged files that the source has deleted,
 * and those of names that could not be examined. */
static int add_earlier_names(const struct mirror *m, struct mirror_paths *list)
{
    struct inodes source = { 0 }, staged = { 0 };
    bool has_unreadable = false;
    int r = list_source_inodes(m, &source);

    if (r == 0)
        r = list_staged_inodes(m, &staged);
    for (const struct copy_entry *e = m->target.first; e != NULL; e = e->next)
        has_unreadable |= e->state == COPY_FAILED && strcmp(e->path, "lost+found") != 0;
    for (size_t i = 0; r == 0 && i < m->paths.count; i++) {
        struct mirror_path entry = m->paths.entries[i];
        const bool was_wanted = (entry.flags & (MIRROR_PATH_WANTED | MIRROR_PATH_FORMER)) != 0;

        entry.flags &= has_unreadable ? MIRROR_PATH_OWN : 0;
        if (was_wanted && inodes_have(&staged, entry.inode) && !inodes_have(&source, entry.inode))
            entry.flags |= MIRROR_PATH_FORMER;
        if (entry.flags != 0)
            r = mirror_paths_add(list, entry);
    }
    free(source.numbers);
    free(staged.numbers);
    return r;
}

int mirror_save_paths(const struct mirror *m, bool is_final)
{
    struct mirror_paths list = { 0 };
    int r = add_existing_names(m, is_final, &list);

    if (r == 0)
        r = add_source_names(m, is_final, &list);
    if (r == 0)
        r = add_earlier_names(m, &list);
    if (r == 0)
        r = mirror_paths_save(&list, m->state);
    mirror_paths_close(&list);
    return r;
}
