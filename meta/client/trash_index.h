/* trash_index: finds records in the log of the trash (meta/model/trash.h) without reading all of
 * it.
 *
 * The first update reads the log once, later ones only its new end. The index has one event of 48
 * bytes for each record, and two for a rename. It keeps at most TRASH_INDEX_EVENTS_MAX of them,
 * fewer on a machine with little memory, and then forgets the oldest. Names and paths are hashed,
 * so a match must be confirmed by the record.
 *
 * Errors are those of the metadata, and -ENOMEM. Threads: any that may block. */
#ifndef VS_META_CLIENT_TRASH_INDEX_H
#define VS_META_CLIENT_TRASH_INDEX_H

#include "meta/client/trash_event.h"
#include "meta/client/trash_read.h"

#define TRASH_INDEX_EVENTS_MAX (4u << 20)

struct trash_index;

struct trash_events {
    struct trash_event *v; /* the caller frees it, also after an error */
    size_t count, cap;
    bool wants_first; /* trash_index_find() returns only the first event */
};

enum trash_key {
    TRASH_BY_INODE,
    TRASH_BY_DIR,
    TRASH_BY_NAME,
    /* The rewrites and lost names that may be within a trash_index_path() other than 0, without the
     * renames of directories. Both events of those have TRASH_MOVED_DIRECTORIES for a path. */
    TRASH_BY_FOLDER,
};
#define TRASH_MOVED_DIRECTORIES 2 /* The hash of a component is odd. */

/* What an update has seen. */
struct trash_window {
    struct trash_state state;
    uint64_t complete_from; /* the log and the index have every record from this seq on */
    uint64_t indexed_from;  /* the index may lack earlier records of the log; 0: it has all */
};

/* Return the number of events that an index holds on this machine. */
size_t trash_index_capacity(void);
/* This reads nothing yet. `events_max` is 0 for the default. NULL when out of memory. */
struct trash_index *trash_index_new(struct meta_client *meta, size_t events_max);
void trash_index_free(struct trash_index *x); /* NULL is allowed. */

/* Add all records that were logged before this call. */
int trash_index_update(struct trash_index *x, struct trash_window *ret);
/* Return the first seq that is not indexed yet. */
uint64_t trash_index_end(struct trash_index *x);
/* Return the seq of the first record from this time on, or else the end. The times in the log need
 * not ascend. 0: the index has forgotten that record. */
uint64_t trash_index_cut(struct trash_index *x, int64_t time_s);

/* Replace `ret` with the events from the seq `from` on, ascending, of the inode, directory or
 * folder `ino`. `name` is for TRASH_BY_NAME. */
int trash_index_find(struct trash_index *x, enum trash_key key, uint64_t ino, uint32_t name,
                     uint64_t from, struct trash_events *ret);
/* Replace `ret` with the next events from the seq *from on, and advance that. Those of one record
 * stay together. There are none at the end. */
int trash_index_next(struct trash_index *x, uint64_t *from, struct trash_events *ret);

uint32_t trash_index_name(const struct trash_index *x, const char *name, size_t len);
/* Hash the first four components of a path. */
uint64_t trash_index_path(const struct trash_index *x, const char *path, size_t len);
/* Say whether the hashed path may be this hashed folder, or below it. */
bool trash_path_may_be_within(uint64_t path, uint64_t folder);
unsigned trash_path_depth(uint64_t path);
uint64_t trash_path_shorten(uint64_t path, unsigned depth);
/* `path` is within the directory `from`. Return a folder that has it if that is at `to`. */
uint64_t trash_path_move(uint64_t path, uint64_t from, uint64_t to);

#endif
