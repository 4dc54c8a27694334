/* foreign_file: keeps a user's file that was moved or copied onto a name that V-Stack uses.
 *
 * V-Stack changes or deletes a file only if its content shows that V-Stack wrote it. Any other is
 * foreign, and is kept as NAME.foreign-NUMBER, which `vstackfs doctor` reports.
 *
 * Happy path: the file is V-Stack's own, and nothing happens. Failure modes: an own file that is
 * damaged beyond recognition, or unreadable, is kept too. The check and the change that follows it
 * are not atomic.
 *
 * Threads: any that may block. */
#ifndef VS_COMMON_FOREIGN_FOREIGN_FILE_H
#define VS_COMMON_FOREIGN_FOREIGN_FILE_H

/* Return 1 if V-Stack wrote the regular file `fd`, which has this name; 0 if nothing shows that; or
 * a negative errno. */
typedef int own_file_fn(const char *name, int fd);

/* The file is empty or has only zeros, like one that was allocated and never written. */
int own_file_is_blank(const char *name, int fd);
/* The file begins with text, apart from the zeros that a power cut leaves. */
int own_file_is_text(const char *name, int fd);

/* Return 1 if `path`, which is relative to `dir_fd`, is a foreign file; 0 if it is an own one, is
 * missing or is no regular file; or a negative errno. */
int foreign_file_check(int dir_fd, const char *path, own_file_fn *is_own);

/* The same, but rename a foreign file. Call it before `path` is written, replaced or deleted; after
 * an error it must stay as it is. */
int foreign_file_set_aside(int dir_fd, const char *path, own_file_fn *is_own);

/* Give a foreign file a second name in `to_dir_fd`, unless it has one. Returns 0 or a negative
 * errno. */
int foreign_file_link(int dir_fd, const char *name, int to_dir_fd);

/* Say whether one of these functions has chosen this name. */
bool foreign_file_is_kept_name(const char *name);

#endif
