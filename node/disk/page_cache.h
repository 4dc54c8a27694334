/* page_cache: brings ranges of a file into the page cache without copying them. For this folder
 * only. Threads: any. */
#ifndef VS_NODE_DISK_PAGE_CACHE_H
#define VS_NODE_DISK_PAGE_CACHE_H

#include <stdint.h>

struct file_range {
    uint64_t offset, bytes;
};

/* Start to read exactly this range, in one piece, and do not wait for it. */
void page_cache_request(int fd, struct file_range range);

/* Say, without waiting, whether the range is cached, judging by one byte in 64 KiB. 0; -EAGAIN: it
 * is not, or the file system cannot tell. A miss makes the kernel read that page. */
int page_cache_probe(int fd, struct file_range range);

/* Wait until the range is cached. What was not requested before is read with the kernel's
 * read-ahead, which continues beyond the range and needs a tenth of the CPU time, because it uses
 * large folios. Returns 0, also if the range could not be waited for, or the error of the read. */
int page_cache_wait(int fd, struct file_range range);

#endif
