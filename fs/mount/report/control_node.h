/* control_node: the commands of `.vstack/control` that concern the nodes.
 *
 *   {"command":"node-replace","id":"n1","path":"/disk"}
 *   {"command":"node-add","path":"/disk","domain":"room2"}: the response has its "id"
 *   {"command":"node-state","id":"n1","state":"in"|"draining"|"gone"}; this and node-replace take
 *   "give_up_files":true
 *   {"command":"node-check","id":"n1"}: changes nothing. If the node has failed, and its removal or
 *   replacement would be refused because files need it, the response has that refusal in "needed".
 *
 * Failure: `why` is a sentence. Threads: any that may block. */
#ifndef VS_FS_MOUNT_REPORT_CONTROL_NODE_H
#define VS_FS_MOUNT_REPORT_CONTROL_NODE_H

#include "fs/mount/report/control_command.h"

struct vsfs;

int control_node_change(struct vsfs *fs, const struct control_command *c, const struct vs_json *cmd,
                        struct vs_json *answer, char why[VS_WHY_BYTES]);
int control_node_check(struct vsfs *fs, const char *id, struct vs_json *answer,
                       char why[VS_WHY_BYTES]);

#endif
