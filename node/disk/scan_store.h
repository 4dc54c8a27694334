/* Part of node/disk/scan.h: payloads of a store that is scanned through its vtable. */
#ifndef VS_NODE_DISK_SCAN_STORE_H
#define VS_NODE_DISK_SCAN_STORE_H

#include "node/disk/scan.h"

/* sb_scan_read() of a store without files here. */
int sb_scan_fetch(struct chunk_store *store, const struct sb_scan_frag *f, void *dst);
/* Make room for `more` fragments in s->frags. */
int sb_scan_reserve(struct sb_scan *s, uint64_t more);

#endif
