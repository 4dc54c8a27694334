/* The steps of a salvage that find, load and merge histories. For the files salvage*.c. */
#ifndef VS_META_RESCUE_SALVAGE_HISTORY_H
#define VS_META_RESCUE_SALVAGE_HISTORY_H

#include "meta/rescue/salvage_state.h"

/* ---- functions of salvage_history.c ---- */
/* Fill the namespace from all histories, and make the applier. */
int salvage_histories_load(struct salvage *s);
/* Record what the result knows, and that it was salvaged. */
int salvage_histories_mark(struct salvage *s);
static inline uint64_t salvage_block(uint64_t session)
{
    return session / HISTORY_SESSIONS;
}
/* Before cluster format 8, two restores of one backup had the same block. */
bool salvage_block_has_twins(const struct salvage *s, uint64_t block);
/* Whoever releases the deletion hold gives up the earlier histories. What is missing of them is no
 * loss. */
bool salvage_block_is_given_up(const struct salvage *s, uint64_t block);

/* ---- functions of salvage_merge.c ---- */
int salvage_merge(struct salvage *s, struct kv *theirs, const struct salvage_history *history);

/* ---- functions of salvage_evidence.c ---- */
/* Keep the records of `history`, which is `s` itself or a temporary salvage. */
int salvage_evidence_add(struct salvage *s, const struct salvage *history);
/* Set `is_released` of the commits that it has deleted. */
void salvage_evidence_mark_released(const struct salvage *history);
/* Return whether a history has deleted this segment, which is not on the nodes. `change` is the
 * stamp of the inode that refers to it. */
bool salvage_evidence_has_deletion(const struct salvage *s, const struct vs_id *segment,
                                   struct stamp change);
/* Return whether a history without gaps has reserved this id, and so descends from its writer. */
bool salvage_evidence_knows(const struct salvage *s, const struct vs_id *id);
void salvage_evidence_close(struct salvage *s);

/* ---- functions of salvage_unclaimed.c ---- */
/* Add the commits that the merged histories neither have nor have deleted. */
int salvage_unclaimed_settle(struct salvage *s);

/* ---- functions of salvage_log.c ---- */
int salvage_log_list(struct salvage *s);
/* `bytes` has MF_CHUNK_BYTES_MAX. -ENOENT, -VS_ECORRUPT: the record is incomplete. */
int salvage_log_read(struct salvage *s, const struct salvage_record *record, uint8_t *bytes,
                     struct tail_record *ret);
/* Return whether the log of this block has a change that the result lacks. */
bool salvage_log_has_news(const struct salvage *s, uint64_t block);
/* These report losses: the slots between the two, and changes that no history has reached. */
void salvage_log_report_gap(struct salvage *s, uint64_t slot, uint64_t next);
void salvage_log_report_unused(struct salvage *s);
/* Add the ids of the records that were applied. */
int salvage_log_add_used(const struct salvage *s, struct lineage *l);

#endif
