/* advice: the sentence of a status that a user reads first: what is wrong, what happens to it, and
 * what a person must do.
 *
 * No I/O. Threads: any. */
#ifndef VS_FS_REPORT_ADVICE_H
#define VS_FS_REPORT_ADVICE_H

#include "fs/report/census.h"
#include "meta/client/repair_report.h"
#include "meta/model/redundancy_rules.h"

#define ADVICE_BYTES 512

struct advice_facts {
    struct census census;
    unsigned count, up, full; /* stores */
    unsigned read_only;       /* of the stores that are not up */
    const char *first_full;   /* name of a store */
    unsigned metas_missing;
    char meta_full[ADVICE_BYTES]; /* which metadata disk is full, as a sentence; otherwise "" */
    int64_t lost_files;           /* -1 when unknown */
    struct repair_report repair;
    bool is_cluster;          /* the stores are processes */
    bool is_single_device;    /* all stores are on one file system */
    bool is_one_object_store; /* all stores are buckets of one provider */
    /* why a form of `vstackfs redundancy config` cannot be had, as a sentence; otherwise "" */
    char setting[REDUNDANCY_RULES_WHY_BYTES];
    bool others_take_all; /* the stores that are up can take what those that are down held */
};

void advice_make(const struct advice_facts *f, char text[ADVICE_BYTES]);

#endif
