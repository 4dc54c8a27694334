/* film_link: links that play one film without sign-in, until a time. They are not kept anywhere: a
 * signature says that they are genuine, and a new key in the users' file ends them all.
 *
 *   http://nas:8080/?film=Series/1.mkv&link=UNTIL-SIGNATURE-ID
 *
 * UNTIL is in seconds since 1970. ID says which file it is (fs/web/linked_file.h), and `film` where
 * it was when the link was made.
 *
 * Threads: any. */
#ifndef VS_FS_WEB_FILM_LINK_H
#define VS_FS_WEB_FILM_LINK_H

#include "common/crypt/secret.h"
#include "fs/web/linked_file.h"

#define FILM_LINK_S_MAX INT64_C(31622400) /* 366 days */
/* room for a link with a path of 4095 bytes, each as %XX, and a NUL */
#define FILM_LINK_BYTES (3 * 4096 + 512)

/* Write the part of the address behind the server's name, "/?film=...". `film` is a path below the
 * folder of the mount, of at most 4095 bytes. -ENOMEM, -ENAMETOOLONG. */
int film_link_make(const uint8_t key[SECRET_BYTES], const char *film, const char *id,
                   int64_t until_s, char ret[FILM_LINK_BYTES]);

/* Say whether `link` was made for `film` with this key, and has not ended. *ret_until_s is its end.
 */
bool film_link_is_valid(const uint8_t key[SECRET_BYTES], const char *film, const char *link,
                        int64_t now_s, int64_t *ret_until_s);

/* Return the ID in "UNTIL-SIGNATURE-ID", or NULL. */
const char *film_link_id(const char *link);

/* Say whether a link to `film` is one to `path`, too: to the film itself, and to its subtitles,
 * Film.srt or Film.en.vtt. */
bool film_link_covers(const char *film, const char *path);

/* Parse the time that a link is to be valid, such as 12h or 7d: seconds, or -EINVAL. */
int64_t film_link_seconds(const char *text);

#endif
