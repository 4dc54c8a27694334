/* text_file: a small file of text, read as a whole and replaced as a whole.
 *
 * Happy path: the new text is written to NAME.new, synced and renamed over the file, and the
 * directory is synced: a reader sees the former text or the new one. Failure: the former text
 * stays, unless only the sync of the directory failed: then the new one is there, but may not be
 * durable.
 *
 * Threads: any; callers that may save the same file at the same time need a lock of their own. */
#ifndef VS_COMMON_OS_TEXT_FILE_H
#define VS_COMMON_OS_TEXT_FILE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sys/types.h>

/* Read the whole file. *ret_text is on the heap and freed by the caller; it has *ret_len bytes and
 * then a NUL. -ENOENT; -EMSGSIZE: longer than `bytes_max`; -ENOMEM; I/O errors. */
int text_file_load(const char *path, size_t bytes_max, char **ret_text, size_t *ret_len);

/* Replace the file; the new text is durable when this returns 0. `mode` is the file's permissions
 * afterwards, also if it existed. */
int text_file_save(const char *path, const char *text, mode_t mode);
int text_file_save_bytes(const char *path, const void *bytes, size_t len, mode_t mode);
/* Remove the file durably. */
int text_file_remove(const char *path);

/* Get what differs after a file was written or replaced; all of it is 0 if there is none. */
struct text_file_stamp {
    uint64_t inode, bytes, changed_ns;
};
void text_file_stamp(const char *path, struct text_file_stamp *ret);

/* stat(2), with a negative errno. */
int text_file_stat(const char *path, struct stat *ret);

/* A confined process has another one load and stat its files. Set it before any thread starts. */
struct text_file_source {
    int (*stat)(const char *path, struct stat *ret);
    int (*load)(const char *path, size_t bytes_max, char **ret_text, size_t *ret_len);
};
void text_file_set_source(const struct text_file_source *source);

/* Read until `len` bytes have arrived or the file or pipe ends. Returns the number of bytes read,
 * or a negative errno. */
ssize_t fd_read_all(int fd, void *to, size_t len);
/* Write all `len` bytes. Returns 0 or a negative errno. */
int fd_write_all(int fd, const void *from, size_t len);

#endif
