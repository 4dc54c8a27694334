/* usage_impl: the state that usage.c and usage_follow.c share. */
#ifndef VS_FS_MOUNT_FOLDERS_USAGE_IMPL_H
#define VS_FS_MOUNT_FOLDERS_USAGE_IMPL_H

#include "common/os/worker.h"
#include "fs/mount/folders/usage.h"
#include "fs/mount/folders/usage_tree.h"

/* A file that this mount has written, until the tree has its committed size. */
struct usage_writer {
    uint64_t ino, bytes;
    bool is_exempt;
    /* Before the worker read the feed, the file was closed, or had no provisional name. A write
     * clears both. */
    bool was_closed, was_committed;
    UT_hash_handle hh;
};

struct usage {
    struct vsfs *fs;
    struct vs_worker worker;
    _Atomic bool is_unused; /* No folder has a limit. */
    _Atomic bool has_seen_settings, has_seen_home;
    _Atomic bool is_stopping;

    /* only for the worker */
    bool is_loaded;
    uint64_t slot;         /* The tree has the changes up to this one. */
    uint64_t walked_names; /* in this round */

    /* Guards the rest. Only the worker adds and removes directories and removes writers, so it may
     * keep pointers to them. */
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct usage_tree tree;
    struct usage_writer *writers;
    uint64_t moves; /* fs->moves when the last round began */
    uint64_t rounds_begun, rounds_ended;
    bool is_walking_long, has_failed; /* Either way, there is no count. */
};

/* Bring the tree up to date. Only the worker calls this, without the lock. */
int usage_follow(struct usage *u);

static inline struct usage_writer *usage_writer_find(const struct usage *u, uint64_t ino)
{
    struct usage_writer *w;

    HASH_FIND(hh, u->writers, &ino, sizeof(ino), w);
    return w;
}

#endif
