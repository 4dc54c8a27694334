/* settings_check: finds the lines of a unit's settings that systemd reads otherwise than their
 * author means them. It accepts them silently, so a library could be created without its disks or
 * its key.
 *
 * Failure: a file that cannot be read has no mistakes; systemd reports that itself.
 *
 * Threads: any that may block. */
#ifndef VS_FS_ADMIN_HOST_SETTINGS_CHECK_H
#define VS_FS_ADMIN_HOST_SETTINGS_CHECK_H

#define SETTINGS_CHECK_WORD "--check-settings" /* run by the units */

/* `mistake` begins with "FILE:LINE: ". It never quotes a value, which may be a secret. */
typedef void settings_mistake_fn(void *arg, const char *mistake, const char *remedy);

/* Call `fn` for each mistake, and return their number. */
unsigned settings_check(const char *path, settings_mistake_fn *fn, void *arg);

/* The same for the settings of all units of this machine. */
void settings_check_all(settings_mistake_fn *fn, void *arg);

/* Print the mistakes to standard error. Returns the exit code: 0 if there are none. */
int settings_check_main(const char *path);

#endif
