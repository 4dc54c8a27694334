/* staging_crypt: the staging file of an encrypted library, in which any range can be written.
 *
 * Each page of the file is one encrypted block (common/crypt/blocks.h), whose id is the number of
 * the page. A write encrypts its pages again with new nonces. A page that is a hole of the file
 * reads as zeros. The key is random and only in memory, so what the disk keeps afterwards is
 * useless even with the key of the library.
 *
 * Failure: a page is one block of the disk, so a write that lacks space damages no other bytes. A
 * page that was changed is -EIO. Threads: any; calls block. */
#ifndef VS_FS_MOUNT_WRITE_STAGING_CRYPT_H
#define VS_FS_MOUNT_WRITE_STAGING_CRYPT_H

#include "common/crypt/blocks.h"

#define STAGING_PAGE_BYTES      4096u
#define STAGING_PAGE_DATA_BYTES (STAGING_PAGE_BYTES - CRYPT_EXTRA_BYTES)

struct staging_crypt;

/* `fd` is an empty file, which the caller closes after staging_crypt_free(). -ENOMEM. */
int staging_crypt_new(struct staging_crypt **ret, int fd);
void staging_crypt_free(struct staging_crypt *c); /* NULL is allowed. */

/* Offsets count the bytes of data. -EFBIG, and errors of the disk. */
int staging_crypt_write(struct staging_crypt *c, uint64_t offset, const void *bytes, size_t len);
/* -EIO also beyond the last page that was written. */
int staging_crypt_read(struct staging_crypt *c, uint64_t offset, void *dst, size_t len);
/* Give up [start, end), and free the pages that have no other bytes, as far as that is possible. */
void staging_crypt_punch(struct staging_crypt *c, uint64_t start, uint64_t end);

#endif
