/* file_io_posix: a directory in which only V-Stack's own files are changed. Threads: any. */
#ifndef VS_COMMON_OS_FILE_IO_POSIX_H
#define VS_COMMON_OS_FILE_IO_POSIX_H

#include "common/foreign/foreign_file.h"
#include "common/os/file_io.h"

/* Like vs_io_posix_new(), but a foreign file is set aside. An unlink of it or a rename onto it then
 * succeeds, and a change through an open file returns -ENOENT. Reads are not checked. An open file
 * is examined before its first change, and again when its size has changed. */
int vs_io_posix_new_guarded(struct vs_io **ret, const char *path, own_file_fn *is_own);

#endif
