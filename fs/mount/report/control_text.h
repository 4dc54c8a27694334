/* control_text: the texts of generated files (fs/mount/report/control.h), each with its own inode
 * number.
 *
 * The kernel must know the size of a file before it reads it: sendfile, copy_file_range, mappings
 * and web servers depend on it. But each generated text has another size, and two readers may have
 * different texts. So each lookup returns a new text with a new inode number, whose size, times and
 * bytes never change while it is open.
 *
 * Happy path: a lookup makes the text, and the open that follows finds it. Failure: the oldest
 * texts that are not open are freed, and made again when their number is used.
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_REPORT_CONTROL_TEXT_H
#define VS_FS_MOUNT_REPORT_CONTROL_TEXT_H

#include "common/base/buf.h"
#include "common/base/list.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/report/reader.h"

#define CONTROL_TEXTS_IDLE_MAX 16 /* number of texts that are kept although they are not open */

struct control_text {
    uint64_t ino;
    struct ns_time made;
    struct vs_buf bytes;
    struct report_reader reader; /* for whom it was made; nobody else may get its bytes */
    /* private to control_text.c from here on, and guarded by its lock */
    struct vsfs *fs;
    struct vs_list link;
    unsigned refs;
    bool opened, is_inherited;
    size_t missing_bytes; /* while its pieces are being inherited */
    /* time until which lookups return this text, so that an open after a stat finds it */
    int64_t fresh_until_ns;
    int64_t shared_until_ns; /* the same after it was opened; 0 unless it was slow to make */
};

/* Appends the current text of the file. */
typedef int control_text_fn(struct vsfs *fs, const struct report_reader *reader,
                            struct vs_buf *ret);

/* Make a text with a new number, which is `first` plus a multiple of `step`. A text that was made a
 * moment ago for this reader, and not opened yet, is used again. The caller gets a reference.
 * Errors are those of `make`. */
int control_text_new(struct vsfs *fs, const struct report_reader *reader, uint64_t first,
                     uint64_t step, control_text_fn *make, struct control_text **ret);
/* Return the text of this number with a reference. If it was freed, it is made again, for `reader`.
 * `open` says that it is for an open file. */
int control_text_get(struct vsfs *fs, const struct report_reader *reader, uint64_t ino,
                     control_text_fn *make, bool open, struct control_text **ret);
void control_text_put(struct control_text *t); /* NULL is allowed. */

/* Leave the texts of open files to the next worker (fs/mount/inode/handover.h), whose own would
 * not continue them. No request may be running. -ENOMEM. */
int control_texts_hand_over(void);
/* Take over those texts, and free their records. Each has a reference until
 * control_texts_release_inherited(). -ENOMEM. */
int control_texts_inherit(struct vsfs *fs, struct handover_record *records[], size_t count);
bool control_text_is_inherited(uint64_t ino);
void control_texts_release_inherited(void);

#endif
