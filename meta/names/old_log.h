/* old_log: how the entries that earlier releases have logged differ from today's.
 *
 * New entries always have the current cluster format (common/http/cluster_format.h). Older ones
 * occur in the journal at the first start after an upgrade, and in the log on the nodes, which a
 * salvage replays. They must have exactly their original effect, because later entries refer to it,
 * down to the numbers of inodes. Only the functions of this file may read tx->old_format. */
#ifndef VS_META_NAMES_OLD_LOG_H
#define VS_META_NAMES_OLD_LOG_H

#include "meta/names/tx.h"

static inline bool ns_entry_is_older_than(const struct ns_tx *tx, unsigned format)
{
    return tx->old_format != 0 && tx->old_format < format;
}

/* Publishing obeys permissions, owners and set-group-id bits, and a creator may choose a group. */
static inline bool ns_checks_owners(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 2);
}

/* Retry records and reserved inode numbers are pruned (meta/names/prune.h). */
static inline bool ns_prunes(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 4);
}

/* There may be more than NS_NODES_FORMAT_3_MAX nodes. */
static inline bool ns_allows_many_nodes(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 4);
}

/* The trash has policies, and judges each subtree by itself (meta/model/trash_subtree.h). */
static inline bool ns_trash_has_subtrees(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 5);
}

/* The policy `hold` also applies to what `undo` removes. */
static inline bool ns_trash_holds_undone(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 8);
}

/* Archives follow links and moves, and the trash notices a wrong clock
 * (meta/model/trash_guard.h). */
static inline bool ns_trash_has_guard(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 9);
}

/* The inbox changes no existing directory. */
static inline bool ns_mirror_only_adds(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 9);
}

static inline bool ns_knows_repacks(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 9);
}

/* A repack may follow another, which repairs a file from its mirror. */
static inline bool ns_repeats_repacks(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 10);
}

/* The trash knows the age of content, and expires by running time (meta/model/trash_age.h). */
static inline bool ns_trash_has_ages(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 10);
}

/* The trash logs seals, and keeps the temporary files that they cover (struct trash_seal).
 * It also logs the attributes of the root. */
static inline bool ns_trash_has_seals(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 12);
}

/* The state record says that earlier releases must not open the metadata. */
static inline bool ns_shuts_out_release_1_2(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 12);
}

/* TRASH_OP_UPGRADE indexes the log of the trash (meta/trash_index/trash_key.h). The state record
 * says that versions without that index must not open the metadata. */
static inline bool ns_trash_has_index(const struct ns_tx *tx)
{
    return !ns_entry_is_older_than(tx, 13);
}

/* ---- a trash without classes: meta/names/old_log_mass.c and meta/names/old_log_ops.c ----
 *
 * Until TRASH_OP_UPGRADE, the journal guessed mass changes from the rates of each subtree. The
 * purges of that time take whatever was not held, so a replay without the same guesses would delete
 * held content, or keep records whose chunks are gone. Each report comes before its change. */

struct ns_place;
struct trash_library;
struct trash_record;
struct trash_state;

/* A SWAP that leaves a version. */
struct ns_rewrite {
    const struct ns_entry *entry;
    bool is_loss, is_append;
    bool is_repeated; /* The file has left another one within the hour. */
};

void ns_old_trash_added(struct ns_tx *tx, struct trash_state *s, const struct ns_place *p,
                        const struct ns_inode *i);
/* `from` is NULL if the file is new to the library. */
void ns_old_trash_moved(struct ns_tx *tx, const struct trash_state *s, const struct ns_place *from,
                        const struct ns_place *to, const struct ns_inode *i);
/* `e` is any SWAP. */
void ns_old_trash_written(struct ns_tx *tx, const struct trash_state *s, const struct ns_place *p,
                          const struct ns_inode *i, const struct ns_entry *e, bool is_append);
/* These two mark `t` if it is held. True: it is a recent file, and a recorder's turnover. */
bool ns_old_trash_removed(struct ns_tx *tx, struct trash_state *s, const struct ns_place *p,
                          const struct ns_inode *i, const struct ns_inode *successor,
                          struct trash_record *t);
void ns_old_trash_rewritten(struct ns_tx *tx, struct trash_state *s, const struct ns_place *p,
                            const struct ns_inode *i, const struct ns_rewrite *w,
                            struct trash_record *t);
/* Hold all records from `seq` on, or end that hold with 0. */
void ns_old_trash_hold_from(struct ns_tx *tx, struct trash_state *s, uint64_t seq);
int ns_old_trash_rule_yield(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a);
int ns_old_trash_rule_release(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a);
int ns_old_trash_rule_end_mass(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a);

/* Today's entries also call these two, because cluster format 12 has their effects. The first
 * updates the times of the library, and the second ends the hold of the subtree of a record. */
void ns_old_trash_note_time(const struct ns_tx *tx, const struct trash_state *s, bool is_first,
                            struct trash_library *l);
void ns_old_trash_released(struct ns_tx *tx, uint64_t seq);

#endif
