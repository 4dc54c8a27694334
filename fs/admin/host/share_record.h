/* share_record: the user's version of the share's file, for fs/admin/host/machine_record.h.
 *
 * Samba runs commands and loads modules as root, and a command may contain a secret. So only
 * settings that are known to be harmless have their value recorded, and are restored. Threads: any.
 */
#ifndef VS_FS_ADMIN_HOST_SHARE_RECORD_H
#define VS_FS_ADMIN_HOST_SHARE_RECORD_H

#include "common/base/json.h"

#define SHARE_FILE           "smb.conf" /* in /etc/vstack */
#define SHARE_FILE_BYTES_MAX 8192
#define SHARE_CHECK_COMMAND  "mountpoint -q "

/* Return the array of the sections in `text`, which is overwritten. */
struct vs_json *share_record_make(char *text);

/* Return the path within `value`, or NULL if the setting has none. */
const char *share_setting_path(const char *name, const char *value);
/* `name` is in lower case. The caller has to judge a path. */
bool share_setting_is_harmless(const char *name, const char *value);

#endif
