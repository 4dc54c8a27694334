/* address_book: the metadata replicas whose address has changed, as one replica knows them
 * (docs/CHUNKPAXOS.md, "Addresses").
 *
 * Each replica counts its own moves. Of two entries for a replica the one with the higher count
 * wins, so books can be merged in any order, and without a quorum.
 *
 *   { "moved": [{"id": 2, "url": "https://nas2:7100", "moves": 1}] }
 *
 * No I/O. Threads: one at a time. */
#ifndef VS_META_DAEMON_ADDRESS_BOOK_H
#define VS_META_DAEMON_ADDRESS_BOOK_H

#include "common/base/json.h"
#include "common/cluster/member_set.h"
#include "meta/daemon/options.h"

#define ADDRESS_BOOK_MAX 32 /* entries stay when their replica is replaced */

struct address_book {
    uint32_t own_pid;
    char own_url[MEMBER_URL_BYTES_MAX + 1]; /* "" if unknown */
    unsigned count;
    struct address_entry {
        struct member at;
        uint64_t moves;
    } entry[ADDRESS_BOOK_MAX];
};

/* Begin with what the last run has saved, which may be NULL. An address that has changed on the
 * command line since then overrides the saved one; if it is this replica's own, that is a move. */
void address_book_init(struct address_book *b, const struct meta_options *o,
                       const struct vs_json *saved);
/* Add what address_book_init() needs besides the entries to the object `j`. */
void address_book_note_options(const struct address_book *b, const struct meta_options *o,
                               struct vs_json *j);

/* Take the newer entries of the object `j`, skipping invalid ones. Returns whether there was one.
 */
bool address_book_merge(struct address_book *b, const struct vs_json *j);
void address_book_to_json(const struct address_book *b, struct vs_json *j);

/* Return the number of all moves, which every successful merge increases. */
uint64_t address_book_moves(const struct address_book *b);

#endif
