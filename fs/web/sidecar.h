/* sidecar: the names of subtitle files, and which video they belong to: Video.srt, Video.en.ass and
 * Video.pt-BR.forced.vtt are sidecars of Video.mkv.
 *
 * Pure. Threads: any. */
#ifndef VS_FS_WEB_SIDECAR_H
#define VS_FS_WEB_SIDECAR_H

#include <stdbool.h>
#include <stddef.h>

#define SIDECAR_LANGUAGE_BYTES 12

/* Whether the name has the extension of a text subtitle format. */
bool sidecar_is_subtitles(const char *name);

/* Whether the name has the extension of an image or a description (.nfo). */
bool sidecar_is_artwork(const char *name);
/* Whether `name` is such a file of `video`: Video.jpg, Video-poster.jpg or Video.nfo. */
bool sidecar_is_artwork_of(const char *video, const char *name);

/* The length of a name or path without its extension. */
size_t sidecar_stem_bytes(const char *path);

/* Whether `path` is a subtitle file whose name is that of `video`, with any tags before its
 * extension. Both are paths, or both are names. */
bool sidecar_matches(const char *video, const char *path);

/* The same, but each tag must be a language code or a word such as "forced". Other tags could be
 * part of another video's name, as in Video.Extended.srt. */
bool sidecar_matches_strictly(const char *video, const char *path);

/* Copy the language code among the last tags of a subtitle file's name, or "". */
void sidecar_language(const char *path, char ret[SIDECAR_LANGUAGE_BYTES]);

#endif
