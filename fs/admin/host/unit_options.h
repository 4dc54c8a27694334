/* unit_options: reads OPTIONS of mount.conf as the mount gets them: systemd splits the words, and
 * the mount's parser decodes them.
 *
 * Failure: -EINVAL if the mount would refuse a word. The options before it have been passed on.
 *
 * Threads: any that may block. */
#ifndef VS_FS_ADMIN_HOST_UNIT_OPTIONS_H
#define VS_FS_ADMIN_HOST_UNIT_OPTIONS_H

#include "fs/admin/host/units.h"
#include "fs/mount/options/option_table.h"

/* Call `fn` for each option in `text`, which is changed, and which the values point into. */
int unit_options_each(char *text, char why[VS_WHY_BYTES], mount_option_fn *fn, void *arg);

/* The same for OPTIONS of mount.conf, which are read into `text`. `why` names the file. */
int unit_options_read(char text[UNIT_VALUE_BYTES], char why[VS_WHY_BYTES], mount_option_fn *fn,
                      void *arg);

/* Return whether `text` has the option --NAME. `ret_value` may be NULL; it gets the last value,
 * which is the one that counts, or "" for a switch. */
bool unit_options_find(const char *text, const char *name, char *ret_value, size_t value_bytes);

/* The same for OPTIONS of mount.conf. */
bool unit_has_option(const char *name, char *ret_value, size_t value_bytes);

#endif
