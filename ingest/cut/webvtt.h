/* webvtt: writes subtitles as WebVTT (https://www.w3.org/TR/webvtt1/).
 *
 * The input is untrusted text with ASS markup. Italics, bold, underline and placement at the top
 * are kept; other markup and drawings are dropped. Everything else is escaped, so the input can
 * neither add a tag nor end its cue. Bytes that are not UTF-8 become U+FFFD.
 *
 * Pure. Threads: any. */
#ifndef VS_INGEST_CUT_WEBVTT_H
#define VS_INGEST_CUT_WEBVTT_H

#include "common/base/buf.h"

#define WEBVTT_BYTES_MAX (8u << 20)

/* Both append to `out`. Errors: -EMSGSIZE beyond WEBVTT_BYTES_MAX; -ENOMEM. */
int webvtt_begin(struct vs_buf *out);
/* A cue without visible text or without a duration adds nothing. */
int webvtt_add_cue(struct vs_buf *out, uint32_t start_ms, uint32_t end_ms, const char *text,
                   size_t len);

#endif
