/* plan: `vstackfs plan`, which compares the redundancy schemes that a set of disks allows.
 *
 * plan.c prints the comparison, plan_disks.c finds the disks, and plan_compare.c computes it with
 * the functions of `vstackfs df`. Nothing is changed. */
#ifndef VS_FS_ADMIN_COMMANDS_PLAN_H
#define VS_FS_ADMIN_COMMANDS_PLAN_H

#include "fs/admin/support/command.h"
#include "fs/mount/write/statfs.h"

#define PLAN_SCHEMES_MAX 24

struct plan_disks {
    unsigned count;
    struct statfs_store stores[NODES_MAX]; /* as if they were empty, without the reserve */
    uint64_t physical[NODES_MAX];          /* equal for stores on the same physical disk */
    bool has_data;                         /* whether data_bytes is known */
    uint64_t data_bytes;
    /* The rest is for an existing library, and otherwise zero. */
    char mount[CLI_PATH_BYTES];
    struct vs_redundancy configured; /* kind VS_RED_NONE: the default */
    bool is_narrow;                  /* Its machines call for rs:2+2 as the default. */
    uint64_t chunks, chunk_bytes;    /* They keep their size when they are converted. */
};

struct plan_scheme {
    struct vs_redundancy red;
    bool is_default, is_current, has_spare, fits;
    uint64_t capacity_bytes;
    uint64_t memory_bytes; /* of the nodes' indexes when the disks are full */
    unsigned survives;     /* physical disks */
    double whole_share;    /* of the files, after m + 1 failed nodes */
};

struct plan {
    unsigned domains, physical_disks, count;
    struct plan_scheme schemes[PLAN_SCHEMES_MAX]; /* The first one is the default. */
    const struct plan_scheme *recommended;        /* NULL: the data fits in none */
    const char *reason;
};

/* Parse a size as on the label of a disk: "20T" and "1.5TB" are decimal, "4TiB" is binary.
 * -EINVAL: it has no unit, or is no size; -ERANGE: it is above 1 PB. Pure. */
int plan_size_parse(const char *text, uint64_t *ret);
/* Fill the zeroed *ret from the operands and options. Returns the exit code. */
int plan_disks_find(const struct cli_args *a, struct plan_disks *ret);
/* `d` has at least one store. Pure. */
void plan_compare(const struct plan_disks *d, struct plan *ret);

cli_fn cli_plan;

#endif
