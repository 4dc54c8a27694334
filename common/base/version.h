/* version: the version of all programs, defined only here. Pure. */
#ifndef VS_COMMON_BASE_VERSION_H
#define VS_COMMON_BASE_VERSION_H

#define VS_VERSION       "1.2.0"
#define VS_VERSION_BYTES 48 /* limit of a version with its commit and a NUL */

/* Return the version with the commit of this build, such as "1.0.0+c8e320b". It ends in ".dirty" if
 * the checkout had uncommitted changes, and in "+unknown" if the commit is not known. */
const char *vs_version(void);

/* Copy the version that another process has sent. `ret` is "" if that is NULL, too long, or not
 * safe to print. */
void vs_version_copy(char ret[VS_VERSION_BYTES], const char *text);

#endif
