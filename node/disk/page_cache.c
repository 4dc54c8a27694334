/* Brings ranges of a file into the page cache.
 *
 * Happy path: splice(2) waits for the pages and passes references to a pipe, which is then closed.
 * Failure modes: without a descriptor for the pipe, or on a file system without splice, nothing is
 * waited for, and whoever sends the range waits instead. */
#include "node/disk/page_cache.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#define PROBE_STEP_BYTES   (64u << 10)
#define PIPE_BYTES_DEFAULT (64u << 10)
#define PIPE_BYTES_MAX     (1u << 20) /* the default of fs.pipe-max-size */

void page_cache_request(int fd, struct file_range range)
{
    if (range.bytes > 0) /* 0 would mean the rest of the file. */
        (void)readahead(fd, (off_t)range.offset, range.bytes);
}

int page_cache_probe(int fd, struct file_range range)
{
    for (uint64_t done = 0; done < range.bytes;) {
        char byte;
        struct iovec one = { &byte, 1 };

        done += range.bytes - done < PROBE_STEP_BYTES ? range.bytes - done : PROBE_STEP_BYTES;
        if (preadv2(fd, &one, 1, (off_t)(range.offset + done - 1), RWF_NOWAIT) != 1)
            return -EAGAIN;
    }
    return 0;
}

/* Wait for as many bytes as a pipe holds. Returns their number, 0 if it cannot, or an error. */
static int64_t wait_for_pipeful(int fd, uint64_t offset, uint64_t bytes)
{
    off64_t from = (off64_t)offset;
    int ends[2];
    int64_t n;

    if (pipe2(ends, O_CLOEXEC) < 0)
        return 0;
    /* The size of the pipe also limits the read-ahead window. */
    if (bytes > PIPE_BYTES_DEFAULT)
        (void)fcntl(ends[1], F_SETPIPE_SZ, (int)(bytes < PIPE_BYTES_MAX ? bytes : PIPE_BYTES_MAX));
    n = splice(fd, &from, ends[1], NULL, bytes, 0);
    if (n < 0)
        n = errno == EINVAL || errno == ENOMEM || errno == EINTR ? 0 : -errno;
    close(ends[0]);
    close(ends[1]);
    return n;
}

int page_cache_wait(int fd, struct file_range range)
{
    for (uint64_t done = 0; done < range.bytes;) {
        int64_t n = wait_for_pipeful(fd, range.offset + done, range.bytes - done);

        if (n <= 0)
            return (int)n;
        done += (uint64_t)n;
    }
    return 0;
}
