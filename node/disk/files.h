/* files: the superblock files of a store by id, and their descriptors. Files in use are open; of
 * the others the SB_FILES_OPEN_MAX most recently used stay open.
 *
 * Threads: any. The table has its own lock, the innermost of the store, which is held while a file
 * is opened. */
#ifndef VS_NODE_DISK_FILES_H
#define VS_NODE_DISK_FILES_H

#include "node/disk/file.h"
#include <pthread.h>

#define SB_FILES_OPEN_MAX 48
#define SB_FILES_MAX      (1u << 20)

struct sb_files {
    struct vs_io *io;   /* directory of the store, which owns it */
    unsigned how;       /* how files are opened: VS_IO_WRITE, or VS_IO_READ on a read-only disk */
    struct sb_file **v; /* the files by ascending id; the table owns them */
    uint32_t count, cap;
    struct vs_list lru; /* open files without users, the least recently used first */
    unsigned lru_count;
    pthread_mutex_t lock;
};

void sb_files_init(struct sb_files *t, struct vs_io *io);
/* Close and free all files. None may have users. */
void sb_files_close(struct sb_files *t);

/* Add a file that was allocated by calloc(): closed, or open and pinned. On success the table owns
 * it and its descriptor. -EEXIST, -ENOMEM, -ENOSPC: the table is full. */
int sb_files_add(struct sb_files *t, struct sb_file *f);
/* Close and free a file. False: it has users and stays. */
bool sb_files_remove(struct sb_files *t, uint64_t id);
/* Return the file or NULL. The pointer stays valid while a record in the file is live or
 * pending. */
struct sb_file *sb_files_find(struct sb_files *t, uint64_t id);
/* Return the first file with an id above `id`, or NULL. */
struct sb_file *sb_files_after(struct sb_files *t, uint64_t id);

/* Return the highest id of a file that is at most `id`, or 0. */
uint64_t sb_files_id_below(struct sb_files *t, uint64_t id);
/* Return how many bytes were written to the files `low` .. `high`. The caller holds the store's
 * lock. */
uint64_t sb_files_bytes(struct sb_files *t, uint64_t low, uint64_t high);

/* Find a file and keep it open (f->fd) until sb_files_unpin(). -ENOENT: it is not in the table, or
 * was removed from the directory; I/O errors. */
int sb_files_pin(struct sb_files *t, uint64_t id, struct sb_file **ret);
/* Like sb_files_pin(), but -EAGAIN if the file is not open at the moment, so that the call never
 * waits for a disk. */
int sb_files_pin_open(struct sb_files *t, uint64_t id, struct sb_file **ret);
/* Add one more user to a file that is pinned. */
void sb_files_pin_again(struct sb_files *t, struct sb_file *f);
void sb_files_unpin(struct sb_files *t, struct sb_file *f);

#endif
