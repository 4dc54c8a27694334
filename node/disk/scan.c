/* scan: finds all fragments of a store without changing it.
 *
 * Happy path: all files are walked, records and TOMBs are collected and sorted, and the live
 * records are kept. Failure modes: a file without a good header, or a gap in one, is counted as
 * damaged and skipped. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/disk/ident.h"
#include "node/disk/scan_store.h"
#include "node/disk/walk.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define SCAN_RECORDS_MAX (UINT64_C(1) << 32)

struct scan_tomb {
    struct frag_key key;
    uint64_t birth;
};

/* The records found in all files. */
struct scan_work {
    struct sb_scan *s;
    struct sb_scan_progress *progress;
    struct disk_array tomb_list;
    struct scan_tomb *tombs; /* in tomb_list */
    uint64_t tomb_count;
    int list_error; /* A list could not grow. */
    uint64_t *files;
    uint64_t file_count, file_cap;
    uint64_t salt; /* salt of the file that is being walked */
};

/* ---- collecting records ---- */

int sb_scan_reserve(struct sb_scan *s, uint64_t more)
{
    int r = s->count + more > SCAN_RECORDS_MAX
                ? -ENOMEM
                : disk_array_reserve(&s->list, s->scratch, (s->count + more) * sizeof(*s->frags));

    s->frags = s->list.items;
    return r;
}

static int scan_data(struct scan_work *w, const struct sb_record *rec)
{
    struct sb_scan *s = w->s;
    struct sb_scan_header *h;

    w->list_error = sb_scan_reserve(s, 1);
    if (w->list_error == 0)
        w->list_error = disk_array_reserve(&s->headers, s->scratch, (s->count + 1) * sizeof(*h));
    if (w->list_error < 0)
        return w->list_error;
    h = (struct sb_scan_header *)s->headers.items + s->count;
    *h = (struct sb_scan_header){ .table_crc = rec->table_crc,
                                  .session = rec->note.session,
                                  .inode = rec->note.inode,
                                  .birth = rec->birth,
                                  .sb = rec->sb,
                                  .offset = rec->offset,
                                  .salt = w->salt };
    memcpy(h->sha256, rec->sha256, sizeof(h->sha256));
    s->frags[s->count++] = (struct sb_scan_frag){ .key = rec->key,
                                                  .red = rec->note.red,
                                                  .chunk_bytes = rec->note.chunk_bytes,
                                                  .payload_bytes = rec->payload_bytes };
    return 0;
}

static int scan_tombs(struct scan_work *w, const struct sb_walk_record *wr)
{
    int count = sb_tomb_count(wr->rec->payload_bytes);

    for (int i = 0; i < count; i++) {
        struct sb_tomb t;

        w->list_error = disk_array_reserve(&w->tomb_list, w->s->scratch,
                                           (w->tomb_count + 1) * sizeof(*w->tombs));
        if (w->list_error < 0)
            return w->list_error;
        w->tombs = w->tomb_list.items;
        if (sb_tomb_decode(wr->payload, (unsigned)i, &t) == 0)
            w->tombs[w->tomb_count++] = (struct scan_tomb){ t.key, t.birth };
    }
    return 0;
}

static int scan_record(void *arg, const struct sb_walk_record *wr)
{
    struct scan_work *w = arg;

    switch (wr->rec->type) {
    case SB_DATA:
        return scan_data(w, wr->rec);
    case SB_TOMB:
        if (wr->good)
            return scan_tombs(w, wr);
        w->s->damaged++;
        return 0;
    default:
        return 0;
    }
}

static int scan_gap(void *arg, uint64_t from, uint64_t to, uint64_t seq)
{
    struct scan_work *w = arg;

    (void)from;
    (void)to;
    (void)seq;
    w->s->damaged++;
    return 0;
}

static int scan_file_seen(void *arg, const char *name, uint64_t file_bytes)
{
    struct scan_work *w = arg;
    uint64_t sb = sb_name_parse(name);

    if (sb == 0 || file_bytes <= SB_RECORDS_OFFSET)
        return 0;
    if (w->file_count == SCAN_RECORDS_MAX ||
        vs_array_room(w->files, w->file_count, w->file_cap) < 0)
        return -ENOMEM;
    w->files[w->file_count++] = sb;
    w->progress->total_bytes += file_bytes;
    return 0;
}

/* Walk one file. Returns 0 also when the file is damaged, which is counted. */
static int scan_file(struct scan_work *w, uint64_t sb)
{
    struct sb_scan *s = w->s;
    char name[SB_NAME_BYTES];
    struct sb_walk walk = { .id = sb,
                            .from = SB_RECORDS_OFFSET,
                            .check = SB_WALK_HEADERS,
                            .arg = w,
                            .record = scan_record,
                            .gap = scan_gap };
    struct sb_super super;
    unsigned bad;
    int r;

    sb_name(sb, name);
    r = vs_io_open(s->io, name, VS_IO_READ, &walk.f);
    if (r == 0)
        r = sb_file_read_super(walk.f, sb, &super, &bad);
    if (r == 0 &&
        (vs_id_cmp(&super.cluster, &s->cluster) != 0 || vs_id_cmp(&super.node, &s->node) != 0))
        r = -VS_ECORRUPT;
    if (r == 0)
        r = vs_file_size(walk.f, &walk.to);
    if (r == 0) {
        walk.salt = w->salt = super.salt;
        r = sb_walk_run(&walk);
    }
    vs_file_close(walk.f);
    w->progress->done_bytes += walk.to;
    if (w->list_error < 0)
        return w->list_error;
    if (r == 0 || r == -ENOMEM || r == -VS_ENEWER || r == -EACCES)
        return r;
    s->damaged++;
    return 0;
}

/* ---- choosing the live records ---- */

static int frag_by_key(const void *a, const void *b)
{
    const struct sb_scan_frag *x = a, *y = b;
    int c = frag_key_cmp(&x->key, &y->key);

    if (c != 0)
        return c;
    /* The record with the highest birth comes first, because it decides. */
    return x->header->birth > y->header->birth ? -1 : x->header->birth < y->header->birth;
}

static int tomb_by_key(const void *a, const void *b)
{
    const struct scan_tomb *x = a, *y = b;
    int c = frag_key_cmp(&x->key, &y->key);

    if (c != 0)
        return c;
    return x->birth > y->birth ? -1 : x->birth < y->birth;
}

static void scan_settle(struct scan_work *w)
{
    static pthread_mutex_t sorting = PTHREAD_MUTEX_INITIALIZER;
    struct sb_scan *s = w->s;
    uint64_t tomb = 0, kept = 0;
    VS_LOCK_SCOPE(&sorting);

    for (uint64_t i = 0; i < s->count; i++) /* The headers do not move any more. */
        s->frags[i].header = (struct sb_scan_header *)s->headers.items + i;
    if (s->count > 0)
        qsort(s->frags, s->count, sizeof(*s->frags), frag_by_key);
    if (w->tomb_count > 0)
        qsort(w->tombs, w->tomb_count, sizeof(*w->tombs), tomb_by_key);
    for (uint64_t i = 0; i < s->count; i++) {
        const struct sb_scan_frag *f = &s->frags[i];

        if (i > 0 && frag_key_cmp(&f->key, &s->frags[i - 1].key) == 0)
            /* This is an older record of the same key. frags[i - 1] was not overwritten yet,
             * because kept <= i. */
            continue;
        while (tomb < w->tomb_count && frag_key_cmp(&w->tombs[tomb].key, &f->key) < 0)
            tomb++;
        if (tomb < w->tomb_count && frag_key_cmp(&w->tombs[tomb].key, &f->key) == 0 &&
            w->tombs[tomb].birth > f->header->birth)
            continue;
        s->bytes += f->payload_bytes;
        s->frags[kept++] = *f;
    }
    s->count = kept;
}

/* ---- open and close ---- */

int sb_scan_open(struct sb_scan *ret, struct vs_io *io, const char *scratch,
                 struct sb_scan_progress *progress)
{
    struct scan_work w = { .s = ret, .progress = progress };
    struct sb_ident id;
    bool damaged;
    int r;

    *ret = (struct sb_scan){ .io = io, .scratch = scratch };
    r = sb_ident_find(io, &id, &damaged);
    if (r == 0) {
        ret->cluster = id.cluster;
        ret->node = id.node;
        ret->damaged = damaged;
        r = vs_io_list(io, scan_file_seen, &w);
    }
    progress->has_total = true;
    for (uint64_t i = 0; r == 0 && i < w.file_count; i++)
        r = scan_file(&w, w.files[i]);
    if (r == 0)
        scan_settle(&w);
    disk_array_finish(&ret->list);
    disk_array_finish(&ret->headers);
    disk_array_close(&w.tomb_list);
    free(w.files);
    if (r < 0)
        sb_scan_close(ret);
    return r;
}

void sb_scan_close(struct sb_scan *s)
{
    disk_array_close(&s->list);
    disk_array_close(&s->headers);
    vs_io_free(s->io);
    chunk_store_stop(s->store);
    *s = (struct sb_scan){ 0 };
}

/* ---- reading payloads ---- */

static bool is_before(const struct sb_scan *s, uint64_t index, const struct vs_id *chunk)
{
    return vs_id_cmp(&s->frags[index].key.chunk, chunk) < 0;
}

struct sb_scan_frag *sb_scan_find(const struct sb_scan *s, const struct vs_id *chunk,
                                  uint64_t *cursor, uint64_t *ret_count)
{
    uint64_t low = 0, high = s->count, n = 0;

    if (cursor != NULL && *cursor <= s->count &&
        (*cursor == 0 || is_before(s, *cursor - 1, chunk))) {
        uint64_t step = 1;

        low = high = *cursor;
        for (; high < s->count && is_before(s, high, chunk); step *= 2) {
            low = high + 1;
            high = step < s->count - high ? high + step : s->count;
        }
    }
    while (low < high) {
        uint64_t mid = low + (high - low) / 2;

        if (is_before(s, mid, chunk))
            low = mid + 1;
        else
            high = mid;
    }
    while (low + n < s->count && vs_id_cmp(&s->frags[low + n].key.chunk, chunk) == 0)
        n++;
    if (cursor != NULL)
        *cursor = low;
    *ret_count = n;
    return n > 0 ? &s->frags[low] : NULL;
}

int sb_scan_read(const struct sb_scan *s, const struct sb_scan_frag *f, void *dst)
{
    struct vs_buf payload = { 0 };
    char name[SB_NAME_BYTES];
    struct sb_record rec;
    struct vs_file *file;
    int r;

    if (s->store != NULL)
        return sb_scan_fetch(s->store, f, dst);
    sb_name(f->header->sb, name);
    r = vs_io_open(s->io, name, VS_IO_READ, &file);
    if (r < 0)
        return r;
    r = sb_file_read_record(file, f->header->sb, f->header->salt, f->header->offset, &rec);
    if (r == 0 && (frag_key_cmp(&rec.key, &f->key) != 0 || rec.payload_bytes != f->payload_bytes))
        r = -VS_ECORRUPT;
    if (r == 0)
        r = sb_file_read_payload(file, &rec, &payload);
    if (r == 0 && payload.len > 0)
        memcpy(dst, payload.data, payload.len);
    vs_buf_close(&payload);
    vs_file_close(file);
    return r;
}
