/* unix_user: nothing is cached, so a change of a user's groups applies to the next request. */
#include "fs/web/sandbox/unix_user.h"
#include "fs/web/sandbox/helper.h"
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>

#define PASSWD_BYTES 16384

static int find_through_helper(const char *name, uid_t uid, struct unix_user *ret)
{
    struct helper_request request = { .verb = HELPER_FIND_USER, .number = uid };
    struct vs_buf body = { 0 };
    int r;

    if (snprintf(request.name, sizeof(request.name), "%s", name) >= (int)sizeof(request.name))
        return -ENOENT;
    r = helper_call(&request, NULL, &body, NULL);
    if (r == 0)
        memcpy(ret, body.data, sizeof(*ret));
    vs_buf_close(&body);
    return r;
}

int unix_user_find(const char *name, uid_t uid, struct unix_user *ret)
{
    struct passwd entry, *found = NULL;
    char text[PASSWD_BYTES];
    int r;

    if (helper_is_connected())
        return find_through_helper(name, uid, ret);
    if (name[0] != '\0')
        r = getpwnam_r(name, &entry, text, sizeof(text), &found);
    else
        r = getpwuid_r(uid, &entry, text, sizeof(text), &found);
    if (found == NULL && (r == 0 || r == ENOENT))
        return -ENOENT;
    if (found == NULL)
        return -EACCES;
    *ret = (struct unix_user){ entry.pw_uid, entry.pw_gid, UNIX_USER_GROUPS_MAX, { 0 } };
    if (getgrouplist(entry.pw_name, entry.pw_gid, ret->groups, &ret->group_count) < 0)
        return -EACCES;
    return 0;
}
