/* mirror_bucket: the encrypted library in a bucket that a mirror creates, mounts and unmounts.
 *
 * Happy path: mirror_bucket_open() mounts it in a mount namespace of this process, where the caller
 * uses it like any second library. Its metadata and key are in DATA/mirrors/NAME of the user's
 * library (docs/FORMAT.md). Failure: the reason is on standard error. The mount exits with this
 * process. Threads: the main thread, while there are no others. */
#ifndef VS_FS_ADMIN_MIRROR_MIRROR_BUCKET_H
#define VS_FS_ADMIN_MIRROR_MIRROR_BUCKET_H

#include "fs/admin/support/command.h"
#include <sys/types.h>

#define MIRROR_BUCKET_MOUNT      "/run/vstack-mirror"
#define MIRROR_BUCKET_PATH_BYTES (CLI_PATH_BYTES + 64)

struct mirror_bucket {
    const struct cli_args *args;
    char name[S3_PLACE_BYTES];  /* s3://BUCKET/PREFIX */
    char place[S3_PLACE_BYTES]; /* the full form */
    char directory[CLI_PATH_BYTES], data[MIRROR_BUCKET_PATH_BYTES];
    char key_file[MIRROR_BUCKET_PATH_BYTES];
    bool is_known;      /* This machine has mounted it before. */
    bool has_typed_key; /* which nothing has checked yet */
    bool is_in_use;     /* by another run */
    int lock;
    pid_t mount; /* 0: none */
};

/* Write s3://BUCKET/PREFIX without a final slash. Returns `ret`. */
const char *mirror_bucket_name(const char *bucket, char ret[S3_PLACE_BYTES]);
/* `path` is in the user's library. With --restore or --adopt, the metadata is first brought up to
 * date from the bucket. Otherwise a bucket that is not known gets a new library, if its prefix is
 * unused. Returns the exit code; close it also after a failure. */
int mirror_bucket_open(struct mirror_bucket *b, const struct cli_args *a, const char *bucket,
                       const char *path);
/* Warn of the problems of the bucket's library, such as a hold, which nobody else would see. */
void mirror_bucket_report(const struct mirror_bucket *b);
/* Nothing may be open in the mount. */
void mirror_bucket_close(struct mirror_bucket *b);

/* ---- between the parts: mirror_bucket_key.c ---- */

/* Set `key_file`. For a new library, print the recovery sheet, and see that the user has the key.
 * Returns the exit code. */
int mirror_bucket_find_key(struct mirror_bucket *b, bool is_new);
/* Remember a key file that has worked, or forget a typed key that has not. */
int mirror_bucket_settle_key(const struct mirror_bucket *b, bool has_worked);

#endif
