/* repair_report: the progress of the repair of chunks. The repairer (meta/repair/heal.h) runs in
 * the mount, or in the leader of the metadata replicas; `vstackfs status` shows the report.
 *
 * Threads: any. */
#ifndef VS_META_REPORT_REPAIR_REPORT_H
#define VS_META_REPORT_REPAIR_REPORT_H

#include "meta/report/tolerance_report.h"
#include <stdint.h>

/* Why the fence (meta/fence/id_fence.h) keeps the repair from writing. */
enum repair_fence {
    REPAIR_FENCE_NONE,
    REPAIR_FENCE_WAITING,  /* no node that is up has the snapshot of the metadata */
    REPAIR_FENCE_BEHIND,   /* unchanged, recovered metadata lacks some data of the nodes */
    REPAIR_FENCE_REJECTED, /* the metadata is older than a node */
};

struct repair_report {
    /* false if the repairer could not be asked; the other fields are 0 then */
    bool is_known;
    bool is_looking;  /* whether all chunks are being checked, or will be soon */
    uint64_t due;     /* number of damaged chunks that will be repaired next */
    uint64_t waiting; /* number of damaged chunks that no store can take fragments of now */
    /* damaged chunks that will be rebuilt if their nodes stay down, and the bytes to write */
    uint64_t planned, planned_bytes;
    int64_t start_s;  /* seconds until that begins; -1 while a maintenance postpones it */
    uint64_t blocked; /* damaged chunks that no node could take even then */
    uint64_t failed;  /* chunks whose repair has failed, and will be retried */
    /* number of intact chunks that belong into another place, where no store can take them now */
    uint64_t elsewhere;
    uint64_t healed;        /* number of chunks repaired since the start */
    uint64_t written_bytes; /* bytes written to repair them */
    uint64_t read_bytes;    /* bytes that stores were read for that */
    /* number of intact chunks that will get another redundancy (meta/model/redundancy.h) */
    uint64_t recode_due;
    uint64_t recoded;       /* number of chunks that got another redundancy since the start */
    uint64_t recoded_bytes; /* bytes written for that */
    /* number of chunks of which a fragment will move to an emptier store */
    uint64_t move_due;
    uint64_t moved;       /* number of such chunks since the start */
    uint64_t moved_bytes; /* bytes written for that */
    /* number of chunks that will move to the disk set of their file (meta/model/file_set.h) */
    uint64_t gather_due;
    uint64_t gathered;       /* number of such chunks since the start */
    uint64_t gathered_bytes; /* bytes written for that */
    bool is_auditing;        /* whether the slow daily check of all chunks is running */
    /* estimated seconds until all damaged chunks are repaired; 0 when unknown */
    uint64_t left_s;
    uint64_t done; /* chunks repaired since `due` was last 0 */
    /* the same two for the change of the redundancy */
    uint64_t recode_done, recode_left_s;
    uint64_t recode_stuck_files; /* Their conversion has failed, or no store can take it. */
    bool is_recode_postponed;    /* The daily budget is used up. */
    enum repair_fence fence;
    bool has_deletion_hold; /* Repair only adds; moves and conversions wait. */
    uint8_t hold_cause;     /* enum hold_cause */
    /* The report covers all settings that were made more than so long ago; 0 when unknown. */
    uint64_t settings_age_ms;
    struct tolerance tolerates; /* of the chunks; only a metadata replica counts it */
    uint64_t lost;              /* chunks that cannot be read, by the same count */
    bool is_loss_in_trash;      /* Those are all gone for good, and only the trash needs them. */
    unsigned parity_min;        /* of the schemes in use, as far as they have any; 0: unknown */
    bool is_counting;           /* It does, and has no result yet. */
};

/* {"state":"idle"|"looking"|"healing","chunks_due":..,"chunks_waiting":..,"chunks_healed":..,
 * "written_bytes":..,"read_bytes":..,"chunks_to_recode":..,"chunks_recoded":..,"recoded_bytes":..,
 * "chunks_to_move":..,"chunks_moved":..,"moved_bytes":..,"chunks_elsewhere":..,
 * "chunks_to_gather":..,"chunks_gathered":..,"gathered_bytes":..,"auditing":true,
 * "seconds_left":..,"chunks_planned":..,"planned_bytes":..,"seconds_to_start":..,
 * "chunks_blocked":..,"chunks_failed":..,"outlook":"..","tolerates":{..},"chunks_lost":..,
 * "loss_in_trash":true,"parity_min":..,"counting":true,
 * "chunks_done":..,"recode_done":..,"recode_seconds_left":..,"recode_stuck_files":..,
 * "recode_postponed":true,"settings_age_ms":..,"deletion_hold":true,
 * "fence":"waiting"|"behind"|"rejected"} */
struct vs_json *repair_report_json(const struct repair_report *r);
/* Read a report. Missing members are 0; if `j` is NULL, `is_known` is false. */
struct repair_report repair_report_read(const struct vs_json *j);

/* Write what the repair will do about the damaged chunks, when it starts and how long it takes, as
 * far as that is known; "" if it knows of none. Every report shows this text. Returns `text`. */
#define REPAIR_OUTLOOK_BYTES 320
const char *repair_report_outlook(const struct repair_report *r, char text[REPAIR_OUTLOOK_BYTES]);

#endif
