/* view: a stored film as a stream that browsers can play: fragmented MP4, made by a child process
 * with libavformat while it is watched. Video is always copied; audio is copied or converted to
 * AAC. The same kind of child extracts subtitles and thumbnails.
 *
 * Happy path: the child describes the film, and then sends the stream from the keyframe at or
 * before the wanted time on. Times in the stream are those of the film, which begins at 0. While
 * `piece` waits, the child waits, too, and nothing is read from the film. Failure: a child that
 * dies, hangs or sends invalid messages ends this view, and nothing else.
 *
 * Threads: any; cutter_view() blocks its thread until the view ends. */
#ifndef VS_INGEST_CUT_VIEW_H
#define VS_INGEST_CUT_VIEW_H

#include "ingest/cut/cutter.h"
#include "ingest/cut/film.h"

#define CUTTER_BEST_STREAM (UINT32_MAX - 1)
#define CUTTER_PIECE_BYTES (256u << 10) /* limit of the bytes in one call of `piece` */

/* Values of `stream` for a subtitle file, which must be UTF-8. */
#define CUTTER_FILE_SRT (UINT32_MAX - 2)
#define CUTTER_FILE_ASS (UINT32_MAX - 3)
#define CUTTER_FILE_VTT (UINT32_MAX - 4)

enum cutter_audio_mode {
    CUTTER_AUDIO_COPY, /* convert only a codec that no browser knows in MP4 */
    /* The same, but fail with -ENODATA where copied audio has a gap, at which browsers stall or
     * lose sync. */
    CUTTER_AUDIO_STRICT,
    CUTTER_AUDIO_CONVERT, /* to stereo AAC, with silence in the gaps */
};

enum cutter_picture {
    CUTTER_THUMBNAIL, /* of a video, or of an image that libavformat reads */
    CUTTER_HEIF_THUMBNAIL,
    CUTTER_HEIF_LARGE, /* for a whole screen */
};

struct cutter_view {
    enum cutter_picture picture; /* without `film` and `cue` */
    uint64_t file_bytes;
    uint32_t from_ms; /* begin at the keyframe at or before this time */
    /* number of the audio stream, CUTTER_BEST_STREAM or CUTTER_NO_STREAM */
    uint32_t audio;
    enum cutter_audio_mode audio_mode;
    /* With `cue`: the number of the subtitle stream, or CUTTER_FILE_*. The cues that begin in
     * [from_ms, to_ms) are sent, and only that part of a video is read. */
    uint32_t stream, to_ms;
    char *cause; /* NULL, or CUTTER_CAUSE_BYTES for the child's description of its failure */
    void *arg;
    cutter_read_fn *read;
    /* The film is known, which is once and first. Takes ownership of what `film` has. NULL: send no
     * stream, but one picture of the film, as a JPEG. */
    int (*film)(void *arg, const struct cutter_film *film);
    /* Take the next bytes of the stream. */
    int (*piece)(void *arg, const void *bytes, size_t len);
    /* Take a subtitle, whose text is untrusted and has ASS markup. If this is set, `film` and
     * `piece` are NULL. */
    int (*cue)(void *arg, uint32_t start_ms, uint32_t end_ms, const char *text, size_t len);
};

/* Load libavformat in the background, so that the first view begins sooner. Returns at once. */
int cutter_view_prepare(struct cutter *c);

/* Make the stream, until the film or the view ends. A negative result of a callback ends the view
 * with that result. -ETIMEDOUT: the child hangs; -EPIPE: it has died; -VS_ECORRUPT: it has sent an
 * invalid message; -EMEDIUMTYPE: libavformat has rejected the file, and `cause` says why. */
int cutter_view(struct cutter *c, const struct cutter_view *v);

#endif
