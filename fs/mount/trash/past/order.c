/* order: sorts actions by what they wait for.
 *
 *   a new name               for the action that takes it from its present owner
 *   a new name               for the action that gives its directory a name
 *   the move of a directory  for that of the nearest one above its target, which may be inside it
 *   the removal of one       for the actions that empty it
 *
 * The last three lead only towards the root or the leaves, so every cycle has a wait of the first
 * kind. That owner is *parked* under a temporary name. The search keeps its own stack, because a
 * chain of renames can be as long as a directory.
 *
 * Pure. */
#include "common/base/assert.h"
#include "common/base/mutant.h"
#include "fs/mount/trash/past/action.h"
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define PARKED_NAME_BYTES 48
#define DEPTH_MAX         2048

enum progress { STEP_NEW, STEP_OPEN, STEP_DONE };

/* An action that is due, while it is being ordered. */
struct step {
    struct action *action;
    enum progress progress;
    struct step *owner;  /* frees the name that this one takes */
    struct step *parent; /* gives a name to a directory above */
    struct step **child; /* the next one in `by_source` that may empty this directory */
    const char *parked;  /* its temporary name, or NULL */
    size_t parked_level;
};

struct ordering {
    struct action_list *list;
    struct past_live *live;
    struct step *steps;
    struct step **by_source; /* those that take a name away, sorted by it */
    struct step **by_inode;  /* those that give a directory a name, sorted by inode */
    struct step **stack;
    size_t count, source_count, inode_count, depth;
    size_t floor, highest; /* levels */
};

static bool gives_name(const struct action *a)
{
    return a->kind < ACTION_REVERT && a->kind != ACTION_UNLINK;
}

static bool takes_name(const struct action *a)
{
    return a->kind == ACTION_UNLINK || a->kind == ACTION_MOVE;
}

/* ---- finding what an action waits for ---- */

static int compare_places(const struct trash_place *a, const struct trash_place *b)
{
    if (a->dir != b->dir)
        return a->dir < b->dir ? -1 : 1;
    if (a->name_len != b->name_len)
        return a->name_len < b->name_len ? -1 : 1;
    return memcmp(a->name, b->name, a->name_len);
}

static int compare_sources(const void *a, const void *b)
{
    return compare_places(&(*(struct step *const *)a)->action->from,
                          &(*(struct step *const *)b)->action->from);
}

static int compare_inodes(const void *a, const void *b)
{
    const uint64_t x = (*(struct step *const *)a)->action->ino;
    const uint64_t y = (*(struct step *const *)b)->action->ino;

    return (x > y) - (x < y);
}

/* Return the first position in `by_source` from this place on. */
static struct step **source_from(const struct ordering *o, const struct trash_place *at)
{
    size_t low = 0, high = o->source_count;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (compare_places(&o->by_source[middle]->action->from, at) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return o->by_source + low;
}

static struct step *step_of_directory(const struct ordering *o, uint64_t ino)
{
    struct action action = { .ino = ino };
    const struct step step = { .action = &action }, *key = &step;
    struct step **found = (struct step **)bsearch((const void *)&key, (const void *)o->by_inode,
                                                  o->inode_count, sizeof(void *), compare_inodes);

    return found != NULL ? *found : NULL;
}

static struct step *find_parent(const struct ordering *o, const struct action *a)
{
    const bool may_enter_itself =
        a->kind == ACTION_MOVE && S_ISDIR(a->record->mode) && PX_MUTANT != 74;
    uint64_t dir = a->to.dir;

    for (unsigned depth = 0; depth < DEPTH_MAX && dir != NS_INO_ROOT; depth++) {
        struct step *found = step_of_directory(o, dir);
        struct ns_attr attr;

        if (found != NULL || !may_enter_itself || o->live->getattr(o->live, dir, &attr) < 0)
            return found;
        dir = attr.parent;
    }
    return NULL;
}

static void find_waits(const struct ordering *o, struct step *s)
{
    const struct action *a = s->action;
    struct step **const end = o->by_source + o->source_count;

    s->child = end;
    if (a->kind == ACTION_UNLINK && S_ISDIR(a->record->mode) && PX_MUTANT != 75)
        s->child = source_from(o, &(struct trash_place){ .dir = a->ino, .name = "" });
    if (gives_name(a)) {
        struct step **owner = source_from(o, &a->to);

        if (owner < end && compare_places(&(*owner)->action->from, &a->to) == 0)
            s->owner = *owner;
        s->parent = find_parent(o, a);
    }
}

static void raise_level(struct action *a, size_t after)
{
    a->level = a->level > after ? a->level : after + 1;
}

/* Whether `s` need not wait for `other` any more. */
static bool has_passed(struct step *s, const struct step *other)
{
    const bool has_failed = other->action->status < 0;

    if (other->progress == STEP_DONE)
        raise_level(s->action, other->action->level);
    return has_failed || other->progress == STEP_DONE;
}

/* Return a step that `s` still waits for, or NULL. */
static struct step *next_wait(const struct ordering *o, struct step *s)
{
    if (s->parent != NULL && !has_passed(s, s->parent))
        return s->parent;
    s->parent = NULL;
    if (s->owner != NULL && s->owner->parked != NULL)
        raise_level(s->action, s->owner->parked_level);
    else if (s->owner != NULL && !has_passed(s, s->owner))
        return s->owner;
    else if (s->owner != NULL && s->owner->action->status < 0)
        s->action->status = -EEXIST;
    s->owner = NULL;
    for (; s->child < o->by_source + o->source_count; s->child++) {
        if ((*s->child)->action->from.dir != s->action->ino)
            break;
        if (!has_passed(s, *s->child))
            return *s->child;
    }
    return NULL;
}

/* ---- the search ---- */

static void park(struct ordering *o, struct step *s)
{
    char *name = action_list_alloc(o->list, PARKED_NAME_BYTES);

    VS_ASSERT(s->parked == NULL && takes_name(s->action));
    s->parked = name != NULL ? name : "";
    if (name != NULL)
        snprintf(name, PARKED_NAME_BYTES, "vstack-undo-%" PRIu64 "-%zu", s->action->ino,
                 (size_t)(s - o->steps));
    s->parked_level = o->floor;
    raise_level(s->action, s->parked_level);
}

/* The top of the stack waits for `first`, which is further down. */
static void break_cycle(struct ordering *o, const struct step *first)
{
    for (size_t n = o->depth; n-- > 0;) {
        struct step *s = o->stack[n];
        const bool waits_for_name = s->parent == NULL && s->owner != NULL;

        if (waits_for_name && PX_MUTANT != 76) {
            park(o, s->owner);
            while (o->depth > n + 1)
                o->stack[--o->depth]->progress = STEP_NEW;
            return;
        }
        if (s == first)
            break;
    }
    /* Its target stays inside it, because the action that would change that was refused. */
    o->stack[o->depth - 1]->action->status = -EINVAL;
}

static void order_step(struct ordering *o, struct step *root)
{
    if (root->progress != STEP_NEW)
        return;
    o->stack[o->depth++] = root;
    while (o->depth > 0) {
        struct step *s = o->stack[o->depth - 1], *wait = NULL;

        s->progress = STEP_OPEN;
        if (s->action->status == ACTION_DUE)
            wait = next_wait(o, s);
        if (wait == NULL) {
            raise_level(s->action, o->floor - 1);
            o->highest = s->action->level > o->highest ? s->action->level : o->highest;
            s->progress = STEP_DONE;
            o->depth--;
        } else if (wait->progress == STEP_OPEN) {
            break_cycle(o, wait);
        } else {
            VS_ASSERT(o->depth < o->count);
            o->stack[o->depth++] = wait;
        }
    }
}

/* Order the actions of one kind after all that are ordered. ACTION_LINK stands for all new names.
 */
static void order_kind(struct ordering *o, enum action_kind kind)
{
    o->floor = o->highest + 1;
    for (struct step *s = o->steps; s < o->steps + o->count; s++)
        if (kind == ACTION_LINK ? gives_name(s->action) : s->action->kind == kind)
            order_step(o, s);
}

/* ---- the list ---- */

static bool ordering_open(struct ordering *o)
{
    struct action_list *l = o->list;

    o->steps = action_list_alloc(l, (l->count + 1) * sizeof(*o->steps));
    o->by_source = (struct step **)action_list_alloc(l, (l->count + 1) * sizeof(void *));
    o->by_inode = (struct step **)action_list_alloc(l, (l->count + 1) * sizeof(void *));
    o->stack = (struct step **)action_list_alloc(l, (l->count + 1) * sizeof(void *));
    if (l->error < 0)
        return false;
    for (size_t n = 0; n < l->count; n++) {
        struct step *s = &o->steps[o->count++];

        s->action = &l->v[n];
        if (takes_name(s->action))
            o->by_source[o->source_count++] = s;
        if (gives_name(s->action) && S_ISDIR(s->action->record->mode) && s->action->status > 0)
            o->by_inode[o->inode_count++] = s;
    }
    qsort((void *)o->by_source, o->source_count, sizeof(void *), compare_sources);
    qsort((void *)o->by_inode, o->inode_count, sizeof(void *), compare_inodes);
    for (size_t n = 0; n < o->count; n++)
        find_waits(o, &o->steps[n]);
    return true;
}

/* This moves the actions, so the steps must not be followed afterwards. */
static void add_parking(struct ordering *o)
{
    for (size_t n = 0; n < o->count; n++) {
        const struct step *s = &o->steps[n];
        struct action *a = &o->list->v[n], parking = *a;

        if (s->parked == NULL || a->status < 0)
            continue;
        a->from.name = s->parked;
        a->from.name_len = strlen(s->parked);
        parking.kind = ACTION_MOVE;
        parking.is_parking = true;
        parking.to = a->from;
        parking.level = s->parked_level;
        action_list_add(o->list, parking);
    }
}

static int compare_actions(const void *a, const void *b)
{
    const struct action *x = a, *y = b;

    if (action_has_lost_content(x) != action_has_lost_content(y))
        return action_has_lost_content(x) ? -1 : 1;
    if (x->level != y->level)
        return x->level < y->level ? -1 : 1;
    if (x->order != y->order)
        return x->order > y->order ? -1 : 1;
    return (x->ino > y->ino) - (x->ino < y->ino);
}

void action_list_order(struct action_list *l, struct past_live *live)
{
    static const enum action_kind kinds[] = { ACTION_LINK, ACTION_REVERT, ACTION_XATTR,
                                              ACTION_ATTR, ACTION_UNLINK, ACTION_DIR_TIME };
    struct ordering o = { .list = l, .live = live };

    if (l->count == 0 || !ordering_open(&o))
        return;
    for (size_t n = 0; n < sizeof(kinds) / sizeof(kinds[0]); n++)
        order_kind(&o, kinds[n]);
    add_parking(&o);
    qsort(l->v, l->count, sizeof(*l->v), compare_actions);
}
