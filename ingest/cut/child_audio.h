/* child_audio: converts an audio track to stereo AAC, which every browser decodes.
 *
 * The output is continuous and follows the input's timestamps: gaps and damaged packets become
 * silence, and audio that overlaps is dropped. The input may change its sample rate or channels.
 * Memory use is constant. Errors are those of libavcodec; the child's exit frees everything.
 *
 * `first_us` below is the time of the stream's first video frame, or AV_NOPTS_VALUE if there was
 * none yet. The audio begins no later than that. */
#ifndef VS_INGEST_CUT_CHILD_AUDIO_H
#define VS_INGEST_CUT_CHILD_AUDIO_H

#include "ingest/cut/child.h"

#define CHILD_AUDIO_RATE 48000

struct child_audio;

/* Takes an encoded packet, whose times are in samples. */
typedef int child_audio_fn(void *arg, AVPacket *p);

/* `ret_codec` gets the parameters of the output. */
int child_audio_new(struct child_audio **ret, const AVStream *from, AVCodecParameters *ret_codec,
                    void *arg, child_audio_fn *write);
/* Convert a packet that begins at `time_us`. */
int child_audio_put(struct child_audio *a, const AVPacket *p, int64_t first_us, int64_t time_us);
/* Add silence if the output ends before `until_us`. */
int child_audio_fill(struct child_audio *a, int64_t first_us, int64_t until_us);
/* The same, and then flush the encoder. */
int child_audio_finish(struct child_audio *a, int64_t first_us, int64_t until_us);

#endif
