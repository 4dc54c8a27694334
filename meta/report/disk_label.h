/* disk_label: the model and serial number of each node's disk, kept in the metadata. The owner
 * needs them to find a disk that is dead, and a dead disk cannot be asked.
 *
 * Happy path: the repair records what the nodes report, and reports read the label of a node that
 * is down. The kernel's name of the device is not kept, because it changes between boots. Failure:
 * a label that cannot be read is unknown. docs/FORMAT.md has the attribute.
 *
 * Threads: any; each call waits for the metadata, but not for a leader if it only reads. */
#ifndef VS_META_REPORT_DISK_LABEL_H
#define VS_META_REPORT_DISK_LABEL_H

#include "common/base/clock.h"
#include "common/base/disk_condition.h"
#include "meta/client/client.h"

/* If `c` has no serial number, fill in the recorded model and serial number of this node. */
void disk_label_recall(struct meta_client *meta, const char *node, struct disk_condition *c);

/* Record the model and serial number in `c`, unless that number is recorded already. Without a
 * serial number the label is deleted, because it may be that of an earlier disk. */
int disk_label_record(struct meta_client *meta, const struct vs_clock *clock, const char *node,
                      const struct disk_condition *c);

#endif
