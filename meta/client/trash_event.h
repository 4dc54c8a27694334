/* trash_event: what a record of the trash means for one inode and one name, without its texts. A
 * rename is two events.
 *
 * Pure. */
#ifndef VS_META_CLIENT_TRASH_EVENT_H
#define VS_META_CLIENT_TRASH_EVENT_H

#include "meta/model/trash.h"

struct trash_event {
    uint64_t seq, ino;
    uint64_t dir; /* that gains or loses the name; 0 if `links` is 0 */
    /* A number for the name in `dir`, or for that of the extended attribute. An index has hashes.
     */
    uint32_t name;
    uint8_t kind; /* enum trash_kind */
    int8_t links; /* 1: the inode gains a name; -1: it loses one */
    bool is_dir;
};

/* Return `links` of the event for t->place. That for t->new_place of a rename is 1. */
static inline int trash_place_links(const struct trash_record *t)
{
    if (t->kind == TRASH_ADDED)
        return 1;
    return t->kind <= TRASH_RENAMED ? -1 : 0;
}

#endif
