/* mirror_search: says which backups have a path that neither the library nor its trash has.
 *
 * It looks only at names. Failure: a mirror that cannot be searched is named as one that may have
 * it. Threads: the caller's. */
#ifndef VS_FS_ADMIN_MIRROR_MIRROR_SEARCH_H
#define VS_FS_ADMIN_MIRROR_MIRROR_SEARCH_H

/* `path` is from the root of the library. Prints to standard error. */
void mirror_search_report(const char *mount, const char *path);

#endif
