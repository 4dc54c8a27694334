/* dir: the data directory of a mount, which has a lock, the metadata, and the stores. With storage
 * nodes on the network there is no nodes/, with metadata replicas no meta/ and no setup.
 *
 *   DATA/lock            held while a mount runs
 *   DATA/setup           only while a new cluster is being made
 *   DATA/encrypted       if the store is (fs/mount/start/key.h)
 *   DATA/clean           only after a clean stop (fs/mount/start/clean_mark.h)
 *   DATA/meta/           acceptor/ and namespace/
 *   DATA/mount-points    where its disks are mounted (fs/mount/start/known_mounts.h)
 *   DATA/nodes/n1 .. n5  one store each, unless --disk names other places
 *   DATA/staging/        writes that do not append, until they are committed
 *
 * Happy path: the metadata has the uuid of each store, which is found at its recorded place or
 * among the --disk directories, and opened. Failure: a store that is missing, empty or another one
 * counts as down, with a sentence. The mount is refused if all stores are down, or if there are
 * stores but no metadata, because a media server would find an empty file system and forget its
 * library. A store or metadata that was in use is never made again automatically. An interrupted
 * first start, which has left DATA/setup and has served nothing yet, is repeated from the
 * beginning. DATA is pinned, so a file system that is mounted over it later is never written to. */
#ifndef VS_FS_MOUNT_START_DIR_H
#define VS_FS_MOUNT_START_DIR_H

#include "common/base/err.h"
#include "common/os/pinned_dir.h"
#include "fs/mount/start/path.h"
#include "fs/mount/start/read_only.h"

#define DATA_DIR_NODES_DEFAULT 5
#define DATA_DIR_LOCK_WAIT_S   10

struct data_dir {
    bool opened;                    /* whether there is anything to close */
    bool created;                   /* whether this start has made the cluster */
    unsigned added;                 /* number of --disk options that became new stores */
    unsigned skipped;               /* number of those that must not (fs/mount/start/new_disk.h) */
    int lock_fd;                    /* -1 when the lock is not held */
    struct pinned_dir data, meta;   /* DATA and DATA/meta, either of which may be a mount point */
    char shadow[SHADOW_PATH_BYTES]; /* stands in for a read-only DATA; otherwise "" */
};

/* Lock the directory, and open or make its content. This sets fs->data_pinned, fs->meta,
 * fs->stores, fs->cluster, fs->key, fs->staging_fd and fs->single_device. After an error `why` is a
 * sentence for the user, and everything is closed again. -VS_EFORGOT: the metadata is missing,
 * damaged or old, and another attempt cannot succeed. */
int data_dir_open(struct data_dir *d, struct vsfs *fs, char why[VS_WHY_BYTES]);
/* Its two steps. The supervisor takes the first, and its workers share the lock. */
int data_dir_lock(struct data_dir *d, struct vsfs *fs, char why[VS_WHY_BYTES]);
int data_dir_open_locked(struct data_dir *d, struct vsfs *fs, char why[VS_WHY_BYTES]);
/* Instead of data_dir_lock(), take over the supervisor's descriptors. `lock_fd` may be -1. */
int data_dir_inherit(struct data_dir *d, struct vsfs *fs, int dir_fd, int lock_fd,
                     char why[VS_WHY_BYTES]);

/* Write the sentence that explains why a data directory cannot be used after this error. */
void data_dir_explain(const char *dir, int err, char why[VS_WHY_BYTES]);

/* Write the sentence for a data directory that has no library and may not get one. -ENOENT. */
int data_dir_refuse_new(const struct vsfs_options *o, char why[VS_WHY_BYTES]);

/* Close everything that the open has opened, in the right order, and release the lock. A partly
 * opened, zeroed or closed struct is allowed. */
void data_dir_close(struct data_dir *d, struct vsfs *fs);

/* Refuse a path that is too long for records and buffers. If it was truncated, it would be another
 * place. */
int data_dir_check_path(const char *path, char why[VS_WHY_BYTES]);
/* Find out whether all stores depend on one physical disk, and set fs->single_device. */
void data_dir_note_devices(struct vsfs *fs);

#endif
