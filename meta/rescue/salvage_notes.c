/* Reads the copies of manifest segments that the stores of a salvage hold.
 *
 * Happy path: one copy of each segment is read, on all stores at the same time. The key is opened
 * with them, and then they are decoded. Failure: another copy replaces a damaged one, and a segment
 * without an intact copy is counted as damaged. A store that stops answering ends the salvage,
 * because its segments would be taken for deleted. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/mix.h"
#include "meta/rescue/note_decrypt.h"
#include "meta/rescue/salvage_impl.h"
#include <stdlib.h>
#include <string.h>

static int id_cmp(const void *a, const void *b)
{
    return vs_id_cmp(a, b);
}

static int u64_cmp(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return x < y ? -1 : x > y;
}

/* ---- reading ---- */

/* Make an empty note for each segment of which a store has a copy. */
static int notes_list(struct salvage *s)
{
    VS_AUTO_FREE struct vs_id *ids = NULL;
    size_t count = 0, cap = 0, kept = 0;

    for (unsigned i = 0; i < s->store_count; i++)
        for (uint64_t k = 0; k < s->stores[i].scan.count; k++) {
            const struct vs_id *id = &s->stores[i].scan.frags[k].key.chunk;

            if (vs_id_type(id) != VS_ID_SEGMENT)
                continue;
            if (vs_array_room(ids, count, cap) < 0)
                return -ENOMEM;
            ids[count++] = *id;
        }
    if (count > 0)
        qsort(ids, count, sizeof(*ids), id_cmp);
    for (size_t i = 0; i < count; i++)
        if (kept == 0 || vs_id_cmp(&ids[i], &ids[kept - 1]) != 0)
            ids[kept++] = ids[i];
    s->notes = calloc(kept + 1, sizeof(*s->notes));
    if (s->notes == NULL)
        return -ENOMEM;
    for (; s->note_count < kept; s->note_count++)
        s->notes[s->note_count].id = ids[s->note_count];
    return salvage_scratch_reserve(s, &s->note_headers, kept, sizeof(struct sb_scan_header));
}

static int note_decode(const struct salvage *s, struct salvage_note *n)
{
    const int r = note_decrypt(s->key, &n->id, &n->bytes);

    return r < 0 ? r : segment_note_decode(n->bytes.data, n->bytes.len, &n->note);
}

/* Read one copy into the note. -VS_ECORRUPT if another copy must serve. */
static int copy_read(struct salvage *s, const struct sb_scan *scan, struct sb_scan_frag copy,
                     struct salvage_note *n)
{
    struct sb_scan_header *header = (struct sb_scan_header *)s->note_headers.items + (n - s->notes);
    int r = copy.state == SB_SCAN_LISTED ? sb_scan_read_header(scan, &copy, header) : 0;

    s->records_read++;
    if (r < 0)
        return r;
    if (copy.state != SB_SCAN_READ || copy.payload_bytes > SEGMENT_NOTE_BYTES_MAX)
        return -VS_ECORRUPT;
    vs_buf_close(&n->bytes);
    r = vs_buf_reserve(&n->bytes, copy.payload_bytes, copy.payload_bytes);
    if (r == 0)
        r = sb_scan_read(scan, &copy, n->bytes.data);
    if (r < 0)
        return r == -ENOMEM || r == -VS_EDOWN ? r : -VS_ECORRUPT;
    n->bytes.len = copy.payload_bytes;
    n->header = copy.header;
    return 0;
}

/* Read the first intact copy; with `decodes`, the first that can be decoded. Each segment begins
 * with another store, so that the disks share the seeks. *ret_store: the last store that was asked.
 */
static int note_read(struct salvage *s, struct salvage_note *n, bool decodes, unsigned *ret_store)
{
    const unsigned first = (unsigned)(vs_mix64(vs_id_seq(&n->id)) % s->store_count);
    int r = -VS_ECORRUPT;

    for (unsigned i = 0; r == -VS_ECORRUPT && i < s->store_count; i++) {
        const struct sb_scan *scan = &s->stores[ *ret_store = (first + i) % s->store_count].scan;
        uint64_t count;
        const struct sb_scan_frag *copies = sb_scan_find(scan, &n->id, NULL, &count);

        for (uint64_t k = 0; r == -VS_ECORRUPT && k < count; k++) {
            r = copy_read(s, scan, copies[k], n);
            if (r == 0 && decodes && (r = note_decode(s, n)) < 0 && r != -ENOMEM)
                r = -VS_ECORRUPT;
        }
    }
    if (r < 0)
        vs_buf_close(&n->bytes);
    return r;
}

static int note_fetch(struct salvage *s, void *failed_store, uint64_t index)
{
    unsigned store = 0;
    const int r = note_read(s, &s->notes[index], false, &store);

    if (r == 0 || r == -VS_ECORRUPT)
        return 0;
    *(_Atomic unsigned *)failed_store = store;
    return r;
}

static int notes_fetch(struct salvage *s)
{
    _Atomic unsigned failed_store = 0;
    const struct salvage_work work = { .phase = "reading chunk lists",
                                       .count = s->note_count,
                                       .run = note_fetch,
                                       .arg = &failed_store };
    const int r = salvage_parallel(s, &work);

    return r < 0 && r != -ENOMEM ? salvage_store_fail(s, failed_store, r) : r;
}

/* Decode the notes, and drop those without an intact copy. */
static int notes_decode(struct salvage *s)
{
    size_t kept = 0;

    for (size_t i = 0; i < s->note_count; i++) {
        struct salvage_note *n = &s->notes[i];
        unsigned store = 0;
        int r = n->bytes.len > 0 ? note_decode(s, n) : 0;

        if (r < 0)
            r = note_read(s, n, true, &store);
        if (r < 0 && r != -VS_ECORRUPT)
            return r == -ENOMEM ? r : salvage_store_fail(s, store, r);
    }
    for (size_t i = 0; i < s->note_count; i++)
        if (s->notes[i].bytes.len > 0)
            s->notes[kept++] = s->notes[i];
    s->result->damaged += s->note_count - kept;
    s->note_count = kept;
    return 0;
}

/* ---- inodes ---- */

/* Sort the inodes and remove duplicates. */
static void inodes_settle(struct salvage *s)
{
    size_t kept = 0;

    if (s->inode_count > 0)
        qsort(s->inodes, s->inode_count, sizeof(*s->inodes), u64_cmp);
    for (size_t i = 0; i < s->inode_count; i++)
        if (i == 0 || s->inodes[i] != s->inodes[i - 1])
            s->inodes[kept++] = s->inodes[i];
    s->inode_count = kept;
}

static int inode_decrypt(const struct salvage *s, const struct vs_id *id, struct sb_scan_header *h)
{
    return s->key != NULL && h->inode != 0 && crypt_number(s->key, id, &h->inode) < 0 ? -ENOMEM : 0;
}

/* List the inodes that have chunks. In an encrypted store the numbers are made readable first. */
static int inodes_gather(struct salvage *s)
{
    size_t cap = 0;

    for (size_t i = 0; i < s->note_count; i++)
        if (inode_decrypt(s, &s->notes[i].id, s->notes[i].header) < 0)
            return -ENOMEM;
    for (unsigned i = 0; i < s->store_count; i++) {
        for (uint64_t k = 0; k < s->stores[i].scan.count; k++) {
            const struct sb_scan_frag *f = &s->stores[i].scan.frags[k];

            if (vs_id_type(&f->key.chunk) == VS_ID_SEGMENT || f->header == NULL)
                continue;
            if (f->state == SB_SCAN_READ && inode_decrypt(s, &f->key.chunk, f->header) < 0)
                return -ENOMEM;
            if (s->inode_count > 0 && s->inodes[s->inode_count - 1] == f->header->inode)
                continue;
            if (vs_array_room(s->inodes, s->inode_count, cap) < 0)
                return -ENOMEM;
            s->inodes[s->inode_count++] = f->header->inode;
        }
        inodes_settle(s);
    }
    return 0;
}

int salvage_notes_read(struct salvage *s)
{
    static int (*const steps[])(struct salvage * s) = {
        notes_list,    notes_fetch, salvage_key_open, notes_decode, salvage_fragments_describe,
        inodes_gather,
    };
    int r = 0;

    for (unsigned i = 0; r == 0 && i < sizeof(steps) / sizeof(steps[0]); i++)
        r = steps[i](s);
    return r;
}

const struct salvage_note *salvage_note_find(const struct salvage *s, const struct vs_id *id)
{
    static_assert(offsetof(struct salvage_note, id) == 0, "id_cmp() compares notes, too");
    return s->note_count > 0 ? bsearch(id, s->notes, s->note_count, sizeof(*s->notes), id_cmp)
                             : NULL;
}

bool salvage_inode_seen(const struct salvage *s, uint64_t ino)
{
    return s->inode_count > 0 &&
           bsearch(&ino, s->inodes, s->inode_count, sizeof(ino), u64_cmp) != NULL;
}
