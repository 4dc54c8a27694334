/* child: functions for all modes of the child process. Only the child runs them. After an error
 * here or in libavformat, one file is cut by size instead of at keyframes. */
#ifndef VS_INGEST_CUT_CHILD_H
#define VS_INGEST_CUT_CHILD_H

#include "ingest/cut/libav.h"
#include "ingest/cut/proto.h"

#define CHILD_AVIO_BYTES (256 << 10)

int cutter_child_live(const char *format);
int cutter_child_probe(void);
int cutter_child_view(void);
int cutter_child_picture(void);
int cutter_child_heif(bool is_large);
int cutter_child_subtitles(void);

/* Load libheif and its decoders, before the sandbox is entered. */
void child_heif_load(void);
/* Decode the primary image of a HEIF file, upright. */
int child_heif_decode(AVIOContext *file, AVFrame *ret);

/* The fields of struct cutter_view (ingest/cut/view.h) that the parent sends. */
struct child_request {
    uint32_t from_ms, stream, to_ms, audio_mode;
};

/* Read the request, which follows the file size. */
int child_read_request(struct child_request *ret);

/* Keep the last error that the libraries log, for the two functions below. */
void child_capture_errors(void);
/* Describe `err`, an error code of the libraries. */
void child_error_text(int err, char *ret, size_t bytes);
/* Report to the parent that `action` ("cannot read the file") has failed. Returns `err`. */
int child_fail(enum cutter_failure reason, const char *action, int err);

/* Read or write exactly `len` bytes on the pipes. Returns 0, or a negative code at the end or after
 * an error. */
int child_read(void *dst, size_t len);
int child_send(uint8_t type, const void *payload, size_t len);

/* Make a format context that reads through `io` and cannot open other files. NULL when out of
 * memory. */
AVFormatContext *child_context(AVIOContext *io);

/* Make such a context for the stored file that the parent serves, with a buffer of that size. */
AVFormatContext *child_file_context(int buffer_bytes);

/* Like av_read_frame(), but skips damaged packets. */
int child_read_packet(AVFormatContext *c, AVPacket *ret);

int child_open_decoder(const AVStream *st, AVCodecContext **ret);

/* Fill in the container, the streams, the duration and the bit rate. */
void child_describe(const AVFormatContext *c, struct mf_media *m);

/* Convert a time stamp to milliseconds from the start of the stream; UINT32_MAX when unknown. */
uint32_t child_time_ms(const AVStream *st, int64_t ts);

/* Return the index of the first video stream that is no cover picture, or -1. */
int child_video_stream(const AVFormatContext *c);

#endif
