/* heal_files: the cursor over files. It queues the chunks that need another redundancy scheme, that
 * move to an emptier disk (meta/rebalance/balance.h), or that are not on the disk set of their file
 * (meta/model/file_set.h). It decides from the metadata, and touches no data disk.
 *
 * Happy path: files that have changed (meta/tiering/heal_forms.h) are checked first. A pass checks
 * all files in the order of their inodes, so its position is one number. The registers of a file
 * are read once to find its disk set, and once more only if it has work.
 *
 * Failure: work beyond the daily budget is counted, and done by the pass of a later day. A file for
 * which the nodes have no space is checked again when they change. A file whose manifest cannot be
 * read is logged and left as it is.
 *
 * Threads: one at a time; the steps wait for the metadata. */
#ifndef VS_META_REPAIR_HEAL_FILES_H
#define VS_META_REPAIR_HEAL_FILES_H

#include "meta/model/manifest.h"
#include "meta/rebalance/balance.h"
#include "meta/rebalance/home_files.h"
#include "meta/repair/heal_pace.h"
#include "meta/repair/heal_pass.h"

#define HEAL_FILES_PAGE      256
#define HEAL_FILES_STUCK_MAX 4096 /* With more such files, a pass finds them again. */

enum heal_files_mode { HEAL_FILES_IDLE, HEAL_FILES_AUDIT, HEAL_FILES_PASS };

/* The file that is being checked. */
struct heal_visit {
    uint64_t ino; /* 0: none */
    bool is_of_pass, is_new;
    bool may_move;   /* It has a name, so no other file decides where its chunks are. */
    bool stays_home; /* Rebalancing leaves it alone. */
    bool is_queueing;
    bool has_tally, has_recodes, is_scattered;
    bool is_stuck;
    uint64_t elsewhere;
    enum heal_kind move_kind; /* HEAL_BALANCE or HEAL_GATHER */
    struct mf_head head;
    uint32_t segment; /* the next one; after the last comes the probe chunk */
    struct file_wish wish;
    struct vs_form want;      /* of the first chunk */
    struct place_value first; /* its register */
    struct file_tally tally;
    struct file_set set;
};

struct heal_files {
    struct heal_context *ctx;
    uint64_t balance_bytes; /* see struct heal_config */
    enum heal_files_mode mode;
    bool is_blocked;                      /* A pass could not rebalance, because a node was down. */
    bool has_moved;                       /* The owner sets this when a chunk was rebalanced. */
    struct heal_estimate recode_estimate; /* for the report */
    int64_t settings_read_ns; /* The report covers the settings as of this time; 0: none. */
    /* private from here on */
    uint64_t after; /* The pass has begun the files up to this inode. */
    uint64_t page[HEAL_FILES_PAGE];
    unsigned page_count, page_at;
    bool is_at_end, is_audit_due, has_balance, is_uneven;
    struct home_files home;         /* read by a pass that rebalances */
    struct balance balance;         /* the stores at the start of the pass, with the moves since */
    struct vs_buf changed, written; /* inodes, descending */
    /* chunks that wait for a budget: by the last pass, and by this one so far */
    uint64_t unfunded[HEAL_KINDS], found_unfunded[HEAL_KINDS];
    struct heal_stuck {
        uint64_t ino, elsewhere;
    } stuck[HEAL_FILES_STUCK_MAX];
    unsigned stuck_count;
    bool has_more_stuck;
    uint64_t more_elsewhere;
    struct heal_visit visit;
};

/* Begin a pass over all files. HEAL_FILES_PASS replaces a running one, and empties the queues; an
 * audit follows it. */
void heal_files_begin(struct heal_files *f, enum heal_files_mode mode);
/* Take the files that heal_forms has found. -ENOMEM: they stay there. */
int heal_files_follow(struct heal_files *f);
/* Say whether heal_files_step() can do something now. `may_audit`: the audit's pause is over. */
bool heal_files_is_ready(const struct heal_files *f, bool may_audit);
/* Check about a thousand chunks. Returns 0, or the error of the metadata. */
int heal_files_step(struct heal_files *f, bool may_audit);

/* Work on this chunk has failed. */
void heal_files_failed(struct heal_files *f, const struct heal_due *due);
/* Check the files again that had failed or found no space. */
void heal_files_retry(struct heal_files *f);
/* Return how many bytes may be written for this kind today. During a deletion hold, only repair
 * has a budget. */
uint64_t heal_files_budget(struct heal_files *f, enum heal_kind kind);
/* Empty the queue of a kind whose budget is used up. */
void heal_files_postpone(struct heal_files *f, enum heal_kind kind);

/* Return the number of chunks of a kind that are queued or wait for a budget. */
uint64_t heal_files_due(const struct heal_files *f, enum heal_kind kind);
uint64_t heal_files_elsewhere(const struct heal_files *f);
/* Say whether files are left to be checked because of a change, so that the numbers are too low. */
bool heal_files_is_looking(const struct heal_files *f);

/* Fill in the members of a state that belong to the files, and continue from them. */
void heal_files_save(const struct heal_files *f, struct heal_state *ret);
void heal_files_restore(struct heal_files *f, const struct heal_state *state);
void heal_files_close(struct heal_files *f);

/* ---- meta/repair/heal_visit.c, for heal_files.c ---- */

/* Begin to check a file. One without chunks is finished at once. */
int heal_visit_begin(struct heal_files *f, uint64_t ino, bool is_of_pass, bool is_new);
/* Check one segment. Returns the number of its chunks, or an error; 0 at the end of the file. */
int heal_visit_step(struct heal_files *f);
void heal_visit_close(struct heal_visit *v);
/* Queue a chunk, or count it if its budget is used up. -ENOMEM. */
int heal_files_add(struct heal_files *f, const struct heal_due *due);

#endif
