/* own_file: a file that setup writes until the user edits it. Its first line is a comment with a
 * checksum of the rest. Any other file at its path, even an empty one, is the user's, and is kept.
 *
 * Failure: `why` is a sentence, and the file is as before. Threads: one. */
#ifndef VS_FS_ADMIN_STANDALONE_OWN_FILE_H
#define VS_FS_ADMIN_STANDALONE_OWN_FILE_H

#include "fs/admin/host/config_dir.h"

#define OWN_FILE_BYTES 4096

struct own_file {
    char path[MACHINE_PATH_BYTES];
    char text[OWN_FILE_BYTES]; /* as it should be, without the first line */
};

/* `name` is relative to /etc/vstack. */
struct own_file own_file_make(const char *name, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

bool own_file_is_edited(const struct own_file *f);
/* Return whether it is missing, or is setup's own and outdated. Only then is it saved. */
bool own_file_is_due(const struct own_file *f);
int own_file_save(const struct own_file *f, char why[VS_WHY_BYTES]);
void own_file_print_kept(const struct own_file *f);

#endif
