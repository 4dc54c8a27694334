/* Makes and checks links to single films. */
#include "fs/web/film_link.h"

#include "common/base/hex.h"
#include "common/os/conf.h"
#include "fs/web/sidecar.h"
#include "fs/web/web_path.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define FILM_BYTES       4096
#define SIGNATURE_DIGITS ((size_t)2 * SECRET_BYTES)
#define HEX_DIGITS       "0123456789abcdef"

static int sign(const uint8_t key[SECRET_BYTES], const char *film, const char *id, int64_t until_s,
                uint8_t ret[SECRET_BYTES])
{
    char text[FILM_BYTES + FILE_ID_BYTES + 32];
    int len = snprintf(text, sizeof(text), "file %" PRId64 " %s %s", until_s, id, film);

    return len < (int)sizeof(text) ? secret_sign(key, text, (size_t)len, ret) : -ENAMETOOLONG;
}

int film_link_make(const uint8_t key[SECRET_BYTES], const char *film, const char *id,
                   int64_t until_s, char ret[FILM_LINK_BYTES])
{
    uint8_t signature[SECRET_BYTES];
    char hex[SIGNATURE_DIGITS + 1];
    char encoded[WEB_PATH_ENCODED_BYTES];
    int r = strlen(film) < FILM_BYTES ? sign(key, film, id, until_s, signature) : -ENAMETOOLONG;

    if (r < 0)
        return r;
    web_path_encode(film, encoded);
    vs_hex(signature, sizeof(signature), hex);
    snprintf(ret, FILM_LINK_BYTES, "/?film=%s&link=%" PRId64 "-%s-%s", encoded, until_s, hex, id);
    return 0;
}

const char *film_link_id(const char *link)
{
    const char *dash = strchr(link, '-'), *id;
    size_t len;

    if (dash == NULL || strspn(dash + 1, HEX_DIGITS) != SIGNATURE_DIGITS ||
        dash[1 + SIGNATURE_DIGITS] != '-')
        return NULL;
    id = dash + 1 + SIGNATURE_DIGITS + 1;
    len = strspn(id, HEX_DIGITS ".-");
    return len > 0 && len < FILE_ID_BYTES && id[len] == '\0' ? id : NULL;
}

bool film_link_is_valid(const uint8_t key[SECRET_BYTES], const char *film, const char *link,
                        int64_t now_s, int64_t *ret_until_s)
{
    const char *dash = strchr(link, '-'), *id = film_link_id(link);
    uint8_t given[SECRET_BYTES], right[SECRET_BYTES];
    char number[24];
    uint64_t until;

    if (id == NULL || (size_t)(dash - link) >= sizeof(number) ||
        vs_hex_bytes(dash + 1, given, SECRET_BYTES) < 0)
        return false;
    snprintf(number, sizeof(number), "%.*s", (int)(dash - link), link);
    if (vs_conf_number(number, 0, INT64_MAX, &until) < 0 || (int64_t)until <= now_s)
        return false;
    if (sign(key, film, id, (int64_t)until, right) < 0 ||
        !secret_is_same(given, right, sizeof(right)))
        return false;
    *ret_until_s = (int64_t)until;
    return true;
}

bool film_link_covers(const char *film, const char *path)
{
    return strcmp(film, path) == 0 || sidecar_matches_strictly(film, path);
}

int64_t film_link_seconds(const char *text)
{
    size_t len = strlen(text);
    int64_t unit = len < 2 ? 0 : text[len - 1] == 'd' ? 86400 : text[len - 1] == 'h' ? 3600 : 0;
    char number[8];
    uint64_t count;

    if (unit == 0 || len > sizeof(number))
        return -EINVAL;
    snprintf(number, sizeof(number), "%.*s", (int)len - 1, text);
    return vs_conf_number(number, 1, (uint64_t)(FILM_LINK_S_MAX / unit), &count) == 0
               ? (int64_t)count * unit
               : -EINVAL;
}
