/* proto: messages between the mount and its cutter children. The child's messages are untrusted,
 * because the file that it parses may be malicious.
 *
 * A message is  type u8 | payload length u32 (little-endian) | payload.
 *
 * Child to parent, live:
 *   KEYFRAME  offset u64 | time_ms u32 | parsed u64   ascending; offset UINT64_MAX: only progress
 * Child to parent, probe:
 *   READ      offset u64 | bytes u32                  requests these bytes of the file
 *   PHASE     phase u8                                purpose of the next reads
 *   RESULT    mf_media blob | count u32 | count x (offset u64 | time_ms u32)
 * Child to parent, view: READ, as for a probe, and
 *   FILM      its description (ingest/cut/film.h), which comes first
 *   PIECE     the next bytes of the MP4 stream
 *   FAILED    reason u8 | text                        the last message after an error
 * Child to parent, subtitles: READ, FAILED, an empty PIECE at the end, and
 *   CUE       start_ms u32 | end_ms u32 | text        the text has the markup of ASS
 * Child to parent, picture: READ, and PIECE with a JPEG
 * Parent to child, live: the bytes of the file, without headers.
 * Parent to child, probe: the file size u64 without a header; then, for each READ, DATA with at
 * most the requested bytes, empty at the end of the file.
 * Parent to child, view, subtitles and picture: the same, but the file size is followed by
 *   from_ms u32 | stream u32 | to_ms u32 | audio mode u32
 *
 * Pure. */
#ifndef VS_INGEST_CUT_PROTO_H
#define VS_INGEST_CUT_PROTO_H

#include "common/base/codec.h"
#include "ingest/cut/cutter.h"

#define CUTTER_FD_IN  3 /* descriptors of the child */
#define CUTTER_FD_OUT 4

/* This is sent to the host in place of a format's name (ingest/cut/host.h). */
#define CUTTER_VIEW_FORMAT       "-view"
#define CUTTER_PICTURE_FORMAT    "-picture"
#define CUTTER_HEIF_FORMAT       "-heif"
#define CUTTER_HEIF_LARGE_FORMAT "-heif-large"
#define CUTTER_SUBTITLES_FORMAT  "-subtitles"

#define CUTTER_HEADER_BYTES         5
#define CUTTER_REQUEST_BYTES        16    /* what follows the file size */
#define CUTTER_CUE_BYTES_MAX        8192u /* of the text of a CUE */
#define CUTTER_READ_BYTES_MAX       (256u << 10)
#define CUTTER_PAYLOAD_BYTES_MAX    (16u << 20)
#define CUTTER_RESULT_KEYFRAMES_MAX CUTTER_KEYFRAMES_MAX

enum cutter_message {
    CUTTER_KEYFRAME = 1,
    CUTTER_READ = 2,
    CUTTER_PHASE = 3,
    CUTTER_RESULT = 4,
    CUTTER_DATA = 5,
    CUTTER_FILM = 6,
    CUTTER_PIECE = 7,
    CUTTER_FAILED = 8,
    CUTTER_CUE = 9,
};

enum cutter_failure {
    CUTTER_FAILED_MEDIA = 1,     /* libavformat has rejected the file */
    CUTTER_FAILED_AUDIO_GAP = 2, /* see CUTTER_AUDIO_STRICT */
};

enum cutter_phase {
    CUTTER_PHASE_OPEN = 1,  /* opening the file: its head, and its end if the index is there */
    CUTTER_PHASE_INDEX = 2, /* reading only the index */
    CUTTER_PHASE_PROBE = 3, /* reading stream information and the first packet of every track */
};

struct cutter_header {
    uint8_t type;
    uint32_t bytes;
};

void cutter_header_encode(uint8_t out[CUTTER_HEADER_BYTES], uint8_t type, uint32_t bytes);
/* -VS_ECORRUPT: the type is unknown, or the payload is too long. */
int cutter_header_decode(const uint8_t in[CUTTER_HEADER_BYTES], struct cutter_header *ret);

struct cutter_keyframe_message {
    uint64_t offset;
    uint32_t time_ms;
    uint64_t parsed;
};
int cutter_keyframe_decode(const void *bytes, size_t len, struct cutter_keyframe_message *ret);

/* Encode a RESULT. Keyframes whose offset does not ascend are dropped. */
int cutter_result_encode(const struct cutter_probe_result *r, struct vs_buf *ret);
int cutter_result_decode(const void *bytes, size_t len, struct cutter_probe_result *ret);

#endif
