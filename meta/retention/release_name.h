/* release_name: says whether two names are those of releases of one episode or movie.
 *
 * A name identifies its episode up to a marker such as S01E02, or else its movie up to a year in
 * parentheses, as Sonarr and Radarr write them. Case and punctuation do not matter.
 *
 * Pure. Names need no NUL. */
#ifndef VS_META_RETENTION_RELEASE_NAME_H
#define VS_META_RETENTION_RELEASE_NAME_H

#include <stddef.h>

bool retention_is_same_release(const char *a, size_t a_len, const char *b, size_t b_len);

#endif
