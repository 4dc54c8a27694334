/* path_json: writes a place into a response, by the path that its reader knows. */
#include "common/base/hex.h"
#include "fs/mount/trash/plan.h"
#include <stdio.h>
#include <string.h>

/* Write the path by which a person knows a place. False: it is not in their folder. */
static bool path_in_grant(const struct plan_grant *g, const char *path, size_t len,
                          char ret[TRASH_PATH_BYTES_MAX + 1])
{
    const size_t skip = strlen(g->path);

    if (len == 0 || !path_is_within(path, len, g->path, skip))
        return false;
    return snprintf(ret, TRASH_PATH_BYTES_MAX + 1, "%s%s%.*s", g->name, skip == 0 ? "/" : "",
                    (int)(len - skip), path + skip) <= TRASH_PATH_BYTES_MAX;
}

void plan_path_json(const struct plan *p, struct vs_json *j, const char *key,
                    const struct trash_place *at)
{
    const uint8_t *text = (const uint8_t *)(at->path_len > 0 ? at->path : at->name);
    size_t len = at->path_len > 0 ? at->path_len : at->name_len, ascii = 0;
    char hex[2 * TRASH_PATH_BYTES_MAX + 1], own[TRASH_PATH_BYTES_MAX + 1];

    if (p->grant != NULL) {
        len = path_in_grant(p->grant, at->path, at->path_len, own) ? strlen(own) : 0;
        text = (const uint8_t *)own;
    }
    if (len == 0) {
        vs_json_set_text(j, key, "(unknown name)");
        return;
    }
    vs_json_set_bytes(j, key, text, len);
    while (ascii < len && text[ascii] < 0x80)
        ascii++;
    if (ascii < len && len <= TRASH_PATH_BYTES_MAX && strcmp(key, "path") == 0) {
        vs_hex(text, len, hex);
        vs_json_set_text(j, "path_hex", hex);
    }
}
