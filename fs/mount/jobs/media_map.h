/* media_map: computes the start time of each chunk of a video from the times of keyframes.
 *
 * Pure. Threads: none. */
#ifndef VS_FS_MOUNT_JOBS_MEDIA_MAP_H
#define VS_FS_MOUNT_JOBS_MEDIA_MAP_H

#include "ingest/cut/cutter.h"

/* Write the presentation time at the first byte of each chunk to ret_ms[count], in ms.
 *
 *   known      times that the live cutter has found, UINT32_MAX for unknown ones; may be NULL
 *   keyframes  ascending by offset; may be none
 *
 * Between two keyframes the time grows with the offset. Before the first one it starts at 0, and
 * after the last one it reaches duration_ms at the end of the file. It never decreases from chunk
 * to chunk. All times are UINT32_MAX (unknown) if there are neither keyframes nor a duration. */
void media_map_build(const struct mf_chunk *chunks, size_t count, const uint32_t *known,
                     const struct cutter_keyframe *keyframes, size_t keyframe_count,
                     uint64_t duration_ms, uint64_t file_bytes, uint32_t *ret_ms);

#endif
