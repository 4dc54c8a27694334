/* sim_undo: the steps of a schedule, and what is checked:
 *
 * - After `undo PATH`, also one that was interrupted and repeated, PATH is as it was at the cut.
 * - No action fails, in any order within its level, except for a name outside PATH that is taken,
 *   or for content that has yielded. Then nothing is removed without force.
 * - Unless it may widen them, no mode gains a bit, and an undo that leaves a bit out says so.
 * - No name in a separate folder changes, and no setting.
 * - Content that has been below a directory with the policy `hold` survives `trash empty`. */
#include "tests/sim/sim_undo.h"
#include "meta/model/trash_subtree.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define CONTENTS_MAX 256

enum step_kind {
    CREATE,
    MKDIR,
    RENAME,
    EXCHANGE,
    LINK,
    REMOVE,
    OVERWRITE,
    ATTR,
    XATTR,
    RESTORE,
    UNDO,
    YIELD,
    PROTECT,
    DISCARD
};

/* Some faults need several steps of one kind in a row. */
enum focus { ON_DIRECTORIES, ON_VERSIONS, ON_ALL };

struct undo_sim {
    struct undo_library library;
    struct sim_world *w;
    struct undo_tree moments[UNDO_STEPS_MAX + 1], *now, after;
    enum focus focus;
    unsigned contents; /* the last number that was used */
    bool is_protected[CONTENTS_MAX];
    /* Some schedules keep two top folders, between which only hard links are made. */
    bool has_separate_tops, has_yielded, may_yield, may_protect;
    bool may_widen; /* of the next undo */
};

static const char *const names[] = { "a", "b", "c" };

static unsigned below(const struct undo_sim *s, unsigned bound)
{
    return (unsigned)world_below(s->w, bound);
}

static const struct undo_node *node_at(const struct undo_tree *tree, const char *path)
{
    for (const struct undo_node *n = tree->nodes; n < tree->nodes + tree->count; n++)
        if (strcmp(n->path, path) == 0)
            return n;
    return NULL;
}

static bool is_within(const char *path, const char *folder)
{
    const size_t len = strlen(folder);

    return len == 0 || (strncmp(path, folder, len) == 0 && (path[len] == '/' || path[len] == '\0'));
}

/* ---- an undo ---- */

struct outcome {
    unsigned removed, taken, lost, kept_modes, others;
    bool has_existed;
};

static uint32_t mode_of(struct undo_sim *s, uint64_t ino)
{
    struct past_live *tree = &s->library.live.tree;
    struct ns_attr attr;

    return tree->getattr(tree, ino, &attr) == 0 ? attr.mode : 0;
}

static void run_action(struct undo_sim *s, struct action *a, struct outcome *o)
{
    const bool is_setting = a->kind == ACTION_XATTR && a->record->place.name_len > strlen("user.x");
    const uint32_t mode_before = mode_of(s, a->ino);

    if (is_setting)
        world_violation(s->w, "an undo changes a setting");
    if (a->status == ACTION_DUE)
        a->status = undo_library_act(&s->library, a);
    world_say(s->w, "  level %zu: action %d of inode %llu, %.*s -> %.*s: %d", a->level, a->kind,
              (unsigned long long)a->ino, (int)a->from.path_len, a->from.path, (int)a->to.path_len,
              a->to.path, a->status);
    if (!s->may_widen && (mode_of(s, a->ino) & ~mode_before) != 0)
        world_violation(s->w, "an undo widens the mode %o", mode_before);
    o->removed += a->kind == ACTION_UNLINK && a->status == 0;
    o->taken += a->status == -EEXIST;
    o->lost += a->status == -ENODATA;
    o->kept_modes += a->status == -EKEYREJECTED;
    o->others += a->status < 0 && a->status != -EKEYREJECTED;
}

/* Make at most `limit` changes. */
static struct outcome run_undo(struct undo_sim *s, uint64_t cut, const char *path, bool is_forced,
                               size_t limit)
{
    struct undo_library *l = &s->library;
    struct undo_request q = {
        .path = path, .path_len = strlen(path), .is_forced = is_forced, .may_widen = s->may_widen
    };
    struct action_list list = { .count = 0 };
    struct outcome o = { 0 };

    world_say(s->w, "undo /%s from seq %llu", path, (unsigned long long)cut);
    undo_library_read_log(l);
    q.records = l->records;
    for (q.record_count = l->record_count; q.record_count > 0 && q.records->seq < cut; q.records++)
        q.record_count--;
    o.has_existed = undo_plan(&q, &l->live, &list) == 0;
    action_list_order(&list, &l->live.tree);
    for (size_t n = 0; n < list.count && n < limit; n++) {
        struct action *a = &list.v[n], *other = a + below(s, (unsigned)(list.count - n));

        if (other->level == a->level) { /* The entries of a batch may arrive in any order. */
            const struct action first = *other;

            *other = *a;
            *a = first;
        }
        run_action(s, a, &o);
    }
    action_list_close(&list);
    return o;
}

/* ---- steps ---- */

/* NULL: there is none of these types. */
static const struct undo_node *some_node(const struct undo_sim *s, bool wants_file, bool wants_dir,
                                         const char *top)
{
    const unsigned first = below(s, s->now->count);

    for (unsigned k = 0; k < s->now->count; k++) {
        const struct undo_node *n = &s->now->nodes[(first + k) % s->now->count];
        const bool is_wanted = S_ISDIR(n->attr.mode) ? wants_dir : wants_file;
        const bool is_fixed = n == s->now->nodes || (s->has_separate_tops && n->path[1] == '\0');
        const bool is_parent = wants_dir && !wants_file;

        if (is_wanted && is_within(n->path, top) && (is_parent || !is_fixed))
            return n;
    }
    return NULL;
}

static const char *some_top(const struct undo_sim *s)
{
    return s->has_separate_tops ? names[below(s, 2)] : "";
}

static struct trash_place some_place(const struct undo_sim *s, const char *top)
{
    return (struct trash_place){ .dir = some_node(s, false, true, top)->attr.ino,
                                 .name = names[below(s, 3)],
                                 .name_len = 1 };
}

static struct ns_entry entry_at(enum ns_entry_kind kind, uint64_t ino, struct trash_place at)
{
    return (struct ns_entry){
        .kind = kind, .ino = ino, .parent = at.dir, .name = at.name, .name_len = at.name_len
    };
}

static struct ns_entry xattr_entry(uint64_t ino, const char *name, const char *value)
{
    return (struct ns_entry){ .kind = value != NULL ? NS_E_SETXATTR : NS_E_REMOVEXATTR,
                              .ino = ino,
                              .name = name,
                              .name_len = strlen(name),
                              .value = value,
                              .value_len = value != NULL ? strlen(value) : 0 };
}

static struct ns_new_content content_of(const char *text)
{
    const size_t len = strlen(text);

    return (struct ns_new_content){
        .kind = NS_CONTENT_INLINE, .bytes = text, .bytes_len = len, .size = len, .data_bytes = len
    };
}

/* Give a deleted file, or a version, some name. */
static int restore(struct undo_sim *s, struct trash_place to)
{
    struct undo_library *l = &s->library;
    struct action a = { .to = to };

    undo_library_read_log(l);
    for (size_t k = 0, first = below(s, UNDO_RECORDS_MAX); k < l->record_count; k++) {
        a.record = &l->records[(first + k) % l->record_count];
        a.kind = a.record->kind == TRASH_REWRITTEN ? ACTION_EXTRACT : ACTION_LINK;
        a.ino = a.record->ino;
        a.mtime = a.record->mtime;
        if (trash_is_item(a.record))
            return undo_library_act(l, &a);
    }
    return -ENOENT;
}

/* The entry that changes an existing file or directory. `text` is a new number. */
static struct ns_entry change_of(struct undo_sim *s, enum step_kind kind, const struct undo_node *n,
                                 struct trash_place to, const char *text)
{
    static const char *const xattrs[] = { "user.x", "user.x", "user.y", UNDO_SETTING };
    struct ns_entry e = entry_at(NS_E_RENAME, n->attr.ino, n->at);

    switch (kind) {
    case RENAME:
    case EXCHANGE:
        e.flags = kind == EXCHANGE ? NS_RENAME_EXCHANGE : 0;
        e.new_parent = to.dir;
        e.new_name = to.name;
        e.new_name_len = to.name_len;
        return e;
    case LINK:
        return entry_at(NS_E_LINK, n->attr.ino, some_place(s, some_top(s)));
    case REMOVE:
        return entry_at(S_ISDIR(n->attr.mode) ? NS_E_RMDIR : NS_E_UNLINK, 0, n->at);
    case DISCARD:
        return trash_op_discard(n->attr.ino, &n->at);
    case OVERWRITE:
        e.kind = NS_E_SWAP;
        e.base_version = n->attr.version;
        e.content = content_of(text);
        if (world_chance(s->w, 30)) /* through a file handle */
            e.parent = e.name_len = 0;
        return e;
    case ATTR:
        return (struct ns_entry){ .kind = NS_E_SETATTR,
                                  .ino = n->attr.ino,
                                  .set = world_chance(s->w, 50) ? NS_SET_MODE : NS_SET_MTIME,
                                  .attr = { .mode = 0700 | below(s, 8), .mtime.s = s->contents } };
    default:
        return xattr_entry(n->attr.ino, xattrs[below(s, 4)], world_chance(s->w, 70) ? text : NULL);
    }
}

static int take_step(struct undo_sim *s, enum step_kind kind)
{
    const bool needs_file = kind == LINK || kind == OVERWRITE || kind == DISCARD;
    const char *top = some_top(s);
    const struct undo_node *n = some_node(s, kind != PROTECT, !needs_file, top);
    const struct trash_place to = some_place(s, top);
    struct ns_entry e = entry_at(NS_E_CREATE, 0, to);
    char text[16];

    snprintf(text, sizeof(text), "%u", ++s->contents);
    world_say(s->w, "step %d: /%s, and %s in directory %llu", kind, n != NULL ? n->path : "",
              to.name, (unsigned long long)to.dir);
    if (kind == RESTORE)
        return restore(s, to);
    if (kind == UNDO)
        return (int)run_undo(s, s->moments[below(s, (unsigned)(s->now - s->moments) + 1)].cut, top,
                             false, SIZE_MAX)
            .others;
    if (kind == CREATE || kind == MKDIR) {
        e.attr.mode = (kind == MKDIR ? S_IFDIR : S_IFREG) | 0755;
        e.flags = kind == CREATE ? NS_CREATE_REPLACE : 0;
        e.content = kind == CREATE ? content_of(text) : e.content;
    } else if (kind == YIELD) {
        e = trash_op_yield_small(1, 0, &(struct ns_answer){ 0 });
    } else if (n == NULL) {
        return -ENOENT;
    } else if (kind == PROTECT) {
        e = xattr_entry(n->attr.ino, TRASH_POLICY_XATTR, "hold");
        e.ino = n == s->now->nodes ? 0 : e.ino;
    } else {
        e = change_of(s, kind, n, to, text);
    }
    s->has_yielded |= kind == YIELD || kind == DISCARD;
    return undo_library_apply(&s->library, e);
}

static enum step_kind some_kind(const struct undo_sim *s, unsigned step)
{
    static const enum step_kind kinds[] = { CREATE,  CREATE,    MKDIR,     MKDIR, RENAME, RENAME,
                                            RENAME,  RENAME,    EXCHANGE,  LINK,  REMOVE, REMOVE,
                                            REMOVE,  OVERWRITE, OVERWRITE, ATTR,  XATTR,  XATTR,
                                            RESTORE, RESTORE,   UNDO,      YIELD, PROTECT };
    static const enum step_kind of_directories[] = { MKDIR, MKDIR, RENAME, RENAME, RENAME, REMOVE };
    static const enum step_kind of_versions[] = { OVERWRITE, OVERWRITE, RESTORE,
                                                  RESTORE,   XATTR,     REMOVE };
    enum step_kind kind;

    if (s->focus == ON_DIRECTORIES)
        return of_directories[below(s, step < 10 ? 2 : 6)];
    if (s->focus == ON_VERSIONS && step > 0)
        return of_versions[below(s, 6)];
    do
        kind = kinds[below(s, step < 6 ? 4 : sizeof(kinds) / sizeof(kinds[0]))];
    while ((kind == YIELD && !s->may_yield) || (kind == PROTECT && !s->may_protect));
    return kind == YIELD && s->may_protect && world_chance(s->w, 50) ? DISCARD : kind;
}

/* ---- checks ---- */

static void note_protected(struct undo_sim *s, const struct undo_tree *tree)
{
    for (const struct undo_node *n = tree->nodes; n < tree->nodes + tree->count; n++)
        s->is_protected[n->content] |= n->is_in_archive;
}

static bool is_same_node(const struct undo_node *then, const struct undo_node *now,
                         bool may_be_narrower)
{
    if (then == NULL || now == NULL || strcmp(then->state, now->state) != 0)
        return false;
    if (may_be_narrower)
        return (now->attr.mode & ~then->attr.mode) == 0;
    return now->attr.mode == then->attr.mode;
}

static void check_equal(struct undo_sim *s, const struct undo_tree *then, const char *path,
                        bool may_be_narrower)
{
    /* The directories above PATH stay where they are. */
    for (size_t len = 1; len < strlen(path); len += 2) {
        char above[UNDO_TEXT_BYTES];
        const struct undo_node *old, *new;

        snprintf(above, sizeof(above), "%.*s", (int)len, path);
        old = node_at(then, above);
        new = node_at(&s->after, above);
        if (old == NULL || new == NULL || old->attr.ino != new->attr.ino)
            return;
    }
    for (unsigned side = 0; side < 2; side++) {
        const struct undo_tree *a = side ? then : &s->after;

        for (const struct undo_node *n = a->nodes; n < a->nodes + a->count; n++)
            if (is_within(n->path, path) &&
                !is_same_node(node_at(then, n->path), node_at(&s->after, n->path), may_be_narrower))
                world_violation(s->w, "after undo /%s, /%s (%s) %s", path, n->path, n->state,
                                side ? "is missing or differs" : "is new or differs");
    }
}

static void check_other_top(struct undo_sim *s, const char *path)
{
    const char *other = path[0] == 'a' ? "b" : "a";

    for (unsigned side = 0; side < 2; side++) {
        const struct undo_tree *a = side ? s->now : &s->after, *b = side ? &s->after : s->now;

        for (const struct undo_node *n = a->nodes; n < a->nodes + a->count; n++)
            if (is_within(n->path, other) && node_at(b, n->path) == NULL)
                world_violation(s->w, "undo /%s has changed the name /%s", path, n->path);
    }
}

static void check_undo(struct undo_sim *s)
{
    const struct undo_tree *then = &s->moments[below(s, (unsigned)(s->now - s->moments) + 1)];
    const struct undo_tree *named = world_chance(s->w, 50) ? then : s->now;
    const char *path = world_chance(s->w, 30) ? "" : named->nodes[below(s, named->count)].path;
    const bool is_closed = path[0] == '\0' || (s->has_separate_tops && path[1] == '\0');
    const bool is_forced = world_chance(s->w, 30);
    struct outcome o;

    s->may_widen = s->contents % 3 == 0;
    if (world_chance(s->w, 30))
        (void)run_undo(s, then->cut, path, is_forced, below(s, 8));
    o = run_undo(s, then->cut, path, is_forced, SIZE_MAX);
    undo_library_read_tree(&s->library, &s->after);
    note_protected(s, &s->after);
    if (o.lost > 0 && (!s->has_yielded || (o.removed > 0 && !is_forced)))
        world_violation(s->w, "undo /%s cannot restore %u files, and removes %u", path, o.lost,
                        o.removed);
    if (s->has_separate_tops && path[0] != '\0')
        check_other_top(s, path);
    if (o.lost > 0 || (s->has_yielded && s->may_protect) || (o.taken > 0 && !is_closed))
        return;
    if (o.others > 0 || (!o.has_existed && node_at(then, path) != NULL))
        world_violation(s->w, "undo /%s: %u actions fail", path, o.others);
    check_equal(s, then, path, o.kept_modes > 0);
    if (o.kept_modes == 0)
        return;
    s->may_widen = true;
    o = run_undo(s, then->cut, path, is_forced, SIZE_MAX);
    if (o.others + o.kept_modes > 0)
        world_violation(s->w, "undo /%s cannot restore the modes", path);
    undo_library_read_tree(&s->library, &s->after);
    check_equal(s, then, path, false);
}

static void check_holds(struct undo_sim *s)
{
    for (unsigned round = 0; round <= UNDO_RECORDS_MAX / TRASH_PURGE_MAX; round++)
        (void)undo_library_apply(&s->library, trash_op_empty(UINT64_MAX));
    for (unsigned content = 1; content <= s->contents; content++)
        if (s->is_protected[content] && !undo_library_has_content(&s->library, content))
            world_violation(s->w, "content %u was in an archive, and is gone", content);
}

/* ---- the system: it has no processes, and a schedule is over when it is set up ---- */

static void undo_setup(void *sys, struct sim_world *w)
{
    struct undo_sim *s = sys;
    unsigned steps;

    *world_rates(w) = (struct world_rates){ .events = 0 };
    undo_library_open(&s->library, w);
    memset(s->is_protected, 0, sizeof(s->is_protected));
    s->w = w;
    s->contents = 0;
    s->has_yielded = false;
    s->may_widen = true;
    s->focus = world_chance(w, 30) ? (enum focus)below(s, 2) : ON_ALL;
    s->has_separate_tops = world_chance(w, 30);
    s->may_yield = world_chance(w, 25);
    s->may_protect = world_chance(w, 40);
    for (unsigned n = 0; s->has_separate_tops && n < 2; n++) {
        struct ns_entry e =
            entry_at(NS_E_CREATE, 0, (struct trash_place){ NS_INO_ROOT, names[n], .name_len = 1 });

        e.attr.mode = S_IFDIR | 0755;
        (void)undo_library_apply(&s->library, e);
    }
    s->now = s->moments;
    undo_library_read_tree(&s->library, s->now);
    steps = 8 + below(s, UNDO_STEPS_MAX - 7);
    for (unsigned step = 0; step < steps; step++) {
        const int status = take_step(s, some_kind(s, step));

        world_say(w, "  -> %d", status);
        undo_library_read_tree(&s->library, ++s->now);
        note_protected(s, s->now);
    }
    check_undo(s);
    check_holds(s);
}

static void *undo_new(void)
{
    return calloc(1, sizeof(struct undo_sim));
}

static void undo_free(void *sys)
{
    undo_library_close(&((struct undo_sim *)sys)->library);
    free(sys);
}

static bool undo_done(void *sys)
{
    (void)sys;
    return true;
}

static void undo_check(void *sys, bool quiet)
{
    (void)sys, (void)quiet;
}

const struct sim_system sim_undo_system = { .name = "undo",
                                            .msg_bytes_max = 8,
                                            .new = undo_new,
                                            .free = undo_free,
                                            .setup = undo_setup,
                                            .done = undo_done,
                                            .check = undo_check };
