/* share_text: a section of smb.conf(5) that shares one folder with named users.
 *
 * Samba has no quoting: it expands "%", ends a name at "]", and merges sections whose names differ
 * only in case and blanks. So a folder's name is only the pattern for the name of its share.
 *
 * Threads: any. */
#ifndef VS_FS_ADMIN_PEOPLE_SHARE_TEXT_H
#define VS_FS_ADMIN_PEOPLE_SHARE_TEXT_H

#include <stdio.h>

#define SHARE_NAME_BYTES 72 /* Windows allows 80 characters. */

struct share {
    const char *name;            /* from share_name_choose() */
    const char *path;            /* absolute, and plain: a shell gets it */
    const char *snapshots;       /* the same, of Previous Versions */
    const char *users, *writers; /* each name after a blank; writers are also users */
    bool has_modules;            /* samba_has_modules() */
};

/* The caller may add further settings. */
void share_print(const struct share *share, FILE *out);

/* Choose a name that resembles `folder`, and that no section of the configuration `taken` has. */
void share_name_choose(const char *folder, const char *taken, char ret[SHARE_NAME_BYTES]);
/* Find the name of the share that share_print() has written into `text` for this path. */
bool share_name_find(const char *text, const char *path, char ret[SHARE_NAME_BYTES]);
/* Find a share that admits every Samba account, people included, but no guest. `config` is the
 * output of `testparm -s`. */
bool share_find_unrestricted(const char *config, char ret[SHARE_NAME_BYTES]);

#endif
