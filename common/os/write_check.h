/* write_check: finds out whether a disk accepts writes, without writing to it.
 *
 * The check blocks as long as a write would: on a frozen file system, and with `flush_file` also on
 * a device that does not respond. The caller measures the time.
 *
 * Threads: any that may block for ever. */
#ifndef VS_COMMON_OS_WRITE_CHECK_H
#define VS_COMMON_OS_WRITE_CHECK_H

/* Check the file system of the directory `dir`. `flush_file` is NULL, or names a file below it that
 * is not being written. Returns 0, -EROFS or -EIO; a missing directory or file is no error. */
int write_check(const char *dir, const char *flush_file);

#endif
