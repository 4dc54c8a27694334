/* The state of a salvage: the scanned stores, the commits that were found on them, and the
 * directory that is being made. For the files salvage*.c. */
#ifndef VS_META_RESCUE_SALVAGE_STATE_H
#define VS_META_RESCUE_SALVAGE_STATE_H

#include "meta/history/log_tree.h"
#include "meta/model/fence_state.h"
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
    bool is_claimed;               /* A history that was loaded has decided on its commit. */
    bool is_released;              /* One has recorded its deletion. */
    bool is_used;                  /* by a file of the result; known at the end */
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

struct salvage_snapshot {
    struct salvage_note *note;
    bool is_checked, is_incomplete, is_loaded;
};

/* A record of the metadata log. */
struct salvage_record {
    struct vs_id id;
    uint64_t session;
    bool is_whole; /* Then the next four fields are those of its struct tail_record. */
    bool has_run;
    uint64_t continues, after, upto;
    bool is_used;    /* By its session, it continues a snapshot that was loaded. */
    bool is_applied; /* up to its end, in any history */
};

struct salvage_log {
    struct salvage_record *records; /* ascending by id */
    size_t count;
    struct log_spans spans; /* sorted; `record` is an index of `records` */
};

/* A snapshot, or what takes its place, with one path through its log. */
struct salvage_history {
    struct salvage_snapshot *snapshot; /* NULL if it has another base, or none */
    uint64_t block;                    /* salvage_block() of its sessions */
    size_t tip;                        /* the rank of its path, as for log_tree_tip() */
    /* The fields from here on are known at the end of its log. */
    bool has_more_tips, has_hold;
    struct ns_state state;
    struct lineage lineage;
    struct stamp root; /* counts for the inodes without a stamp */
    struct salvage_mark mark;
};

struct salvage_numbers {
    uint64_t *at; /* the owner frees it */
    size_t count, cap;
};

/* What a history that was loaded shows about the segments that are not on the nodes. */
struct salvage_evidence {
    struct lineage lineage;
    struct salvage_numbers missing_seqs; /* of those that it still refers to; ascending */
    bool is_incomplete;                  /* as in its mark */
};

/* The backup or old metadata directory that replaces a missing snapshot. */
struct salvage_fallback {
    enum salvage_base source; /* SALVAGE_BASE_NONE: there is none */
    struct ns_state state;
    struct fence_state fence; /* as it is stored */
    int64_t made_ns;          /* time of the backup, or of the directory's latest change */
    struct vs_buf keys;       /* text of its key slots */
    bool is_loaded;           /* in place of a snapshot */
    bool was_rejected;        /* by the fence; known once it is loaded */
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
    struct salvage_snapshot *snapshots; /* the highest sequence number comes first */
    size_t snapshot_count;
    struct salvage_log log;
    struct salvage_history history; /* the one that `rebuild` began as */
    struct lineage known;           /* of the result so far */
    struct salvage_evidence *evidence;
    size_t evidence_count, evidence_cap;
    bool is_temporary; /* `rebuild` is not the result */
    bool has_merged, has_incomplete_commit, has_chosen_fallback;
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
