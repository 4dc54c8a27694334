/* srt_times: completes the times of a SubRip file, because libavformat ignores a cue whose times
 * lack the hours or the milliseconds. `01:02,5 --> 01:04` becomes `00:01:02,500 --> 00:01:04,000`.
 *
 * Every other line is copied as it is. Pure. Threads: any. */
#ifndef VS_INGEST_CUT_SRT_TIMES_H
#define VS_INGEST_CUT_SRT_TIMES_H

#include "common/base/buf.h"

/* Append the completed text to `ret`. Errors: those of vs_buf_append() with `bytes_max`. */
int srt_times_complete(const uint8_t *text, size_t len, struct vs_buf *ret, size_t bytes_max);

#endif
