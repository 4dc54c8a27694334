/* mirror_folders: which parts of a library a mirror has, and which parts no mirror has.
 *
 * A mirror of several folders is a mirror of the library's root that passes over everything else.
 * Any mirror leaves out the content of directories with the setting mirror=no, unless they are
 * named as a source. Failure: a setting that cannot be read leaves nothing out. Threads: the
 * caller's. */
#ifndef VS_FS_ADMIN_MIRROR_MIRROR_FOLDERS_H
#define VS_FS_ADMIN_MIRROR_MIRROR_FOLDERS_H

#include "fs/admin/copy/copy.h"

#define MIRROR_FOLDERS_MAX   64
#define MIRROR_SETTING_XATTR "user.vstack.mirror"

struct mirror;

/* The SOURCE operands. */
struct mirror_sources {
    char top[CLI_PATH_BYTES];          /* the directory that DEST stands for */
    char *folders[MIRROR_FOLDERS_MAX]; /* sorted paths below `top`; none: all of it */
    unsigned count;
};

/* `is_by_library`: DEST stands for the library's root even if there is only one folder, as it does
 * if it has had several. Returns the exit code. `ret` is zeroed; close it also after a failure. */
int mirror_sources_open(const char *const *paths, unsigned count, const char *destination,
                        bool is_by_library, struct mirror_sources *ret);
void mirror_sources_close(struct mirror_sources *s);

/* The `selects` of a mirror's source. */
bool mirror_selects(struct copy *source, struct copy_entry *dir, int fd, const char *name);
/* Whether this name of the destination belongs to a folder that the run leaves out. */
bool mirror_is_left_out(const struct mirror *m, const struct copy_entry *copy);
/* Keep the copies of what is now left out, unless the user agrees to their expiry. */
void mirror_settle_left_out(struct mirror *m);

/* Set "folders" in the record of a run that begins, and "left_out" in that of a complete one. */
void mirror_record_folders(const struct mirror *m, const struct vs_json *old);
void mirror_record_left_out(const struct mirror *m);

/* Measure what no complete mirror of the library has, for its status. A failure only warns. */
void mirror_survey(const char *mount);

#endif
