/* The state of a salvage: the scanned stores, the commits that were found on them, and the
 * directory that is being made. For the files salvage*.c. */
#ifndef VS_META_RESCUE_SALVAGE_IMPL_H
#define VS_META_RESCUE_SALVAGE_IMPL_H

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
    char *given;   /* the path as the user gave it */
    int status;    /* of the scan */
    uint32_t node; /* number of the node; 0 while it is unknown */
};

/* A segment of which some store has a copy. */
struct salvage_note {
    struct vs_id id;
    struct vs_buf bytes;
    struct segment_note note; /* points into `bytes` */
};

/* The fragments of a chunk that were found. */
struct salvage_chunk {
    struct place_value value; /* The node of a fragment that was not found is a guess. */
    unsigned have;            /* number of fragments that were found */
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
    struct ns_state state;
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
    uint64_t *inodes; /* inodes to which any fragment of a chunk belongs, ascending */
    size_t inode_count;
    const struct salvage_note **snapshots; /* holds those of `histories` */
    struct salvage_history *histories;     /* the newest comes first */
    size_t history_count;
    struct salvage_history *history; /* the one in `rebuild`; NULL if there is none */
    bool is_temporary;               /* `rebuild` is not the result */
    bool has_incomplete_commit;
    struct meta_rebuild rebuild;
    struct ns_apply *apply;
    struct ns_state base; /* state record of the copy; `slot` is 0 when there is none */
    /* Numbers of nodes whose store was not given. The first `absent_count` of them are in the
     * cluster, the others were removed from it. */
    uint32_t missing[NS_NODE_NUMBER_MAX];
    unsigned missing_count, absent_count;
    uint32_t node_last; /* highest number of a node */
};

/* ---- functions of salvage_stores.c ---- */
/* Scan the stores in the directories, and read the copies of segments that they have. */
int salvage_stores_open(struct salvage *s);
void salvage_stores_close(struct salvage *s);
/* Read the payload of a fragment. -VS_ECORRUPT, -ENOMEM, I/O errors. */
int salvage_payload_read(struct sb_scan *scan, const struct sb_scan_frag *f, struct vs_buf *ret);
const struct salvage_note *salvage_note_find(const struct salvage *s, const struct vs_id *id);
/* Say whether any store has a fragment of a chunk of this inode. */
bool salvage_inode_seen(const struct salvage *s, uint64_t ino);

/* ---- functions of salvage_key.c ---- */
/* Find the key slots of the store beside the copies of its metadata, newest first, and open one
 * with the secret of the user. `ids` are those of all segments, ascending. */
int salvage_key_open(struct salvage *s, const struct vs_id *ids, size_t count);
/* Decrypt the payload of a segment, if it is encrypted. -VS_ECORRUPT, -ENOMEM. */
int salvage_key_note(const struct salvage *s, const struct vs_id *id, struct vs_buf *payload);
/* Keep the key slots in the metadata that are made, unless these have slots that the
 * secret opens. */
int salvage_key_keep(struct salvage *s);

/* ---- functions of salvage_chunk.c ---- */
/* Find the best set of the chunk's fragments. -ENOENT: there are too few; ret->value is LIVE if
 * there is any. */
int salvage_chunk_find(const struct salvage *s, const struct vs_id *id, struct salvage_chunk *ret);
/* Make up the placement of a chunk without any fragment. */
void salvage_chunk_guess(const struct salvage *s, const struct mf_chunk *chunk,
                         struct salvage_chunk *ret);
/* Read the whole chunk into `dst`, checked only by the records of its fragments, and decrypted if
 * the store is encrypted. Returns its length, -VS_ECORRUPT or -ENOMEM. */
int64_t salvage_chunk_bytes(struct salvage *s, const struct vs_id *id,
                            const struct salvage_chunk *c, uint8_t *dst);
/* Read the whole chunk into `dst`, checked also by the manifest. -VS_ECORRUPT, -VS_EDEGRADED,
 * -ENOMEM. */
int salvage_chunk_read(struct salvage *s, const struct mf_chunk *chunk, uint8_t *dst);
/* List all chunks of a manifest head in order, on the heap. -ENOENT: a segment is missing;
 * -ENOMEM. */
int salvage_head_chunks(const struct salvage *s, const struct mf_head *head, struct mf_chunk **ret,
                        size_t *ret_count);
/* Returns 0 if every chunk can be rebuilt, otherwise -ENOENT. */
int salvage_head_whole(const struct salvage *s, const struct mf_head *head);

/* ---- functions of salvage_history.c ---- */
/* Fill the namespace from all histories, and make the applier. */
int salvage_histories_load(struct salvage *s);
/* Record up to which time the result is complete. */
int salvage_histories_mark(struct salvage *s);
/* Say whether a chunk or segment was written by s->history. `time_ns` is 0 if unknown. */
bool salvage_history_has(const struct salvage *s, uint64_t session, const struct vs_id *id,
                         int64_t time_ns);
/* Say whether the commit is of another history that has no snapshot on the nodes. */
bool salvage_note_is_stray(const struct salvage *s, const struct salvage_note *n);
int64_t salvage_time_ns(struct ns_time t);

/* ---- functions of salvage_merge.c ---- */
/* Changes after these times are unknown to the other namespace. */
struct salvage_since {
    int64_t theirs_ns, ours_ns;
};
int salvage_merge(struct salvage *s, struct kv *theirs, struct salvage_since since);

/* ---- functions of salvage_base.c ---- */
/* Fill the namespace from the newest intact copy of the metadata; without one it is empty. */
int salvage_base_load(struct salvage *s);
/* ---- functions of salvage_tail.c ---- */
/* Apply the journal entries that are newer than the copy. */
int salvage_tail_apply(struct salvage *s);

/* ---- functions of salvage_base.c ---- */
/* Give numbers to the stores, raise the counters above every number that was found, and make the
 * applier. */
int salvage_base_ready(struct salvage *s);
/* Remove the records that only the salvage itself needed. */
int salvage_base_end(struct salvage *s);
/* Apply one entry. Returns the status of its answer; -EIO: the namespace cannot be used any
 * more. */
int salvage_apply(struct salvage *s, struct ns_entry *e, struct ns_answer *ret);

/* ---- functions of salvage_files.c ---- */
/* Add the files that were committed after the copy. */
int salvage_files_merge(struct salvage *s, bool takes_strays);

/* ---- functions of salvage_regs.c ---- */
struct salvage_name {
    uint64_t ino, parent;
    char name[NS_NAME_BYTES_MAX + 1];
    size_t len;
};
/* Find any name of the inode. 1: done; 0: it has none. This reads all names of the namespace. */
int salvage_name_of(struct salvage *s, uint64_t ino, struct salvage_name *ret);
/* Say whether so many nodes are missing that they may hold all of a file or of a log record. */
bool salvage_may_be_elsewhere(const struct salvage *s);
/* Make the registers of all files with chunks, and report what is lost. */
int salvage_regs_make(struct salvage *s);

/* ---- functions of salvage.c ---- */
void salvage_say(struct salvage *s, enum salvage_word word, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Report progress, unless the last report was less than SALVAGE_PROGRESS_MS ago. */
#define SALVAGE_PROGRESS_MS 250
void salvage_progress(struct salvage *s, const char *phase, uint64_t done, uint64_t total);
/* Write the reason why the salvage fails, and return `r`. */
int salvage_fail(struct salvage *s, int r, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

#endif
