/* file_end_tiff: the end of a TIFF file (TIFF 6.0, section 2), which most raw photos are: DNG, CR2,
 * NEF, ARW, PEF. It is the end of the last directory, value or image. The index of a JPEG with
 * several images (CIPA DC-007, 5.2) has the same structure. Pure. */
#include "ingest/cut/file_end_impl.h"

#define DIRECTORIES_MAX 256
#define ENTRIES_MAX     1024       /* of a directory */
#define VALUES_MAX      (1u << 20) /* of strips and tiles in a file */
#define ENTRY_BYTES     12
#define BATCH_VALUES    256

#define TAG_SUB_IFDS    330
#define TAG_EXIF_IFD    34665
#define TAG_GPS_IFD     34853
#define TAG_INTEROP_IFD 40965
#define TAG_MP_ENTRIES  0xb002
#define MP_ENTRY_BYTES  16

/* The tags of the offsets and the lengths of image data. */
static const struct {
    unsigned offsets, lengths;
} data_tags[] = { { 273, 279 } /* strips */, { 324, 325 } /* tiles */, { 513, 514 } /* JPEG */ };
#define DATA_KINDS (sizeof(data_tags) / sizeof(data_tags[0]))

struct tiff {
    struct end_scan *scan;
    uint64_t start; /* Offsets count from here. */
    bool is_big_endian;
    uint64_t end;         /* the greatest so far */
    uint64_t value_count; /* of all arrays so far */
    bool is_unknown;      /* It is invalid, or exceeds a limit. */
    unsigned directory_count;
    uint64_t directories[DIRECTORIES_MAX];
};

struct entry {
    unsigned tag;
    unsigned value_bytes; /* 0: its type is unknown */
    uint64_t count, values_at;
};

static uint64_t tiff_number(const struct tiff *t, uint64_t at, unsigned len)
{
    return t->is_big_endian ? end_be(t->scan, at, len) : end_le(t->scan, at, len);
}

static struct entry tiff_entry(const struct tiff *t, uint64_t at)
{
    static const uint8_t type_bytes[] = { 0, 1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8, 4 };
    struct entry e = { .tag = (unsigned)tiff_number(t, at, 2), .values_at = at + 8 };
    const uint64_t type = tiff_number(t, at + 2, 2);

    e.value_bytes = type < sizeof(type_bytes) ? type_bytes[type] : 0;
    e.count = tiff_number(t, at + 4, 4);
    if (e.count * e.value_bytes > 4)
        e.values_at = t->start + tiff_number(t, at + 8, 4);
    return e;
}

static bool entry_has_integers(const struct entry *e)
{
    return e->value_bytes == 2 || e->value_bytes == 4;
}

static uint64_t entry_value(const struct tiff *t, const struct entry *e, uint64_t n)
{
    return tiff_number(t, e->values_at + n * e->value_bytes, e->value_bytes);
}

static void tiff_add_directory(struct tiff *t, uint64_t at)
{
    if (at != 0 && t->directory_count == DIRECTORIES_MAX)
        t->is_unknown = true;
    else if (at != 0)
        t->directories[t->directory_count++] = at;
}

static void tiff_note_data(struct tiff *t, const struct entry *offsets, const struct entry *lengths)
{
    uint64_t batch[BATCH_VALUES];

    if (offsets->count == 0)
        return;
    t->value_count += offsets->count;
    if (offsets->count != lengths->count || t->value_count > VALUES_MAX ||
        !entry_has_integers(offsets) || !entry_has_integers(lengths)) {
        t->is_unknown = true;
        return;
    }
    /* The two arrays may be too far apart for one window. */
    for (uint64_t first = 0; first < offsets->count; first += BATCH_VALUES) {
        const uint64_t count = end_min(offsets->count - first, BATCH_VALUES);

        for (uint64_t n = 0; n < count; n++)
            batch[n] = entry_value(t, offsets, first + n);
        for (uint64_t n = 0; n < count; n++) {
            const uint64_t bytes = entry_value(t, lengths, first + n);

            if (bytes > 0)
                t->end = end_max(t->end, batch[n] + bytes);
        }
    }
}

static bool entry_names_directories(const struct entry *e)
{
    const bool has_tag = e->tag == TAG_SUB_IFDS || e->tag == TAG_EXIF_IFD ||
                         e->tag == TAG_GPS_IFD || e->tag == TAG_INTEROP_IFD;

    return has_tag && entry_has_integers(e);
}

static void tiff_read_directory(struct tiff *t, uint64_t at)
{
    struct entry offsets[DATA_KINDS] = { 0 }, lengths[DATA_KINDS] = { 0 };
    const uint64_t entry_count = tiff_number(t, at, 2);
    const uint64_t next_at = at + 2 + entry_count * ENTRY_BYTES;

    if (entry_count > ENTRIES_MAX) {
        t->is_unknown = true;
        return;
    }
    t->end = end_max(t->end, next_at + 4);
    if (next_at + 4 > t->scan->size)
        return;
    tiff_add_directory(t, tiff_number(t, next_at, 4));
    for (at += 2; at < next_at; at += ENTRY_BYTES) {
        const struct entry e = tiff_entry(t, at);

        t->end = end_max(t->end, e.values_at + e.count * e.value_bytes);
        for (uint64_t n = 0; entry_names_directories(&e) && n < end_min(e.count, DIRECTORIES_MAX);
             n++)
            tiff_add_directory(t, entry_value(t, &e, n));
        for (size_t kind = 0; kind < DATA_KINDS; kind++) {
            if (e.tag == data_tags[kind].offsets)
                offsets[kind] = e;
            if (e.tag == data_tags[kind].lengths)
                lengths[kind] = e;
        }
    }
    for (size_t kind = 0; kind < DATA_KINDS; kind++)
        tiff_note_data(t, &offsets[kind], &lengths[kind]);
}

struct file_end end_of_tiff(struct end_scan *s)
{
    struct tiff t = { .scan = s, .is_big_endian = END_MATCHES(s, 0, "MM") };

    tiff_add_directory(&t, tiff_number(&t, 4, 4));
    for (unsigned n = 0; n < t.directory_count && !t.is_unknown; n++)
        tiff_read_directory(&t, t.directories[n]);
    if (t.is_unknown || (t.value_count == 0 && t.end <= s->size))
        return end_unknown();
    return end_stated_at(s, t.end);
}

uint64_t end_of_mpf_images(struct end_scan *s, uint64_t at)
{
    struct tiff t = { .scan = s, .start = at, .is_big_endian = END_MATCHES(s, at, "MM") };
    const uint64_t directory = at + tiff_number(&t, at + 4, 4);
    const uint64_t entry_count = end_min(tiff_number(&t, directory, 2), DIRECTORIES_MAX);

    for (uint64_t n = 0; n < entry_count; n++) {
        const struct entry e = tiff_entry(&t, directory + 2 + n * ENTRY_BYTES);

        if (e.tag != TAG_MP_ENTRIES)
            continue;
        for (uint64_t image = 0; image < end_min(e.count / MP_ENTRY_BYTES, DIRECTORIES_MAX);
             image++) {
            const uint64_t bytes = tiff_number(&t, e.values_at + image * MP_ENTRY_BYTES + 4, 4);
            const uint64_t offset = tiff_number(&t, e.values_at + image * MP_ENTRY_BYTES + 8, 4);

            if (offset != 0) /* The first image has none, and its size is often wrong. */
                t.end = end_max(t.end, at + offset + bytes);
        }
        break;
    }
    return t.end;
}
