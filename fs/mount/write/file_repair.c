/* file_repair: see the header. */
#include "fs/mount/write/file_repair.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/write/repack.h"
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

struct repair {
    struct repack repack;
    struct vsfs *fs;
    int copy;
};

static int check_progress(struct repack *p, uint64_t bytes)
{
    (void)bytes;
    return vs_container_of(p, struct repair, repack)->fs->counts.is_ending ? -ECANCELED : 0;
}

static int64_t read_copy(struct repack *p, uint64_t offset, void *bytes, size_t len)
{
    const ssize_t got =
        pread(vs_container_of(p, struct repair, repack)->copy, bytes, len, (off_t)offset);

    return got < 0 ? -errno : got;
}

int file_repair(struct vsfs *fs, uint64_t ino, const char *copy_path)
{
    VS_AUTO_FD int copy = open(copy_path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    struct repair repair = { .repack = { check_progress, read_copy }, .fs = fs, .copy = copy };
    struct meta_req file = { .op = META_GETATTR, .ino = ino };
    struct inode *i;
    struct stat st;
    int r;

    if (copy < 0 || fstat(copy, &st) < 0)
        return -errno;
    if (fs->is_viewer || fs->opt.read_only)
        return -EROFS;
    r = meta_call(fs->meta, &file);
    if (r < 0)
        return r;
    if (!S_ISREG(st.st_mode) || (uint64_t)st.st_size != file.attr.size)
        return -EILSEQ;
    i = inode_find(fs->inodes, ino); /* The caller has it open. */
    if (i == NULL)
        return -ENOENT;
    r = repack_run(fs, i, file.attr.version, &repair.repack);
    inode_put(fs->inodes, i);
    if (r == 0)
        return -EINVAL;
    return r < 0 ? r : 0;
}
