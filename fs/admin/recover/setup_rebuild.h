/* setup_rebuild: the state of a recovery (setup_recover.c), and its steps on metadata. */
#ifndef VS_FS_ADMIN_RECOVER_SETUP_REBUILD_H
#define VS_FS_ADMIN_RECOVER_SETUP_REBUILD_H

#include "fs/admin/machines/setup_impl.h"
#include "fs/admin/recover/recover_driver.h"

struct recovery_source {
    char id[CLUSTER_ID_BYTES];
    char place[CLUSTER_DATA_BYTES]; /* URL of the node, or its directory if it was moved here */
    bool is_moved;
};

struct recovery {
    const struct recover_options *options;
    struct setup *setup;
    struct recover_plan plan;
    uint64_t next_seq;    /* of the present metadata, when the plan was made */
    const char *key_file; /* that of the mount, or NULL */
    struct recovery_source sources[CLUSTER_NODES_MAX];
    const char *places[CLUSTER_NODES_MAX]; /* those of `sources` */
    unsigned source_count;
    unsigned replica;
    char dir[MACHINE_PATH_BYTES];
    struct machine_list salvaged_list; /* the one in the rebuilt metadata */
};

int setup_back_up_present(struct setup *s, struct recover_backup *ret);
/* Make the rebuilt `dir` usable for this cluster, and read `salvaged_list`. */
int setup_adapt_rebuilt(struct setup *s, struct recovery *rec);

#endif
