/* undo_impl: what the files of the planner share: for each inode that has changed, its names at the
 * cut and now.
 *
 * Pure. */
#ifndef VS_FS_MOUNT_TRASH_PAST_UNDO_IMPL_H
#define VS_FS_MOUNT_TRASH_PAST_UNDO_IMPL_H

#include "common/base/table.h"
#include "fs/mount/trash/past/scope.h"
#include "fs/mount/trash/past/undo.h"

struct undo_name {
    struct undo_name *next;
    struct trash_place at;
    const struct trash_record *record; /* the first one about it, or about its inode */
    bool existed, exists;              /* at the cut, and now */
    /* The name at the cut that renames have turned into this one; NULL if it is a new link. */
    struct undo_name *origin;
    bool is_inside;
    bool is_planned; /* An action gives it back or takes it away. */
    bool will_exist; /* It exists, or the action that gives it back is due. */
};

struct subject {
    uint64_t ino;
    const struct trash_event *events; /* ascending by seq */
    size_t event_count;
    struct undo_name *names; /* those that have changed, and others as far as they are needed */
    struct past_content content;
    /* If this file is a version that was restored beside its original: that original, whose names
     * and attributes it takes. */
    const struct subject *original;
    bool needs_walk; /* to find a name that has not changed */
    UT_hash_handle hh;
};

/* A text, and its `name` in events. */
struct undo_text {
    const char *text;
    size_t len;
    struct trash_event *event;
    uint32_t number;
};

struct undo {
    const struct undo_request *q;
    struct undo_live *live;
    struct action_list *list; /* also owns the memory of the rest */
    struct scope scope;
    struct past_rewrites rewrites;
    struct undo_text *texts; /* sorted */
    size_t text_count;
    struct subject *subjects; /* a hash table */
    size_t walks_left;        /* subjects with `needs_walk` */
};

/* ---- fs/mount/trash/past/undo_subjects.c ---- */

/* Fill in `scope` and `subjects`. */
void undo_find_subjects(struct undo *u);
const struct trash_record *undo_record(const struct undo *u, uint64_t seq);
/* NULL: it has not changed. */
struct subject *undo_subject(const struct undo *u, uint64_t ino);
/* Return the changed file that the content of `s` at the cut has become, or NULL. */
const struct subject *undo_next_holder(const struct undo *u, const struct subject *s);
/* Return the name of `s` at this place. It is added if it is not listed; NULL: no memory. */
struct undo_name *undo_name_at(struct undo *u, struct subject *s, const struct trash_place *at,
                               bool *ret_is_new);
/* Add a name in the scope, unless it has changed. */
void undo_add_unchanged_name(struct undo *u, struct subject *s, const struct trash_place *at);

/* ---- fs/mount/trash/past/undo_permissions.c ---- */

/* Say whether the inode has the old value in this record of an extended attribute. */
bool undo_has_xattr(const struct undo *u, uint64_t ino, const struct trash_record *t);
/* Make the ATTR action `a`, which is not listed yet, set the owner and mode. The actions from
 * `first` on are the inode's XATTR actions, which this may change or remove. */
void undo_plan_permissions(struct undo *u, size_t first, struct action *a,
                           const struct ns_attr *then, const struct ns_attr *now);

/* ---- fs/mount/trash/past/undo_walk.c ---- */

/* Search the scope for the names of the subjects with `needs_walk`. */
void undo_walk(struct undo *u);

#endif
