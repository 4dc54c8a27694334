/* Fuzz target: what is written to `.vstack/control`. A command that is taken has what its verb
 * needs, and one that is not has a sentence. */
#include "common/base/assert.h"
#include "fs/mount/report/control_command.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char why[VS_WHY_BYTES] = "";
    struct control_command c;
    struct vs_json *json;

    if (vs_json_parse((const char *)data, size, &json) < 0)
        return 0;
    if (control_command_read(json, &c, why) < 0) {
        VS_ASSERT(why[0] != '\0' && memchr(why, '\0', sizeof(why)) != NULL);
    } else {
        VS_ASSERT(strcmp(c.word, vs_json_get_text(json, "command")) == 0);
        if (c.verb == CONTROL_NODE_REPLACE || c.verb == CONTROL_NODE_ADD ||
            c.verb == CONTROL_BACKUP)
            VS_ASSERT(c.path != NULL && c.path[0] == '/');
        if (c.verb == CONTROL_NODE_REPLACE || c.verb == CONTROL_NODE_STATE)
            VS_ASSERT(c.id != NULL);
        if (c.verb == CONTROL_INBOX_PUBLISH || c.verb == CONTROL_INBOX_CANCEL)
            VS_ASSERT(c.name != NULL);
        /* What is removed cannot be recovered. */
        if (c.verb == CONTROL_GC && c.yes)
            VS_ASSERT(memmem(data, size, "true", 4) != NULL);
    }
    vs_json_free(json);
    return 0;
}
