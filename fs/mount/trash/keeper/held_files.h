/* held_files: a mount's list of the held records of the trash, and what has become of their
 * content.
 *
 * Happy path: an update reads the records that the index of the log has as held. Failure: content
 * counts as lost unless there is evidence to the contrary.
 *
 * Threads: one at a time; the functions block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_HELD_FILES_H
#define VS_FS_MOUNT_TRASH_KEEPER_HELD_FILES_H

#include "common/base/cleanup.h"
#include "fs/mount/trash/keeper/fingerprint.h"
#include "meta/report/trash_alarm.h"

struct file_version {
    uint64_t ino, version; /* `ino` 0: none */
};

struct held_file {
    struct trash_held held;
    uint64_t ino, kept_ino, dir, duration_ms;
    bool is_version, is_listed;        /* `is_listed`: the current update has seen its record */
    struct fingerprint print;          /* Its size is 0 until it is needed. */
    struct file_version substitute;    /* the file that makes it TRASH_FATE_REACHABLE */
    struct file_version rejected;      /* the file under its name that does not */
    bool is_replaced;                  /* The substitute has taken its place. */
    struct ns_time substitute_changed; /* ctime of the substitute */
};

struct held_files {
    struct vsfs *fs;
    _Atomic bool is_stopping;
    struct trash_state state; /* as of the last update */
    struct trash_held **v;    /* each in a struct held_file; ascending by seq */
    size_t count, cap;
};

static inline struct held_file *held_file_at(const struct held_files *l, size_t n)
{
    return vs_container_of(l->v[n], struct held_file, held);
}

int held_files_update(struct held_files *l, const struct trash_state *s);
void held_files_clear(struct held_files *l);
/* NULL: this record is not held. */
struct held_file *held_files_find(const struct held_files *l, uint64_t seq);

/* ---- held_search.c ---- */

/* Check the known substitutes, and the files that have the names of lost ones now. */
int held_search_successors(struct held_files *l);
/* The same, only for the files with an alarm. It can end an alarm, but begins none. */
int held_search_alarm_successors(struct held_files *l);
/* Walk the library for the content that is still lost. */
int held_search_library(struct held_files *l);
/* Set `is_superseded`, so that a remedy goes back to the loss of the last copy, and no further.
 * Returns how many pairs of files it has compared. */
uint64_t held_search_later_alarms(struct held_files *l);
/* Whether two held files have the same bytes. */
bool held_search_is_twin(struct held_files *l, struct held_file *a, struct held_file *b);

#endif
