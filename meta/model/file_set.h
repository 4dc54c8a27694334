/* file_set: the disk set of a file. All chunks of a file have the same fragment on the same node,
 * so playback needs k disks, and a failure beyond the tolerance hits few files.
 *
 * The set is not stored: it is read from the registers of the chunks. Happy path: they all agree.
 * Otherwise each fragment belongs on the node that has most of it, so a file whose chunks are
 * scattered, or whose move was interrupted, converges to one set with the least copying. A lost
 * node is replaced by one other node. Failure: without free space a file stays on several sets.
 *
 * Pure. */
#ifndef VS_META_MODEL_FILE_SET_H
#define VS_META_MODEL_FILE_SET_H

#include "meta/model/place_value.h"
#include "meta/model/placement.h"

struct file_set {
    struct vs_redundancy red;   /* VS_RED_NONE: there is no set */
    uint32_t node[VS_EC_N_MAX]; /* of each fragment; 0: no node can take it */
};

#define FILE_TALLY_NODES 8

/* The nodes that have most of each fragment of a file, in constant space (Misra and Gries, 1982).
 * Only the chunks of one scheme count. */
struct file_tally {
    struct vs_redundancy red;
    bool is_scheme_fixed;
    uint64_t bytes; /* of one fragment number, over all chunks that count */
    struct file_vote {
        uint32_t node;
        uint64_t bytes; /* a lower bound; exact for up to FILE_TALLY_NODES nodes */
    } votes[VS_EC_N_MAX][FILE_TALLY_NODES];
};

/* `red` is the scheme that the file should have, or NULL for the widest one that it has. */
void file_tally_init(struct file_tally *t, const struct vs_redundancy *red);
/* Count a chunk. Values that are not LIVE are ignored. */
void file_tally_add(struct file_tally *t, const struct place_value *v);
/* Return the nodes that have most of each fragment, whatever their state. */
void file_tally_set(const struct file_tally *t, struct file_set *ret);

/* Choose the set that a file should have.
 *
 *   map    the nodes, with their free bytes as weights
 *   lost   indexes of map->places that are gone or being emptied; a node that is away keeps its
 *          fragments
 *   key    the inode number, which spreads the replacements of different files */
void file_set_choose(const struct file_tally *t, const struct placement_map *map,
                     const struct node_set *lost, uint64_t key, struct file_set *ret);

/* Say whether fragments of a chunk should move to the set, and can do so now. Then nodes[], which
 * may be NULL, gets the new node of each fragment. A chunk of another scheme stays, and nothing
 * moves to or from a bucket, where requests cost money. */
bool file_set_gathers(const struct file_set *set, const struct placement_map *map,
                      const struct place_value *v, uint32_t nodes[]);

#endif
