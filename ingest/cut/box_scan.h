/* box_scan: decides by the first bytes of a file whether it can be cut at keyframes while it is
 * written, and whether it can be a video at all. Pure.
 *
 * Looks at magic numbers, and at the top-level boxes of an mp4 (ISO/IEC 14496-12), to tell whether
 * its index comes before the media. The bytes are not trusted: any input gives an answer. */
#ifndef VS_INGEST_CUT_BOX_SCAN_H
#define VS_INGEST_CUT_BOX_SCAN_H

#include <stddef.h>
#include <stdint.h>

/* enough bytes to decide; fewer are given only if the file is shorter */
#define BOX_SCAN_BYTES 4096

/* Return libavformat's short name of the container if it can be cut while it is written
 * ("matroska", "mov", "mpegts", "avi", "flv", "ogg", "mpeg", "asf", "mxf", "rm"). NULL: this is no
 * known video, or its index comes last. */
const char *box_scan_live_format(const void *head, size_t len);

/* Say whether libavformat might recognise a video by these bytes, the first 64 KiB of a file or all
 * of it. False is certain, so libavformat need not be asked; true is a guess. */
bool box_scan_may_be_video(const void *head, size_t len);

/* Read a big-endian number of `n` bytes. */
uint64_t box_scan_be(const uint8_t *b, unsigned n);

#endif
