/* dir: checks and locks for a directory that a program is about to use.
 *
 * Threads: any. */
#ifndef VS_COMMON_OS_DIR_H
#define VS_COMMON_OS_DIR_H

#include <limits.h>

#define VS_LOST_AND_FOUND "lost+found"

/* Look for an entry whose name is not in `ignored`, a list that ends with NULL. `path` is relative
 * to `at_fd`, as for openat(2). Returns 1 if there is none, 0 if there is one, or a negative errno.
 * `ret_other` may be NULL; it gets the name of that entry. */
int vs_dir_has_only(int at_fd, const char *path, const char *const ignored[],
                    char ret_other[NAME_MAX + 1]);

/* The same, with a function that decides whether the entry `name` of `dir_fd` is ignored. */
typedef bool vs_dir_match_fn(const void *arg, int dir_fd, const char *name);
int vs_dir_has_only_matching(int at_fd, const char *path, vs_dir_match_fn *matches, const void *arg,
                             char ret_other[NAME_MAX + 1]);

/* The same for a directory that has nothing but what a new file system has. */
int vs_dir_is_empty(int at_fd, const char *path);

/* Take an exclusive flock(2) on a directory or its lock file. The previous holder may still be
 * exiting, so this waits for up to `wait_ms`. -EWOULDBLOCK: it is still held. */
int vs_dir_lock(int fd, unsigned wait_ms);

#endif
