/* mirror_encrypted: the encrypted library, in a bucket or on a disk, that a mirror creates, mounts
 * and unmounts.
 *
 * Happy path: mirror_encrypted_open() mounts it in a mount namespace of this process,
 * where the caller uses it like any second library. Its metadata and key are in DATA/mirrors/NAME
 * of the user's library (docs/FORMAT.md). Failure: the reason is on standard error. The mount exits
 * with this process. Threads: the main thread, while there are no others. */
#ifndef VS_FS_ADMIN_MIRROR_MIRROR_ENCRYPTED_H
#define VS_FS_ADMIN_MIRROR_MIRROR_ENCRYPTED_H

#include "fs/admin/copy/mirror_mark.h"
#include "fs/admin/support/command.h"
#include <stdatomic.h>
#include <sys/types.h>

#define MIRROR_ENCRYPTED_MOUNT      "/run/vstack-mirror"
#define MIRROR_ENCRYPTED_PATH_BYTES (CLI_PATH_BYTES + 64)
#define MIRROR_LOST_DISK_TEXT       "its disk has failed, or was unplugged"

struct mirror_encrypted {
    const struct cli_args *args;
    char name[CLI_PATH_BYTES];               /* s3://BUCKET/PREFIX, or DEST on a disk */
    char place[MIRROR_ENCRYPTED_PATH_BYTES]; /* of its only node */
    char id[MIRROR_ID_BYTES];                /* NAME */
    bool has_node_on_disk;
    char directory[CLI_PATH_BYTES], data[MIRROR_ENCRYPTED_PATH_BYTES];
    char key_file[MIRROR_ENCRYPTED_PATH_BYTES];
    bool is_known;      /* This machine has mounted it before. */
    bool has_typed_key; /* which nothing has checked yet */
    bool has_made_key;  /* This run has generated it. */
    bool is_in_use;     /* by another run */
    int lock;
    pid_t mount; /* 0: none */
};

bool mirror_is_in_bucket(const char *destination);
/* Write s3://BUCKET/PREFIX without a final slash. Returns `ret`. */
const char *mirror_bucket_name(const char *bucket, char ret[S3_PLACE_BYTES]);
/* `path` is in the user's library. With --restore or --adopt, and for a disk that is not known, the
 * metadata is first brought up to date from the node. Otherwise a destination that is not known
 * gets a new library, if it is unused. Returns the exit code; close it also after a failure. */
int mirror_encrypted_open(struct mirror_encrypted *e, const struct cli_args *a,
                          const char *destination, const char *path);
/* Whether its disk has failed or was pulled. A bucket may return, so it never counts. */
bool mirror_encrypted_has_lost_disk(const struct mirror_encrypted *e);
/* Whether its bucket is down, or refuses requests. */
bool mirror_encrypted_has_failing_bucket(const struct mirror_encrypted *e);
/* Wait for the audit of its node, if one is running, and say whether chunks or their lists may be
 * missing there. Only a mount that lasts until the end of an audit spares the next ones theirs. */
bool mirror_encrypted_may_lack_chunks(const struct mirror_encrypted *e,
                                      const atomic_bool *is_stopped);
/* Whether its node is known to lack a chunk of this file, or a list of them. */
bool mirror_encrypted_has_loss(int fd);
/* The same, but a bucket is asked too, which is slow. */
bool mirror_encrypted_finds_loss(int fd);
/* Release the deletion hold that a restore or a rebuild has begun, if that is safe. Call it only
 * after a complete run. */
void mirror_encrypted_end_hold(const struct mirror_encrypted *e, const atomic_bool *is_stopped);
/* Warn of the problems of this library, such as a hold, which nobody else would see. */
void mirror_encrypted_report(const struct mirror_encrypted *e);
/* Nothing may be open in the mount. */
void mirror_encrypted_close(struct mirror_encrypted *e);

/* ---- mirror_encrypted_disk.c ---- */

/* Say whether the directory has an encrypted mirror, or the beginning of one. */
bool mirror_disk_is_encrypted(const char *directory);
/* Say whether a run from the library of `source` is to mount a library in `destination`: one is
 * there, --encrypt is given, or the disk that it takes turns with is encrypted. */
bool mirror_wants_encryption(const struct cli_args *a, const char *source, const char *destination);
/* Set `name`, `place`, `id` and `has_node_on_disk`. It refuses a directory that has something else.
 * `mount` is the user's library. These two return the exit code. */
int mirror_disk_examine(struct mirror_encrypted *e, const char *directory, const char *mount);
int mirror_disk_mark(const struct mirror_encrypted *e);

/* ---- between the parts: mirror_encrypted_key.c ---- */

/* Set `key_file`. For a new library, print the recovery sheet, and see that the user has the key.
 * Returns the exit code. */
int mirror_encrypted_find_key(struct mirror_encrypted *e, bool is_new);
/* Remember a key file that has worked, or forget a typed key that has not. */
int mirror_encrypted_settle_key(const struct mirror_encrypted *e, bool has_worked);

#endif
