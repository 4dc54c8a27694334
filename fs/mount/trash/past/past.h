/* past: the library at an earlier time, from the changes since then. Snapshots show it, and `undo`
 * returns to it.
 *
 * The time is a *cut* in the log of the trash: the seq of the first change that has not happened
 * yet. Every record has the state before its change, so the first event after the cut decides:
 *
 *   a name        existed if its first event is a loss; without an event it is as it is now
 *   attributes    are those in the inode's first record
 *   content       is the version that its first rewrite keeps
 *   an xattr      has the value in its first record
 *
 * All events that these functions get are from the cut on. Pure. */
#ifndef VS_FS_MOUNT_TRASH_PAST_PAST_H
#define VS_FS_MOUNT_TRASH_PAST_PAST_H

#include "meta/client/trash_event.h"

/* ---- names ---- */

/* A name that an inode has gained or lost since the cut. */
struct past_name {
    struct trash_event first;
    bool existed, exists; /* at the cut, and now */
};

/* Reduce events to names, which are sorted by inode. `ret` has room for `count`, and the events are
 * reordered. Returns the number of names. */
size_t past_names(struct trash_event *events, size_t count, struct past_name *ret);
/* Find the name with the `ino`, `dir` and `name` of the key. NULL: it is as it is now. */
const struct past_name *past_name_find(const struct past_name *names, size_t count,
                                       const struct trash_event *key);
/* Return the first name of this inode, or of the next higher one. */
const struct past_name *past_names_of(const struct past_name *names, size_t count, uint64_t ino);

/* ---- attributes: `events` are those of one inode, ascending by seq ---- */

/* Turn the present attributes into those at the cut. `first` is the record of events[0]. */
void past_attributes(const struct trash_record *first, const struct trash_event *events,
                     size_t count, struct ns_attr *attr);
/* Return the time of the directory `dir` before this change of one of its names. */
struct ns_time past_directory_time(const struct trash_record *t, uint64_t dir);
/* Whether events[at] is the one that has the value of an extended attribute at the cut. */
bool past_is_first_xattr(const struct trash_event *events, size_t at);
/* Return the index of the first rewrite, or `count`. */
size_t past_first_rewrite(const struct trash_event *events, size_t count);

/* ---- content ---- */

struct past_rewrites {
    /* Find the first rewrite of an inode. *ret is NULL if there is none, and otherwise valid until
     * the next call. Returns 0 or a negative errno. */
    int (*first)(struct past_rewrites *source, uint64_t ino, const struct trash_record **ret);
};

/* Where the content is that a file had at the cut. A version that was restored beside its file is
 * a file itself, and may have versions of its own. */
struct past_content {
    uint64_t ino;         /* has it now, unless it has left the trash */
    uint64_t holder;      /* the file that has it, or one of whose versions does */
    uint64_t version_seq; /* of the record that keeps that version, or 0 */
    uint64_t size;        /* if `ino` is not the file itself */
};

int past_content(struct past_rewrites *source, uint64_t ino, struct past_content *ret);

#endif
