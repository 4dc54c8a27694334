/* upload_file: the file of an upload, in the inbox of the mount.
 *
 * Happy path: the unfinished file is written beside its later place, inbox/FOLDER/NAME, so that the
 * settings of that folder hold for it. Once it is whole and durable it gets its name by rename(2),
 * and the inbox publishes it. Failure: an error of the mount leaves what the mount had committed of
 * the unfinished file, maybe nothing; web_upload_file_open() tells how much that is.
 *
 * A person has no inbox. Their file is written in its folder, and numbered there if its name is
 * taken.
 *
 * Threads: any that may wait for the mount; one at a time for one upload. */
#ifndef VS_FS_WEB_UPLOAD_FILE_H
#define VS_FS_WEB_UPLOAD_FILE_H

#include "fs/web/upload_state.h"
#include "fs/web/web.h"

#define WEB_UPLOAD_NOTE_BYTES 512

/* What all functions below need to know. */
struct web_upload_place {
    const struct web *web;
    const char *path; /* FOLDER/NAME */
    const char *id;
    const char *replaced; /* the file whose place it is to take later, or "" */
};

/* Replace the symbolic links in the folders of `path`, which the inbox would not follow. -EACCES:
 * the caller may not add to that folder. Other obstacles are left for the inbox to report. */
int web_upload_file_resolve(const struct web *w, char path[WEB_PATH_BYTES]);
/* Open the unfinished file to append to it. Without one it is created, and so are missing folders.
 * Returns a descriptor; *ret_bytes is the length of the file. */
int web_upload_file_open(const struct web_upload_place *p, uint64_t *ret_bytes);
/* Say whether the library has this film at its place already, with the same bytes. The file must be
 * closed, and `bytes` long. */
bool web_upload_file_is_known(const struct web_upload_place *p, uint64_t bytes);
/* Give the file its name. It must be closed, and `bytes` long, else -EIO. `modified_ms` is its time
 * of change since 1970; negative: now. *ret_ino is its inode number. */
int web_upload_file_finish(const struct web_upload_place *p, uint64_t bytes, int64_t modified_ms,
                           uint64_t *ret_ino);
/* Remove the unfinished file, if there is one. */
void web_upload_file_remove(const struct web_upload_place *p);
/* Return how many bytes the mount can still store. */
int web_upload_file_space(const struct web *w, uint64_t *ret_bytes);
/* Remove unfinished files of the inbox that have not changed for WEB_UPLOAD_KEEP_S. An earlier
 * process has left them, which was killed. */
void web_upload_files_sweep(const struct web *w);

/* What became of a file that got its name. */
struct web_upload_result {
    enum web_upload_phase phase; /* WEB_UPLOAD_STORED or WEB_UPLOAD_REFUSED */
    char path[WEB_PATH_BYTES];   /* its place in the mounted folder */
    /* a sentence for people if anything is unusual, otherwise "" */
    char note[WEB_UPLOAD_NOTE_BYTES];
};
/* Ask the inbox. 1: `ret` is set; 0: the file is not published yet. */
int web_upload_file_result(const struct web_upload_place *p, uint64_t ino,
                           struct web_upload_result *ret);
/* Set `ret` for a file that the inbox does not publish soon, and has given no reason for. */
void web_upload_file_result_unknown(const struct web_upload_place *p,
                                    struct web_upload_result *ret);

#endif
