/* link_list: the share links that were created, so that each can be revoked. They are lines
 * "STATE SIGNATURE UNTIL_S USER URL" in the file beside the users file that ends in ".links". STATE
 * is "granted" or "revoked"; USER is "-" for the command line.
 *
 * A link is valid by its signature (fs/web/film_link.h), whether it is listed or not. Lines are
 * dropped after they have expired. Failure: while the file is unreadable, no share link works.
 *
 * Threads: any; one at a time for one struct link_list. */
#ifndef VS_FS_WEB_LINK_LIST_H
#define VS_FS_WEB_LINK_LIST_H

#include "fs/web/users.h"

/* The file's text, as it was last read. Starts zeroed; free `text`. */
struct link_list {
    char *text;
    struct text_file_stamp seen;
};

/* `url` is from film_link_make(). `user` may be "". */
int link_list_add(const char *users_file, const char *url, const char *user);
/* Revoke the link with this signature. With `user`, only one of that user. -ENOENT. */
int link_list_revoke(const char *users_file, const char *signature, const char *user);
/* Forget the links of a user, after that account was removed. */
int link_list_forget_user(const char *users_file, const char *user);
/* Forget all links, after their key has changed. */
int link_list_clear(const char *users_file);

/* Read the file again if it has changed. */
void link_list_refresh(struct link_list *l, const char *users_file);
/* `link` is "UNTIL-SIGNATURE-ID". */
bool link_list_is_revoked(const struct link_list *l, const char *link);
/* The links that are neither revoked nor expired, and have an ID. With `user`, only those of that
 * user. */
struct vs_json *link_list_json(const struct link_list *l, const char *user);

#endif
