/* undo_subjects: groups the records by inode, and finds the names that each inode had at the cut.
 *
 * Pure. */
#include "common/base/assert.h"
#include "common/base/list.h"
#include "common/base/mutant.h"
#include "fs/mount/trash/past/undo_impl.h"
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

static int compare_seqs(const void *key, const void *record)
{
    const uint64_t x = *(const uint64_t *)key, y = ((const struct trash_record *)record)->seq;

    return (x > y) - (x < y);
}

const struct trash_record *undo_record(const struct undo *u, uint64_t seq)
{
    const struct trash_record *t =
        bsearch(&seq, u->q->records, u->q->record_count, sizeof(*t), compare_seqs);

    VS_ASSERT(t != NULL);
    return t;
}

struct subject *undo_subject(const struct undo *u, uint64_t ino)
{
    struct subject *s;

    HASH_FIND(hh, u->subjects, &ino, sizeof(ino), s);
    return s;
}

/* NULL: no memory. */
static struct subject *subject_get(struct undo *u, uint64_t ino)
{
    struct subject *s = undo_subject(u, ino);

    if (s != NULL)
        return s;
    s = action_list_alloc(u->list, sizeof(*s));
    if (s == NULL)
        return NULL;
    s->ino = s->content.ino = s->content.holder = ino;
    if (vs_table_add(u->subjects, ino, sizeof(s->ino), s))
        return s;
    u->list->error = -ENOMEM;
    return NULL;
}

/* ---- events, in which equal names have equal numbers and others do not ---- */

static int compare_texts(const void *a, const void *b)
{
    const struct undo_text *x = a, *y = b;

    if (x->len != y->len)
        return x->len < y->len ? -1 : 1;
    return x->len > 0 ? memcmp(x->text, y->text, x->len) : 0;
}

static uint32_t number_of(struct scope *scope, const char *text, size_t len)
{
    const struct undo *u = vs_container_of(scope, struct undo, scope);
    const struct undo_text key = { .text = text, .len = len };
    const struct undo_text *found =
        bsearch(&key, u->texts, u->text_count, sizeof(key), compare_texts);

    return found != NULL ? found->number : 0;
}

static void add_event(struct undo *u, struct trash_event *events, const struct trash_record *t,
                      const struct trash_place *at, int links)
{
    struct trash_event *e = &events[u->text_count];

    *e = (struct trash_event){ .seq = t->seq,
                               .ino = t->ino,
                               .dir = links != 0 ? at->dir : 0,
                               .kind = t->kind,
                               .links = (int8_t)links,
                               .is_dir = S_ISDIR(t->mode) };
    u->texts[u->text_count++] = (struct undo_text){ at->name, at->name_len, e, 0 };
}

/* Returns `text_count` events, or NULL. */
static struct trash_event *make_events(struct undo *u)
{
    const size_t max = 2 * u->q->record_count + 1;
    struct trash_event *events = action_list_alloc(u->list, max * sizeof(*events));
    uint32_t number = 0;

    u->texts = action_list_alloc(u->list, max * sizeof(*u->texts));
    if (events == NULL || u->texts == NULL)
        return NULL;
    for (size_t n = 0; n < u->q->record_count; n++) {
        const struct trash_record *t = &u->q->records[n];

        add_event(u, events, t, &t->place, trash_place_links(t));
        if (t->kind == TRASH_RENAMED)
            add_event(u, events, t, &t->new_place, 1);
    }
    qsort(u->texts, u->text_count, sizeof(*u->texts), compare_texts);
    for (size_t n = 0; n < u->text_count; n++) {
        number += n == 0 || compare_texts(&u->texts[n - 1], &u->texts[n]) != 0;
        u->texts[n].number = u->texts[n].event->name = number;
    }
    return events;
}

static int compare_by_inode(const void *a, const void *b)
{
    const struct trash_event *x = a, *y = b;

    if (x->ino != y->ino)
        return x->ino < y->ino ? -1 : 1;
    return (x->seq > y->seq) - (x->seq < y->seq);
}

/* ---- names ---- */

static struct undo_name *name_new(struct undo *u, struct subject *s, const struct trash_place *at)
{
    struct undo_name *n = action_list_alloc(u->list, sizeof(*n));

    if (n == NULL)
        return NULL;
    *n = (struct undo_name){ .next = s->names, .at = *at };
    s->names = n;
    return n;
}

struct undo_name *undo_name_at(struct undo *u, struct subject *s, const struct trash_place *at,
                               bool *ret_is_new)
{
    *ret_is_new = false;
    for (struct undo_name *n = s->names; n != NULL; n = n->next)
        if (n->at.dir == at->dir && n->at.name_len == at->name_len &&
            memcmp(n->at.name, at->name, at->name_len) == 0)
            return n;
    *ret_is_new = true;
    return name_new(u, s, at);
}

void undo_add_unchanged_name(struct undo *u, struct subject *s, const struct trash_place *at)
{
    bool is_new;
    struct undo_name *n = undo_name_at(u, s, at, &is_new);

    VS_ASSERT(s->event_count > 0);
    if (n == NULL || !is_new)
        return;
    n->record = undo_record(u, s->events->seq);
    n->existed = n->exists = n->is_inside = true;
}

static void add_changed_name(struct undo *u, const struct past_name *past)
{
    const struct trash_event *e = &past->first;
    const struct trash_record *t = undo_record(u, e->seq);
    const bool is_target = t->kind == TRASH_RENAMED && e->links > 0;
    struct undo_name *n =
        name_new(u, undo_subject(u, e->ino), is_target ? &t->new_place : &t->place);

    if (n == NULL)
        return;
    n->record = t;
    n->existed = past->existed;
    n->exists = past->exists;
    n->is_inside = e->is_dir ? scope_has_directory(&u->scope, e->ino)
                             : scope_has_name(&u->scope, e->dir, e->name);
}

static void follow_renames(struct undo *u, struct subject *s)
{
    for (struct undo_name *n = s->names; n != NULL; n = n->next)
        n->origin = n->existed ? n : NULL;
    for (const struct trash_event *e = s->events; e < s->events + s->event_count; e++) {
        const struct trash_record *t = undo_record(u, e->seq);
        struct undo_name *from, *to = NULL;
        bool is_new;

        if (e->links >= 0)
            continue;
        from = undo_name_at(u, s, &t->place, &is_new);
        if (t->kind == TRASH_RENAMED)
            to = undo_name_at(u, s, &t->new_place, &is_new);
        if (from != NULL && to != NULL)
            to->origin = from->origin;
        if (from != NULL)
            from->origin = NULL;
    }
}

static bool is_lost_temporary(const struct undo_name *n)
{
    return n->existed && !n->exists && n->record->kind == TRASH_REMOVED &&
           !S_ISDIR(n->record->mode) && trash_is_temporary(n->at.name, n->at.name_len);
}

/* The log does not show when a temporary link was made, as by `rsync --backup`. It is brought back
 * only if the file has lost no other name. */
static void forget_temporary_names(struct subject *s)
{
    bool has_lost_ordinary = false;

    for (const struct undo_name *n = s->names; n != NULL; n = n->next)
        has_lost_ordinary |= n->existed && !n->exists && !is_lost_temporary(n);
    for (struct undo_name *n = s->names; has_lost_ordinary && n != NULL; n = n->next)
        if (is_lost_temporary(n))
            n->existed = false;
}

/* ---- content and attributes ---- */

static int first_rewrite(struct past_rewrites *source, uint64_t ino,
                         const struct trash_record **ret)
{
    const struct undo *u = vs_container_of(source, struct undo, rewrites);
    const struct subject *s = undo_subject(u, ino);
    const size_t n = s != NULL ? past_first_rewrite(s->events, s->event_count) : 0;

    *ret = s != NULL && n < s->event_count ? undo_record(u, s->events[n].seq) : NULL;
    return 0;
}

const struct subject *undo_next_holder(const struct undo *u, const struct subject *s)
{
    const size_t n = past_first_rewrite(s->events, s->event_count);

    return n < s->event_count ? undo_subject(u, undo_record(u, s->events[n].seq)->version_ino)
                              : NULL;
}

/* Whether it may have a name in the scope that has not changed, and that matters. */
static bool needs_walk(struct undo *u, const struct subject *s)
{
    bool has_other_changes = false, is_inside = false;
    uint32_t listed = 0;
    struct ns_attr attr;

    for (size_t n = 0; n < s->event_count; n++)
        has_other_changes |= s->events[n].links == 0;
    if (!has_other_changes || (s->events->is_dir && !scope_has_directory(&u->scope, s->ino)))
        return false;
    for (const struct undo_name *n = s->names; n != NULL; n = n->next) {
        if (n->existed && n->is_inside && s->content.holder == s->ino)
            return false;
        is_inside |= n->is_inside;
        listed += n->exists;
    }
    if (s->events->is_dir)
        return s->names == NULL;
    if (!is_inside)
        return true;
    return u->live->tree.getattr(&u->live->tree, s->ino, &attr) == 0 && attr.nlink > listed;
}

static void examine_content(struct undo *u, struct subject *s)
{
    const struct trash_record *t;

    if (past_content(&u->rewrites, s->ino, &s->content) < 0)
        u->list->error = -ELOOP;
    (void)first_rewrite(&u->rewrites, s->ino, &t);
    if (t != NULL && t->place.dir != 0 &&
        scope_has_name(&u->scope, t->place.dir,
                       number_of(&u->scope, t->place.name, t->place.name_len)))
        undo_add_unchanged_name(u, s, &t->place);
    s->needs_walk = needs_walk(u, s) && PX_MUTANT != 79;
    u->walks_left += s->needs_walk;
}

/* A version that is a file of its own cannot be reverted to, so that file takes the names. */
static void pass_names_to_holder(struct undo *u, struct subject *s)
{
    struct subject *holder = subject_get(u, s->content.holder);

    for (const struct undo_name *n = s->names; n != NULL; n = n->next)
        if (n->is_inside && n->origin != NULL) /* It was moved in, so it moves back. */
            n->origin->is_inside = true;
    for (struct undo_name *n = s->names; holder != NULL && n != NULL; n = n->next) {
        struct undo_name *theirs;
        bool is_new;

        if (!n->existed || !n->is_inside)
            continue;
        theirs = undo_name_at(u, holder, &n->at, &is_new);
        if (theirs == NULL)
            return;
        theirs->record = n->record;
        theirs->existed = theirs->is_inside = true;
        n->existed = false;
        holder->original = s;
    }
}

/* ---- all subjects ---- */

void undo_find_subjects(struct undo *u)
{
    struct trash_event *events = make_events(u);
    struct past_name *names = action_list_alloc(u->list, (u->text_count + 1) * sizeof(*names));

    if (events == NULL || names == NULL)
        return;
    u->rewrites.first = first_rewrite;
    u->scope = (struct scope){ .live = &u->live->tree, .names = names, .number_of = number_of };
    u->scope.name_count = past_names(events, u->text_count, names);
    scope_open(&u->scope, u->q->path, u->q->path_len);
    qsort(events, u->text_count, sizeof(*events), compare_by_inode);
    for (size_t n = 0; n < u->text_count; n++) {
        struct subject *s = subject_get(u, events[n].ino);

        if (s == NULL)
            return;
        if (s->event_count++ == 0)
            s->events = &events[n];
    }
    for (size_t n = 0; n < u->scope.name_count; n++)
        add_changed_name(u, &names[n]);
    for (struct subject *s = u->subjects; s != NULL; s = s->hh.next) {
        follow_renames(u, s);
        forget_temporary_names(s);
        examine_content(u, s);
    }
    undo_walk(u);
    for (struct subject *s = u->subjects; s != NULL; s = s->hh.next)
        if (s->content.holder != s->ino && s->original == NULL)
            pass_names_to_holder(u, s);
}
