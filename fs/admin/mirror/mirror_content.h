/* mirror_content: finds the copy of one source file, or writes it to the staging directory.
 *
 * Happy path: mirror_fetch_begin() looks for a copy, mirror_fetch_write() makes one if there is
 * none, and mirror_fetch_end() counts the result. Failure: the last reports it, and the file keeps
 * its earlier copies. Threads: the run's, except for mirror_fetch_write(). */
#ifndef VS_FS_ADMIN_MIRROR_MIRROR_CONTENT_H
#define VS_FS_ADMIN_MIRROR_MIRROR_CONTENT_H

#include "fs/admin/mirror/mirror.h"

struct mirror_fetch {
    struct mirror *m;
    struct copy_entry *entry;
    struct mirror_file *file;
    int source;
    struct stat st;
    struct vs_buf digests;
    uint64_t bytes_per_s; /* 0: no limit */
    int result;           /* 1: it had a copy; 0: it gets one; or a negative errno */
    char why[VS_WHY_BYTES];
    int attributes;             /* the result of mirror_attributes() */
    char refused[VS_WHY_BYTES]; /* its reason */
};

void mirror_report(struct mirror *m, enum mirror_event event, const struct copy *side,
                   const struct copy_entry *e, const char *text);
/* Return the name of the destination with the path of the source's `e`, or NULL. */
struct mirror_name *mirror_twin(const struct mirror *m, const struct copy_entry *e);
/* Returns 1 if the copy is inexact (MIRROR_INEXACT). */
int mirror_attributes(int from, const struct stat *st, int to, char why[VS_WHY_BYTES]);
/* Whether the scans have shown that mirror_attributes() would change nothing of `n`. */
bool mirror_has_same_attributes(const struct copy_entry *e, const struct mirror_name *n);
/* Keep the earlier copies of a file of the source, and whatever has its paths. */
void mirror_keep_copies(struct mirror *m, const struct copy_entry *file);

/* Returns whether a copy must be written. Always pair it with mirror_fetch_end(). */
bool mirror_fetch_begin(struct mirror_fetch *f, struct mirror *m, struct copy_entry *file);
void mirror_fetch_write(struct mirror_fetch *f);
void mirror_fetch_end(struct mirror_fetch *f);

#endif
