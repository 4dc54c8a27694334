/* Checks paths part by part. */
#include "fs/web/web_path.h"
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

int web_path_check(const char *text, char ret[WEB_PATH_BYTES])
{
    size_t total = strlen(text);

    if (total >= WEB_PATH_BYTES)
        return -ENAMETOOLONG;
    for (const char *part = text; total > 0; part++) {
        size_t len = strcspn(part, "/");

        if (len == 0 || (len == 1 && part[0] == '.') || (len == 2 && memcmp(part, "..", 2) == 0))
            return -EINVAL;
        if (part == text && len == 7 && memcmp(part, ".vstack", 7) == 0)
            return -EACCES;
        part += len;
        if (*part == '\0')
            break;
    }
    memcpy(ret, text, total + 1);
    return 0;
}

void web_path_encode(const char *path, char ret[WEB_PATH_ENCODED_BYTES])
{
    size_t at = 0;

    for (size_t i = 0; path[i] != '\0' && i < WEB_PATH_BYTES - 1; i++) {
        unsigned char c = (unsigned char)path[i];

        if (c < 0x80 && (isalnum(c) || strchr("/._-", c) != NULL))
            ret[at++] = (char)c;
        else
            at += (size_t)snprintf(ret + at, 4, "%%%02X", c);
    }
    ret[at] = '\0';
}
