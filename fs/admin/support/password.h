/* password: a new password for an account, which is never an argument. Threads: that of the
 * command. */
#ifndef VS_FS_ADMIN_SUPPORT_PASSWORD_H
#define VS_FS_ADMIN_SUPPORT_PASSWORD_H

/* Read it from the terminal, without showing it, twice; or, if standard input is no terminal, from
 * its first line. Returns text on the heap; NULL: the reason is on stderr. */
char *cli_read_password(void);

#endif
