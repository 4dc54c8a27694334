/* evidence: collects, within a fixed time, everything that a status must ask others for: the
 * metadata, its replicas, the disk of the data directory, and the count of all chunks.
 *
 * Happy path: all respond at once. Failure: whatever may hang runs as a timed call
 * (common/os/timed_call.h), and what has not responded by its deadline is reported as such. The
 * deadlines count from the start, and VSTACK_MIN_TIMEOUT raises them.
 *
 * Threads: any that may block for EVIDENCE_MS. */
#ifndef VS_FS_MOUNT_REPORT_EVIDENCE_H
#define VS_FS_MOUNT_REPORT_EVIDENCE_H

#include "common/base/err.h"
#include "fs/mount/report/reader.h"
#include "meta/model/redundancy_rules.h"
#include "meta/model/trash.h"
#include "meta/report/verdict.h"

/* During an outage of the metadata, the kernel needs another second to reach the status file. */
#define EVIDENCE_METADATA_MS 2500 /* a read of the metadata; the write checks */
#define EVIDENCE_CENSUS_MS   3000 /* the count; after it the previous count is used */
#define EVIDENCE_MS          4000

struct evidence {
    struct meta_replica_status replicas[CLUSTER_METAS_MAX];
    char held_in[TRASH_PATH_BYTES_MAX + 1];
    char setting[VS_WHY_BYTES];
    /* The members of the status that come from the metadata and the count. The caller frees it. */
    struct vs_json *report;
    struct vs_json *failed_nodes; /* fs/mount/report/failed_nodes.h, or NULL; the caller frees it */
    struct vs_json *machines;     /* from cluster_file_machines(); the caller frees it */
};

/* Fill in `e`, and the facts about the metadata, its replicas and the chunks, which point into `e`.
 * `is_recent_enough` selects CENSUS_RECENT (meta/inventory/census_keeper.h). Names that
 * `reader` may not see are left out. */
void evidence_collect(struct vsfs *fs, const struct report_reader *reader, bool is_recent_enough,
                      struct evidence *e, struct verdict_facts *f);

#endif
