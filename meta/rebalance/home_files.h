/* home_files: the files below the folders with the setting disks=home, which rebalancing leaves on
 * the home nodes so that the other disks can sleep.
 *
 * The list takes 8 bytes per file. Failure: the errors of the metadata.
 * Threads: one at a time; reading waits for the metadata. */
#ifndef VS_META_REBALANCE_HOME_FILES_H
#define VS_META_REBALANCE_HOME_FILES_H

#include "meta/client/client.h"

/* A zeroed one is empty. */
struct home_files {
    bool has_folder;
    int64_t read_s;       /* when the reading began, in seconds since 1970 */
    struct vs_buf inodes; /* of uint64_t, ascending */
};

/* Replace the list. */
int home_files_read(struct home_files *h, struct meta_client *meta, int64_t now_s);
void home_files_close(struct home_files *h);
/* A file that is newer than the list may be one of them, too. Pure. */
bool home_files_may_have(const struct home_files *h, const struct ns_attr *file);

#endif
