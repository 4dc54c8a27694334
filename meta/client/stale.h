/* stale: keeps names, listings and attributes from earlier answers, for the time when no majority
 * of the metadata replicas answers (like stale-if-error of HTTP, RFC 5861).
 *
 * Happy path: answers are kept. Changes by this mount, and changes by others that its change feed
 * reports, invalidate the older answers about the same names and inodes. A listing is used only
 * when all of its pages are kept. So a kept answer never shows less than this mount has seen
 * before. Failure: without memory or room an answer is not kept, and the request fails.
 *
 * Answers are in hash tables, where a new one replaces another one in the same slot. All listings
 * together have at most META_STALE_ENTRIES_MAX names; the least recently used one is dropped first.
 *
 * Threads: any. It has its own lock, the innermost one. */
#ifndef VS_META_CLIENT_STALE_H
#define VS_META_CLIENT_STALE_H

#include "meta/client/client.h"

#define META_STALE_SLOTS       8192
#define META_STALE_LISTINGS    256
#define META_STALE_ENTRIES_MAX 16384

struct meta_stale;

int meta_stale_new(struct meta_stale **ret); /* The only error is -ENOMEM. */
void meta_stale_free(struct meta_stale *s);  /* NULL is allowed. */

/* Return the current moment. Take it when a request begins, because a change that is noted later
 * invalidates the answer. */
uint64_t meta_stale_moment(struct meta_stale *s);
/* Note the answer of a request that began at the moment `since`. Answers of LOOKUP and GETATTR are
 * always kept, because the kernel may have them in its cache and not ask again; those of READDIR
 * only with `stale_if_down`. CHANGE and CHANGES invalidate other answers. */
void meta_stale_answered(struct meta_stale *s, const struct meta_req *r, uint64_t since);

/* Say whether an answer to this request is kept. */
bool meta_stale_has(struct meta_stale *s, const struct meta_req *r);
/* Fill in the results of a request, its status included, from a kept answer. False: there is none.
 * For extended attributes only the fact is kept that an inode has none. */
bool meta_stale_answer(struct meta_stale *s, struct meta_req *r);

#endif
