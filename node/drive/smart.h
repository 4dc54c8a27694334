/* smart: reads what is known about a physical disk: its model and serial number from sysfs, and its
 * SMART data from the output of `smartctl --json`.
 *
 * Asking a drive needs privileges that nodes do not have. A root timer (packaging/smart.sh) writes
 * that output to SMART_DIR/NAME-DISKSEQ.json; the kernel's sequence number keeps the data of a
 * removed disk from its successor. Failure: what cannot be read is unknown, never failing.
 *
 * Threads: any. No call reaches the disk. */
#ifndef VS_NODE_DRIVE_SMART_H
#define VS_NODE_DRIVE_SMART_H

#include "common/base/disk_json.h"
#include "common/os/text_file.h"

#define SMART_DIR     "/run/vstack-smart" /* $VSTACK_SMART_DIR overrides it */
#define SMART_UNKNOWN UINT64_MAX

enum smart_counter { SMART_REALLOCATED, SMART_PENDING, SMART_UNCORRECTABLE, SMART_COUNTERS };

/* What a drive reports that is neither heat nor a predicted failure. The values are stored. */
enum smart_caution {
    SMART_CAUTION_NONE = 0,
    SMART_CAUTION_WORN = 1,  /* NVMe: it has reached its rated writes, and has spare blocks left */
    SMART_CAUTION_OTHER = 2, /* SCSI: any other warning, such as a failed self-test */
};

struct smart_disk {
    char name[DISK_NAME_BYTES];
    char model[DISK_LABEL_BYTES], serial[DISK_LABEL_BYTES];
    uint64_t sectors[SMART_COUNTERS]; /* or SMART_UNKNOWN */
    unsigned temperature_c;           /* 0: unknown */
    bool is_hot;
    enum smart_caution caution;
    bool has_failed, has_passed; /* by its own assessment; neither if that is unknown */
    /* private from here on */
    uint64_t sequence;
    struct text_file_stamp stamp;
};

/* Identify the block device `name`, with sys/ below `root`, which is "" except in tests. */
void smart_disk_init(struct smart_disk *d, const char *root, const char *name);
/* Read the disk's file if it has changed, and forget an outdated temperature. */
void smart_disk_refresh(struct smart_disk *d, int64_t real_ns);
/* Take the output of smartctl for an ATA, SAS or NVMe drive. -VS_ECORRUPT, -EMSGSIZE, -ENOMEM. */
int smart_disk_parse(struct smart_disk *d, const char *text, size_t len);

#endif
