/* dir: the directory of a replica, which contains the databases acceptor/ and namespace/.
 *
 * Happy path: a new directory gets the identity and the journal's first entry in one synced batch;
 * every open increases the incarnation durably. Failure: everything that was opened is closed
 * again, and only the incarnation may have changed. If acceptor/ is missing beside a namespace/, it
 * was lost, and no new one is made. */
#ifndef VS_META_REPLICA_DIR_H
#define VS_META_REPLICA_DIR_H

#include "meta/acceptor/store.h"
#include "meta/kv/kv.h"
#include "meta/names/store.h"

struct meta_dir_config {
    const char *dir;
    bool in_memory; /* for tests; `dir` is not used */
    /* make the databases with the values below, which must be the same for all members of a
     * cluster */
    bool create;
    struct vs_id cluster;
    int64_t born_ns; /* time of creation in nanoseconds since 1970 */
    uint32_t root_uid, root_gid;
    uint16_t pid;
};

struct meta_dir {
    struct vs_io *io; /* the directory that contains both databases; NULL if they are in memory */
    struct kv *acceptor;
    struct ns_store names;
    struct kv *ns; /* the database namespace/ */
    struct acceptor_store *store;
};

/* Open the directory. `ret` must not be moved until it is closed. Errors are those of
 * meta_replica_alone(); after an error there is nothing to close. */
int meta_dir_open(struct meta_dir *ret, const struct meta_dir_config *config);
/* `flush` writes the memtables first, which keeps the logs short and the next start fast. A zeroed
 * struct is allowed. */
void meta_dir_close(struct meta_dir *d, bool flush);

#endif
