/* disk_condition: which physical disk a node is on, and whether it shows signs of failure. Nodes
 * send it to the metadata and to mounts, and reports show it.
 *
 * Pure. */
#ifndef VS_COMMON_BASE_DISK_CONDITION_H
#define VS_COMMON_BASE_DISK_CONDITION_H

#define DISK_NAME_BYTES    32
#define DISK_LABEL_BYTES   48
#define DISK_WARNING_BYTES 160

/* Unknown texts are "". Of several disks, this is the one with the warning, or else the first. */
struct disk_condition {
    char device[DISK_NAME_BYTES]; /* the kernel's name, such as "sdb" */
    char model[DISK_LABEL_BYTES], serial[DISK_LABEL_BYTES];
    char warning[DISK_WARNING_BYTES]; /* a phrase; "" if there is none, or it was acknowledged */
    unsigned temperature_c;           /* 0: unknown */
    bool has_failed; /* The warning is that the node's only disk reports its own failure. */
    /* The SMART self-assessment, even if acknowledged. Neither is set if it is unknown. */
    bool all_pass_smart, any_fails_smart;
};

#endif
