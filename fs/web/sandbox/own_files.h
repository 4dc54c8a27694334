/* own_files: the six files that the web server needs outside the library. Their directories hold
 * other secrets, such as the key, so the confined server reaches them only through its helper.
 *
 * Failure: a negative errno; -EACCES for any other file. Threads: any, after own_files_name(). */
#ifndef VS_FS_WEB_SANDBOX_OWN_FILES_H
#define VS_FS_WEB_SANDBOX_OWN_FILES_H

#include "fs/web/sandbox/helper.h"

#define OWN_FILES_SESSIONS_SUFFIX ".sessions"
#define OWN_FILES_LINKS_SUFFIX    ".links"

/* The first three can be changed. */
enum own_file_id {
    OWN_USERS,
    OWN_SESSIONS,
    OWN_LINKS,
    OWN_CHAIN,
    OWN_PRIVATE_KEY,
    OWN_RESOLVER_CONF,
    OWN_FILE_COUNT
};

/* Call it before the helper is forked. Each argument is NULL if the server does not need it. */
void own_files_name(const char *users_file, const char *certificate_folder);
/* In the server: make common/os/text_file.h read through the helper. */
void own_files_redirect_reads(void);
/* In the helper: respond to a request for a file. */
void own_files_serve(int channel, const struct helper_request *request, const char *payload);

/* These three also work without a helper, for any file. */

/* Lock the folder of the users file, which is created if it is missing. Returns a descriptor, whose
 * closing releases the lock. */
int own_files_lock(const char *users_file);
/* Replace `path`, which gets the mode 0600 and the owner of the users file. */
int own_files_save(const char *users_file, const char *path, const char *text);
int own_files_remove(const char *path);

#endif
