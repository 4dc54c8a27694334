/* The command of fs/admin/commands/salvage.c that recovers a cluster from vstackfs setup. */
#ifndef VS_FS_ADMIN_COMMANDS_SALVAGE_H
#define VS_FS_ADMIN_COMMANDS_SALVAGE_H

#include "fs/admin/support/command.h"

cli_fn cli_recover;

#endif
