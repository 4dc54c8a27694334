/* format: the cluster format, one number for everything that metadata replicas must understand in
 * the same way: the encoding of journal entries and the rules that apply them (UPGRADING.md).
 *
 * Every journal entry carries the format that the cluster used when it was proposed, as
 * `rules` = format - 1. The journal is therefore the durable record of the cluster format, which
 * never decreases. A request carries the lowest format that its entry needs, so that a replica of
 * an older version refuses it instead of applying it differently.
 *
 * To add a format, raise NS_RULES and add a row to the table in format.c.
 *
 * Pure. */
#ifndef VS_META_MODEL_FORMAT_H
#define VS_META_MODEL_FORMAT_H

#include "meta/model/types.h"

#define FORMAT_OLDEST 1u
#define FORMAT_NEWEST (NS_RULES + 1u)

#define FORMAT_1_K_MAX     8   /* data fragments of a chunk in format 1 */
#define FORMAT_MANY_NODES  4u  /* the first with more than NS_NODES_FORMAT_3_MAX nodes */
#define FORMAT_CRC64       7u  /* the first in which a register may have a CRC-64 as a digest */
#define FORMAT_FENCE       8u  /* the first with the entry NS_E_FENCE */
#define FORMAT_DOWNLOADS   9u  /* the first with NS_SWAP_REPACK, and an inbox that only adds */
#define FORMAT_SMALL_FILES 10u /* the first whose trash knows small files that are in chunks */
#define FORMAT_STORE_ID    10u /* the first whose nodes refuse the programs before version 1.2 */
#define FORMAT_REPAIR      10u /* the first in which a repack may follow another */
#define FORMAT_RUNS        11u /* the first with the entry NS_E_RUN */

/* Clients read the format that is in use as this attribute, a u8. Older replicas lack it. */
#define FORMAT_XATTR     "format"
#define FORMAT_XATTR_INO 0

/* Return the first version of V-Stack that supports a format, for messages. */
const char *format_version(unsigned format);

/* Return the lowest format that can express the entry. */
unsigned format_needed(const struct ns_entry *e);

/* Rewrite the entry for a cluster of `format`, and mark it with that format. Options that the
 * format lacks are replaced by ones that lose no data. -EOPNOTSUPP: there is no such replacement,
 * and `e` is unchanged. */
int format_fit(struct ns_entry *e, unsigned format);

/* Return the format that an entry is marked with. */
static inline unsigned format_of(const struct ns_entry *e)
{
    return e->rules + 1u;
}

static inline void format_mark(struct ns_entry *e, unsigned format)
{
    e->rules = (uint8_t)(format - 1);
}

#endif
