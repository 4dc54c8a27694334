/* tolerance_report: how many disks and machines may fail, as meta/inventory/tolerance.h counts it,
 * and what it would take to survive the loss of a machine.
 *
 * No I/O. Threads: any. */
#ifndef VS_META_REPORT_TOLERANCE_REPORT_H
#define VS_META_REPORT_TOLERANCE_REPORT_H

#include "common/base/form.h"
#include "common/base/json.h"

#define TOLERANCE_NAME_BYTES 64

struct tolerance {
    bool is_known;                  /* if false, the other fields are 0 */
    unsigned disks, machines;       /* that may fail */
    unsigned of_disks, of_machines; /* that hold a node which is not down */
    unsigned of_nodes;              /* that are not down */
    /* In these two, a bucket does not fail, because the object store has its own redundancy. */
    bool depends_on_one_disk;   /* The loss of one physical disk can lose a chunk. */
    bool is_lowered_by_sharing; /* A chunk survives fewer disks than nodes, and fewer than two. */
    unsigned separate_disks;    /* the most nodes that have no disk in common */
    /* Two nodes of different failure domains on one disk, or "". Draining the second helps. */
    char sharing[2][TOLERANCE_NAME_BYTES];
    /* Chunks that the loss of one machine would make unreadable: those for which it is enough to
     * move fragments, and those that need another scheme. */
    uint64_t to_spread, to_recode;
    /* The cheapest default scheme that survives a machine; VS_RED_NONE with fewer than two. */
    struct vs_redundancy scheme;
    uint64_t extra_bytes; /* disk space that this scheme would add to the `to_recode` chunks */
};

/* {"disks":..,"of_disks":..,"of_nodes":..,"depends_on_one_disk":..,"machines":..,
 * "of_machines":..}; the last two may be missing. If shared disks lower the tolerance, also
 * "separate_disks" and "sharing_nodes":[..]. If there are several machines and none may fail, also
 * "chunks_to_spread", "chunks_to_recode", "scheme" and "extra_bytes". */
struct vs_json *tolerance_json(const struct tolerance *t);
/* Read such an object. `is_known` is false if `j` is NULL or something else. */
struct tolerance tolerance_read(const struct vs_json *j);

#endif
