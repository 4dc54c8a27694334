/* file_end: recognises the format of a file, and runs its check. Pure. */
#include "common/base/assert.h"
#include "ingest/cut/file_end_impl.h"

/* A format's last fields, such as the comment length of ZIP, are often zero. */
#define ZERO_FIELDS_BYTES_MAX 32
#define SECTOR_BYTES          512

static const struct format {
    const char *magic;
    size_t magic_len;
    struct file_end (*check)(struct end_scan *s);
} formats[] = {
    { "\xff\xd8\xff", 3, end_of_jpeg },
    { "\x89PNG\r\n\x1a\n", 8, end_of_png },
    { "GIF87a", 6, end_of_gif },
    { "GIF89a", 6, end_of_gif },
    { "II*\0", 4, end_of_tiff },
    { "MM\0*", 4, end_of_tiff },
    { "RIFF", 4, end_of_riff },
    { "RF64", 4, end_of_rf64 },
    { "BW64", 4, end_of_rf64 },
    { "FORM", 4, end_of_aiff },
    { "FLV\1", 4, end_of_flv },
    { "OggS\0", 5, end_of_ogg },
    { "\0\0\1\xba", 4, end_of_program_stream },
    { "PK\3\4", 4, end_of_zip },
    { "%PDF-", 5, end_of_pdf },
};

/* The part of a file from `start` on, as a file of its own. */
struct part {
    struct end_scan *scan;
    uint64_t start;
};

/* This bypasses the window, because the headers of a container are far apart. */
static int64_t part_read(void *arg, uint64_t offset, void *bytes, size_t len)
{
    const struct part *p = arg;
    const int64_t n = p->scan->read(p->scan->arg, p->start + offset, bytes, len);

    if (n != (int64_t)len)
        p->scan->has_given_up = true;
    return n;
}

struct file_end end_of_container(struct end_scan *s, uint64_t start)
{
    struct part part = { .scan = s, .start = start };
    uint64_t end;

    VS_ASSERT(start <= s->size);
    end = box_scan_stated_end(s->size - start, part_read, &part);
    return end > 0 ? end_stated_at(s, start + end) : end_unknown();
}

static struct file_end check_format(struct end_scan *s)
{
    struct file_end end;

    for (size_t n = 0; n < sizeof(formats) / sizeof(formats[0]); n++)
        if (end_matches(s, 0, formats[n].magic, formats[n].magic_len))
            return formats[n].check(s);
    end = end_of_container(s, 0);
    return end.state != FILE_END_UNKNOWN ? end : end_of_transport_stream(s);
}

struct file_end file_end_find(uint64_t size, box_scan_read_fn *read, void *arg)
{
    struct end_scan s = { .size = size, .read = read, .arg = arg };
    struct file_end end;

    if (size > INT64_MAX)
        return end_unknown();
    end = check_format(&s);
    if (s.has_given_up)
        return end_unknown();
    VS_ASSERT((end.state == FILE_END_CUT) == (end.offset > size));
    return end;
}

bool file_end_explains_hole(struct file_end end, uint64_t size, uint64_t from, uint64_t to,
                            box_scan_read_fn *read, void *arg)
{
    VS_ASSERT(from < to && to <= size);
    if (end.state != FILE_END_COMPLETE)
        return false;
    if (from >= end.offset)
        return true;
    /* A copy into a preallocated file stops after a whole number of sectors. */
    if (end.offset - from <= ZERO_FIELDS_BYTES_MAX && from % SECTOR_BYTES != 0)
        return true;
    return box_scan_is_padding(size, from, to, read, arg);
}
