/* mount_line: parses a line of /proc/self/mountinfo. Failure: a line that does not match proc(5) is
 * refused. */
#include "common/base/mount_line.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* number of fields before the mount point: "36 35 98:0 /root /mnt/point rw,... - type source
 * options" */
#define LINE_FIELD_PATH 4

static bool is_octal(char c)
{
    return c >= '0' && c <= '7';
}

/* Undo the escapes in place: blanks, newlines and backslashes are written as three octal digits. */
static void line_unescape(char *s)
{
    char *to = s;

    for (; *s != '\0'; s++) {
        if (s[0] == '\\' && s[1] >= '0' && s[1] <= '3' && is_octal(s[2]) && is_octal(s[3])) {
            *to++ = (char)((s[1] - '0') * 64 + (s[2] - '0') * 8 + (s[3] - '0'));
            s += 3;
        } else {
            *to++ = *s;
        }
    }
    *to = '\0';
}

bool mount_line_parse(char *line, const char *fstype, struct mount_line *ret)
{
    char *sep = strstr(line, " - "), *save = NULL, *field, *user;
    size_t n = sep != NULL ? strcspn(sep + 3, " \n") : 0;

    if (sep == NULL || sep[3 + n] != ' ')
        return false;
    ret->type = sep + 3;
    ret->type[n] = '\0';
    if (fstype != NULL && strcmp(ret->type, fstype) != 0)
        return false;
    ret->id = strtoull(line, NULL, 10);
    ret->device[0] = ret->device[1] = 0;
    sscanf(line, "%*d %*d %u:%u", &ret->device[0], &ret->device[1]);
    *sep = '\0';
    ret->is_shared = strstr(line, " shared:") != NULL;
    field = strtok_r(line, " ", &save);
    for (int i = 0; field != NULL && i < LINE_FIELD_PATH; i++)
        field = strtok_r(NULL, " ", &save);
    if (field == NULL)
        return false;
    ret->path = field;
    ret->source = sep + 3 + n + 1;
    n = strcspn(ret->source, " \n");
    user = strstr(ret->source + n, ",user_id="); /* one of the options, which follow the source */
    ret->user = user != NULL ? strtol(user + strlen(",user_id="), NULL, 10) : -1;
    ret->source[n] = '\0';
    line_unescape(ret->path);
    line_unescape(ret->source);
    return true;
}
