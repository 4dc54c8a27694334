/* mirror_record: the record that a library has of each mirror, for its status.
 *
 * Failure: the reason is on standard error. Threads: the caller's. */
#ifndef VS_FS_ADMIN_MIRROR_MIRROR_RECORD_H
#define VS_FS_ADMIN_MIRROR_MIRROR_RECORD_H

#include "fs/admin/copy/copy.h"

#define MIRROR_DISK_NAME_BYTES 257

struct mirror;
struct mirror_encrypted;

/* Whether `copy` has the type, size and modification time of `source`. */
bool mirror_looks_equal(const struct stat *source, const struct stat *copy);
/* Return an object with the array "mirrors" of a library, if it has any. NULL: it is unreadable. */
struct vs_json *mirror_records(const char *mount);
/* Return the record whose member `key` is `text`, or NULL; of several, the most outdated. */
const struct vs_json *mirror_record_find(const struct vs_json *records, const char *key,
                                         const char *text);
/* Get the serial number of the disk that has this directory, or else its label. */
bool mirror_name_disk(const char *directory, char ret[MIRROR_DISK_NAME_BYTES]);
/* Return the number of runs of a mirror at the time when it was forgotten, or 0. */
uint64_t mirror_forgotten_runs(const char *mount, const char *id);
/* Make a record with the history of `old`, which may be NULL. */
struct vs_json *mirror_record_new(const struct vs_json *old, const char *folder,
                                  const char *identity, const char *destination);
/* The same with all members but "failure". */
struct vs_json *mirror_record_copy(const struct vs_json *old);
/* Returns the exit code. */
int mirror_record_save(const char *mount, const char *id, const struct vs_json *record);
/* Record in the library that the run `mark.runs` begins. `old` may be NULL. These return the
 * exit code. */
int mirror_record_begin(struct mirror *m, const struct vs_json *old);
/* Save the number of copies that are known to be damaged, and the first of their paths. */
int mirror_record_damage(struct mirror *m, uint64_t count);
/* Save that the run has read its share of the copies. */
int mirror_record_share(struct mirror *m);
/* Save that the run was complete. */
int mirror_complete(struct mirror *m);
/* After a restore, let the library's next run take the mirror over. The other arguments are as in
 * struct mirror, for that run. */
int mirror_record_restore(const struct copy *c, const struct mirror_encrypted *encrypted,
                          int64_t keep_s, int64_t overdue_s);

#endif
