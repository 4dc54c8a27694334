/* doctor_impl: what the files of `vstackfs doctor` share. Threads: that of the command. */
#ifndef VS_FS_ADMIN_COMMANDS_DOCTOR_IMPL_H
#define VS_FS_ADMIN_COMMANDS_DOCTOR_IMPL_H

#include "common/base/json.h"

#define DOCTOR_TEXT_BYTES 2048

struct doctor {
    struct vs_json *findings;
    bool is_wrong;
};

/* Add a finding: `mend` is a command that helps, or NULL if all is well. */
void doctor_found(struct doctor *d, const char *check, const char *mend, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* ---- fs/admin/commands/doctor_blocks.c ---- */

/* Add a finding if the file system of this node allocates large blocks. */
void doctor_check_block_size(struct doctor *d, const char *node, const char *path);

/* ---- fs/admin/commands/doctor_foreign.c ---- */

/* Add a finding for each foreign file that was kept: in the directories of a mount's library that
 * are on this machine, or in a data directory alone. */
void doctor_check_foreign_files(struct doctor *d, const struct vs_json *status);
void doctor_check_foreign_data(struct doctor *d, const char *data);

/* ---- fs/admin/commands/doctor_people.c ---- */

/* Add a finding wherever the accounts or shares of people differ from the grants. */
void doctor_check_people(struct doctor *d, const char *mount);

/* ---- fs/admin/commands/doctor_boot.c ---- */

/* These two add a finding only for a problem. `path` may also be a URL or a bucket. */
void doctor_check_system_disk(struct doctor *d, const char *node, const char *path);
void doctor_check_fstab(struct doctor *d, const char *node, const char *path);
/* Check that the disk of a node is unmounted after the mount that has this data directory. */
void doctor_check_stop_order(struct doctor *d, const char *data, const char *path);
void doctor_check_settings(struct doctor *d);
void doctor_check_units(struct doctor *d);
/* Check that container engines start after the mount that has this data directory. */
void doctor_check_start_order(struct doctor *d, const char *data);

#endif
