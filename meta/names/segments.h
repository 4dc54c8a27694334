/* segments: lists the manifest segments that a namespace refers to, also from its trash.
 *
 * Failure: a head that cannot be decoded names none. Threads: any. */
#ifndef VS_META_NAMES_SEGMENTS_H
#define VS_META_NAMES_SEGMENTS_H

#include "common/base/id.h"
#include "meta/kv/kv.h"

/* A result other than 0 ends the walk, which returns it. */
typedef int ns_segment_fn(void *arg, const struct vs_id *id);

/* A segment that several versions share is passed once for each. The metadata snapshot is left
 * out. */
int ns_segments_walk(struct kv *ns, ns_segment_fn *fn, void *arg);

#endif
