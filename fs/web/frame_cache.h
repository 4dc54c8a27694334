/* frame_cache: the thumbnails that were used last, in memory. They are never written to a disk,
 * because the library may be encrypted.
 *
 * An entry belongs to one version of a file. The cache checks no permissions: look up only a file
 * that the viewer may read.
 *
 * Threads: any. */
#ifndef VS_FS_WEB_FRAME_CACHE_H
#define VS_FS_WEB_FRAME_CACHE_H

#include "common/base/buf.h"
#include <sys/stat.h>

#define FRAME_CACHE_BYTES (96u << 20) /* about 3,000 photos */

/* Append the thumbnail to `ret`. It is empty for a file that has no picture. */
bool frame_cache_get(const struct stat *file, struct vs_buf *ret);
void frame_cache_put(const struct stat *file, const struct vs_buf *jpeg);

#endif
