/* reader: who reads a report, and which names of the library it may have.
 *
 * A user sees a path only if they could find each of its names in the library now: they may list
 * the directory that has it, or may search that directory and own the entry.
 *
 * Failure: after an error of the metadata, or without memory, the name is hidden. Threads: any that
 * may block; one at a time for each filter. */
#ifndef VS_FS_MOUNT_REPORT_READER_H
#define VS_FS_MOUNT_REPORT_READER_H

#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"

#define READER_GROUPS_MAX  1024        /* further groups of a user are ignored */
#define READER_PATH_BYTES  4096        /* A user sees no name in a directory with a longer path. */
#define READER_HIDDEN_PATH "(private)" /* in place of a path that cannot be left out */

enum reader_kind {
    READER_OUTSIDE, /* sees no name, like the receiver of an alert */
    READER_USER,
    READER_ADMIN, /* root or the owner of the mount: sees all names */
};

struct report_reader {
    enum reader_kind kind;
    /* only of READER_USER */
    uint32_t uid, gid;
    unsigned group_count;
    uint32_t groups[READER_GROUPS_MAX];
};

extern const struct report_reader reader_outside, reader_admin;

bool report_reader_equals(const struct report_reader *a, const struct report_reader *b);

/* For the names of one report. Set the first two fields, and zero the rest. */
struct name_filter {
    struct vsfs *fs;
    const struct report_reader *reader;
    /* private: the directory of the previous path */
    bool has_dir, may_search, may_list;
    uint64_t dir;
    char dir_path[READER_PATH_BYTES];
};

/* Paths are relative to the root; "" is the root itself, which everybody sees. */

/* Say whether the reader would see this path. Its last name need not exist. */
bool name_filter_allows(struct name_filter *f, const char *path);
/* The same, but the last name must exist, so that a file which was moved away is hidden. */
bool name_filter_finds(struct name_filter *f, const char *path);
/* The same as name_filter_allows() for a path that may be partial or outdated, of an inode whose
 * directory is `dir`. */
bool name_filter_allows_in(struct name_filter *f, const char *path, uint64_t dir);

/* Remove from the array `key` of `report` the elements for which `is_shown` is false. */
typedef bool name_filter_fn(struct name_filter *f, const struct vs_json *element);
void name_filter_apply(struct name_filter *f, struct vs_json *report, const char *key,
                       name_filter_fn *is_shown);

#endif
