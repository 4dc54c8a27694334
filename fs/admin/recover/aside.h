/* aside: keeps an old metadata directory under another name. */
#ifndef VS_FS_ADMIN_RECOVER_ASIDE_H
#define VS_FS_ADMIN_RECOVER_ASIDE_H

#include "fs/admin/support/command.h"

/* Rename the old metadata directory `dir` and write its new name to `kept`, or "" if there was
 * none. Returns the exit code; if it is not 0, nothing was renamed. Afterwards call
 * cli_aside_settle(), where `made` says whether there is new metadata in `dir`. If not, the old
 * directory gets its name back. */
int cli_set_aside(const char *dir, char kept[CLI_PATH_BYTES]);
void cli_aside_settle(const char *dir, const char *kept, bool made);

#endif
