/* faults: the I/O errors that took a store down, kept in its directory. After two of them within an
 * hour the store is read-only (it still deletes) until somebody has checked the disk: a disk that
 * loses writes again and again must not get the only copy of anything. */
#ifndef VS_NODE_DISK_FAULTS_H
#define VS_NODE_DISK_FAULTS_H

#include "node/disk/impl.h"

#define SB_FAULTS_WINDOW_NS (3600 * (uint64_t)VS_NS_PER_S)

/* Say whether this error of a write or a sync shows a fault of the disk. */
bool sb_fault_counts(int err);
/* Read the errors when a store opens, and make it read-only if its disk has failed twice.
 * -VS_ENEWER, -ENOMEM. */
int sb_faults_open(struct sb_store *s);
/* Accept puts again if somebody has removed the file. The caller holds no lock. */
void sb_faults_check_cleared(struct sb_store *s);
/* Remember the error that took the store down, if it did and the error is not remembered yet. This
 * may fail silently, because the disk has just failed. The caller holds no lock. */
void sb_faults_record(struct sb_store *s);

#endif
