/* mirror_records: reads the records that `vstackfs mirror` saves in the library.
 *
 * Failure: errors are those of the metadata; an invalid record is left out. Threads: any that may
 * block. */
#ifndef VS_FS_MOUNT_JOBS_MIRROR_RECORDS_H
#define VS_FS_MOUNT_JOBS_MIRROR_RECORDS_H

#include "common/base/json.h"

/* Followed by a mirror's id: the attribute of the root in which the command saves its record. */
#define MIRRORS_XATTR_PREFIX "user.vstackfs.mirror:"
#define MIRRORS_MAX          32

struct meta_client;
struct ns_attr;

/* If there are records, set the array "mirrors" of `report`. */
int mirror_records_add(struct meta_client *meta, struct vs_json *report);

enum mirror_coverage { MIRROR_HAS_NOTHING, MIRROR_HAS_PART, MIRROR_HAS_ALL };

/* Say how much of a file or directory is in the mirror's folders, and not left out. */
enum mirror_coverage mirror_record_coverage(const struct vs_json *record, const char *path);
bool mirror_records_have_same_folders(const struct vs_json *a, const struct vs_json *b);
/* Whether the file at `path` is in the mirror's folders, and unchanged since its last complete run
 * began. */
bool mirror_record_covers(const struct vs_json *record, const char *path,
                          const struct ns_attr *file);

#endif
