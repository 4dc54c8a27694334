/* store_domains: counts the failure domains of the stores of a mount, which decides the redundancy
 * of new files. */
#ifndef VS_META_INVENTORY_STORE_DOMAINS_H
#define VS_META_INVENTORY_STORE_DOMAINS_H

#include "meta/model/redundancy.h"
#include "node/store/store_set.h"

struct store_domains {
    unsigned usable;                 /* domains that have a store which accepts data now */
    unsigned width;                  /* how many of them decide the scheme; see placement_width() */
    bool spreads;                    /* A new chunk has at most m fragments on each machine. */
    unsigned slots[VS_EC_M_MAX + 1]; /* slots_usable of struct placement_map */
    struct redundancy_domains known;
};

struct store_domains store_domains(struct store_set *set);

/* Return the failure domain of entry i, as a number. A store without one is a domain of its own. */
static inline uint64_t store_domain(const struct store_set_entry *e, unsigned i)
{
    uint64_t domain = atomic_load(&e->domain);

    return domain != 0 ? domain : i + 1;
}

/* Return the redundancy of new files now. The kind VS_RED_NONE means that there are too few
 * domains, so uploads fail. */
struct vs_redundancy store_domains_form(const struct store_domains *d);

/* The same if `configured` is set (kind VS_RED_NONE: it is not), and without the full domains. */
struct vs_redundancy store_domains_fit(const struct store_domains *d,
                                       const struct vs_redundancy *configured);

/* Say whether a new chunk with this scheme would have at most m fragments on each machine. */
bool store_domains_spread(const struct store_domains *d, const struct vs_redundancy *red);

#endif
