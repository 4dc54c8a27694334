/* Directories that cannot be synced: a twin of fsync(2) for the whole test program. */
#ifndef VS_TESTS_FSYNC_FAIL_H
#define VS_TESTS_FSYNC_FAIL_H

/* While `fails`, fsync(2) of a directory is -1 with EIO. */
void fsync_fail_dirs(bool fails);

#endif
