/* memory_size: reads the size of the machine's memory, and the limits of control groups from their
 * files. */
#include "common/os/memory_size.h"

#include "common/base/cleanup.h"
#include "common/os/text_file.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LIST_BYTES_MAX 65536

/* Return the limit in this file. UINT64_MAX: there is no limit ("max"), or the file cannot be
 * read. */
static uint64_t limit_in(const char *path)
{
    VS_AUTO_FREE char *text = NULL;
    size_t len;

    if (text_file_load(path, 64, &text, &len) < 0 || text[0] < '0' || text[0] > '9')
        return UINT64_MAX;
    return strtoull(text, NULL, 10);
}

/* Return the lowest limit of a control group and of those that contain it. `group` begins with '/';
 * the call overwrites it. */
static uint64_t group_limit(const char *root, const char *mounted, char *group, const char *file)
{
    uint64_t least = UINT64_MAX;
    char path[PATH_MAX];

    for (char *end = group + strlen(group); end != NULL; end = strrchr(group, '/')) {
        uint64_t limit;

        *end = '\0';
        snprintf(path, sizeof(path), "%s%s%s/%s", root, mounted, group, file);
        limit = limit_in(path);
        least = limit < least ? limit : least;
    }
    return least;
}

uint64_t memory_size(const char *root)
{
    uint64_t least = (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE);
    VS_AUTO_FREE char *list = NULL;
    char path[PATH_MAX], *rest = NULL;
    size_t len;

    snprintf(path, sizeof(path), "%s/proc/self/cgroup", root);
    if (text_file_load(path, LIST_BYTES_MAX, &list, &len) < 0)
        return least;
    /* Each line is NUMBER:CONTROLLERS:GROUP. In version 2 the list of controllers is empty. */
    for (char *line = strtok_r(list, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        char *names = strchr(line, ':'), *group = names != NULL ? strchr(names + 1, ':') : NULL;
        uint64_t limit = UINT64_MAX;

        if (group == NULL || group[1] != '/')
            continue;
        *group++ = '\0';
        if (names[1] == '\0')
            limit = group_limit(root, "/sys/fs/cgroup", group, "memory.max");
        else if (strcmp(names + 1, "memory") == 0)
            limit = group_limit(root, "/sys/fs/cgroup/memory", group, "memory.limit_in_bytes");
        least = limit < least ? limit : least;
    }
    return least;
}

static uint64_t own_bytes;

static void own_bytes_read(void)
{
    own_bytes = memory_size("");
}

bool memory_is_ample(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, own_bytes_read);
    return own_bytes >= MEMORY_AMPLE_BYTES;
}

bool memory_is_tight(void)
{
    return !memory_is_ample() && own_bytes <= MEMORY_TIGHT_BYTES;
}

uint64_t memory_scale(uint64_t ample, uint64_t least)
{
    uint64_t scaled;

    if (memory_is_ample())
        return ample;
    scaled = ample * own_bytes / MEMORY_AMPLE_BYTES;
    return scaled > least ? scaled : least;
}
