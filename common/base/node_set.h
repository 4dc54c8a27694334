/* node_set: the limit on the number of storage nodes, and a set of them. Its members are indexes
 * below NODES_MAX, usually those of the entries of a store set (node/store/store_set.h). A zeroed
 * set is empty.
 *
 * Pure. Threads: one at a time for a node_set, any for a shared_node_set. */
#ifndef VS_COMMON_BASE_NODE_SET_H
#define VS_COMMON_BASE_NODE_SET_H

#include <stdatomic.h>
#include <stdint.h>

#define NODES_MAX      1024 /* storage nodes of a library, including removed ones */
#define NODE_SET_WORDS (NODES_MAX / 64)

struct node_set {
    uint64_t word[NODE_SET_WORDS];
};

static inline bool node_set_has(const struct node_set *s, unsigned i)
{
    return (s->word[i / 64] >> i % 64 & 1) != 0;
}

static inline void node_set_add(struct node_set *s, unsigned i)
{
    s->word[i / 64] |= UINT64_C(1) << i % 64;
}

static inline void node_set_remove(struct node_set *s, unsigned i)
{
    s->word[i / 64] &= ~(UINT64_C(1) << i % 64);
}

static inline void node_set_clear(struct node_set *s)
{
    *s = (struct node_set){ { 0 } };
}

/* Return the lowest member, or NODES_MAX if the set is empty. */
static inline unsigned node_set_first(const struct node_set *s)
{
    for (unsigned w = 0; w < NODE_SET_WORDS; w++)
        if (s->word[w] != 0)
            return w * 64 + (unsigned)__builtin_ctzll(s->word[w]);
    return NODES_MAX;
}

static inline bool node_set_is_empty(const struct node_set *s)
{
    return node_set_first(s) == NODES_MAX;
}

static inline void node_set_add_all(struct node_set *s, const struct node_set *other)
{
    for (unsigned w = 0; w < NODE_SET_WORDS; w++)
        s->word[w] |= other->word[w];
}

static inline void node_set_remove_all(struct node_set *s, const struct node_set *other)
{
    for (unsigned w = 0; w < NODE_SET_WORDS; w++)
        s->word[w] &= ~other->word[w];
}

/* Each member changes atomically; the set as a whole does not. */
struct shared_node_set {
    _Atomic uint64_t word[NODE_SET_WORDS];
};

static inline void shared_node_set_add(struct shared_node_set *s, unsigned i)
{
    atomic_fetch_or(&s->word[i / 64], UINT64_C(1) << i % 64);
}

static inline void shared_node_set_remove(struct shared_node_set *s, unsigned i)
{
    atomic_fetch_and(&s->word[i / 64], ~(UINT64_C(1) << i % 64));
}

static inline struct node_set shared_node_set_load(struct shared_node_set *s)
{
    struct node_set ret;

    for (unsigned w = 0; w < NODE_SET_WORDS; w++)
        ret.word[w] = atomic_load(&s->word[w]);
    return ret;
}

/* Remove all members, and return them. */
static inline struct node_set shared_node_set_take(struct shared_node_set *s)
{
    struct node_set ret;

    for (unsigned w = 0; w < NODE_SET_WORDS; w++)
        ret.word[w] = atomic_exchange(&s->word[w], 0);
    return ret;
}

#endif
