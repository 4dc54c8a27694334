/* read: answers requests that only read the namespace: lookups, listings, contents.
 * Threads: any. */
#ifndef VS_META_NAMES_READ_H
#define VS_META_NAMES_READ_H

#include "meta/client/client.h"
#include "meta/kv/kv.h"
#include "meta/model/fence_state.h"
#include "meta/model/record.h"

/* Answer a read request of meta/client/client.h that concerns the namespace: LOOKUP, GETATTR,
 * READDIR, CONTENT, MEDIA, GETXATTR, LISTXATTR, NODES, VIEWS, RESERVED, STATS, and SCAN of all
 * lists except META_SCAN_REGISTERS. Fills in the outputs of `r` except `status`, and returns the
 * value for `status`. */
int ns_read(struct kv *kv, struct meta_req *r);

/* The part of it that lists a directory (read_page.c). */
int ns_read_page(struct kv *kv, struct meta_req *r, struct vs_buf *scratch);

/* Read the record of a key, in the form of ns_record_decode(). `scratch` is a buffer that can be
 * used for many calls, or NULL. -ENOENT. */
int ns_read_record(struct kv *kv, const struct ns_key *key, struct vs_buf *scratch, void *ret);
/* Call `fn` for all keys with this prefix, as kv_scan() does. */
int ns_read_prefix(struct kv *kv, const struct ns_key *prefix, kv_scan_fn *fn, void *arg);
/* Write one record without a sync. */
int ns_write_record(struct kv *kv, const struct ns_key *key, const void *record);

/* Read the newest set of metadata replicas. -ENOENT: it is still the first one of the cluster. */
int ns_read_members(struct kv *kv, struct ns_members *ret);

/* Read the uuid of the cluster. -ENOENT: the namespace is empty. */
int ns_read_cluster(struct kv *kv, struct vs_id *ret);

/* Read the state of the fence. The stored record alone lacks `next_seq`. */
int ns_read_fence(struct kv *kv, struct fence_state *ret);
int ns_read_fence_record(struct kv *kv, struct fence_state *ret);

#endif
