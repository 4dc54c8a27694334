/* The steps of a salvage, and the functions that they share. For the files salvage*.c. */
#ifndef VS_META_RESCUE_SALVAGE_IMPL_H
#define VS_META_RESCUE_SALVAGE_IMPL_H

#include "meta/model/trash.h"
#include "meta/names/segments.h"
#include "meta/names/tx.h"
#include "meta/rescue/salvage_history.h"

/* ---- functions of salvage_stores.c ---- */
/* Scan the stores in the directories. */
int salvage_stores_open(struct salvage *s);
void salvage_stores_close(struct salvage *s);
/* End the salvage because store `index` has failed with `r`. */
int salvage_store_fail(struct salvage *s, unsigned index, int r);
/* Reserve temporary space for `count` items. An error ends the salvage. */
int salvage_scratch_reserve(struct salvage *s, struct disk_array *a, uint64_t count,
                            size_t item_bytes);

/* ---- functions of salvage_parallel.c ---- */
struct salvage_work {
    const char *phase;
    uint64_t count;
    /* Called by any thread, once for each index. An error stops the remaining calls. */
    int (*run)(struct salvage *s, void *arg, uint64_t index);
    void *arg;
    void (*report)(struct salvage *s); /* NULL: the progress is the number of calls */
};
/* Do work that waits for disks on many threads. Returns one of the errors, or 0. */
int salvage_parallel(struct salvage *s, const struct salvage_work *work);

/* ---- functions of salvage_notes.c ---- */
/* Read the copies of segments, open the key, describe all fragments, and list their inodes. */
int salvage_notes_read(struct salvage *s);
const struct salvage_note *salvage_note_find(const struct salvage *s, const struct vs_id *id);
/* Say whether any store has a fragment of a chunk of this inode. */
bool salvage_inode_seen(const struct salvage *s, uint64_t ino);

/* ---- functions of salvage_infer.c ---- */
/* Afterwards no fragment of a chunk is SB_SCAN_LISTED. */
int salvage_fragments_describe(struct salvage *s);

/* ---- functions of salvage_key.c ---- */
/* Find the key slots of the store beside the copies of its metadata, newest first, and open one
 * with the secret of the user. s->notes have their stored bytes. */
int salvage_key_open(struct salvage *s);
/* Keep the key slots in the metadata that are made, unless these have slots that the
 * secret opens. */
int salvage_key_keep(struct salvage *s);

/* ---- functions of salvage_chunk.c ---- */
/* Return the length of the chunk on the nodes. */
uint32_t salvage_stored_bytes(const struct mf_chunk *chunk);
/* Find the best set of the chunk's fragments. -ENOENT: there are too few; ret->value is LIVE if
 * there is any. */
int salvage_chunk_find(struct salvage *s, const struct vs_id *id, struct salvage_chunk *ret);
/* The same for a chunk of a manifest. If it has no fragment of its length, the result is -ENOENT,
 * and the placement is a guess. */
int salvage_chunk_find_listed(struct salvage *s, const struct mf_chunk *chunk,
                              struct salvage_chunk *ret);
/* Read the whole chunk into `dst`, checked only by the records of its fragments, and decrypted if
 * the store is encrypted. Returns its length, -VS_ECORRUPT or -ENOMEM. */
int64_t salvage_chunk_bytes(struct salvage *s, const struct vs_id *id,
                            const struct salvage_chunk *c, uint8_t *dst);
/* Read the whole chunk into `dst`, checked also by the manifest. -VS_ECORRUPT, -VS_EDEGRADED,
 * -ENOMEM. */
int salvage_chunk_read(struct salvage *s, const struct mf_chunk *chunk, uint8_t *dst);
/* Decode a segment of the head, and return its number of chunks. -ENOENT: it is missing, or a
 * reader would refuse it. */
int salvage_segment_chunks(const struct salvage *s, const struct mf_head *head, uint32_t index,
                           struct mf_chunk ret[MF_SEGMENT_CHUNKS]);
/* List all chunks of a manifest head in order, on the heap. -ENOENT: a segment is missing;
 * -ENOMEM. */
int salvage_head_chunks(const struct salvage *s, const struct mf_head *head, struct mf_chunk **ret,
                        size_t *ret_count);
/* Returns 0 if every chunk can be rebuilt, otherwise -ENOENT. */
int salvage_head_whole(struct salvage *s, const struct mf_head *head);

/* ---- functions of salvage_fallback.c ---- */
/* Set s->fallback, once. -ENOMEM. */
int salvage_fallback_choose(struct salvage *s);
/* Fill the namespace from it. 1: done; 0: there is none. */
int salvage_fallback_load(struct salvage *s);
/* Fill the namespace from config->present. 1: done; 0: it was rebuilt and has not changed since, so
 * it is no more than a fallback. */
int salvage_present_load(struct salvage *s);
/* Report a loss if it was used, and the log has not brought it up to date. */
void salvage_fallback_report(struct salvage *s);

/* ---- functions of salvage_tail.c ---- */
/* Apply the journal entries that are newer than the copy. */
int salvage_tail_apply(struct salvage *s);

/* ---- functions of salvage_base.c ---- */
/* Fill the namespace from the present metadata, the newest intact snapshot, or a fallback. */
int salvage_base_load(struct salvage *s);
/* Set snapshot->is_incomplete: by its fragments, or with `reads_it` by its checksums. -ENOMEM. */
int salvage_base_check(struct salvage *s, struct salvage_snapshot *snapshot, bool reads_it);
int salvage_base_load_snapshot(struct salvage *s, struct salvage_snapshot *snapshot);
/* Raise the counters to those of a history that is about to be merged. */
int salvage_base_raise(struct salvage *s, const struct ns_state *other);
/* Stamp an inode, if the namespace has runs. */
int salvage_base_stamp(struct salvage *s, uint64_t ino, struct stamp stamp);
/* Give numbers to the stores, raise the counters above every number that was found, and make the
 * applier. */
int salvage_base_ready(struct salvage *s);
/* Remove the records that only the salvage itself needed. */
int salvage_base_end(struct salvage *s);
/* Replace the applier, after its failure or after a direct change of the state record. */
int salvage_applier_renew(struct salvage *s);
/* Apply one entry. Returns the status of its answer, -VS_ECORRUPT if it needs a damaged record, or
 * -EIO if the namespace cannot be used any more. */
int salvage_apply(struct salvage *s, struct ns_entry *e, struct ns_answer *ret);
/* Make a change that no entry can express. If `edit` fails, nothing is changed. */
typedef int salvage_edit_fn(struct ns_tx *tx, void *arg);
int salvage_edit(struct salvage *s, salvage_edit_fn *edit, void *arg);

/* ---- functions of salvage_nodes.c ---- */
/* Give each store its node, and list the nodes without a store. */
int salvage_nodes_number(struct salvage *s);
/* Once the registers are made, record where the stores are, and which removed ones are needed. */
int salvage_nodes_record(struct salvage *s);

/* ---- functions of salvage_files.c ---- */
/* Add the files that s->history has committed after the end of its log. */
int salvage_files_add_own(struct salvage *s);
/* Describe a commit with this head and these chunks for an entry. It points into `about`. */
struct ns_new_content salvage_commit_content(const struct file_about *about,
                                             const struct mf_head *head,
                                             const struct mf_chunk *chunks, size_t count);
/* An ancestor of the result has decided on the known commits of this block. */
void salvage_files_claim_known(struct salvage *s, uint64_t block);
/* Add the files whose commits no history has claimed. */
int salvage_files_add_others(struct salvage *s);
/* Add a commit as a new file, whatever has become of its inode. */
int salvage_files_add_beside(struct salvage *s, const struct salvage_note *note);

/* ---- functions of salvage_deleted.c ---- */
int salvage_numbers_add(struct salvage_numbers *l, uint64_t number);
void salvage_numbers_sort(struct salvage_numbers *l);
/* The list must be ascending. */
bool salvage_numbers_have(const struct salvage_numbers *l, uint64_t number);
/* Say whether so many nodes are missing that they may hold all of a file or of a log record. */
bool salvage_may_be_elsewhere(const struct salvage *s);
/* Return the inode whose content the record keeps, or 0. */
uint64_t salvage_trash_inode(const struct trash_record *t);
/* Remove those of `inodes` that were deleted for good, and add them to `deleted`. */
int salvage_deleted_remove(struct salvage *s, const struct salvage_numbers *inodes,
                           struct salvage_numbers *deleted);

/* ---- functions of salvage_released.c ---- */
/* The sequence numbers of all released ids, whatever their owner and type. */
struct salvage_released {
    struct salvage_seq_range {
        uint64_t first, last;
    } * at; /* ascending, without overlaps; the owner frees it */
    size_t count, cap;
};
int salvage_released_load(struct salvage *s, struct salvage_released *ret);
/* Make sure that neither the segment nor its chunks are collected. */
int salvage_released_undo(struct salvage *s, const struct salvage_released *l,
                          const struct vs_id *segment, const struct mf_chunk *chunks, int count);

/* ---- functions of salvage_regs.c ---- */
struct salvage_name {
    uint64_t ino, parent;
    char name[NS_NAME_BYTES_MAX + 1];
    size_t len;
};
/* Find any name of the inode. 1: done; 0: it has none. This reads all names of the namespace. */
int salvage_name_of(struct salvage *s, uint64_t ino, struct salvage_name *ret);
#define SALVAGE_PATH_BYTES 4096
/* Describe the inode for a report: by a path, or by its name in the trash. */
void salvage_path_of(struct salvage *s, uint64_t ino, char path[SALVAGE_PATH_BYTES]);
/* Make the registers of all files with chunks, and report what is lost. */
int salvage_regs_make(struct salvage *s);

/* ---- functions of salvage.c ---- */
void salvage_say(struct salvage *s, enum salvage_word word, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Report progress, unless the last report was less than SALVAGE_PROGRESS_MS ago. */
#define SALVAGE_PROGRESS_MS 250
void salvage_progress(struct salvage *s, const char *phase, uint64_t done, uint64_t total);
/* Say whether the error ends the salvage. Any other one concerns only a file or a record. */
bool salvage_is_fatal(int r);
/* Turn an error of a write to the new directory into a fatal one, and keep its reason. */
int salvage_write_check(struct salvage *s, int r);
/* Write the reason why the salvage fails, and return `r`. */
int salvage_fail(struct salvage *s, int r, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

#endif
