/* node_readme: puts README.txt and a copy of vstack-extract into the directory of a node, for
 * whoever finds the disk.
 *
 * Happy path: a file is written only if it is missing or outdated. Failure: on a full or read-only
 * disk it stays as it is, and the next start tries again. A file of that name that the user has
 * written is never replaced.
 *
 * Threads: any that may block. */
#ifndef VS_NODE_DIRECTORY_NODE_README_H
#define VS_NODE_DIRECTORY_NODE_README_H

/* Call this only for a directory in which the node has just been opened. */
void node_readme_write(const char *dir);

/* An own_file_fn for these files, of any version. -EPERM: none of them has this name. */
int node_readme_is_own(const char *name, int fd);

#endif
