/* clean_mark: the file DATA/clean, which a clean stop writes for the next start. It names the
 * stores that need no check for fragments that should have been removed.
 *
 * After a crash every fragment of each store is checked against its register (meta/gc/collect.h):
 * that may be millions of reads, unless its digest shows that nothing is left over. After a clean
 * stop only stores that missed a removal need it. Happy path: a stop writes DATA/clean; the next
 * start removes it durably before it changes anything, and skips the stores that it names. Failure:
 * if the mark is missing, incomplete, from the future or older than CLEAN_MARK_DAYS, all stores are
 * checked. The age limit is there to find a store that was restored from an old copy.
 *
 * Threads: only the one that starts and stops the mount. */
#ifndef VS_FS_MOUNT_START_CLEAN_MARK_H
#define VS_FS_MOUNT_START_CLEAN_MARK_H

#include "fs/mount/inode/vsfs.h"

#define CLEAN_MARK_NAME       "clean"
#define CLEAN_MARK_DAYS       7
#define CLEAN_MARK_TEXT_BYTES (64 + 16 * STORE_SET_MAX)

struct clean_mark {
    int64_t audited_s; /* begin of the last check of all stores, in seconds since 1970 */
    uint32_t nodes[STORE_SET_MAX];
    unsigned count;
};

/* Read the mark. *ret is empty if there is no valid one. Returns the error of reading its file. */
int clean_mark_read(const struct vsfs *fs, struct clean_mark *ret);
/* The same, and remove it. */
void clean_mark_take(const struct vsfs *fs, struct clean_mark *ret);
/* Say whether the mark names this node, so that its store needs no check. */
bool clean_mark_has(const struct clean_mark *m, uint32_t node);
/* Write the mark durably. If that fails, the next start checks all stores. */
void clean_mark_put(const struct vsfs *fs, const struct clean_mark *m);

/* The text of the file. -1: it is incomplete. */
int clean_mark_parse(const char *text, struct clean_mark *ret);
void clean_mark_print(const struct clean_mark *m, char ret[CLEAN_MARK_TEXT_BYTES]);

#endif
