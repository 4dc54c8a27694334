/* shown: lets a command that has changed something return only when `status` shows the change.
 *
 * In a cluster, a mount and a follower learn of a change a moment after the leader. Happy path: the
 * first status has it. Failure: after SHOWN_WAIT_S, or without a status, the command returns all
 * the same, because the change is made.
 *
 * Threads: that of the command. */
#ifndef VS_FS_ADMIN_SUPPORT_SHOWN_H
#define VS_FS_ADMIN_SUPPORT_SHOWN_H

#include "fs/admin/support/command.h"

#define SHOWN_WAIT_S 15

/* Say whether a status shows the change of `subject`. */
typedef bool shown_fn(const struct vs_json *status, const char *subject);

/* Wait for the status of the mount of `a`, if it has one, and of `cluster_file`, unless NULL. */
void shown_await(const struct cli_args *a, const char *cluster_file, const char *subject,
                 shown_fn *is_shown);

/* Return the node of this name in a status, or NULL. */
const struct vs_json *shown_node(const struct vs_json *status, const char *name);

#endif
