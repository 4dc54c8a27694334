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

#endif
