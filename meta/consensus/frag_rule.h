/* frag_rule: decides whether a storage node may remove one of its fragments (docs/CHUNKPAXOS.md,
 * "Deleting fragments").
 *
 * A node never decides alone: the register is read from a quorum and the upload session from the
 * journal, and the result is valid only for the fragment that was asked about. If any fact is
 * unknown, the fragment is kept.
 *
 * Pure. */
#ifndef VS_META_CONSENSUS_FRAG_RULE_H
#define VS_META_CONSENSUS_FRAG_RULE_H

#include "meta/model/place_value.h"
#include "node/store/frag.h"

enum frag_session { FRAG_SESSION_UNKNOWN, FRAG_SESSION_OPEN, FRAG_SESSION_CLOSED };

/* The known facts about one fragment. */
struct frag_facts {
    uint32_t generation;       /* generation of the fragment */
    enum frag_session session; /* state of the upload session that wrote it */
    bool present;              /* whether the register, read from a quorum, has a value */
    bool tomb;                 /* whether that value is a TOMB */
    uint32_t reg_generation;
    bool named; /* whether the value names this fragment, by index, node and generation */
};

enum frag_verdict {
    FRAG_KEEP,
    FRAG_REMOVE,
    FRAG_TOMB_FIRST, /* Write a TOMB if the register still has no value, then ask again. */
    /* Raise the generation of the register to that of the fragment by compare-and-set, then ask
     * again. */
    FRAG_RAISE_FIRST,
};

/* Collect the facts about the fragment `key` on `node`. `value` is that of its register; NULL if it
 * has none or is unknown, and then the session must be FRAG_SESSION_UNKNOWN. */
struct frag_facts frag_facts_of(const struct frag_key *key, uint32_t node,
                                enum frag_session session, const struct place_value *value);

enum frag_verdict frag_rule(const struct frag_facts *f);

#endif
