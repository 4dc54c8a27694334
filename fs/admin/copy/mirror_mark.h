/* mirror_mark: the extended attributes by which a mirror's directory, and each copy in it, is
 * recognised without its library. docs/FORMAT.md lists them.
 *
 * Results are 0 or a negative errno. Threads: any. */
#ifndef VS_FS_ADMIN_COPY_MIRROR_MARK_H
#define VS_FS_ADMIN_COPY_MIRROR_MARK_H

#include "common/base/buf.h"
#include "common/expiry/clock_gap.h"
#include "common/expiry/clock_witness.h"
#include "fs/mount/report/mirrors.h"

#define MIRROR_CHECKSUM_TEXT    "it does not match the checksum that the mirror has recorded"
#define MIRROR_ID_BYTES         17
#define MIRROR_ORIGIN_DIRECTORY "directory" /* These two take the place of an identity. */
#define MIRROR_ORIGIN_DAMAGED   "damaged"

/* On the top directory. */
struct mirror_mark {
    char id[MIRROR_ID_BYTES];
    char source[MIRRORS_IDENTITY_BYTES];
    uint64_t runs;
};

/* On the top directory, too. */
struct mirror_settings {
    int64_t keep_s;
    int64_t overdue_s;            /* 0: never */
    struct clock_gap clock;       /* dates the kept files */
    struct clock_witness witness; /* expires them; zeroed if the mirror has none yet */
    int64_t library_running_s;    /* in the last run */
};

/* The parts of an identity (fs/mount/report/mirrors.h). What a text lacks is 0. */
struct mirror_version {
    uint64_t inode, created_ns, version;
};

/* `fd` may have O_PATH. -ENODATA: it is no mirror, or has no settings. */
int mirror_mark_read(int fd, struct mirror_mark *ret);
int mirror_settings_read(int fd, struct mirror_settings *ret);
/* These two make it durable. */
int mirror_mark_write(int fd, const struct mirror_mark *mark);
int mirror_settings_write(int fd, const struct mirror_settings *settings);
/* Whether the directory `path` is the mirror `id`. */
bool mirror_is_at(const char *id, const char *path);

/* Whether the mirror `id` has made this file or directory; then `ret` is its source's identity. */
bool mirror_origin(const char *id, int fd, char ret[MIRRORS_IDENTITY_BYTES]);
/* The same from the value of its attribute. */
bool mirror_origin_parse(const char *id, const char *text, char ret[MIRRORS_IDENTITY_BYTES]);
int mirror_set_origin(const char *id, int fd, const char *identity);
/* The identity of a link or special file is only its inode. */
struct mirror_version mirror_version_parse(const char *identity);
/* Get the library, inode and content version of a file or directory. -EBUSY: it is being written.
 */
int mirror_identity(int fd, char ret[MIRRORS_IDENTITY_BYTES]);

/* The checksum of a copy is made from its size and the `digests` of copy_content(). */
int mirror_set_checksum(int fd, uint64_t size, const struct vs_buf *digests);
bool mirror_has_checksum(int fd);
/* -ENODATA: it has none; -EILSEQ: it has another one. */
int mirror_check_checksum(int fd, uint64_t size, const struct vs_buf *digests);
/* Let the owner write to a file or directory. mirror_attributes() restores its mode. */
void mirror_make_writable(int fd);

#endif
