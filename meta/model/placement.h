/* placement: chooses the storage nodes for the fragments of a chunk, and the redundancy when there
 * are too few nodes.
 *
 * Weighted rendezvous hashing (Thaler & Ravishankar, 1998; weights: Schindelhauer & Schomaker,
 * 2005): every node draws a time from its weight and the hash of (key, node), and the earliest
 * ones win, one of each failure domain. So the choice needs no table, load follows the weights, and
 * when a node comes or goes, at most one of a chunk's nodes changes. The chunks of a file share one
 * choice (meta/model/file_set.h).
 *
 * Machines are a second level. If they have enough failure domains for it, a machine gets at most m
 * of the k+m fragments of a chunk, so that the chunk survives its loss. Otherwise, and if no other
 * node has free space, machines do not matter.
 *
 * The nodes that were chosen are written into the chunk's register. No fragment is found by
 * computing this again, so weights may change at any time.
 *
 * Pure. Threads: any number may use one map that nobody changes. */
#ifndef VS_META_MODEL_PLACEMENT_H
#define VS_META_MODEL_PLACEMENT_H

#include "common/base/form.h"
#include "common/base/id.h"
#include "common/base/node_set.h"

#define PLACEMENT_NODES_MAX NODES_MAX

#define PLACEMENT_BUCKETS 128

/* A node with less free space is almost full, and gets no fragments that could stay elsewhere. */
#define PLACEMENT_ROOM_BYTES (UINT64_C(32) << 20)

enum placement_key { PLACEMENT_BY_NODE, PLACEMENT_BY_DOMAIN, PLACEMENT_BY_MACHINE, PLACEMENT_KEYS };

/* The storage nodes, and their failure domains as numbers. placement_add() fills the struct, which
 * contains no pointers. */
struct placement_map {
    unsigned count;
    unsigned domains_known;  /* number of domains that have a node */
    unsigned domains_usable; /* number of domains that have a node for new fragments */
    unsigned machines;       /* number of different ones that are known */
    unsigned unknown;        /* number of disks whose machine is not known */
    /* At index m: how many fragments fit if a machine gets at most m; on all nodes whose machine is
     * known, and on those that take new ones. It is a lower bound if a domain spans machines. */
    unsigned slots_known[VS_EC_M_MAX + 1], slots_usable[VS_EC_M_MAX + 1];
    /* A node with less weight is almost full, and never chosen for the sake of its machine. The
     * owner may set this. */
    double weight_min;
    /* Hash tables of the first place with each key, so that a map is built in linear time. A link
     * is the index of a place plus 1; 0 ends a chain. */
    uint16_t bucket[PLACEMENT_KEYS][PLACEMENT_BUCKETS];
    struct placement_place {
        uint32_t node;
        uint16_t machine; /* number of the machine, 1 .. machines; 0 if it is not known */
        /* In the first place of a machine: its share of slots_known, and of slots_usable. */
        uint16_t machine_known, machine_usable;
        /* In the first place of a domain: whether one of its nodes takes data, and whether it
         * counts in slots_known and in slots_usable. */
        bool is_served, has_known_slot, has_usable_slot;
        uint16_t next[PLACEMENT_KEYS];
        uint64_t machine_id;
        uint16_t domain; /* number of the domain, 0 .. domains_known - 1 */
        uint8_t place;   /* enum vs_place */
        double weight;   /* 0 when the node takes no new fragments */
        uint64_t named;  /* result of placement_domain() for the name of the domain */
    } places[PLACEMENT_NODES_MAX];
};

/* placement_clear() empties the map; placement_add() adds a node. `node` is its number in the
 * metadata. `domain` is the placement_domain() of its domain's name. `weight` is its share of the
 * load, such as its size in any unit; 0 takes no fragments. A bucket, which has no end, never gets
 * a larger share than the largest disk. `usable` says whether it takes new fragments now: it is up,
 * writable, not full and not draining. -EINVAL: there are more than PLACEMENT_NODES_MAX nodes, the
 * number is 0 or used already, or the domain is 0. */
void placement_clear(struct placement_map *map);
int placement_add(struct placement_map *map, uint32_t node, uint64_t domain, enum vs_place place,
                  uint64_t weight, bool usable);
/* The same for a node on a known machine (common/os/device.h). 0: the node does not respond, or is
 * a bucket that needs no machine. */
int placement_add_on(struct placement_map *map, uint64_t machine, uint32_t node, uint64_t domain,
                     enum vs_place place, uint64_t weight, bool usable);
/* Copy a map, so that only the nodes of one place take new fragments. */
void placement_limit(const struct placement_map *map, enum vs_place place,
                     struct placement_map *ret);
/* The same, and nodes with less than `weight_min` take none. */
void placement_limit_roomy(const struct placement_map *map, enum vs_place place, double weight_min,
                           struct placement_map *ret);
/* Return the entry of a node, or NULL. */
const struct placement_place *placement_find(const struct placement_map *map, uint32_t node);
/* Say whether the node takes new fragments, and is not almost full. */
bool placement_has_room(const struct placement_map *map, uint32_t node);
/* Return a number for the name of a failure domain, which takes less room. It is a hash and never
 * 0. The probability that two of 1,024 domains get the same one is below 10^-13. */
uint64_t placement_domain(const char *name);

/* Return the redundancy for `usable` failure domains out of `known` ones. It is `asked` if that
 * fits. If copies were requested, it is as many copies as fit; otherwise 3+2 on five domains, 2+2
 * on four, then 3 copies or 2. A single copy is chosen only if there is one domain altogether, or
 * one copy was requested. The kind VS_RED_NONE means that the chunk is refused. */
struct vs_redundancy placement_form(const struct vs_redundancy *asked, unsigned usable,
                                    unsigned known);

/* Return a configured scheme as `usable` of `known` failure domains allow it: `asked`, or the same
 * parity with one data fragment fewer for each missing domain. If the missing domains may be what
 * spreads it over the machines, it narrows until `slots` (slots_usable) spread it. The kind
 * VS_RED_NONE means that the default scheme takes over: for copies, and from 3+2 down. */
struct vs_redundancy placement_narrow(const struct vs_redundancy *asked, unsigned usable,
                                      unsigned known, const unsigned slots[]);

#define PLACEMENT_MACHINES_SAFE 3 /* From so many on, new chunks survive the loss of a machine. */
#define PLACEMENT_NARROW_WIDTH  4 /* fragments of 2+2 */

/* Say whether the machines call for 2+2 instead of 3+2: there are three, but `slots` (slots_known
 * or slots_usable) are too few for 3+2. Nodes whose machine is not known count as one more machine.
 */
bool placement_is_narrow(const struct placement_map *map, const unsigned slots[]);
/* Return the `usable` for placement_form() that gives the default scheme of a new chunk. */
unsigned placement_width(const struct placement_map *map);
/* Say whether all fragments fit into `slots` (slots_known or slots_usable), at most m on each
 * machine. */
bool placement_spreads(const unsigned slots[], const struct vs_redundancy *red);

/* In the functions below, nodes[] has the node of each fragment of a chunk with the scheme `red`.
 */

/* Choose nodes for new or lost fragments, whose entry is 0. Each gets the best usable node of a
 * domain that has no other fragment of the chunk, if possible on a machine with fewer than m. If
 * there is none, it stays 0.
 *
 * Returns  the number of fragments that are still 0
 * Errors   -EINVAL: the map does not have a node, or there are too many fragments */
int placement_refill(const struct placement_map *map, const struct vs_id *id,
                     const struct vs_redundancy *red, uint32_t nodes[]);

/* Say whether fragment i may be on this node, whatever its weight: no other fragment is in its
 * domain, and fewer than m are on its machine, if the usable nodes allow that. */
bool placement_allows(const struct placement_map *map, const struct vs_redundancy *red,
                      const uint32_t nodes[], unsigned i, uint32_t node);
/* Give fragments whose entry is 0 a node of wish[], which has `count` entries, if it has room and
 * is allowed. With `is_any` false, fragment i can only get wish[i]. */
void placement_prefer(const struct placement_map *map, const struct vs_redundancy *red,
                      const uint32_t wish[], unsigned count, bool is_any, uint32_t nodes[]);

/* Say whether a machine has more than m fragments, although the machines allow better. */
bool placement_is_crowded(const struct placement_map *map, const struct vs_redundancy *red,
                          const uint32_t nodes[]);
/* If fragment i is on such a machine, return the best node for it on a machine with fewer than m.
 * Otherwise, or if there is none, return 0. */
uint32_t placement_spread(const struct placement_map *map, const struct vs_id *id,
                          const struct vs_redundancy *red, const uint32_t nodes[], unsigned i);
/* Say whether fragment i can move to node `to` without making another machine crowded. */
bool placement_machine_takes(const struct placement_map *map, const struct vs_redundancy *red,
                             const uint32_t nodes[], unsigned i, uint32_t to);

#endif
