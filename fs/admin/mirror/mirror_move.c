/* mirror_move: renames the copy of a directory that the source has renamed, in one step.
 *
 * That is right only if the run would otherwise rename every name below it in the same way: each is
 * the mirror's own, and the source has the same file at its new path. Any other directory, and any
 * whose rename fails, is left to the run, which renames file by file. Nothing is deleted.
 *
 * A second scan then finds the new paths. It reads no directory again that has only regular files,
 * and into which nothing has moved. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/list.h"
#include "fs/admin/mirror/mirror.h"
#include "fs/admin/mirror/mirror_content.h"
#include "fs/mount/trash/snapshot/names.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

/* What is known of a name in the destination. */
struct move {
    const struct copy_entry *goal;        /* of a directory: where its source is now, or NULL */
    bool is_mixed;                        /* Something below it does not go with it. */
    bool is_done;                         /* It has moved, also as a part of its parent. */
    uint64_t files;                       /* below it */
    const struct copy_entry *first_child; /* The others follow it. */
    bool must_be_read;                    /* by the second scan */
};

/* The first scan of the destination. */
struct mirror_recall {
    struct copy_entry *by_identity;
    struct move *moves;
};

/* Return what is known of a directory of the first scan, or NULL. */
static struct move *find_move(const struct mirror_recall *recall, uint64_t device, uint64_t inode)
{
    const uint64_t identity[2] = { device, inode };
    const struct copy_entry *dir;

    HASH_FIND(hh, recall->by_identity, identity, sizeof(identity), dir);
    return dir != NULL && S_ISDIR(dir->mode) ? &recall->moves[dir->number] : NULL;
}

/* Note that a directory may get a new name. False: that is not possible, so it must not. */
static bool note_change(const struct mirror *m, int dir)
{
    struct move *move;
    struct stat st;

    if (fstat(dir, &st) < 0)
        return false;
    move = find_move(m->recall, st.st_dev, st.st_ino);
    if (move != NULL)
        move->must_be_read = true;
    return true;
}

/* The list of paths has the inode that the source had at this path. */
static const struct copy_entry *find_goal(const struct mirror *m, const struct copy_entry *dir)
{
    const uint64_t *top = m->source.first->identity;
    const uint64_t inode = mirror_paths_directory_inode(&m->paths, dir->path);
    const uint64_t identity[2] = { top[0], top[1] - snapshot_ino(top[1]) + inode };
    const struct copy_entry *goal;

    if (inode == 0 || m->names[dir->number].source != NULL)
        return NULL;
    if (dir->state == COPY_FAILED || !mirror_is_obsolete(&m->names[dir->number]))
        return NULL;
    if (mirror_is_left_out(m, dir)) /* Its copies stay as they are, unless the user consents. */
        return NULL;
    HASH_FIND(hh, m->source.by_identity, identity, sizeof(identity), goal);
    if (goal == NULL || goal->parent == NULL || !S_ISDIR(goal->mode))
        return NULL;
    return mirror_twin(m, goal) == NULL ? goal : NULL;
}

static bool goes_with_parent(const struct mirror *m, const struct move *moves,
                             const struct copy_entry *e)
{
    const struct mirror_name *n = &m->names[e->number];
    const struct move *own = &moves[e->number];
    const struct copy_entry *source;
    VS_AUTO_FREE char *path = NULL;

    if (asprintf(&path, "%s/%s", moves[e->parent->number].goal->path, e->name) < 0) {
        path = NULL;
        return false;
    }
    source = mirror_source_entry(m, path);
    if (source == NULL || source->state == COPY_FAILED || !mirror_is_obsolete(n))
        return false;
    if ((source->mode & S_IFMT) != (e->mode & S_IFMT))
        return false;
    if (S_ISDIR(e->mode))
        return own->goal == source && !own->is_mixed;
    if (mirror_freeze_covers(&m->freeze, mirror_folder(m), e->path, n->inode))
        return false;
    return !S_ISREG(e->mode) || snapshot_ino(source->identity[1]) == n->inode;
}

/* Returns whether the source has renamed a directory. */
static bool find_goals(const struct mirror *m, struct move *moves)
{
    bool has_goal = false;

    for (const struct copy_entry *e = m->target.first->next; e != NULL; e = e->next) {
        moves[e->number].goal = S_ISDIR(e->mode) ? find_goal(m, e) : NULL;
        has_goal |= moves[e->number].goal != NULL;
    }
    return has_goal;
}

/* Returns whether a directory can move. */
static bool plan_moves(const struct mirror *m, struct move *moves)
{
    bool has_move = false;

    for (const struct copy_entry *e = m->target.last; e->parent != NULL; e = e->previous) {
        struct move *own = &moves[e->number], *parent = &moves[e->parent->number];

        has_move |= own->goal != NULL && !own->is_mixed;
        parent->files += S_ISDIR(e->mode) ? own->files : 1;
        if (parent->goal != NULL && !parent->is_mixed)
            parent->is_mixed = !goes_with_parent(m, moves, e);
    }
    return has_move;
}

/* Open the mirror's own directory `name`, which is created if it is missing. A restore skips a
 * directory without an origin, so that is durable before any copy moves into it. */
static int open_own_directory(const struct mirror *m, int parent, const char *name)
{
    const bool is_new = mkdirat(parent, name, 0700) == 0;
    VS_AUTO_FD int fd = copy_open_directory(parent, name, false);
    char origin[MIRRORS_IDENTITY_BYTES];

    if (fd < 0)
        return fd;
    if (is_new && mirror_set_origin(m->mark.id, fd, MIRROR_ORIGIN_DIRECTORY) < 0)
        return -EIO;
    if (is_new && (fsync(fd) < 0 || fsync(parent) < 0))
        return -EIO;
    return mirror_origin(m->mark.id, fd, origin) ? fcntl(fd, F_DUPFD_CLOEXEC, 0) : -EPERM;
}

static int open_goal_parent(const struct mirror *m, const struct copy_entry *goal)
{
    int dir = copy_open_directory(m->root, "", false);

    for (const char *rest = goal->path; dir >= 0 && rest < goal->name;) {
        const size_t len = strcspn(rest, "/");
        VS_AUTO_FD int parent = dir;
        char name[COPY_NAME_BYTES];

        snprintf(name, sizeof(name), "%.*s", (int)len, rest);
        dir = note_change(m, parent) ? open_own_directory(m, parent, name) : -EIO;
        rest += len + 1;
    }
    return dir;
}

/* The old paths leave the list next, so the rename must be durable. */
static bool move_directory(struct mirror *m, const struct copy_entry *e,
                           const struct copy_entry *goal)
{
    VS_AUTO_FD int from = copy_open_directory(m->root, e->parent->path, false);
    VS_AUTO_FD int to = open_goal_parent(m, goal);

    VS_ASSERT(m->names[e->number].claim == MIRROR_CLAIM_OWN && !m->is_dry_run);
    if (from < 0 || to < 0 || !note_change(m, to))
        return false;
    if (copy_rename_between(from, e->name, to, goal->name) < 0)
        return false;
    (void)fsync(to); /* Without it, a power cut can at worst make the copies foreign. */
    return true;
}

static void move_all(struct mirror *m, struct move *moves)
{
    for (const struct copy_entry *e = m->target.first->next; e != NULL; e = e->next) {
        struct move *own = &moves[e->number];

        own->is_done = moves[e->parent->number].is_done;
        if (own->is_done || own->goal == NULL || own->is_mixed)
            continue;
        own->is_done = move_directory(m, e, own->goal);
        m->renamed += own->is_done ? own->files : 0;
    }
}

/* ---- the second scan ---- */

static void index_children(const struct mirror *m, struct move *moves)
{
    for (const struct copy_entry *e = m->target.first; e != NULL; e = e->next) {
        const bool is_described_file = S_ISREG(e->mode) && e->described != NULL;
        struct move *parent = e->parent != NULL ? &moves[e->parent->number] : NULL;

        moves[e->number].must_be_read |= e->state == COPY_FAILED;
        if (parent == NULL)
            continue;
        if (parent->first_child == NULL)
            parent->first_child = e;
        else if (e->previous->parent != e->parent)
            parent->must_be_read = true;
        parent->must_be_read |= !is_described_file || e->state == COPY_FAILED;
    }
}

static bool recall_names(struct copy *target, const struct copy_entry *dir, struct copy_names *ret)
{
    const struct mirror *m = vs_container_of(target, struct mirror, target);
    const struct move *move = find_move(m->recall, dir->identity[0], dir->identity[1]);
    int r = 0;

    if (move == NULL || move->must_be_read || move->first_child == NULL)
        return false;
    for (const struct copy_entry *e = move->first_child;
         r == 0 && e != NULL && e->parent == move->first_child->parent; e = e->next)
        r = listing_append(&ret->records, e->described, e->described->texts, e->name);
    if (r == 0 && copy_names_sort(ret) == 0)
        return true;
    copy_names_close(ret);
    return false;
}

/* Returns the exit code. */
static int scan_again(struct mirror *m)
{
    struct copy earlier = { 0 };
    int r, code;

    mirror_forget_claims(m);
    r = mirror_paths_load(m->state, &m->paths);
    if (r < 0)
        return cli_fail("%s/" COPY_MIRROR_DIRECTORY "/paths: %s", mirror_destination(m),
                        strerror(-r));
    index_children(m, m->recall->moves);
    earlier.first = vs_take(&m->target.first);
    earlier.by_identity = vs_take(&m->target.by_identity);
    earlier.by_path = vs_take(&m->target.by_path);
    copy_forget_scan(&m->target);
    m->target.recalls = recall_names;
    code = copy_scan(&m->target);
    m->target.recalls = NULL;
    copy_forget_scan(&earlier);
    return code;
}

int mirror_move_directories(struct mirror *m)
{
    VS_AUTO_FREE struct move *moves = calloc(m->target.last->number + 1, sizeof(*moves));
    struct mirror_recall recall = { m->target.by_identity, moves };
    int code;

    if (moves == NULL || m->is_dry_run || !find_goals(m, moves))
        return 0;
    mirror_check_hold(m);
    if (!mirror_may_delete(m) || !plan_moves(m, moves))
        return 0;
    if (mirror_save_paths(m, false) < 0) /* It claims the new paths. */
        return 0;
    m->recall = &recall;
    move_all(m, moves);
    code = scan_again(m);
    m->recall = NULL;
    return code || mirror_claim_names(m);
}
