/* damage: plans `undo --damaged`, the remedy for an alarm.
 *
 * Happy path: the planner of an undo gets only the records of the alarm's files, each from its own
 * first damage on, and those of what the same accident has taken. A deleted directory of such a
 * file returns with what was deleted along with it. No name is removed: if two files need the same
 * one, one of them gets a number. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/file_kind.h"
#include "fs/mount/trash/destination.h"
#include "fs/mount/trash/keeper/trash_alarms.h"
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define DEPTH_MAX 2048

/* What happens to the change that a record describes. */
enum choice {
    CHOICE_LEFT,
    CHOICE_UNDONE,
    CHOICE_EXTRACTED, /* Only this version is left of its file, and becomes a file itself. */
};

struct damage {
    struct plan *p;
    struct destinations names;
    uint8_t *choices; /* enum choice, for each record of the plan */
    void *stems;      /* tsearch(3) tree of struct trash_place */
};

static uint8_t *choice_of(const struct damage *d, const struct trash_record *t)
{
    VS_ASSERT(t >= d->p->records && t < d->p->records + d->p->record_count);
    return &d->choices[t - d->p->records];
}

/* ---- the files of the alarm ---- */

static bool is_wanted_alarm(struct plan *p, const struct trash_record *t)
{
    if (t->seq < p->cut || trash_hold_of(&p->state, t) == TRASH_HOLD_NONE)
        return false;
    return plan_covers(p, &t->place) && trash_alarms_include(p->fs->trash_alarms, t->seq) &&
           plan_may_see(p, t);
}

static void choose_accident(struct damage *d, const struct trash_record *loss)
{
    const struct trash_record *first = accident_begin(d->p, loss);

    *choice_of(d, first) = CHOICE_UNDONE;
    for (const struct trash_record *t = loss; t != first; t = accident_previous(d->p, t))
        *choice_of(d, t) = CHOICE_UNDONE;
}

/* Whether the file of a version has been deleted, and has left the trash. */
static bool has_only_versions(struct plan *p, const struct trash_record *version)
{
    struct ns_attr file;

    if (version->kind != TRASH_REWRITTEN || plan_getattr(p, version->ino, &file) < 0 ||
        file.nlink > 0)
        return false;
    for (const struct trash_record *t = version; t < p->records + p->record_count; t++)
        if (t->ino == version->ino && t->kind == TRASH_REMOVED && trash_is_item(t))
            return false;
    return true;
}

/* ---- what the same accident has taken without an alarm ---- */

/* The alarm's losses on either side of a record, during a walk through the log. */
struct neighbours {
    uint8_t flags; /* that such a loss must have */
    const struct trash_record *before, *after;
};

static const struct trash_record *next_alarm(struct plan *p, const struct trash_record *t,
                                             uint8_t flags)
{
    for (; t < p->records + p->record_count; t++)
        if ((t->flags & flags) == flags && is_wanted_alarm(p, t))
            return t;
    return NULL;
}

/* Programs replace such files again and again, and only the last one is missing. */
static bool is_last_loss_of_name(const struct plan *p, const struct trash_record *loss)
{
    const struct trash_place *at = &loss->place;

    for (const struct trash_record *t = loss + 1;
         t < p->records + p->record_count && accident_has_both(t, loss); t++) {
        const bool has_name = t->place.dir == at->dir && t->place.name_len == at->name_len &&
                              memcmp(t->place.name, at->name, at->name_len) == 0;

        if (has_name && t->ino != loss->ino)
            return false;
    }
    return true;
}

/* A stem is a name without its last extension. An empty one marks a listed directory. */
static int add_stem(struct damage *d, uint64_t dir, const char *text, size_t len)
{
    struct trash_place *s = plan_alloc(d->p, sizeof(*s) + len);

    if (s == NULL)
        return -ENOMEM;
    *s = (struct trash_place){ .dir = dir, .name = memcpy(s + 1, text, len), .name_len = len };
    return tsearch(s, &d->stems, action_compare_places) != NULL ? 0 : -ENOMEM;
}

static int note_stem(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    (void)fs;
    return add_stem(arg, dir, e->name, file_stem_bytes(e->name, e->name_len));
}

static void keep_stem(void *stem)
{
    (void)stem; /* The plan owns it. */
}

/* Whether its directory has this name with a further extension, as "a.srt.locked" for "a.srt". */
static bool has_disguised_name(struct damage *d, const struct trash_place *own)
{
    const struct trash_place mark = { .dir = own->dir, .name = "" };

    if (tfind(&mark, &d->stems, action_compare_places) == NULL) {
        (void)plan_check(d->p, add_stem(d, own->dir, "", 0));
        (void)plan_check(d->p, vsfs_each_name(d->p->fs, own->dir, false, note_stem, d));
    }
    return tfind(own, &d->stems, action_compare_places) != NULL;
}

/* Posters, subtitles and documents raise no alarm, but ransomware takes them too. One that is still
 * under its name may have been updated on purpose, and outside an archive, one that is just gone
 * may have been deleted on purpose. */
static bool is_taken_along(struct damage *d, const struct trash_record *t, bool is_near_archive)
{
    struct plan *p = d->p;
    const struct trash_place *own;
    struct ns_attr file;
    bool is_archives_own;

    if (!trash_is_item(t) || t->place.dir == 0 || !plan_covers(p, &t->place) || !plan_may_see(p, t))
        return false;
    own = accident_own_place(p, t);
    if (plan_lookup(p, own->dir, own->name, own->name_len, &file) != -ENOENT)
        return false;
    is_archives_own = is_near_archive && (t->flags & TRASH_F_POLICY) != 0 &&
                      trash_is_housekeeping(own->name, own->name_len);
    return (is_archives_own || has_disguised_name(d, own)) && is_last_loss_of_name(p, t);
}

static bool is_near_loss(struct plan *p, struct neighbours *n, const struct trash_record *t)
{
    while (n->after != NULL && n->after < t) {
        n->before = n->after;
        n->after = next_alarm(p, n->before + 1, n->flags);
    }
    if (n->before != NULL && accident_has_both(t, n->before))
        return true;
    return n->after != NULL && accident_has_both(t, n->after);
}

static void choose_records(struct damage *d)
{
    struct plan *p = d->p;
    struct neighbours all = { .after = next_alarm(p, p->records, 0) };
    struct neighbours archived = { TRASH_F_POLICY, NULL,
                                   next_alarm(p, p->records, TRASH_F_POLICY) };

    for (const struct trash_record *t = p->records; t < p->records + p->record_count; t++) {
        const struct trash_record *before = accident_previous(p, t);

        if (before != NULL && *choice_of(d, before) == CHOICE_UNDONE) {
            *choice_of(d, t) = CHOICE_UNDONE;
            continue;
        }
        if (!is_wanted_alarm(p, t) &&
            !(is_near_loss(p, &all, t) && is_taken_along(d, t, is_near_loss(p, &archived, t))))
            continue;
        p->damaged_files++;
        if (has_only_versions(p, t))
            *choice_of(d, t) = CHOICE_EXTRACTED;
        else
            choose_accident(d, t);
    }
}

/* ---- their names ---- */

/* Whether the file was made by the accident, and is no later work under the same name. */
static bool is_replacement(const struct ns_attr *file, const struct trash_record *loss)
{
    return !trash_has_passed(loss->time, file->btime, TRASH_SETTLE_S);
}

/* Add an action that gives a file its name back. */
static void add_named(struct damage *d, struct action a)
{
    const struct name_owner owner = destination_owner(&d->names, &a.to);
    struct ns_attr other;

    if (a.status != ACTION_DUE) {
        plan_add(d->p, a);
        return;
    }
    if (owner.ino == a.ino && a.kind != ACTION_EXTRACT)
        return;
    if (owner.ino != 0) {
        const bool gives_way = !owner.is_planned && plan_getattr(d->p, owner.ino, &other) == 0 &&
                               is_replacement(&other, a.record);

        if (!gives_way || !destination_displace(&d->names, &a.to, &other))
            destination_number(&d->names, &a);
    }
    destination_add(&d->names, a);
}

static void add_undone(struct damage *d, struct action a)
{
    if (a.kind == ACTION_UNLINK) /* a newer link to a damaged file */
        return;
    if (a.kind >= ACTION_REVERT || a.status != ACTION_DUE) {
        plan_add(d->p, a);
        return;
    }
    a.to = destination_of(&d->names, &a.to);
    if (a.to.dir == 0)
        a.status = -ENOENT;
    else if (!plan_may_change(d->p, a.to.dir, a.record))
        a.status = -EACCES;
    add_named(d, a);
}

static int compare_oldest_first(const void *a, const void *b)
{
    const struct action *x = a, *y = b;

    return (x->record->seq > y->record->seq) - (x->record->seq < y->record->seq);
}

static void plan_undone(struct damage *d)
{
    struct plan *p = d->p;
    struct trash_record *records = plan_alloc(p, p->record_count * sizeof(*records));
    struct action *actions;
    size_t count = 0;

    for (size_t n = 0; records != NULL && n < p->record_count; n++)
        if (d->choices[n] == CHOICE_UNDONE)
            records[count++] = p->records[n];
    if (count == 0)
        return;
    VS_ASSERT(p->list.count == 0);
    plan_undo_records(p, records, count);
    count = p->list.count;
    actions = count > 0 ? plan_alloc(p, count * sizeof(*actions)) : NULL;
    if (actions == NULL)
        return;
    memcpy(actions, p->list.v, count * sizeof(*actions));
    p->list.count = 0;
    /* Of two files that have had one name, the original gets it. */
    qsort(actions, count, sizeof(*actions), compare_oldest_first);
    for (size_t n = 0; n < count; n++)
        if (actions[n].kind == ACTION_MOVE && actions[n].status == ACTION_DUE)
            destination_vacate(&d->names, &actions[n].from);
    for (size_t n = 0; n < count && p->list.error == 0; n++)
        add_undone(d, actions[n]);
}

static void plan_extracted(struct damage *d)
{
    struct plan *p = d->p;

    for (const struct trash_record *t = p->records; t < p->records + p->record_count; t++) {
        struct trash_place to;

        if (*choice_of(d, t) != CHOICE_EXTRACTED)
            continue;
        to = destination_of(&d->names, accident_own_place(p, t));
        add_named(d, destination_action(p, t, &to));
    }
}

/* ---- the rest of their directories ---- */

/* Whether the name went with a deleted directory that a file of the alarm needs. */
static bool was_deleted_with_directory(struct plan *p, const struct trash_record *t)
{
    const struct plan_dir *dir = plan_dir(p, t->place.dir);

    for (unsigned depth = 0; depth < DEPTH_MAX && dir != NULL && dir->removed != NULL; depth++) {
        if ((dir->removed->flags & TRASH_F_KEPT) == 0 || !accident_has_both(t, dir->removed))
            return false;
        if (dir->target != 0)
            return true;
        dir = plan_dir(p, dir->removed->place.dir);
    }
    return false;
}

/* Hard links, posters and empty directories are no loss, and so raise no alarm themselves. */
static void plan_rest_of_directories(struct damage *d)
{
    struct plan *p = d->p;

    for (size_t n = p->record_count; n-- > 0 && p->list.error == 0;) {
        const struct trash_record *t = &p->records[n];
        const bool is_in_trash =
            t->kind == TRASH_REMOVED && (t->flags & (TRASH_F_RESTORED | TRASH_F_PURGED)) == 0;
        struct trash_place to;
        struct ns_attr attr;

        if (!is_in_trash || d->choices[n] != CHOICE_LEFT || !plan_covers(p, &t->place))
            continue;
        if (!was_deleted_with_directory(p, t) || !plan_may_see(p, t) ||
            plan_getattr(p, t->ino, &attr) < 0)
            continue;
        to = destination_of(&d->names, &t->place);
        if (S_ISDIR(t->mode))
            (void)destination_directory(&d->names, &to, t->ino);
        else if (destination_owner(&d->names, &to).ino == 0)
            destination_add(&d->names, destination_action(p, t, &to));
    }
}

/* ---- the plan ---- */

void plan_undo_damage(struct plan *p)
{
    struct damage d = { .p = p, .names.p = p };
    struct trash_alarm alarm;
    const int r = trash_alarms_get(p->fs->trash_alarms, TRASH_ALARMS_FRESH, &alarm);

    if (r < 0 && p->list.error == 0)
        p->list.error = r;
    if (r < 0 || alarm.files == 0 || p->record_count == 0)
        return;
    d.choices = plan_alloc(p, p->record_count);
    if (d.choices == NULL)
        return;
    choose_records(&d);
    tdestroy(d.stems, keep_stem);
    plan_undone(&d);
    plan_extracted(&d);
    plan_rest_of_directories(&d);
    destinations_close(&d.names);
    for (const struct trash_record *t = p->records; t < p->records + p->record_count; t++)
        if (t->kind == TRASH_REMOVED && was_deleted_with_directory(p, t))
            plan_note_dir_time(p, &t->place);
    plan_skip_busy(p);
    plan_add_dir_times(p);
}

static int compare_inodes(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

void plan_expect_damage(struct plan *p)
{
    uint64_t *reverted = plan_alloc(p, (p->list.count + 1) * sizeof(*reverted));
    size_t count = 0;

    if (reverted == NULL)
        return;
    for (size_t n = 0; n < p->list.count; n++) {
        const struct action *a = &p->list.v[n];
        struct ns_entry e = trash_op_expect(a->ino);

        if (a->kind != ACTION_REVERT || a->status != ACTION_DUE)
            continue;
        (void)vsfs_change(p->fs, &e, NULL);
        reverted[count++] = a->ino;
    }
    qsort(reverted, count, sizeof(*reverted), compare_inodes);
    for (const struct trash_record *t = p->records; t < p->records + p->record_count; t++) {
        if (t->kind != TRASH_REWRITTEN || !is_wanted_alarm(p, t) ||
            bsearch(&t->ino, reverted, count, sizeof(*reverted), compare_inodes) == NULL)
            continue;
        for (const struct trash_record *e = accident_previous(p, t); e != NULL;
             e = accident_previous(p, e))
            if (is_wanted_alarm(p, e)) {
                (void)trash_alarms_expect(p->fs->trash_alarms, t->seq);
                break;
            }
    }
}
