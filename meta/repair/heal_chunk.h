/* heal_chunk: repairs one chunk that has lost fragments, gives it another form, or moves its
 * fragments to an emptier store or to another place.
 *
 * Happy path: the register is read from a quorum, and each store is asked for its fragment. A
 * fragment that can still be read, and only changes its store, is copied. Otherwise the chunk's
 * bytes are read from the fragments that are left, and the missing ones are computed. What is to be
 * written must have the hashes in the register. A fragment that stays on its store is written there
 * again. One that moves is written as the next generation, then the register is changed by
 * compare-and-set, and the fragment that it no longer names is removed by frag_rule().
 *
 * Failure: until the register is changed, nothing that it names is touched, so a crash at any point
 * costs only the fragment that was being written; an audit removes it (meta/gc/audit.h). When
 * another repair, a new version or a deletion wins the compare-and-set, nothing is removed here.
 *
 * Threads: any that may block, but no thread of the metadata, of a store, or of the fetches. */
#ifndef VS_META_REPAIR_HEAL_CHUNK_H
#define VS_META_REPAIR_HEAL_CHUNK_H

#include "meta/client/client.h"
#include "meta/repair/heal_plan.h"
#include "meta/repair/heal_queue.h"
#include "meta/repair/heal_stores.h"
#include "sched/fetch/fetch.h"

struct heal_env {
    struct meta_client *meta;
    struct store_set *stores;
    struct chunk_fetch_env *fetch;
    const struct heal_stores *now;
    /* Bit i is set when entry i may have a fragment that nothing refers to; or NULL. */
    struct shared_node_set *missed;
};

struct heal_result {
    enum heal_verdict verdict; /* HEAL_WORK means that fragments were made. */
    unsigned made, no_place;
    bool is_elsewhere; /* see struct heal_plan */
    uint64_t read_bytes, written_bytes;
};

/* Repair a chunk. `is_suspect` says that a reader got wrong bytes, so every fragment is read and
 * verified first. `want` is the form that the chunk is to have, or NULL for the one it has.
 * `ino` is its file, or 0 if it was found by its register and may be a record of the metadata log.
 * `set` is where new fragments should go, or NULL. Without `want`, a whole chunk moves there.
 * Returns  0, and what was found and done in *ret
 * Errors   -ESTALE       the chunk was deleted or changed meanwhile: check it again
 *          -VS_EDOWN     the metadata or a store cannot be reached
 *          -VS_ECORRUPT  the bytes differ from those that were stored: nothing was written
 *          -ENOSPC, -ENOMEM */
int heal_chunk(const struct heal_env *env, const struct vs_id *id, uint64_t ino, bool is_suspect,
               const struct vs_form *want, const struct file_set *set, struct heal_result *ret);

/* Make the plan that heal_chunk() would make for due->id, due->want and due->set, without asking a
 * store. `present` has a bit for each fragment that its store has. If there is work, fill in the
 * rest of `due`. */
void heal_chunk_predict(const struct heal_stores *now, const struct place_value *v,
                        uint64_t present, struct heal_due *due, struct heal_plan *ret);

/* Find the state of each fragment of a LIVE placement. state[] has room for all of them. The only
 * error is -ENOMEM. */
int heal_chunk_look(const struct heal_env *env, const struct vs_id *id, const struct place_value *v,
                    bool is_suspect, enum heal_frag state[], struct frag_note *ret_note);
/* Read a whole fragment, and compare it with its checksums; env->fetch->stats counts its bytes. The
 * caller frees *ret, which is written on success only. Errors: those of a get, -VS_ECORRUPT,
 * -ENOMEM. */
int heal_fragment_read(const struct heal_env *env, struct chunk_store *store,
                       const struct frag_key *key, const struct place_frag *f, uint32_t frag_bytes,
                       uint8_t **ret);

#endif
