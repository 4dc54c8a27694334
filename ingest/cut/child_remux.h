/* child_remux: writes the packets of one video and one audio track as fragmented MP4 (ISO/IEC
 * 14496-12), and sends it to the parent process.
 *
 * Times count from the start of the video, so a browser can join the streams of several views.
 * Timestamps that are missing, step back or jump are repaired, and damaged packets are skipped.
 * A function that fails has reported the cause to the parent. The child's exit frees everything. */
#ifndef VS_INGEST_CUT_CHILD_REMUX_H
#define VS_INGEST_CUT_CHILD_REMUX_H

#include "ingest/cut/child_audio.h"
#include "ingest/cut/view.h"

/* Times are AV_NOPTS_VALUE, the smallest int64_t, until they are known. */
struct remux_track {
    const AVStream *from; /* NULL: there is no such track */
    AVStream *to;
    int64_t next_us;   /* expected decoding time of the next packet */
    int64_t last_dts;  /* of the last packet written, in the time base of `to` */
    unsigned rejected; /* packets that the muxer has rejected in a row */
};

struct remux {
    const AVFormatContext *in;
    AVFormatContext *out;
    struct remux_track video, audio;
    AVBSFContext *adts;            /* removes the headers of AAC in transport streams; or NULL */
    struct child_audio *converter; /* NULL: audio is copied */
    int64_t offset_us;             /* added to the times in the file */
    int64_t first_us;              /* time of the first keyframe */
    bool stops_at_gap, has_gap;    /* see CUTTER_AUDIO_STRICT */
};

/* Start a stream with the tracks that `f` names. `m` must not move afterwards. */
int remux_init(struct remux *m, const AVFormatContext *in, const struct cutter_film *f,
               bool stops_at_gap);
/* Take the next packet of the file, of any stream. The caller unreferences it. */
int remux_put(struct remux *m, AVPacket *p);
int remux_finish(struct remux *m);

#endif
