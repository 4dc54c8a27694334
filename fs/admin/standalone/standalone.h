/* standalone: `vstackfs setup` for one machine, from bare disks to a shared library.
 *
 * Happy path: it gathers the answers, compares the machine with them, shows the steps that are due,
 * asks once, and carries them out, mostly with the commands that the manual describes.
 *
 * Interruption: the steps are recorded as pending before the first begins, and each can be done
 * again, so the same command continues. Failure: the message is on standard error.
 *
 * Threads: that of the command. */
#ifndef VS_FS_ADMIN_STANDALONE_STANDALONE_H
#define VS_FS_ADMIN_STANDALONE_STANDALONE_H

#include "fs/admin/support/command.h"

#define STANDALONE_NAMES_BYTES 256

/* Returns the exit code; CLI_DEGRADED if the library is not ok, or has to be recovered first. */
int standalone_setup(const struct cli_args *a);

/* Write the names of the steps that another setup would repeat, separated by blanks. False: there
 * are none, this machine was not set up that way, or the caller is not root. */
bool standalone_find_differences(char ret[STANDALONE_NAMES_BYTES]);

/* For a mount that serves between `recover` and setup: create the missing accounts of the former
 * machine, and request the renumbering, as setup would. Nobody joins a group. */
int standalone_adopt_former_accounts(const char *data, char why[VS_WHY_BYTES]);

/* Create the missing accounts that have files in `record` (fs/admin/support/account_list.h), and
 * fill in the ids that differ now. Nobody joins a group. Each change is named on standard error. */
struct renumbering;
int standalone_restore_owners(struct vs_json *record, bool is_dry_run, struct renumbering *ret,
                              char why[VS_WHY_BYTES]);

#endif
