/* verify: checks the bytes of a file against their checksums, and that a reader can use them.
 *
 * Happy path: each store reads its fragments of the file; only the results are sent. A reader
 * without caches then reads the first byte of each chunk, or all of it if it is encrypted. What a
 * store finds damaged counts as missing from then on (meta/inventory/frag_lists.h), and is rebuilt
 * from the other fragments. With -o backup, a manifest segment that has no intact copy on
 * the stores counts as a damaged fragment, too. Failure: a store that does not respond is skipped.
 *
 * Threads: those of fs->ops, because verify_file() blocks. */
#ifndef VS_FS_MOUNT_REPORT_VERIFY_H
#define VS_FS_MOUNT_REPORT_VERIFY_H

#include "common/base/err.h"
#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"
#include "fs/mount/start/dir.h"

#define VERIFY_MS 1000 /* time after which a call returns, so that a user can stop between two */

struct verify_result {
    uint64_t next;    /* offset in the file where the next call goes on; 0: all is verified */
    uint64_t damaged; /* fragments that are damaged or missing on stores that are up */
    uint64_t skipped; /* fragments whose store did not answer */
    /* chunks that the nodes list as readable, but that a reader refuses */
    uint64_t unreadable;
    /* If there are any: the report of damage.h for the chunks of this call. The caller frees it. */
    struct vs_json *damage;
};

/* Verify the chunks from the file offset `from` on, for about VERIFY_MS. Returns the errors of
 * file_info_load(). */
int verify_file(struct vsfs *fs, uint64_t ino, uint64_t from, struct verify_result *ret);

/* Start a background scrub of the node `name`, or of all nodes if it is NULL. `answer` gets
 * "nodes", each with its "id", and "why" if it has not started. It is an error if none has. */
int verify_start_scrub(struct vsfs *fs, const char *name, struct vs_json *answer,
                       char why[VS_WHY_BYTES]);

/* Accept the condition of the disk of the node `name`, which ends its warning. */
int verify_acknowledge(struct store_set *stores, const char *name, char why[VS_WHY_BYTES]);

#endif
