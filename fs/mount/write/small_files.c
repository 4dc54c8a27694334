/* small_files: see the header. */
#include "fs/mount/write/small_files.h"
#include "common/base/log.h"
#include "meta/client/small_files.h"
#include <string.h>

#define REFRESH_BYTES (UINT64_C(256) << 10)

void small_files_refresh(struct vsfs *fs)
{
    struct meta_req r = { .op = META_GETXATTR,
                          .ino = SMALL_FILES_INO,
                          .name = SMALL_FILES_XATTR,
                          .name_len = strlen(SMALL_FILES_XATTR) };

    if (meta_call(fs->meta, &r) == 0 && r.bytes.len == 1) {
        const bool go_to_nodes = r.bytes.data[0] != 0;

        if (!atomic_exchange(&fs->small_files_go_to_nodes, go_to_nodes) && go_to_nodes)
            vs_info("metadata: it is large, or its disk is low on space -> new small files are "
                    "stored on the nodes");
    }
    vs_buf_close(&r.bytes);
}

void small_files_note_commit(struct vsfs *fs, uint64_t size)
{
    uint64_t before;

    if (size <= SMALL_FILES_TINY_BYTES || size > NS_INLINE_BYTES_MAX)
        return;
    before = atomic_fetch_add(&fs->small_file_bytes, size);
    if (before / REFRESH_BYTES != (before + size) / REFRESH_BYTES)
        small_files_refresh(fs);
}
