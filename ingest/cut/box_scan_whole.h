/* box_scan_whole: finds out by the sizes in its container whether a file is complete. Pure.
 *
 * After an interrupted copy or download, the container still has the size of the complete file:
 * top-level boxes of mp4 and mov (ISO/IEC 14496-12, 4.2), the Segment of Matroska and WebM (RFC
 * 9559, 5.1), the RIFF chunks of AVI with their OpenDML continuations, the file size in the header
 * of ASF, the position of the footer in the header of MXF (SMPTE ST 377-1). Only sizes are read,
 * never the media. Live streams hold no such size. Bytes after a complete film are ignored;
 * ingest/cut/file_end.h judges them, and other formats. Any input gives an answer. */
#ifndef VS_INGEST_CUT_BOX_SCAN_WHOLE_H
#define VS_INGEST_CUT_BOX_SCAN_WHOLE_H

#include <stddef.h>
#include <stdint.h>

#define BOX_SCAN_READ_BYTES 64   /* limit of a single read */
#define BOX_SCAN_READS_MAX  8192 /* limit of the reads per file */

/* Reads bytes of the file at `offset`. Returns their number, which is less than `len` only at the
 * end of the file, or a negative code. */
typedef int64_t box_scan_read_fn(void *arg, uint64_t offset, void *bytes, size_t len);

/* Return the least size that a file of `size` bytes must have to be complete, by its container. 0:
 * it is complete, or the container has no size, or the file cannot be read. */
uint64_t box_scan_whole_bytes(uint64_t size, box_scan_read_fn *read, void *arg);

/* Return where the container ends by its own sizes, which is beyond an incomplete file. 0: it does
 * not say, or the file cannot be read. */
uint64_t box_scan_stated_end(uint64_t size, box_scan_read_fn *read, void *arg);

/* Say whether [from, to) lies in a box of an mp4 or mov that only reserves space. */
bool box_scan_is_padding(uint64_t size, uint64_t from, uint64_t to, box_scan_read_fn *read,
                         void *arg);

/* Say whether the file is the initialization segment of a fragmented mp4 (RFC 8216, 3.3): it ends
 * with a `moov` that announces fragments, and has no media. As a video it is incomplete. */
bool box_scan_is_init_segment(uint64_t size, box_scan_read_fn *read, void *arg);

#endif
