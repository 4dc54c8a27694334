/* Fuzz target: the sizes of containers, and playlists, in any bytes. The first byte says how much
 * longer the file is than what is there (holes); a look ends, reads nothing outside, and claims
 * more or nothing. */
#include "common/base/assert.h"
#include "ingest/cut/box_scan.h"
#include "ingest/cut/box_scan_playlist.h"
#include "ingest/cut/box_scan_whole.h"
#include "ingest/cut/file_end.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct fuzz_file {
    const uint8_t *data;
    size_t len;
    uint64_t size;
    unsigned reads;
};

static int64_t fuzz_read_window(void *arg, uint64_t offset, void *bytes, size_t len)
{
    struct fuzz_file *f = arg;

    VS_ASSERT(len <= FILE_END_READ_BYTES);
    VS_ASSERT(offset <= f->size && len <= f->size - offset);
    memset(bytes, 0, len);
    if (offset < f->len)
        memcpy(bytes, f->data + offset, len < f->len - offset ? len : f->len - offset);
    return (int64_t)len;
}

static int64_t fuzz_read(void *arg, uint64_t offset, void *bytes, size_t len)
{
    struct fuzz_file *f = arg;

    VS_ASSERT(len <= BOX_SCAN_READ_BYTES && ++f->reads <= BOX_SCAN_READS_MAX);
    return fuzz_read_window(f, offset, bytes, len);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_file f = { .data = data + 1, .len = size - 1 };
    struct file_end end;
    uint64_t whole;

    if (size < 1)
        return 0;
    f.size = f.len + ((UINT64_C(1) << (data[0] % 64)) - 1);
    whole = box_scan_whole_bytes(f.size, fuzz_read, &f);
    VS_ASSERT(whole == 0 || whole > f.size);
    end = file_end_find(f.size, fuzz_read_window, &f);
    if (f.size > 0)
        (void)file_end_explains_hole(end, f.size, f.size / 2, f.size, fuzz_read_window, &f);
    (void)box_scan_live_format(f.data, f.len < BOX_SCAN_BYTES ? f.len : BOX_SCAN_BYTES);
    f.reads = 0;
    (void)box_scan_is_init_segment(f.size, fuzz_read, &f);
    (void)box_scan_playlist_is_master((const char *)f.data, f.len);
    (void)box_scan_playlist_goes_on((const char *)f.data, f.len);
    (void)box_scan_playlist_names((const char *)f.data, f.len, "a1.ts", 5);
    return 0;
}
