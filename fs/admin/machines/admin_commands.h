/* admin_commands: `vstackfs machine ...` and `vstackfs maintenance`. They work from any machine of
 * the cluster, and check everything before they change anything. Threads: that of the command. */
#ifndef VS_FS_ADMIN_MACHINES_ADMIN_COMMANDS_H
#define VS_FS_ADMIN_MACHINES_ADMIN_COMMANDS_H

#include "fs/admin/support/command.h"

cli_fn cli_machine, cli_machine_address, cli_maintenance;

#endif
