/* unix_user: the ids and groups of an account. The confined server asks its helper, because the
 * user database may be in /etc, behind a socket, or on the network.
 *
 * Threads: any; calls block. */
#ifndef VS_FS_WEB_SANDBOX_UNIX_USER_H
#define VS_FS_WEB_SANDBOX_UNIX_USER_H

#include <sys/types.h>

#define UNIX_USER_GROUPS_MAX 1024 /* A user in more groups is refused: a group can also deny. */

struct unix_user {
    uid_t uid;
    gid_t gid;
    int group_count;
    gid_t groups[UNIX_USER_GROUPS_MAX];
};

/* Find the user `name`, or if that is "", `uid`. -ENOENT: there is no such account; -EACCES. */
int unix_user_find(const char *name, uid_t uid, struct unix_user *ret);

#endif
