/* fsck_resume: remembers which files a run of `vstackfs fsck` has found intact, so that an
 * interrupted run can be continued.
 *
 * Happy path: each intact file is appended to a file in $XDG_STATE_HOME/vstack, which is removed
 * when the run is complete. A file is identified by inode number and change time, so one that was
 * rewritten since is checked again, and so is each one that had a problem. Failure: without a
 * writable directory nothing is remembered, and a resumed run checks every file. */
#ifndef VS_FS_ADMIN_COMMANDS_FSCK_RESUME_H
#define VS_FS_ADMIN_COMMANDS_FSCK_RESUME_H

#include "fs/admin/support/command.h"
#include <sys/stat.h>

struct fsck_resume {
    char path[CLI_PATH_BYTES];
    int fd;                    /* -1 if nothing is remembered */
    struct fsck_intact *found; /* by earlier runs, sorted */
    size_t count;
};

/* Begin a run over `top`. With `resume` it continues the last one with the same `top` and `verify`.
 */
void fsck_resume_open(struct fsck_resume *r, const char *top, bool verify, bool resume);
bool fsck_resume_has(const struct fsck_resume *r, const struct stat *st);
void fsck_resume_add(const struct fsck_resume *r, const struct stat *st);
void fsck_resume_close(struct fsck_resume *r, bool is_complete);

#endif
