/* The state of a salvage: the scanned stores, the commits that were found on them, and the
 * directory that is being made. For the files salvage*.c. */
#ifndef VS_META_RESCUE_SALVAGE_STATE_H
#define VS_META_RESCUE_SALVAGE_STATE_H

#include "meta/model/manifest.h"
#include "meta/model/place_value.h"
#include "meta/model/record.h"
#include "meta/model/segment_note.h"
#include "meta/names/apply.h"
#include "meta/rescue/history_mark.h"
#include "meta/rescue/rebuild.h"
#include "meta/rescue/salvage.h"
#include "node/disk/scan.h"

struct salvage_store {
    struct sb_scan scan;
    struct sb_scan_progress progress;
    char path[256];
    char *given;            /* the path as the user gave it */
    int status;             /* of the scan */
    char why[VS_WHY_BYTES]; /* the reason for a negative status, or "" */
    uint64_t cursor;        /* for sb_scan_find() */
    bool has_removed_mark;  /* in its directory */
    bool is_removed;        /* by that mark, or by the namespace */
    bool is_used;           /* a register names one of its fragments */
    bool is_essential;      /* one of those chunks cannot be read from the members alone */
    uint32_t node;          /* number of the node; 0 while it is unknown */
};

/* A segment of which some store has a copy. */
struct salvage_note {
    struct vs_id id;
    struct vs_buf bytes;
    struct segment_note note;      /* points into `bytes` */
    struct sb_scan_header *header; /* of the copy that was read */
};

/* The fragments of a chunk that were found. */
struct salvage_chunk {
    struct place_value value; /* The node of a fragment that was not found is a guess. */
    unsigned have;            /* number of fragments that were found */
    unsigned have_members;    /* those of them that are not on removed nodes */
    struct {
        unsigned store; /* index of the store */
        const struct sb_scan_frag *frag;
    } at[VS_EC_N_MAX]; /* `frag` is NULL for a fragment that was not found */
};

/* The snapshots and the log from one restore or salvage, or from the creation of the library. */
struct salvage_history {
    uint64_t block; /* its session numbers, divided by HISTORY_SESSIONS */
    const struct salvage_note **snapshots;
    size_t snapshot_count;
    int64_t from_ns, until_ns; /* limits set by other histories with the same block */
    int64_t last_ns;           /* time of its newest snapshot */
    bool is_given_up;          /* a later history has released the deletion hold */
    /* The fields from here on are known once it has been loaded. */
    bool has_snapshot, has_hold, has_losses;
    bool has_commits;   /* some are newer than its log */
    int64_t as_of_ns;   /* end of its log */
    int64_t changed_ns; /* latest change of a file or directory */
    struct history_mark mark;
    struct history_extent extent;
    struct lineage lineage;
    struct ns_state state;
};

/* The backup or old metadata directory that replaces a missing snapshot. */
struct salvage_fallback {
    enum salvage_base source; /* SALVAGE_BASE_NONE: there is none */
    struct ns_state state;
    int64_t made_ns;    /* time of the backup, or of the directory's latest change */
    struct vs_buf keys; /* text of its key slots */
    bool was_rejected;  /* by the fence; known once it is loaded */
};

struct salvage {
    const struct salvage_config *config;
    struct salvage_result *result;
    char *why;
    struct salvage_store stores[STORE_SET_MAX];
    unsigned store_count;
    int64_t progress_ns;                 /* when the next progress report is due */
    char scratch[META_REBUILD_PATH_MAX]; /* directory for temporary files */
    struct vs_id cluster;
    struct crypt_key *key; /* of an encrypted store; NULL: it is not, or that is not known yet */
    struct vs_buf keys;    /* text of its key slots */
    struct salvage_note *notes; /* ascending by id */
    size_t note_count;
    /* headers that were read after the scans: of segments, of samples, and of other fragments */
    struct disk_array note_headers, sample_headers, other_headers;
    _Atomic uint64_t records_read;
    uint64_t *inodes; /* inodes to which any fragment of a chunk belongs, ascending */
    size_t inode_count;
    const struct salvage_note **snapshots; /* holds those of `histories` */
    struct salvage_history *histories;     /* the newest comes first */
    size_t history_count;
    struct salvage_history *history; /* the one in `rebuild`; NULL if there is none */
    bool is_temporary;               /* `rebuild` is not the result */
    bool has_incomplete_commit, has_chosen_fallback;
    struct salvage_fallback fallback;
    struct meta_rebuild rebuild;
    struct ns_apply *apply;
    struct ns_state base; /* state record of the copy; `slot` is 0 when there is none */
    uint64_t log_session; /* of the last record of the log that was applied */
    /* Numbers of nodes whose store was not given. The first `absent_count` of them are in the
     * cluster, the others were removed from it. */
    uint32_t missing[NS_NODE_NUMBER_MAX];
    unsigned missing_count, absent_count;
    uint32_t node_last; /* highest number of a node */
};

#endif
