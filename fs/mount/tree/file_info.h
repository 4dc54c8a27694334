/* file_info: the facts about one file, for extended attributes and `vstackfs info`.
 *
 * Threads: those of fs->ops, because the functions block. */
#ifndef VS_FS_MOUNT_TREE_FILE_INFO_H
#define VS_FS_MOUNT_TREE_FILE_INFO_H

#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"
#include "meta/model/manifest.h"
#include "meta/model/place_value.h"

enum file_info_want {
    FILE_INFO_CHUNKS = 1, /* read the list of chunks; `stored_as` is how they were written */
    /* read the register of every chunk: its state and placement; includes FILE_INFO_CHUNKS */
    FILE_INFO_PLACES = 2,
    /* the same, but buckets are asked which fragments they have now, and not known from memory */
    FILE_INFO_CHECKED = 4 | FILE_INFO_PLACES,
    /* the same, and one byte of each fragment in a bucket is read, because a listing also shows
     * archived objects. FILE_INFO_CHECKED does this only in buckets that are known to fail. */
    FILE_INFO_READ = 8 | FILE_INFO_CHECKED,
};

/* The state of a chunk, the worst one last. */
enum file_chunk_state {
    FILE_CHUNK_STORED,   /* or a hole */
    FILE_CHUNK_DEGRADED, /* It can be read, with less redundancy than it should have. */
    FILE_CHUNK_AWAY,     /* It cannot be read until stores that are down are back. */
    FILE_CHUNK_LOST,     /* It cannot be read, and no store that is down has enough of it. */
};

struct file_info {
    struct ns_attr attr;
    bool uploading; /* whether the file has uncommitted bytes */
    bool media_there;
    bool has_sha; /* whether the hash of the whole file is known */
    uint8_t sha256[VS_SHA256_BYTES];
    struct mf_head head;
    struct mf_media media;
    struct mf_chunk *chunks; /* all chunks, including holes */
    size_t chunk_count;
    /* One for each chunk. A hole has state 0; a register that a reader would refuse counts as
     * PLACE_TOMB. */
    struct place_value *places;
    uint8_t *states;         /* enum file_chunk_state of each chunk */
    uint64_t degraded, lost; /* numbers of chunks */
    char stored_as[32];      /* "rs:3+2", "replicate:3", "metadata" or "mixed" */
};

/* Collect the facts. -EISDIR for a directory and -ENODATA for other types without content: then
 * only `attr` is set. */
int file_info_load(struct vsfs *fs, uint64_t ino, unsigned want, struct file_info *ret);
void file_info_close(struct file_info *i);
/* Whether this mount has uncommitted bytes of the file. A provisional file sets *provisional. */
bool file_is_uploading(struct vsfs *fs, uint64_t ino, struct ns_attr *provisional);
/* Say whether the file still exists with this content, so that a missing chunk is a loss. */
bool file_info_is_current(struct vsfs *fs, const struct file_info *i);

/* Return "uploading", "stored", "degraded" or "lost". This needs FILE_INFO_PLACES. */
const char *file_info_state(const struct file_info *i);

/* Make the output of `vstackfs info --json`. This needs FILE_INFO_PLACES. */
struct vs_json *file_info_json(struct vsfs *fs, const struct file_info *i);

#endif
