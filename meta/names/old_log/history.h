/* history: the rates by which earlier releases told a recorder's turnover from a mass
 * change. Only meta/names/old_log_mass.c uses them, and none of this may change. Pure. */
#ifndef VS_META_NAMES_OLD_LOG_HISTORY_H
#define VS_META_NAMES_OLD_LOG_HISTORY_H

#include "meta/model/trash_subtree.h"

/* A mass change affects at least so many older files, and one in so many bytes of its subtree. */
#define TRASH_MASS_FILES_MIN 20
#define TRASH_MASS_SHARE     5

/* ---- cluster format 3: the whole library ---- */

/* Count a new file as turnover. */
void trash_note_made(struct trash_state *s, struct ns_time now, const struct ns_attr *file);
/* Count a file that the record `seq` deletes or rewrites, in a library that had `library_bytes`.
 * Returns the first seq to hold if the last hour looks like damage, otherwise 0. */
uint64_t trash_note_loss(struct trash_state *s, struct ns_time now, const struct ns_attr *file,
                         uint64_t seq, uint64_t library_bytes);

/* ---- cluster format 5: subtrees ---- */

/* Note that the library is in use. A long silence before counts as an outage. */
void trash_library_advance(struct trash_library *l, struct ns_time now);
/* Age the history to the time of the library. Call this before the functions below. */
void trash_subtree_advance(struct trash_subtree *h, const struct trash_library *l);
void trash_subtree_receive(struct trash_subtree *h, uint64_t bytes);
/* Count a file that the record `seq` deletes or rewrites. */
void trash_subtree_lose(struct trash_subtree *h, uint64_t bytes, bool is_older, uint64_t seq);
/* Take the losses of `part` out of those of the subtree above it. */
void trash_subtree_subtract(struct trash_subtree *h, const struct trash_subtree *part);
/* Return the older files lost in the last hour. `library_bytes` is the largest of the slots. */
struct trash_loss trash_subtree_losses(const struct trash_subtree *h);
/* Say whether what the subtree has received earlier explains these losses. */
bool trash_subtree_is_turnover(const struct trash_subtree *h);
/* Say whether it has both received and lost many files on several recent days. */
bool trash_subtree_is_recorder(const struct trash_subtree *h);
/* Say whether it is a recorder, or has received files in several hours of the last day. */
bool trash_subtree_is_active(const struct trash_subtree *h);

#endif
