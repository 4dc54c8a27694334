/* mount_id: reads or makes the number of a mount. */
#include "fs/mount/peers/mount_id.h"
#include "common/base/cleanup.h"
#include "common/base/rand.h"
#include "common/os/text_file.h"
#include "meta/model/tail_record.h"
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#define ID_DIGITS 16

uint64_t mount_id_parse(const char *text)
{
    if (strspn(text, "0123456789abcdef") != ID_DIGITS ||
        (text[ID_DIGITS] != '\0' && strcmp(text + ID_DIGITS, "\n") != 0))
        return 0;
    return strtoull(text, NULL, 16) & ~NS_MOUNT_TAIL;
}

int mount_id_take(const struct vsfs *fs, uint64_t *ret)
{
    char path[PATH_MAX], text[ID_DIGITS + 2];
    VS_AUTO_FREE char *kept = NULL;
    uint64_t id = 0;
    size_t len;
    int r = 0;

    snprintf(path, sizeof(path), "%s/mount.id",
             fs->data_pinned != NULL ? fs->data_pinned : fs->opt.data_dir);
    if (text_file_load(path, ID_DIGITS + 1, &kept, &len) == 0)
        id = mount_id_parse(kept);
    if (id == 0) {
        while (id == 0) {
            vs_rand_system(&id, sizeof(id));
            id &= ~NS_MOUNT_TAIL;
        }
        snprintf(text, sizeof(text), "%016" PRIx64 "\n", id);
        r = text_file_save(path, text, 0600);
    }
    if (r == 0)
        *ret = id;
    return r;
}
