/* Keeps the holds of the trash through a salvage (docs/internals/HISTORIES.md). The entries that a
 * salvage applies follow the rules of cluster format 1, which hold nothing, so the holds are set
 * here. For the files salvage*.c. */
#ifndef VS_META_RESCUE_SALVAGE_HOLDS_H
#define VS_META_RESCUE_SALVAGE_HOLDS_H

#include "meta/rescue/salvage_impl.h"

/* Content that the trash of another history holds. */
struct held_content {
    uint64_t digest;
    uint64_t duration_ms;       /* as in its record */
    uint8_t hold, flags;        /* that a record needs to be held for the same reasons */
    bool has_damaged_successor; /* Their file at its place is not a sound replacement. */
};

struct held_contents {
    struct held_content *at; /* ascending by digest; the owner frees it */
    size_t count, cap;
};

int held_contents_load(struct kv *theirs, struct held_contents *ret);
/* Find the content of the inode `kept` in `ns`, which is a version of the file `ino` or that file
 * itself. NULL: it is not held. */
const struct held_content *held_contents_find(const struct held_contents *l, struct kv *ns,
                                              uint64_t ino, uint64_t kept);
/* Hold the items of our trash that have one of these contents. */
int held_contents_apply(struct salvage *s, const struct held_contents *l);

/* Return the number of our trash's next record, or 0 if there is no trash. */
uint64_t salvage_trash_next_seq(const struct salvage *s);
/* Apply the policy `hold` to the changes from this record on. */
int salvage_holds_apply_policy(struct salvage *s, uint64_t first_seq);
/* Hold all items from this record on, as that policy does. */
int salvage_holds_apply_to_all(struct salvage *s, uint64_t first_seq);

bool salvage_is_archive(struct kv *ns, uint64_t dir);
/* Give our inode the policy `hold` of theirs, or the protection that it has from an archive. */
int salvage_protection_copy(struct salvage *s, struct kv *theirs, const struct ns_attr *inode,
                            uint64_t ours);

#endif
