/* whole_segment: removes a manifest segment together with its chunks.
 *
 * The chunks go first, because only the segment names them. Failure: the segment stays if it cannot
 * be read, or if one of its chunks stays.
 *
 * Threads: any that may wait for the metadata and the stores. */
#ifndef VS_META_GC_WHOLE_SEGMENT_H
#define VS_META_GC_WHOLE_SEGMENT_H

#include "meta/inventory/step.h"

/* *ret_gone says whether the segment's register is a TOMB now. -ENOMEM, or an error of the
 * metadata. */
int collect_whole(const struct collect_env *env, const struct vs_id *segment, bool *ret_gone);

#endif
