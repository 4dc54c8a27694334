/* trash_op: the journal entries that operate on the trash, and their results.
 *
 * All of them share one encoding, so they reuse fields of struct ns_entry and struct ns_answer.
 * Only this module and the rules (meta/names/rule_trash.c) know which. The caller sets `now`.
 * Pointers are lent to the entry. Pure. */
#ifndef VS_META_MODEL_TRASH_OP_H
#define VS_META_MODEL_TRASH_OP_H

#include "meta/model/trash.h"

/* Operations of NS_E_TRASH. Only old logs have YIELD, RELEASE and END_MASS. */
enum trash_op {
    TRASH_OP_INIT = 1,
    TRASH_OP_CONFIG = 2,
    TRASH_OP_EXPIRE = 3,
    TRASH_OP_YIELD = 4,
    TRASH_OP_EMPTY = 5,
    TRASH_OP_RELEASE = 6,
    TRASH_OP_JUDGE = 7,
    TRASH_OP_LINK = 8,
    TRASH_OP_UNLINK = 9,
    TRASH_OP_MOVE = 10,
    TRASH_OP_REVERT = 11,
    TRASH_OP_EXTRACT = 12,
    TRASH_OP_YIELD_SMALL = 13, /* from here on: cluster format 5 */
    TRASH_OP_REOPEN = 14,
    TRASH_OP_DISCARD = 15, /* from here on: cluster format 9 */
    TRASH_OP_REDATE = 16,
    TRASH_OP_EXPECT = 17, /* from here on: cluster format 10 */
    TRASH_OP_END_MASS = 18,
    TRASH_OP_SEAL = 19, /* from here on: cluster format 12 */
    TRASH_OP_UPGRADE = 20,
    TRASH_OP_TRIM = 21, /* from here on: only after TRASH_OP_UPGRADE */
    TRASH_OP_REPORTED = 22,
    TRASH_OP_CLASSIFY = 23, /* from here on: with a list of struct trash_mark */
    TRASH_OP_HOLD_MASS = 24,
    TRASH_OP_END_HOLD = 25,
    TRASH_OP_PURGE = 26,
    TRASH_OP_DELETE = 27,
};

/* ---- settings and holds ---- */

/* -EEXIST unless the library has never been used. */
struct ns_entry trash_op_init(uint32_t days);
/* 0 turns the trash off. */
struct ns_entry trash_op_config(uint32_t days);
/* After that, with 0 days: how many directories have the policy `hold`, which no longer works. */
uint64_t trash_archives_of(const struct ns_answer *a);
/* Give the trash its classes. Unless `days` is 0, it replaces a retention of TRASH_DAYS_SHORT, or
 * turns on a trash that was never configured. Repeat it while trash_has_more(). The last one
 * also indexes the first part of the log. */
struct ns_entry trash_op_upgrade(uint32_t days);
/* Its `base_version` if it sets `logs_dir_times`. Old logs have 0. */
#define TRASH_UPGRADE_DIR_TIMES 1
/* After that: index the next part of the log (struct trash_indexed). It is an upgrade with this
 * `base_version`, by which a replica with a full disk knows that it can wait. */
struct ns_entry trash_op_index(void);
#define TRASH_UPGRADE_INDEX 2
/* A report has counted all last copies. -ESTALE: there are new ones since `last_copy_serial`. */
struct ns_entry trash_op_reported(uint64_t last_copy_serial);
/* The loss of this file or version raises no alarm. */
struct ns_entry trash_op_expect(uint64_t ino);
/* Judge the replacement of a video. By its container it has `whole_bytes`; 0: unknown. */
struct ns_entry trash_op_judge(uint64_t ino, uint64_t version, uint64_t whole_bytes);
/* Correct the times that a clock which was ahead has left in the log. With `is_confirmed` the user
 * vouches for the present time. Repeat it, unconfirmed, while trash_has_more(). */
struct ns_entry trash_op_redate(bool is_confirmed);
/* Log the cut of a snapshot (struct trash_seal). -EOPNOTSUPP: the trash is off. */
struct ns_entry trash_op_seal(void);
uint64_t trash_cut_of(const struct ns_answer *a);

/* ---- purging: these never purge what is held, and are repeated while trash_has_more() ---- */

/* `running_s` is that of struct clock_reading. While files are held, all records from the time
 * `history_s` on stay, for an undo; 0 means from the first hold on. Older cluster formats ignore
 * both. */
struct ns_entry trash_op_expire(int64_t running_s, int64_t history_s);
struct ns_entry trash_op_empty(uint64_t before_seq);
/* Drop the records before `before_s`, as long as the log is longer than `records`. Those stay that
 * keep content, or lead to its path. */
struct ns_entry trash_op_trim(uint64_t records, int64_t before_s);
/* Free so many bytes of inline content that may give way, the oldest first. With `versions`, only
 * of files with more than so many, and then also what had not settled. It goes on after the result
 * `previous`, which is zeroed at first. */
struct ns_entry trash_op_yield_small(uint64_t bytes, uint64_t versions,
                                     const struct ns_answer *previous);

bool trash_has_more(const struct ns_answer *a);
uint64_t trash_freed_bytes(const struct ns_answer *a);

/* ---- lists of records: those to which the operation does not apply are skipped ---- */

struct trash_marks {
    size_t count;
    uint8_t bytes[TRASH_MARKS_MAX * TRASH_MARK_BYTES];
};

/* The list must not be full. */
void trash_marks_add(struct trash_marks *l, struct trash_mark mark);
/* CLASSIFY gives unexamined items their standing, and perhaps a hold. HOLD_MASS holds items of the
 * stock. END_HOLD releases items, whose protection then begins again. DELETE purges items that are
 * not held. */
struct ns_entry trash_op_mark(enum trash_op op, const struct trash_marks *l);
/* Purge those that may give way at this running time. An empty list only reports that time. */
struct ns_entry trash_op_purge(const struct trash_marks *l, int64_t running_s);
/* Return the number of marks in the entry, or -EINVAL. */
int trash_marks_decode(const struct ns_entry *e, struct trash_mark ret[TRASH_MARKS_MAX]);
/* PURGE and DELETE may stop early. Return how many records of the list they have handled. */
size_t trash_marks_done(const struct ns_answer *a);

/* ---- names: none is ever replaced. -ESTALE: `from` is not a name of this inode ---- */

/* The inode may be in the trash. */
struct ns_entry trash_op_link(uint64_t ino, const struct trash_place *to);
/* The trash keeps the inode. */
struct ns_entry trash_op_unlink(uint64_t ino, const struct trash_place *from);
/* For a file whose content is elsewhere: only the policy `hold` keeps it. */
struct ns_entry trash_op_discard(uint64_t ino, const struct trash_place *from);
/* The same for an export. Its `count` logs the removal, so that snapshots keep the name. */
#define TRASH_DISCARD_LOGGED 1
struct ns_entry trash_op_export(uint64_t ino, const struct trash_place *from);
struct ns_entry trash_op_move(uint64_t ino, const struct trash_place *from,
                              const struct trash_place *to);
/* Let a deleted file accept one SWAP. */
struct ns_entry trash_op_reopen(uint64_t ino);

/* ---- versions ---- */

/* A version of a file. The rules cannot read the lists of chunks, so the caller compares them. */
struct trash_version {
    uint64_t ino, current_version; /* of the file; -ESTALE if it has another one */
    uint64_t seq;                  /* of the record that keeps the version */
    struct ns_time mtime;          /* that the result gets */
    struct vs_id *ids;             /* all that the version has */
    struct vs_id *current_ids;     /* those that only the current content has */
    size_t id_count, current_id_count;
};

/* Give the file, which has the name `at`, the content of the version. */
struct ns_entry trash_op_revert(const struct trash_version *v, const struct trash_place *at);
/* Make the version a file of its own. It must share no id with the file or its other versions. */
struct ns_entry trash_op_extract(const struct trash_version *v, const struct trash_place *to);

#endif
