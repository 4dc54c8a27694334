/* control: files that are not stored: `.vstack/` in the root (status and commands) and the empty
 * `.ignore` in the inbox, which keeps media scanners out of it. Only `.ignore` is listed in its
 * directory.
 *
 * Their inode numbers begin at CONTROL_INO_BASE; the metadata never uses those. `status` and
 * `inbox` get a new inode number at each lookup (fs/mount/report/control_text.h). The functions may
 * block, so only ops threads may call them, except control_owns(), control_number() and
 * control_has_name(). Errors are those that the man page of the system call names. */
#ifndef VS_FS_MOUNT_REPORT_CONTROL_H
#define VS_FS_MOUNT_REPORT_CONTROL_H

#include "common/base/buf.h"
#include "fs/mount/inode/vsfs.h"
#include "fs/mount/report/control_text.h"
#include "fs/mount/trash/snapshot/snapshot.h"
#include "fs/mount/trash/trash.h"
#include "meta/model/types.h"
#include <pthread.h>

#define CONTROL_INO_BASE    (UINT64_C(1) << 63)
#define CONTROL_INO_DIR     CONTROL_INO_BASE       /* the directory .vstack */
#define CONTROL_INO_IGNORE  (CONTROL_INO_BASE + 1) /* the file inbox/.ignore */
#define CONTROL_INO_FIRST   (CONTROL_INO_BASE + 16)
#define CONTROL_DIR_NAME    ".vstack"
#define CONTROL_IGNORE_NAME ".ignore"
#define CONTROL_ENTRIES_MAX 64
#define CONTROL_INO_STEP    16 /* distance between two inode numbers of the same file */

static inline bool control_owns(uint64_t ino)
{
    return ino >= CONTROL_INO_BASE;
}

/* Return the number for st_ino, which stays the same although each lookup gives a new inode
 * number. */
static inline uint64_t control_number(uint64_t ino)
{
    return ino < CONTROL_INO_FIRST || snapshot_owns(ino)
               ? ino
               : CONTROL_INO_FIRST + (ino - CONTROL_INO_FIRST) % CONTROL_INO_STEP;
}

/* Say whether this is `.vstack`, `.ignore` in the inbox, or a name below `.vstack`. */
bool control_has_name(uint64_t parent, const char *name, size_t len);
/* False: `.ignore` was removed a moment ago (fs/mount/fuse/ignore.c). */
bool control_has_ignore(const struct vsfs *fs);
/* Say whether users may create (`fresh`), remove or rename this name: 0, -EPERM, -EROFS in a
 * snapshot, or -EINVAL for a new name in the inbox. */
int control_check_name(uint64_t parent, const char *name, size_t len, bool fresh);

/* A text that these make has only the names that `reader` may see. */
int control_lookup(struct vsfs *fs, const struct report_reader *reader, uint64_t parent,
                   const char *name, size_t len, struct ns_attr *ret);
int control_getattr(struct vsfs *fs, const struct report_reader *reader, uint64_t ino,
                    struct ns_attr *ret);
/* List the whole directory: at most CONTROL_ENTRIES_MAX entries, with cookies from 1 on and `attr`.
 * Returns their number. */
int control_readdir(struct vsfs *fs, uint64_t ino, struct ns_dirent *ret, unsigned max);

/* An open control file. Its text is made by the open, or is the answer to a command that was
 * written to it. */
struct control_file {
    uint64_t ino;
    pthread_mutex_t lock;      /* Several threads may read and write the same descriptor. */
    struct vs_buf text;        /* the text that a read returns; under `lock` */
    struct control_text *made; /* the shared text of which `text` is a copy, or NULL */
    _Atomic bool is_of_page;   /* The web server has written to it (fs/mount/point/page_mark.h). */
    struct drill *drill; /* that was begun here (fs/mount/report/drill.h), or NULL; under `lock` */
};
/* `reader` is NULL for a handle that the previous worker has opened. */
int control_open(struct vsfs *fs, const struct report_reader *reader, uint64_t ino,
                 struct control_file **ret);
/* Say whether reads must bypass the page cache, because the size of the file differs from its
 * text. */
bool control_is_direct(const struct control_file *f);
/* Append up to `len` bytes from `offset` on to `ret`, or nothing at the end of the text. */
int control_read(struct control_file *f, uint64_t offset, size_t len, struct vs_buf *ret);
/* Run a command, whose answer becomes the text of the file. Returns `len` or a negative errno. */
int64_t control_write(struct vsfs *fs, struct control_file *f, const void *bytes, size_t len);
bool control_is_trash(uint64_t ino);
/* Run a command on `.vstack/trash`, whose response becomes the text of the file. */
int control_trash(struct vsfs *fs, struct trash_index *index, struct control_file *f,
                  const struct trash_caller *who, const struct trash_request *q);
void control_close(struct control_file *f); /* NULL is allowed. */

#endif
