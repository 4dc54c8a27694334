/* control_command: what is written to `.vstack/control` (fs/mount/report/control.c lists the
 * commands), decoded and checked.
 *
 * No I/O. Threads: any. */
#ifndef VS_FS_MOUNT_REPORT_CONTROL_COMMAND_H
#define VS_FS_MOUNT_REPORT_CONTROL_COMMAND_H

#include "common/base/err.h"
#include "common/base/json.h"
#include "meta/model/node.h"

enum control_verb {
    CONTROL_NODE_REPLACE,
    CONTROL_NODE_ADD,
    CONTROL_NODE_STATE,
    CONTROL_NODE_CHECK,
    CONTROL_INBOX_PUBLISH,
    CONTROL_INBOX_CANCEL,
    CONTROL_BACKUP,
    CONTROL_GC,
    CONTROL_DRILL,
    CONTROL_DRILL_END,
    CONTROL_VERIFY,
    CONTROL_SCRUB,
    CONTROL_NODE_ACKNOWLEDGE,
    CONTROL_REDUNDANCY,
    CONTROL_PRICES,
    CONTROL_KEYS,
    CONTROL_WAIT_MEDIA,
    CONTROL_ALERT_TEST,
    CONTROL_ALERT_RESULT,
    CONTROL_REPAIR,
    CONTROL_RUN_WORKERS,
    CONTROL_FOLDER,
    CONTROL_FOLDERS,
    CONTROL_RESTORING,
};

struct control_command {
    enum control_verb verb;
    const char *word; /* the verb as text */
    /* NULL unless the command has them; `path` is absolute. The texts belong to the JSON. */
    const char *name, *id, *path;
    enum ns_node_state state; /* NODE_STATE */
    uint64_t inode, from;     /* VERIFY, REPAIR, FOLDER, RESTORING */
    bool yes;                 /* GC */
};

/* Read a command, which needs all arguments of its verb. -EINVAL: `why` is a sentence. */
int control_command_read(const struct vs_json *json, struct control_command *ret,
                         char why[VS_WHY_BYTES]);
/* Say whether the web server may send it (fs/mount/point/page_mark.h). */
bool control_command_is_for_page(const struct control_command *c, const struct vs_json *json);

#endif
