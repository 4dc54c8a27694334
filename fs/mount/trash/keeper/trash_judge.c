/* trash_judge: see the header. */
#include "fs/mount/trash/keeper/trash_judge.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/read/content.h"
#include "ingest/cut/box_scan_whole.h"
#include "meta/model/trash_op.h"
#include "meta/names/read_section.h"
#include <string.h>

#define SCAN_READS_MAX    16
#define PHOTO_START_BYTES 12

struct scan {
    struct vsfs *fs;
    struct content *content;
    unsigned reads;
    bool has_failed;
};

static int64_t scan_read(void *arg, uint64_t offset, void *bytes, size_t len)
{
    struct scan *s = arg;
    unsigned section;
    int64_t n;

    if (s->reads++ >= SCAN_READS_MAX)
        return -ENOBUFS;
    section = read_section_enter();
    n = content_read_wait(s->content, s->fs->reader, offset, bytes, len);
    read_section_leave(section);
    s->has_failed = s->has_failed || n < 0;
    return n;
}

bool trash_judge_is_being_written(struct vsfs *fs, uint64_t ino)
{
    struct inode *i = inode_find(fs->inodes, ino);
    bool is = false;

    if (i != NULL) {
        VS_LOCK_SCOPE(&i->lock);
        is = i->wfile != NULL;
    }
    inode_put(fs->inodes, i);
    return is;
}

/* The header of a truncated video still has the whole duration, so its size is checked, too. False:
 * it cannot be judged yet. */
static bool measure_file(struct vsfs *fs, uint64_t ino, struct ns_attr *attr, uint64_t *whole_bytes)
{
    struct scan scan = { .fs = fs };
    const bool is_ready = !trash_judge_is_being_written(fs, ino) &&
                          content_load_wait(fs->meta, ino, &scan.content, attr) == 0 &&
                          (attr->flags & NS_F_MEDIA_DUE) == 0;

    *whole_bytes = 0;
    if (is_ready && attr->content == NS_CONTENT_CHUNKS)
        *whole_bytes = box_scan_whole_bytes(attr->size, scan_read, &scan);
    content_put(scan.content);
    return is_ready && !scan.has_failed;
}

bool trash_judge_pending(struct vsfs *fs, uint64_t ino)
{
    uint64_t whole_bytes;
    struct ns_attr attr;
    struct ns_entry e;

    if (!measure_file(fs, ino, &attr, &whole_bytes))
        return false;
    e = trash_op_judge(ino, attr.version, whole_bytes);
    return meta_change(fs->meta, fs->clock, &e, NULL) == 0;
}

static bool begins_like_photo(const uint8_t start[PHOTO_START_BYTES])
{
    static const struct {
        size_t at, len;
        const char *magic;
    } signatures[] = {
        { 0, 3, "\xff\xd8\xff" }, { 0, 4, "\x89PNG" }, { 0, 4, "GIF8" },     { 8, 4, "WEBP" },
        { 4, 4, "ftyp" },         { 0, 4, "II*\0" }, /* TIFF, on which most raw formats are based */
        { 0, 4, "MM\0*" },        { 0, 4, "II+\0" },   { 0, 4, "MM\0+" },    { 0, 3, "IIR" },
        { 0, 4, "MMOR" },         { 0, 4, "IIU\0" },   { 0, 8, "FUJIFILM" }, { 4, 4, "JXL " },
        { 0, 2, "\xff\x0a" }
    };

    for (size_t n = 0; n < sizeof(signatures) / sizeof(signatures[0]); n++)
        if (memcmp(start + signatures[n].at, signatures[n].magic, signatures[n].len) == 0)
            return true;
    return false;
}

enum retention_format trash_judge_photo(struct vsfs *fs, uint64_t ino)
{
    uint8_t start[PHOTO_START_BYTES] = { 0 };
    struct scan scan = { .fs = fs };
    struct ns_attr attr;
    const bool is_read = !trash_judge_is_being_written(fs, ino) &&
                         content_load_wait(fs->meta, ino, &scan.content, &attr) == 0 &&
                         (attr.size == 0 || scan_read(&scan, 0, start, sizeof(start)) >= 0);

    content_put(scan.content);
    if (!is_read)
        return RETENTION_FORMAT_PENDING;
    return begins_like_photo(start) ? RETENTION_FORMAT_PHOTO : RETENTION_FORMAT_OPAQUE;
}

void trash_judge_media(struct vsfs *fs, uint64_t ino, bool checks_end, struct retention_file *f)
{
    struct meta_req q = { .op = META_MEDIA, .ino = ino };
    struct mf_media media = { .duration_ms = 0 };
    uint64_t whole_bytes = 0;
    struct ns_attr attr;
    int r;

    f->format = RETENTION_FORMAT_PENDING;
    if (checks_end && !measure_file(fs, ino, &attr, &whole_bytes))
        return;
    r = meta_call(fs->meta, &q);
    if (r == 0)
        r = mf_media_decode(q.bytes.data, q.bytes.len, &media);
    if (r == 0 && media.container[0] != '\0' && whole_bytes <= f->size) {
        f->format = trash_video_ms(&media) > 0 ? RETENTION_FORMAT_VIDEO : RETENTION_FORMAT_AUDIO;
        f->duration_ms = media.duration_ms;
    } else if (r == 0 || r == -ENODATA) {
        f->format = RETENTION_FORMAT_OPAQUE;
    }
    mf_media_close(&media);
    vs_buf_close(&q.bytes);
}

int trash_judge_is_sound(struct vsfs *fs, uint64_t ino, uint64_t old_ms)
{
    struct meta_req q = { .op = META_MEDIA, .ino = ino };
    struct mf_media media = { .duration_ms = 0 };
    uint64_t whole_bytes;
    struct ns_attr attr;
    bool is_sound;

    if (!measure_file(fs, ino, &attr, &whole_bytes))
        return -EAGAIN;
    if (whole_bytes > attr.size)
        return 0;
    is_sound = meta_call(fs->meta, &q) == 0 &&
               mf_media_decode(q.bytes.data, q.bytes.len, &media) == 0 &&
               trash_judge(old_ms, &media) == TRASH_HOLD_NONE;
    mf_media_close(&media);
    vs_buf_close(&q.bytes);
    return is_sound;
}
