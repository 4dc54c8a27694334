/* node_file: recognizes the files of a node by name and content (docs/FORMAT.md, "Foreign files").
 *
 * Happy path: the first block has the magic that belongs to the name. A torn or damaged file is
 * recognized by what is left of it. Failure: the error of a read, if nothing else shows whose the
 * file is.
 *
 * Threads: any that may block. */
#ifndef VS_NODE_DIRECTORY_NODE_FILE_H
#define VS_NODE_DIRECTORY_NODE_FILE_H

#include "common/os/file_io.h"

/* An own_file_fn. -EPERM: no node uses this name. */
int node_file_is_own(const char *name, int fd);

/* Open the directory of a node for writing, so that foreign files in it are kept. */
int node_file_io_new(struct vs_io **ret, const char *path);

#endif
