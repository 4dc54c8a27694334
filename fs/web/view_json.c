/* What the page is told of a film: the MIME type of its stream, its tracks, and in a sentence why
 * browsers cannot play it. */
#include "common/base/json.h"
#include "fs/web/view.h"
#include <stdio.h>
#include <string.h>

/* People know these by other names than libavcodec does. */
static const char *codec_for_people(const char *codec)
{
    static const char *const names[][2] = {
        { "mpeg4", "MPEG-4 (DivX, Xvid)" },
        { "msmpeg4v3", "DivX 3" },
        { "mpeg1video", "MPEG-1" },
        { "mpeg2video", "MPEG-2" },
        { "wmv1", "Windows Media" },
        { "wmv2", "Windows Media" },
        { "wmv3", "Windows Media" },
        { "vc1", "VC-1" },
        { "h264", "H.264" },
        { "hevc", "H.265" },
        { "ac3", "Dolby Digital" },
        { "eac3", "Dolby Digital Plus" },
        { "dts", "DTS" },
        { "truehd", "Dolby TrueHD" },
        { "theora", "Theora" },
        { "vp8", "VP8" },
        { "vp9", "VP9" },
        { "av1", "AV1" },
        { "prores", "ProRes" },
        { "opus", "Opus" },
        { "vorbis", "Vorbis" },
        { "flac", "FLAC" },
        { "aac", "AAC" },
        { "mp2", "MP2" },
        { "mp3", "MP3" },
    };

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (strcmp(codec, names[i][0]) == 0)
            return names[i][1];
    return codec;
}

static struct vs_json *tracks_json(const struct cutter_film *film)
{
    struct vs_json *tracks = vs_json_array();

    for (uint32_t i = 0; i < film->media.stream_count; i++) {
        const struct mf_stream *s = &film->media.streams[i];
        struct vs_json *t = vs_json_object();
        uint8_t flags = film->tracks[i].flags;

        vs_json_set_u64(t, "number", i);
        vs_json_set_text(t, "type",
                         s->type == 'v'   ? "video"
                         : s->type == 'a' ? "audio"
                         : s->type == 's' ? "subtitles"
                                          : "other");
        vs_json_set_text(t, "codec", codec_for_people(s->codec));
        vs_json_set_text(t, "mime_codec", film->codecs[i]);
        vs_json_set_text(t, "language", s->language);
        vs_json_set_text(t, "codec_id", s->codec);
        vs_json_set_text(t, "title", film->tracks[i].title);
        vs_json_set_u64(t, "channels", s->channels);
        vs_json_set_bool(t, "default", (flags & CUTTER_TRACK_DEFAULT) != 0);
        vs_json_set_bool(t, "forced", (flags & CUTTER_TRACK_FORCED) != 0);
        vs_json_set_bool(t, "convertible", (flags & CUTTER_TRACK_CONVERTIBLE) != 0);
        vs_json_set_bool(t, "unused", (flags & CUTTER_TRACK_UNUSED) != 0);
        vs_json_add(tracks, t);
    }
    return tracks;
}

static void mime_text(const struct cutter_film *film, char *ret, size_t bytes)
{
    bool sound = film->audio != CUTTER_NO_STREAM;

    snprintf(ret, bytes, "video/mp4; codecs=\"%s%s%s\"", film->codecs[film->video],
             sound ? "," : "",
             !sound                 ? ""
             : film->converts_audio ? CUTTER_CONVERTED_CODEC
                                    : film->codecs[film->audio]);
}

/* Say why there is no stream. */
static void trouble_text(const struct cutter_film *film, char *ret, size_t bytes)
{
    const char *video = NULL;

    for (uint32_t i = 0; video == NULL && i < film->media.stream_count; i++)
        if (film->media.streams[i].type == 'v' &&
            (film->tracks[i].flags & CUTTER_TRACK_UNUSED) == 0)
            video = film->media.streams[i].codec;
    if (film->media.container[0] == '\0')
        snprintf(ret, bytes, "This file is not a video.");
    else if (video == NULL)
        snprintf(ret, bytes, "This file has no video track.");
    else if (strcmp(video, "h264") == 0 && strcmp(film->media.container, "avi") != 0)
        snprintf(ret, bytes, "The H.264 track of this file has no valid header.");
    else if (strcmp(video, "h264") == 0)
        snprintf(ret, bytes, "This file has no video timestamps.");
    else if (strcmp(video, "vp8") == 0)
        snprintf(ret, bytes, "Browsers can show VP8 video only from a WebM file.");
    else
        snprintf(ret, bytes, "Browsers cannot show %s video.", codec_for_people(video));
}

struct vs_json *view_json(const struct view *v, const struct cutter_film *film, const char *id)
{
    struct vs_json *j = vs_json_object();
    char file[2 * WEB_PATH_BYTES], text[256];

    snprintf(file, sizeof(file), "%s/%s", v->web->mountpoint, v->path);
    if (v->caller.kind != CALLER_PERSON) /* Their paths are not those of the mount. */
        vs_json_set_text(j, "file", file);
    vs_json_set_text(j, "container", film->media.container);
    vs_json_set_u64(j, "duration_ms", film->media.duration_ms);
    vs_json_set(j, "tracks", tracks_json(film));
    if (film->video == CUTTER_NO_STREAM) {
        trouble_text(film, text, sizeof(text));
        vs_json_set_text(j, "trouble", text);
        return j;
    }
    mime_text(film, text, sizeof(text));
    vs_json_set_text(j, "mime", text);
    vs_json_set_u64(j, "video", film->video);
    if (film->audio != CUTTER_NO_STREAM)
        vs_json_set_u64(j, "audio", film->audio);
    vs_json_set_bool(j, "converts_audio", film->converts_audio);
    if (id != NULL)
        vs_json_set_text(j, "id", id);
    return j;
}
