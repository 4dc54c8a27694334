/* Fuzz target: small texts that a mount has written for its next start, or for other mounts. The
 * first byte says which: the mark of a clean stop, the number of the mount, the progress of the
 * metadata's tail. What is taken prints as something that is taken again, and means the same. */
#include "common/base/assert.h"
#include "fs/mount/metadata_log/tail_owner.h"
#include "fs/mount/peers/mount_id.h"
#include "fs/mount/start/clean_mark.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void mark(const char *text)
{
    struct clean_mark m, again;
    char printed[CLEAN_MARK_TEXT_BYTES];

    if (clean_mark_parse(text, &m) < 0)
        return;
    clean_mark_print(&m, printed);
    VS_ASSERT(clean_mark_parse(printed, &again) == 0);
    VS_ASSERT(again.audited_s == m.audited_s && again.count == m.count &&
              memcmp(again.nodes, m.nodes, m.count * sizeof(m.nodes[0])) == 0);
}

static void number(const char *text)
{
    uint64_t id = mount_id_parse(text);
    char printed[24];

    snprintf(printed, sizeof(printed), "%016" PRIx64, id);
    VS_ASSERT(mount_id_parse(printed) == id);
}

static void progress(const char *text, size_t len)
{
    uint64_t session = strtoull(text, NULL, 10), slot, again;
    char printed[48];

    if (tail_owner_parse_progress(text, len, session, &slot) < 0)
        return;
    snprintf(printed, sizeof(printed), "%" PRIu64 " %" PRIu64, session, slot);
    VS_ASSERT(tail_owner_parse_progress(printed, strlen(printed), session, &again) == 0);
    VS_ASSERT(again == slot && tail_owner_parse_progress(text, len, session + 1, &again) < 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = size > 0 ? malloc(size) : NULL; /* without the first byte, and with a NUL */

    if (text == NULL)
        return 0;
    memcpy(text, data + 1, size - 1);
    text[size - 1] = '\0';
    switch (data[0] % 3) {
    case 0:
        mark(text);
        break;
    case 1:
        number(text);
        break;
    default:
        progress(text, size - 1);
    }
    free(text);
    return 0;
}
