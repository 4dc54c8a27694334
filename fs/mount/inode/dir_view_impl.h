/* dir_view_impl: the state of fs/mount/inode/dir_view.h. dir_view_ahead.c has the prefetched
 * entries. */
#ifndef VS_FS_MOUNT_INODE_DIR_VIEW_IMPL_H
#define VS_FS_MOUNT_INODE_DIR_VIEW_IMPL_H

#include "common/base/mix.h"
#include "fs/mount/inode/dir_view.h"
#include <pthread.h>

#define DIR_VIEW_NOTED_SLOTS 4096 /* A collision costs one request. */

struct dir_slot {
    uint64_t ino;    /* 0 when the slot is unused */
    bool known;      /* whether `attr` is valid */
    bool unsure;     /* whether files were created at the same time, in unknown order */
    unsigned making; /* creates of this mount in this directory that have no answer yet */
    uint64_t made;   /* number of answered creates and of changes of `ino` */
    struct dir_view_moment moment;
    struct ns_attr attr;
};

struct missing_slot {
    uint64_t dir; /* 0 when the slot is unused */
    struct dir_view_moment moment;
    int64_t until_ns;
    uint8_t len;
    char name[NS_NAME_BYTES_MAX];
};

struct ahead_dir {
    uint64_t ino;       /* 0 when the slot is unused */
    uint64_t used;      /* value of dir_view.uses at its last lookup */
    uint64_t cookie;    /* the next page begins after this entry */
    uint64_t last_miss; /* inode that the last counted lookup found */
    unsigned misses;    /* since the last page */
    bool is_reading;    /* whether a page is in flight; the slot is not reused meanwhile */
    struct ahead_entry *by_name;
};

struct dir_view {
    const struct cache_guard *guard;
    const struct vs_clock *clock;
    pthread_mutex_t lock; /* guards the rest; the functions below need it */
    /* It increases when this mount begins to change any directory, and when that change ends. */
    uint64_t changes;
    unsigned changing;                    /* such changes that have no answer yet */
    uint64_t notes;                       /* changes of single inodes by this mount */
    uint64_t noted[DIR_VIEW_NOTED_SLOTS]; /* `notes` after the last one, by inode */
    uint64_t uses;
    struct dir_slot dirs[DIR_VIEW_SLOTS];
    struct missing_slot missing[DIR_VIEW_SLOTS];
    struct ahead_dir ahead[DIR_VIEW_AHEAD_DIRS];
};

static inline uint64_t *dir_view_noted(struct dir_view *v, uint64_t ino)
{
    return &v->noted[vs_mix64(ino) % DIR_VIEW_NOTED_SLOTS];
}

struct dir_view_moment dir_view_moment_locked(struct dir_view *v, uint64_t dir);

/* Say whether what was requested at `m` still holds for a name in `dir`, and for an inode. A NULL
 * `name` or an `ino` of 0 is not checked. */
bool dir_view_is_valid(const struct dir_view *v, const struct dir_view_moment *m, uint64_t dir,
                       const char *name, size_t len, uint64_t ino);

/* Drop all prefetched entries and the counts of misses. */
void dir_view_ahead_clear(struct dir_view *v);

#endif
