/* disks: the disk set that the uploads of one file share (meta/model/file_set.h). Threads: any. */
#ifndef VS_INGEST_PUT_DISKS_H
#define VS_INGEST_PUT_DISKS_H

#include "meta/model/file_set.h"

struct upload_env;

/* Zeroed for a new file. The lock of the env guards
 * it. Both arrays have a node number for each fragment, or 0. */
struct upload_disks {
    uint32_t home[VS_EC_N_MAX];
    uint32_t spare[VS_EC_N_MAX]; /* takes the fragment while its home is away or full */
    /* A new set consists of the home nodes of the metadata (ingest/put/home.h). Set this before the
     * first chunk. */
    _Atomic bool follows_metadata;
};

bool upload_disks_are_known(struct upload_env *env, const struct upload_disks *d);
/* Continue on the disks of a file's stored chunks, unless `d` is in use already. */
void upload_disks_adopt(struct upload_env *env, struct upload_disks *d, const struct file_set *set);

#endif
