/* mirrors: what a mount contributes to `vstackfs mirror`: the identity of a file, and the list of
 * the library's mirrors. docs/guide/BACKING_UP.md describes the attributes.
 *
 * Failure: errors are those of the metadata; an invalid record is left out. Threads: any that may
 * block. */
#ifndef VS_FS_MOUNT_REPORT_MIRRORS_H
#define VS_FS_MOUNT_REPORT_MIRRORS_H

#include "common/base/json.h"
#include "fs/mount/jobs/mirror_records.h"
#include "fs/mount/report/reader.h"

#define MIRRORS_IDENTITY_BYTES 72

/* Write "LIBRARY-INODE-CREATED-VERSION" in hexadecimal. LIBRARY is the creation time of the root,
 * and a directory has version 0. -EBUSY: the file has uncommitted data. */
int mirrors_identity(struct vsfs *fs, uint64_t ino, char ret[MIRRORS_IDENTITY_BYTES]);
/* The same for an earlier version of the file `ino`, which the inode `content_ino` keeps. */
int mirrors_version_identity(struct vsfs *fs, uint64_t ino, uint64_t content_ino,
                             char ret[MIRRORS_IDENTITY_BYTES]);
/* The same from attributes that the caller has read. */
void mirrors_format_identity(const struct ns_attr *root, uint64_t ino,
                             const struct ns_attr *content, char ret[MIRRORS_IDENTITY_BYTES]);
/* If there are records, set the array "mirrors" of `report`. Each gets the member "overdue", and
 * "has_newer_disk" if it takes turns with one. An encrypted library also sets "encrypted". */
int mirrors_add(struct vsfs *fs, struct vs_json *report);
/* In those records, hide each "source" that the reader may not see, and set "source_hidden". Such
 * paths are also removed from their lists of paths. */
void mirrors_hide_sources(struct name_filter *filter, struct vs_json *report);

/* Say whether this attribute is the record of a mirror, or the list of all records. */
bool mirrors_is_attribute(const char *name);
/* Hide the sources in its value in the same way. -ENOMEM. */
int mirrors_filter_attribute(struct vsfs *fs, const struct report_reader *reader, const char *name,
                             struct vs_buf *value);

#endif
