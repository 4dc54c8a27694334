/* own_mark: see the header. */
#include "fs/admin/host/own_mark.h"
#include "common/base/crc.h"
#include <stdio.h>
#include <string.h>

const char *own_mark_make(const char *text, char ret[OWN_MARK_BYTES])
{
    snprintf(ret, OWN_MARK_BYTES,
             "# Written by vstackfs setup (%08x), which keeps this file once you edit it.\n",
             (unsigned)vs_crc32c(0, text, strlen(text)));
    return ret;
}

const char *own_mark_skip(const char *file_text)
{
    const char *newline = strchr(file_text, '\n');
    char mark[OWN_MARK_BYTES];

    if (newline == NULL)
        return NULL;
    own_mark_make(newline + 1, mark);
    return strncmp(file_text, mark, strlen(mark)) == 0 ? newline + 1 : NULL;
}
