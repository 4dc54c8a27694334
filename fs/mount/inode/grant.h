/* grant: a person's right to read or write a folder, and the text in which a folder keeps its
 * grants (docs/reference/VIEWS.md): "ACCESS UID GID NAME" for each person, separated by commas.
 *
 * Pure. */
#ifndef VS_FS_MOUNT_INODE_GRANT_H
#define VS_FS_MOUNT_INODE_GRANT_H

#include <stdint.h>

#define GRANTS_SETTING    "grants"
#define GRANTS_NONE       "none" /* in place of an empty text */
#define GRANTS_TEXT_BYTES 2048   /* with a NUL */
#define GRANT_NAME_BYTES  33

enum grant_access { GRANT_NONE, GRANT_READ, GRANT_WRITE };

struct grant {
    char name[GRANT_NAME_BYTES];
    uint32_t uid, gid;
    enum grant_access access;
};

/* "none", "read" or "write". */
const char *grant_access_word(enum grant_access access);
/* GRANT_NONE for any other word. */
enum grant_access grant_access_parse(const char *word);
/* [a-z][a-z0-9._-]{0,31} */
bool grant_name_is_valid(const char *name);

/* Read the grant at *pos, and move *pos to the next. False: what follows is no grant. */
bool grants_next(const char **pos, struct grant *ret);
/* Whether the whole text consists of one or more grants. */
bool grants_are_valid(const char *text);
/* Write the grants of `text` with `g` in place of that of the same name; GRANT_NONE removes it.
 * -EINVAL: an invalid name or id; -E2BIG: the result does not fit. */
int grants_replace(const char *text, const struct grant *g, char ret[GRANTS_TEXT_BYTES]);

#endif
