/* undo: plans `undo --since TIME PATH`, as the difference between the library at a cut
 * (fs/mount/trash/past/past.h) and the library now, within a scope (fs/mount/trash/past/scope.h).
 *
 * The names that an inode has lost and gained in total become moves, links and removals, so a file
 * that was renamed ten times is moved once. If anything cannot come back, nothing is removed.
 *
 * Pure. Threads: one for each plan. */
#ifndef VS_FS_MOUNT_TRASH_PAST_UNDO_H
#define VS_FS_MOUNT_TRASH_PAST_UNDO_H

#include "common/base/buf.h"
#include "fs/mount/trash/past/action.h"

/* Returns true to end the listing. */
typedef bool undo_name_fn(void *arg, uint64_t ino, uint32_t mode, const char *name, size_t len);

/* What the planner needs to know about the present, and about its user. A failure of the metadata
 * goes to `error` of the list. */
struct undo_live {
    struct past_live tree;
    void (*each_name)(struct undo_live *live, uint64_t dir, undo_name_fn *fn, void *arg);
    /* Whether the file has the content of this version now. */
    bool (*has_version)(struct undo_live *live, const struct trash_record *version);
    /* The caller closes `ret`, also after an error. -ENODATA: there is no such attribute. */
    int (*get_xattr)(struct undo_live *live, uint64_t ino, const char *name, size_t len,
                     struct vs_buf *ret);
    /* What is in a directory that the user may not list is left out of the plan. */
    bool (*may_list)(struct undo_live *live, uint64_t dir);
    /* Return ACTION_DUE, or why the user may not do this. `now` is NULL for a change of names. */
    int (*permit)(struct undo_live *live, const struct action *a, const struct ns_attr *now);
};

struct undo_request {
    /* From the cut on, ascending by seq. They include all records of each inode whose names in the
     * scope, content or attributes have changed, and of each directory that has lost a name. */
    const struct trash_record *records;
    size_t record_count;
    const char *path; /* from the root, without a leading slash */
    size_t path_len;
    bool is_log_incomplete; /* It does not reach back to TIME. */
    bool is_forced;         /* Remove newer files even if something cannot come back. */
    bool may_widen;         /* Restore owners, modes and ACLs even if they give more access. */
};

/* Add the actions, which point into the request, to `ret`; action_list_order() orders them.
 * -ENOENT: nothing has had this path since the cut. Other failures are in ret->error. */
int undo_plan(const struct undo_request *q, struct undo_live *live, struct action_list *ret);

#endif
