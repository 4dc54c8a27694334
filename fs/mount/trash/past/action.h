/* action: one change that `undo` or `trash restore` makes, a list of them, and their order.
 *
 * Pure. Threads: one for each list. */
#ifndef VS_FS_MOUNT_TRASH_PAST_ACTION_H
#define VS_FS_MOUNT_TRASH_PAST_ACTION_H

#include "meta/model/trash_op.h"

enum action_kind {
    /* These change names. */
    ACTION_LINK,
    ACTION_UNLINK,
    ACTION_MOVE,
    ACTION_EXTRACT,
    ACTION_MKDIR, /* like one that has moved away; `record` has its attributes */
    /* These come after the new names, in this order. */
    ACTION_REVERT,
    ACTION_XATTR,
    ACTION_ATTR,
    ACTION_DIR_TIME, /* not reported */
};

#define ACTION_DUE 1 /* in place of a status */

struct action {
    enum action_kind kind;
    /* ACTION_DUE, 0 or an error. -ENODATA: the content has left the trash; -ECANCELED: not removed,
     * because something else cannot come back; -EMLINK: a version shares chunks with another one;
     * -ERANGE: the file was changed without a version; -ENOKEY: see `has_hidden_changes`;
     * -EHOSTUNREACH: a mount that does not respond may be writing the file;
     * -EKEYREJECTED: the old owner, mode or ACL would give more access than the present ones. */
    int status;
    uint64_t ino;
    uint64_t order;                    /* within a level, higher ones come first */
    size_t level;                      /* It may be made once all lower levels are. */
    const struct trash_record *record; /* has the attributes or the version to restore */
    struct trash_place from, to;       /* `to.path` is reported, or for UNLINK `from.path` */
    struct ns_time mtime;              /* EXTRACT, REVERT, ATTR, DIR_TIME */
    uint32_t set;                      /* ATTR: enum ns_set */
    uint64_t last_copy_bytes;          /* UNLINK, REVERT: of content that leaves the library */
    bool is_final;                     /* UNLINK: the trash does not keep the file */
    bool is_numbered; /* LINK, EXTRACT: its own name is taken, so `to` is a numbered one */
    bool is_copy;     /* MOVE: it was an EXTRACT, and moves a copy of the version to its name */
    bool is_parking;  /* MOVE: to a temporary name, to break a cycle; not reported */
};

/* A zeroed list is empty. */
struct action_list {
    struct action *v;
    size_t count, cap;
    void **owned; /* memory that the actions point to */
    size_t owned_count, owned_cap;
    bool has_hidden_changes; /* An undo leaves out what its user may not list. */
    int error; /* the first failure of memory or of the metadata, after which it is not applied */
};

void action_list_close(struct action_list *l);
void action_list_add(struct action_list *l, struct action a);
/* Return zeroed memory that lives as long as the list. NULL sets l->error. */
void *action_list_alloc(struct action_list *l, size_t bytes);

/* Whether this result of the action means that a file or version cannot come back. */
bool action_has_lost_content(const struct action *a);
/* The same, but it was routine, and so blocks only its own name. */
bool action_has_lost_routine(const struct action *a);
/* Cancel the removals of the files that have such a name. */
void action_list_cancel_removals_of_routine(struct action_list *l);
/* Cancel the removals that are still due. */
void action_list_cancel_removals(struct action_list *l);

/* Order two struct trash_place by their directories and names, for qsort(3) and tsearch(3). */
int action_compare_places(const void *a, const void *b);

/* Make the journal entry. `version` is for EXTRACT and REVERT. */
struct ns_entry action_entry(const struct action *a, const struct trash_version *version);

/* ---- fs/mount/trash/past/order.c ---- */

/* The library as it is now. The results are 0 or a negative errno. */
struct past_live {
    int (*getattr)(struct past_live *live, uint64_t ino, struct ns_attr *ret);
    int (*lookup)(struct past_live *live, uint64_t dir, const char *name, size_t len,
                  struct ns_attr *ret);
};

/* Sort the actions so that none depends on a later one, and set their levels. Those that have
 * failed come first, and removals as late as possible. This may add actions that park a name. */
void action_list_order(struct action_list *l, struct past_live *live);

#endif
