/* trash_op: the journal entries that operate on the trash, and their results.
 *
 * All of them share one encoding, so they reuse fields of struct ns_entry and struct ns_answer.
 * Only this module and the rules (meta/names/rule_trash.c) know which. The caller sets `now`.
 * Pointers are lent to the entry. Pure. */
#ifndef VS_META_MODEL_TRASH_OP_H
#define VS_META_MODEL_TRASH_OP_H

#include "meta/model/trash.h"

/* ---- settings and holds ---- */

/* -EEXIST unless the library has never been used. */
struct ns_entry trash_op_init(uint32_t days);
/* 0 turns the trash off. */
struct ns_entry trash_op_config(uint32_t days);
/* After that, with 0 days: how many directories have the policy `hold`, which no longer works. */
uint64_t trash_archives_of(const struct ns_answer *a);
struct ns_entry trash_op_release(uint64_t seq);
/* End the holds after mass changes. Repeat it while trash_has_more(). */
struct ns_entry trash_op_release_mass(void);
/* Stop holding further changes after a mass change; what is held stays so. -ESTALE unless the trash
 * holds so many files. */
struct ns_entry trash_op_end_mass(uint64_t held_files);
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
/* Free so many bytes in chunks, the oldest first. */
struct ns_entry trash_op_yield(uint64_t bytes);
/* The same for inline content, of files with more than `versions` versions unless that is 0. It
 * goes on after the result `previous`, which is zeroed at first. */
struct ns_entry trash_op_yield_small(uint64_t bytes, uint64_t versions,
                                     const struct ns_answer *previous);

bool trash_has_more(const struct ns_answer *a);
uint64_t trash_freed_bytes(const struct ns_answer *a);

/* ---- names: none is ever replaced. -ESTALE: `from` is not a name of this inode ---- */

/* The inode may be in the trash. */
struct ns_entry trash_op_link(uint64_t ino, const struct trash_place *to);
/* The trash keeps the inode. */
struct ns_entry trash_op_unlink(uint64_t ino, const struct trash_place *from);
/* For a file that was exported: only the policy `hold` keeps it. */
struct ns_entry trash_op_discard(uint64_t ino, const struct trash_place *from);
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
