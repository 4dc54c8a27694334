/* sidecar: the names of subtitle files, and which video they belong to: Video.srt, Video.en.ass and
 * Video.pt-BR.forced.vtt are sidecars of Video.mkv.
 *
 * Pure. Threads: any. */
#ifndef VS_FS_WEB_SIDECAR_H
#define VS_FS_WEB_SIDECAR_H

#include "common/base/file_kind.h"

#define SIDECAR_LANGUAGE_BYTES 12

/* file_type_of() for a name or a path. */
const struct file_type *sidecar_type(const char *path);

/* Whether the name has the extension of a text subtitle format. */
bool sidecar_is_subtitles(const char *path);

/* The length of a name or path without its extension. */
size_t sidecar_stem_bytes(const char *path);

/* file_is_sidecar_of() for two paths, or two names. */
bool sidecar_belongs_to(const char *video, const char *path);

/* The same, for text subtitles only. */
bool sidecar_matches(const char *video, const char *path);

/* The same, but each tag must be a language code or a word such as "forced". Other tags could be
 * part of another video's name, as in Video.Extended.srt. */
bool sidecar_matches_strictly(const char *video, const char *path);

/* Write the name or path that a sidecar of `video` has beside `renamed`. False: it does not fit. */
bool sidecar_follow(const char *video, const char *renamed, const char *sidecar, char *ret,
                    size_t size);

/* Copy the language code among the last tags of a subtitle file's name, or "". */
void sidecar_language(const char *path, char ret[SIDECAR_LANGUAGE_BYTES]);

#endif
