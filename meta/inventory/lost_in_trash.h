/* lost_in_trash: finds out which lost chunks belong to deleted files and old versions.
 *
 * Every chunk has one owner, a file with its versions. So if the trash accounts for all lost
 * chunks, no file of the library has one, and the library need not be searched.
 *
 * Failure: what cannot be read accounts for nothing. Threads: any that may wait for the metadata.
 */
#ifndef VS_META_INVENTORY_LOST_IN_TRASH_H
#define VS_META_INVENTORY_LOST_IN_TRASH_H

#include "meta/client/trash_read.h"

struct lost_in_trash {
    struct meta_client *meta;
    const struct vs_id *lost; /* ascending */
    size_t lost_count;
    /* Both may be NULL. The search ends if `has_time` returns false. */
    bool (*has_time)(void *arg);
    void (*found)(void *arg, const struct trash_record *item, bool is_held);
    void *arg;
};

/* Call `found` for each item of the trash with a lost chunk. Returns whether the whole trash was
 * searched, and only the trash needs these chunks. */
bool lost_in_trash_search(const struct lost_in_trash *q);

#endif
