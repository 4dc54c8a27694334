/* verdict: decides whether an installation is "ok", and if not, lists its problems with their
 * remedies (meta/report/problem.h). `status`, `nodes`, `top`, `doctor`, the metrics, the alerts
 * and the web pages only render this result.
 *
 * The caller collects the facts; verdict_make() only looks at them. Zeroed facts are no evidence,
 * and never give "ok".
 *
 * No I/O, no clock. Threads: any. */
#ifndef VS_META_REPORT_VERDICT_H
#define VS_META_REPORT_VERDICT_H

#include "meta/report/metas_ask.h"

#define VERDICT_SUMMARY_BYTES 1024
#define VERDICT_ADVICE_BYTES  4096
#define VERDICT_CAUSES_BYTES  1024

/* The service that moves files in, and its record in the data directory. Remedies name both. */
#define VERDICT_MOVE_UNIT "vstack-move"
#define VERDICT_MOVE_FILE "move.json"

enum verdict_state {
    VERDICT_OK,
    VERDICT_DEGRADED, /* everything can be read, but writes or redundancy are affected */
    VERDICT_LOST,     /* some files cannot be read */
    VERDICT_DOWN,     /* the metadata or the mount cannot be reached */
};

struct verdict {
    enum verdict_state state;
    const char *cause; /* a static word for programs, such as "node_down"; "none" if all is well */
    char causes[VERDICT_CAUSES_BYTES]; /* of all faults, each followed by a space */
    /* These may contain paths, and text from other processes, but no names of lost files. */
    char summary[VERDICT_SUMMARY_BYTES]; /* a few words, such as "disk n7 is down" */
    char advice[VERDICT_ADVICE_BYTES];   /* all problems in one line */
    char blocks[VERDICT_ADVICE_BYTES];   /* the same as blocks of lines */
};

/* What the observer knows about the chunks. */
enum verdict_count {
    VERDICT_COUNT_PENDING, /* there is no count, and a fault is possible */
    VERDICT_COUNT_RUNNING, /* it has not finished, and the sums show no fault */
    VERDICT_COUNT_DONE,
    VERDICT_COUNT_NEVER, /* only a mount counts; others judge by the nodes and the repair report */
};

/* Texts are borrowed; NULL means none or unknown. */
struct verdict_facts {
    /* ---- the installation ---- */
    const char *mountpoint;   /* NULL if the observer is not a mount */
    const char *data_dir;     /* of the mount */
    const char *cluster_file; /* path of cluster.json */
    const char *key_file;     /* with which the mount has opened an encrypted library */
    const struct vs_json
        *machines;          /* of a cluster from `vstackfs setup`: see cluster_file_machines() */
    bool has_other_mounts;  /* on this machine, so that commands need --mount */
    bool has_managed_disks; /* `vstackfs setup` has formatted and mounted them */
    bool is_cluster;        /* the nodes are processes */
    bool is_local_cluster;  /* `vstackfs up` manages them, in the directory of cluster_file */

    /* ---- the mount ---- */
    bool is_mount_silent;  /* it did not respond to a command; nothing else is known then */
    bool metadata_answers; /* it has just read from the metadata */
    int change_error;      /* negative: a change has failed, and so has a probe since */
    /* negative: the write check of data_dir has failed; -ETIMEDOUT: it has not returned */
    int data_disk_error;
    bool is_data_disk_full; /* and it holds the metadata */
    int64_t log_stalled_s;  /* for so long it has failed to write the metadata log; or 0 */

    /* ---- the metadata replicas; none if the metadata is in the mount ---- */
    const struct meta_replica_status *replicas;
    unsigned replica_count;
    int64_t now_s; /* time of day, for certificates that expire */

    /* ---- the nodes ---- */
    /* An array as in meta/report/nodes_report.h. These members are used: id, state, path or
     * address, why, error (of a request, unresolved), device, model, serial, warning, and data,
     * and the flags bucket, full, hung, marked_removed, scrub_overdue, unwritable and unheard. */
    const struct vs_json *nodes;
    bool uploads_fail;     /* too few failure domains accept new data */
    bool is_out_of_space;  /* Failure domains or machines leave little of the free space usable. */
    bool is_single_device; /* all nodes are on one disk */
    bool is_one_object_store;  /* all nodes are buckets of one provider */
    const char *space_warning; /* a sentence, if space is low */
    const char *alert_error;   /* a sentence, if this mount cannot use a receiver of alerts */
    const char *page_error;    /* a sentence, if the web page of this mount has not started */
    const char *setting;       /* why a scheme of `vstackfs redundancy config` is impossible */

    /* ---- the trash; only a mount reads it ---- */
    uint32_t trash_days; /* 0: deleting frees space at once */
    uint64_t trash_bytes, trash_held_bytes;
    uint64_t trash_protected_bytes; /* that cannot give way now */
    /* The last copies, if space is so short that they will go early, and for how long all are safe.
     */
    uint64_t trash_endangered_files, trash_endangered_bytes;
    int64_t trash_safe_for_s;
    uint64_t trash_quiet_bytes;       /* held without an alarm */
    uint64_t trash_quiet_last_copies; /* such files that may be last copies */
    uint64_t room_bytes;              /* for new files, if the trash were empty */
    uint64_t trash_held_files;        /* only those that raise an alarm */
    const char *trash_held_in;        /* a folder that has had all of them, from the root */
    int64_t trash_held_since_s;
    int64_t clock_behind_s;         /* how far the clock is behind the log, if that is a problem */
    const char *node_keeping_space; /* The trash has yielded there, and no space was freed. */
    bool is_mass_change, is_policy_hold;
    bool is_held_folder_hidden; /* The reader may not see it, so trash_held_in is "". */

    /* ---- the mirrors; only a mount reads them ---- */
    const struct vs_json *mirrors; /* an array; see fs/mount/report/mirrors.h */
    const char *lost_files_mirror; /* the id of the one that has most of the lost files */
    uint64_t lost_files_mirrored;

    const struct vs_json *full_folders; /* an array; see fs/mount/report/control_folder.h */
    const struct vs_json *move;         /* see fs/mount/report/move_record.h */

    /* ---- the chunks ---- */
    enum verdict_count count;
    uint64_t chunks_degraded, chunks_lost;
    uint64_t chunks_gone;             /* lost chunks that stay lost when all nodes are back */
    int64_t lost_files;               /* 0 or less when unknown */
    const struct vs_json *lost_paths; /* an array with the first of them */
    bool are_lost_files_complete;     /* The whole library was searched for them. */
    /* If it has none: the files of the trash with lost chunks, and arrays with the first paths of
     * all and of the held ones. */
    uint64_t lost_in_trash_count;
    const struct vs_json *lost_in_trash, *lost_and_held;
    struct tolerance tolerates; /* by the count; without one, that in `repair` is used */
    struct repair_report repair;

    int32_t lost_lock_pid; /* as in fs/mount/inode/vsfs.h */
};

/* This also sets the members state, cause, summary, advice and problems of `report`, unless
 * that is NULL. */
void verdict_make(const struct verdict_facts *f, struct vs_json *report, struct verdict *ret);

/* Return the value of `is_local_cluster` for this cluster.json. */
bool verdict_is_local_cluster(const struct cluster_json *file);

/* Return "ok", "degraded", "lost" or "down". */
const char *verdict_state_text(enum verdict_state state);

/* Set the member `tolerates`, if it is known (meta/report/tolerance_report.h). Its `machines` takes
 * the metadata into account, and `data_machines` does not. */
void verdict_tolerance_to_json(const struct verdict_facts *f, struct vs_json *report);
#define VERDICT_SIZE_BYTES 24
/* Write a size for a sentence, such as "1.5 GiB". Returns `ret`. */
const char *verdict_size_text(uint64_t bytes, char ret[VERDICT_SIZE_BYTES]);

#endif
