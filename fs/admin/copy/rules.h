/* rules: the decisions of a copy: which disk is next, names, and what counts as a change.
 *
 * Pure. Threads: any. */
#ifndef VS_FS_ADMIN_COPY_RULES_H
#define VS_FS_ADMIN_COPY_RULES_H

#include <stdint.h>
#include <sys/stat.h>

#define COPY_NAME_BYTES 256
#define COPY_NUMBER_MAX 1000 /* different files with one path */

/* A plain directory: a source of an import, or a destination of an export. */
struct copy_lane {
    uint64_t free_bytes;
    uint64_t next_bytes; /* size of the file that it would copy next */
    uint64_t busy_bytes; /* size of the file that it is copying */
    bool has_work;       /* a file waits, and can start */
    bool is_busy;
    bool is_in_place; /* a node shares its disk, and the copy deletes its sources */
};

/* Return the lane that starts a file now, or -1. Every file takes space on all nodes, so in place
 * the others must not get far ahead of the fullest disk. */
int copy_pick_source(const struct copy_lane *lanes, unsigned count);
/* Return the emptiest idle lane that has space for its next file. -EBUSY: wait for a busy one;
 * -ENOSPC: none has the space. */
int copy_pick_destination(const struct copy_lane *lanes, unsigned count);

/* Write `name` for number 1, and otherwise "stem (NUMBER).ext", with the stem shortened to fit. */
void copy_numbered_name(const char *name, unsigned number, char ret[COPY_NAME_BYTES]);
/* Write the name under which the file at this source path is written. It is the same in each run,
 * so that a run replaces what an interrupted one has left. The trash does not keep it. */
void copy_temporary_name(const char *root, const char *path, char ret[COPY_NAME_BYTES]);
bool copy_is_temporary_name(const char *name);

/* Whether these are the same file, with no change of its content or attributes in between. */
bool copy_is_unchanged(const struct stat *before, const struct stat *after);
/* Whether the owner, group and mode of `copy` let somebody into it whom `source` keeps out. */
bool copy_directory_is_wider(const struct stat *source, const struct stat *copy);
/* The same for reading a file. */
bool copy_file_is_wider(const struct stat *source, const struct stat *copy);
/* Whether the absolute `path` is `directory` or below it. */
bool copy_path_is_within(const char *path, const char *directory);
/* Whether a relative path has no empty part, no "." and no "..". "" is plain. */
bool copy_path_is_plain(const char *path);

/* A move in place reads each byte, writes it, and reads it back, all on the same disks. */
#define COPY_PASSES_IN_PLACE 3
/* Estimate the duration at 100 MB/s for each of the plain disks. */
uint64_t copy_estimate_seconds(uint64_t bytes, unsigned passes, unsigned disks);

/* Whether a move in place must stop: deleting `deleted_bytes` has freed only `returned_bytes`, and
 * the `remaining_bytes` need more than the library's `free_bytes`. */
bool copy_space_is_withheld(uint64_t deleted_bytes, int64_t returned_bytes,
                            uint64_t remaining_bytes, uint64_t free_bytes);

#endif
