/* unknown_files: finds the files that are on the nodes, but that the metadata has never known, as
 * after the restore of an older backup. `gc --yes` would delete them with the other orphans.
 *
 * Each commit leaves a segment copy with the file's name. One whose segment has no register, not
 * even a TOMB, was written by other metadata. Its file is listed unless its chunks are gone. A
 * segment without a copy that can be decoded may belong to any file, so it is listed, too.
 *
 * Failure: a node that is down is not searched, and counts as having a fragment of every chunk.
 * Any other error ends the search, because an incomplete list would look like permission.
 *
 * Threads: any that may wait for the metadata and the stores. */
#ifndef VS_META_GC_UNKNOWN_FILES_H
#define VS_META_GC_UNKNOWN_FILES_H

#include "meta/inventory/step.h"

#define UNKNOWN_FILES_MAX 1000 /* The search ends with so many. */

struct crypt_key;

struct unknown_file {
    struct vs_id segment;
    uint64_t ino, session, size;
    unsigned entry;                   /* of the store set, where it was found */
    bool is_unreadable;               /* Then nothing else is known of it. */
    char name[NS_NAME_BYTES_MAX + 1]; /* when it was written, without its directory; may be "" */
};

struct unknown_files {
    unsigned count;
    struct unknown_file of[UNKNOWN_FILES_MAX]; /* the newest commit of each file */
};

/* `key` is NULL unless the library is encrypted. */
int unknown_files_find(const struct collect_env *env, const struct crypt_key *key,
                       struct unknown_files *ret);

#endif
