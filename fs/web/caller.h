/* caller: the Unix user whose file permissions apply to a request.
 *
 * Happy path: a thread takes the user's file system ids and groups (setfsuid(2)) before it uses the
 * mount, so the kernel checks each access, with ACLs, and new files belong to that user. A server
 * that is not root cannot do that. It then checks each path itself, and only reads for other users,
 * except for the uploads of guests.
 * Failure modes: a user who cannot be identified has no access.
 *
 * Threads: the identity belongs to the calling thread. A new thread inherits the ids of its
 * creator, so every job that opens a path calls caller_assume() first. */
#ifndef VS_FS_WEB_CALLER_H
#define VS_FS_WEB_CALLER_H

#include "fs/web/linked_file.h"
#include "fs/web/users.h"
#include "meta/model/acl.h"
#include <sys/types.h>

struct caller {
    enum {
        CALLER_SERVER, /* the user of this process */
        CALLER_UID,
        CALLER_NAME,
        CALLER_GUEST,  /* nobody, with the group of the library */
        CALLER_PERSON, /* a named user with that group, who sees only their grants */
        CALLER_UNKNOWN,
    } kind;
    uid_t uid;                  /* of CALLER_UID, otherwise 0 */
    char name[USER_NAME_BYTES]; /* of CALLER_NAME and CALLER_PERSON, otherwise "" */
    gid_t library_gid;          /* of a guest or person; 0 until web_open_folder() has found it */
    struct linked_file link;    /* The holder of a link acts as its maker, but only on this file. */
};

extern const struct caller caller_server;

/* The owner of the other end of a TCP connection within this machine. */
struct caller caller_of_socket(int fd);
/* The Unix user of this name; the server's own for "". */
struct caller caller_of_name(const char *name);
/* The Unix user of a web user. Only an administrator can be the server or root. */
struct caller caller_of_user(const struct user *user);
bool caller_equals(const struct caller *a, const struct caller *b);
bool caller_has_link(const struct caller *c);
/* Whether changes can be made in the name of `c`. */
bool caller_can_write(const struct caller *c);

/* Act as `c` in this thread. After -EACCES, caller_is_checked() is true and no check passes. */
int caller_assume(const struct caller *c);
const struct caller *caller_current(void);
bool caller_is_person(void); /* of the current caller */
/* The ids of the current caller, until the next caller_assume(). */
const struct acl_user *caller_ids(void);

/* Whether the kernel does not know the current caller, so that the two checks below are needed. */
bool caller_is_checked(void);
/* Check `access`, a set of R_OK, W_OK and X_OK, to an open file. Returns 0 or -EACCES. */
int caller_check_file(int fd, unsigned access);
/* Check the search permission of the directories in `path`, which starts at `dir`. */
int caller_check_parents(int dir, const char *path);

#endif
