/* trash_age: how the rules keep struct trash_age of each file (meta/model/trash_age.h).
 *
 * Each function is called before the change, and does nothing before cluster format 10, or for an
 * inode that is no regular file. Errors are kept in `tx`. */
#ifndef VS_META_NAMES_TRASH_AGE_H
#define VS_META_NAMES_TRASH_AGE_H

#include "meta/names/trash.h"

/* Its modification time is about to be set. */
void ns_age_touched(struct ns_tx *tx, const struct ns_inode *i);
/* `e` is a SWAP. `version_ino` keeps the old content, or is 0. */
void ns_age_rewritten(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *i,
                      uint64_t version_ino);
/* `successor` takes the name that `old` has or had. */
void ns_age_replaced(struct ns_tx *tx, const struct ns_inode *old,
                     const struct ns_inode *successor);
/* It loses an ordinary name, and keeps or gets another. `to` is NULL if that is unknown. */
void ns_age_renamed(struct ns_tx *tx, const struct ns_inode *i, const struct trash_place *from,
                    const struct trash_place *to);
/* It loses one of several names, under the policy `auto`. */
void ns_age_unlinked(struct ns_tx *tx, const struct ns_inode *i);
/* Whether that has happened within the last day. */
bool ns_age_was_just_unlinked(struct ns_tx *tx, const struct ns_inode *i);
/* It comes back from the trash, so its next loss is a new one. */
void ns_age_restored(struct ns_tx *tx, const struct ns_inode *i);
/* The owner agrees to its loss. -ENOENT. */
int ns_age_expect(struct ns_tx *tx, uint64_t ino);

#endif
