/* samba: the Samba server of this machine: its accounts, its connections and its configuration.
 *
 * Threads: one; calls block. On failure `why` is a sentence for the user. */
#ifndef VS_FS_ADMIN_HOST_SAMBA_H
#define VS_FS_ADMIN_HOST_SAMBA_H

#include "common/base/err.h"
#include <stdint.h>

#define SAMBA_CONF "/etc/samba/smb.conf"

bool samba_is_installed(void);
/* Return whether vfs_fruit and the like are there. Samba refuses every connection to a share that
 * names a missing module. */
bool samba_has_modules(void);
/* Return whether Samba's configuration names the file. A line that is commented out counts, too. */
bool samba_includes(const char *path);
/* Check the file, and have Samba's configuration include it. */
int samba_include_file(const char *path, char why[VS_WHY_BYTES]);

/* Samba ignores the case of `name`. */
bool samba_has_account(const char *name);
/* A missing account is added; its Unix user must exist. */
int samba_set_password(const char *name, const char *password, char why[VS_WHY_BYTES]);
int samba_remove_account(const char *name, char why[VS_WHY_BYTES]);
/* Close the connections of a user, and wait until they are gone. */
int samba_disconnect(uint32_t uid, char why[VS_WHY_BYTES]);

#endif
