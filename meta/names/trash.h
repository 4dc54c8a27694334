/* trash: how the rules of the journal keep the trash (meta/model/trash.h).
 *
 * A rule reports each change of the library before it makes the change. While the trash is off that
 * does nothing. Functions without a result keep errors in `tx`. */
#ifndef VS_META_NAMES_TRASH_H
#define VS_META_NAMES_TRASH_H

#include "meta/client/req.h"
#include "meta/model/trash_age.h"
#include "meta/model/trash_guard.h"
#include "meta/model/trash_subtree.h"
#include "meta/names/old_log.h"
#include "meta/names/tx.h"

struct ns_name {
    uint64_t dir;
    const char *text;
    size_t len;
};

/* ---- places: meta/names/trash_place.c ---- */

/* A place, and the memory of its path, which is filled from the end. */
struct ns_place {
    struct trash_place at;
    bool is_ordinary;         /* It is not in the inbox, temporary, or under the policy `off`. */
    bool is_temporary;        /* Only its name keeps it from being ordinary. */
    enum trash_policy policy; /* of its directory */
    char path[TRASH_PATH_BYTES_MAX];
};

/* `mode` is that of the inode which has or gets the name. */
void ns_trash_place(struct ns_tx *tx, struct ns_name name, uint32_t mode, struct ns_place *ret);
/* Return the policy that is set on the directory itself. */
enum trash_policy ns_trash_own_policy(struct ns_tx *tx, const struct ns_inode *dir);
/* The same, but a directory that was moved out of an archive takes the policy along. */
enum trash_policy ns_trash_policy_of(struct ns_tx *tx, const struct ns_inode *dir);

/* ---- the policy `hold`: meta/names/trash_protect.c ---- */

/* Whether the inode has been below an archive (meta/model/trash_guard.h), and is not there now. */
bool ns_trash_is_protected(struct ns_tx *tx, const struct ns_inode *i);
void ns_trash_protect(struct ns_tx *tx, const struct ns_inode *i, bool is_protected);
/* `e` is a SETXATTR or REMOVEXATTR of `i`. */
void ns_trash_note_policy(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i);
uint64_t ns_trash_count_archives(struct ns_tx *tx);
/* Look for a name of the file in all archives. True: there is one, or they are too large to tell;
 * `ret->ino` is then the directory that has the name `ret->name`, or 0. */
bool ns_trash_find_in_archives(struct ns_tx *tx, uint64_t ino, struct ns_item *ret);

/* ---- time: meta/names/trash_clock.c ---- */

/* Observe the time of the entry, and set tx->log_floor_s. The result is zeroed in older formats. */
struct trash_clock ns_trash_clock(struct ns_tx *tx, const struct trash_state *s);
/* Let the retention of this record begin now. */
void ns_trash_retain_from_now(struct ns_tx *tx, uint64_t seq);
/* Observe the running time of an expiry. Returns the time by which it measures ages, and as the
 * serial the first record that is too new to expire. */
struct clock_reading ns_trash_proven_time(struct ns_tx *tx, struct trash_state *s,
                                          const struct trash_clock *clock, uint64_t running_s);
bool ns_trash_has_expired(struct ns_tx *tx, const struct trash_state *s,
                          struct clock_reading proven, const struct trash_record *t);
/* Apply TRASH_OP_REDATE. True: there may be more to do. */
bool ns_trash_redate(struct ns_tx *tx, struct trash_state *s, bool is_confirmed);

/* ---- reports of changes: meta/names/trash_log.c ---- */

void ns_trash_added(struct ns_tx *tx, struct ns_name at, const struct ns_inode *i);
/* `successor` is the inode that takes the name, or NULL. */
void ns_trash_removed(struct ns_tx *tx, struct ns_name at, uint64_t ino,
                      const struct ns_inode *successor);
void ns_trash_renamed(struct ns_tx *tx, struct ns_name from, struct ns_name to,
                      const struct ns_inode *i);
/* `e` is the SWAP that gives `i` new content. */
void ns_trash_rewritten(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i);
/* `set` is a set of enum ns_set. */
void ns_trash_attr(struct ns_tx *tx, const struct ns_inode *i, uint32_t set);
/* `e` is the SETXATTR or REMOVEXATTR. */
void ns_trash_xattr(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i);
/* Apply TRASH_OP_SEAL, and return the seq of its record. */
int ns_trash_seal(struct ns_tx *tx, uint64_t *ret_seq);

/* `e` is a SWAP of a deleted inode. Say whether TRASH_OP_REOPEN has allowed it. */
bool ns_trash_rewrites_deleted(struct ns_tx *tx, const struct ns_entry *e);

/* ---- the age of regular files, from cluster format 10 on: meta/names/trash_age.c ---- */

/* Its modification time is about to be set. */
void ns_age_touched(struct ns_tx *tx, const struct ns_inode *i);
/* `e` is a SWAP. `version_ino` keeps the old content, or is 0. */
void ns_age_rewritten(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i,
                      uint64_t version_ino);
/* `successor` takes the name that `old` has or had. */
void ns_age_replaced(struct ns_tx *tx, const struct ns_inode *old,
                     const struct ns_inode *successor);
/* It loses an ordinary name, and keeps or gets another. `to` is NULL if that is unknown. */
void ns_age_renamed(struct ns_tx *tx, const struct ns_inode *i, const struct trash_place *from,
                    const struct trash_place *to);
/* It loses one of several names, under the policy `auto`. */
void ns_age_unlinked(struct ns_tx *tx, const struct ns_inode *i);
/* Whether that has happened within the last day. */
bool ns_age_was_just_unlinked(struct ns_tx *tx, const struct ns_inode *i);
/* It comes back from the trash, so its next loss is a new one. */
void ns_age_restored(struct ns_tx *tx, const struct ns_inode *i);
/* The owner agrees to its loss. -ENOENT. */
int ns_age_expect(struct ns_tx *tx, uint64_t ino);

/* ---- holds: meta/names/trash_hold.c ---- */

/* The content of `old` is replaced by that of the inode `successor`, and `t` is about to be logged
 * for that; `t` may be NULL. With `successor` 0 it is deleted. `continues`: the writer of `old` is
 * still at work. */
void ns_trash_replaced(struct ns_tx *tx, struct trash_state *s, const struct ns_inode *old,
                       uint64_t successor, bool continues, struct trash_record *t);
/* Judge the inode if it has replaced a video. By its container it has `whole_bytes`; 0: unknown. */
void ns_trash_judge(struct ns_tx *tx, const struct ns_inode *i, uint64_t whole_bytes);
/* Whether the loss that `t` records can look like damage. An undo is meant to take recent work
 * back. */
bool ns_trash_may_be_damage(const struct ns_tx *tx, const struct ns_inode *i,
                            const struct trash_record *t);
/* Return the duration of a video; 0 if the inode is not known to be one. */
uint64_t ns_trash_video_ms(struct ns_tx *tx, const struct ns_inode *i);

/* `i` loses the name `t->place`, and `t` is about to be logged for that. `successor` takes the name
 * at once, or is 0. */
void ns_trash_vacate(struct ns_tx *tx, const struct trash_record *t, const struct ns_inode *i,
                     uint64_t successor);
/* `i` gets a name. */
void ns_trash_occupy(struct ns_tx *tx, struct trash_state *s, struct ns_name at,
                     const struct ns_inode *i);
/* `i` loses its last name. If it was replaced under an earlier one, make `t` pending. */
void ns_trash_check_successor(struct ns_tx *tx, const struct trash_state *s,
                              const struct ns_inode *i, struct trash_record *t);
/* The record leaves the log. */
void ns_trash_forget_vacated(struct ns_tx *tx, const struct trash_record *t);
/* End all holds of a record: meta/names/rule_trash.c. */
void ns_trash_release(struct ns_tx *tx, struct trash_state *s, const struct trash_record *was);

/* ---- classes: meta/names/trash_queue.c ---- */

/* Return `since_s` for a record that gets its standing now. */
int64_t ns_trash_standing_time(const struct ns_tx *tx, const struct trash_state *s);
/* Make the queues and the ledger follow the change of a record. `was` may be NULL. */
void ns_trash_requeue(struct ns_tx *tx, struct trash_state *s, const struct trash_record *was,
                      const struct trash_record *t);
/* Give a new record its standing. `policy` is the strictest of the file's. */
void ns_trash_enter(const struct ns_tx *tx, const struct trash_state *s, enum trash_policy policy,
                    struct trash_record *t);
/* Correct the standings that a clock which was ahead has dated. True: there may be more. */
bool ns_trash_redate_queues(struct ns_tx *tx, struct trash_state *s);
/* The same for one record, which need not be in a queue. */
void ns_trash_redate_standing(struct ns_tx *tx, struct trash_state *s,
                              const struct trash_record *was);
int ns_trash_rule_upgrade(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a);
/* Answer TRASH_READ_QUEUE. 1: the request names something else. Threads: any. */
int ns_trash_read_queue(struct kv *kv, struct meta_req *r);

/* ---- purging: meta/names/rule_trash_purge.c ---- */

/* Apply EXPIRE, EMPTY, TRIM or YIELD_SMALL. */
int ns_trash_rule_sweep(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a);
/* Delete the content of a record that is not held. Returns the record as it is then, and adds the
 * number of ids that were handled to *ids. */
struct trash_record ns_trash_purge_content(struct ns_tx *tx, struct trash_state *s,
                                           const struct trash_record *was, uint64_t *ids);
/* Apply PURGE or DELETE. */
int ns_trash_rule_purge(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a);

/* ---- records and content: meta/names/trash_keep.c ---- */

/* False: the library has never had a trash, and *ret is zeroed. */
bool ns_trash_load(struct ns_tx *tx, struct trash_state *ret);
void ns_trash_store(struct ns_tx *tx, struct trash_state *s);
/* Load the record of format 5, note that the library is in use, and store it. */
struct trash_library ns_trash_library(struct ns_tx *tx, const struct trash_state *s);
/* Read a record, whose texts are copied to `texts`. -ENOENT. */
int ns_trash_get(struct ns_tx *tx, uint64_t seq, struct vs_buf *texts, struct trash_record *ret);
/* Store a record and update the counters. `was` is the record before the change, or NULL. */
void ns_trash_put(struct ns_tx *tx, struct trash_state *s, const struct trash_record *was,
                  const struct trash_record *t);
/* Return the inline bytes that the record keeps. */
uint64_t ns_trash_small_bytes(const struct trash_record *t);
/* The result is zeroed if the trash keeps nothing of the inode. */
struct trash_inode ns_trash_inode(struct ns_tx *tx, uint64_t ino);
void ns_trash_put_inode(struct ns_tx *tx, uint64_t ino, const struct trash_inode *kept);
/* Copy the content and attributes of `i` to a version for the record `t`. */
void ns_trash_keep_version(struct ns_tx *tx, const struct ns_inode *i, struct trash_record *t);
/* Return the seq of the record that keeps the newest version of the inode, or 0. */
uint64_t ns_trash_newest_version(struct ns_tx *tx, const struct trash_state *s, uint64_t ino);
/* The inode does not use these ids any more: release them, or retire them if a version may. */
int ns_trash_retire(struct ns_tx *tx, uint64_t ino, const struct vs_id *ids, size_t count);
/* Give up what the record keeps, and change `t`, which the caller stores. With `deletes` false the
 * inode or version stays, because it gets a name. Returns the number of ids that were handled. */
size_t ns_trash_unkeep(struct ns_tx *tx, struct trash_state *s, struct trash_record *t,
                       bool deletes);

/* Answer a META_GETXATTR of NS_INO_TRASH. Threads: any. */
int ns_trash_read(struct kv *kv, struct meta_req *r);

#endif
