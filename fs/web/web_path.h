/* web_path: paths that come from browsers.
 *
 * Pure. Threads: any. */
#ifndef VS_FS_WEB_WEB_PATH_H
#define VS_FS_WEB_WEB_PATH_H

#include <stddef.h>

#define WEB_PATH_BYTES         4096 /* room for a path and a NUL */
#define WEB_PATH_ENCODED_BYTES (3 * WEB_PATH_BYTES)

/* Check a path, such as "Series/Episode 1.mkv", and copy it to `ret`. "" is the folder itself. The
 * HTTP server has decoded %XX already. -EINVAL: it begins or ends with '/', or has a part that is
 * empty,
 * "." or ".."; -EACCES: it is in .vstack, which holds commands; -ENAMETOOLONG. */
int web_path_check(const char *text, char ret[WEB_PATH_BYTES]);

/* Percent-encode a path for a URL. Unlike JSON text, this keeps bytes that are not UTF-8. Slashes
 * stay. A path that is too long for WEB_PATH_BYTES is truncated. */
void web_path_encode(const char *path, char ret[WEB_PATH_ENCODED_BYTES]);

#endif
