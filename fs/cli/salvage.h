/* The command of fs/cli/salvage.c that recovers a cluster from vstackfs setup. */
#ifndef VS_FS_CLI_SALVAGE_H
#define VS_FS_CLI_SALVAGE_H

#include "fs/command/command.h"

cli_fn cli_recover;

#endif
