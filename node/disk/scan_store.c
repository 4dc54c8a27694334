/* Scans a store through its vtable.
 *
 * Happy path: page after page of keys and sizes, and then the headers that are needed. Failure: a
 * fragment whose header is damaged is counted, and left out; any other error ends the scan, because
 * a fragment that was not seen would be taken for lost. */
#include "node/disk/scan_store.h"

#include "common/base/err.h"
#include "node/store/store_call.h"

#include <string.h>

#define PAGE_KEYS 1000u

/* ---- headers ---- */

static void header_ask(const struct sb_scan *s, const struct sb_scan_frag *f,
                       struct store_call *ret)
{
    *ret = (struct store_call){ .stat = { .key = f->key } };
    store_call_stat(ret, s->store);
}

static int header_take(struct store_call *asked, struct sb_scan_frag *f, struct sb_scan_header *h)
{
    const struct store_stat *st = &asked->stat;

    store_call_wait(asked);
    /* -ENOENT: it was deleted since it was listed. */
    if (st->status == -ENOENT || st->status == -VS_ECORRUPT) {
        *f = (struct sb_scan_frag){ .key = f->key, .state = SB_SCAN_DAMAGED };
        return 0;
    }
    if (st->status < 0)
        return st->status;
    *h = (struct sb_scan_header){ .table_crc = st->table_crc,
                                  .session = st->note.session,
                                  .inode = st->note.inode };
    memcpy(h->sha256, st->sha256, sizeof(h->sha256));
    *f = (struct sb_scan_frag){ .key = f->key,
                                .red = st->note.red,
                                .chunk_bytes = st->note.chunk_bytes,
                                .payload_bytes = st->payload_bytes,
                                .header = h };
    return 0;
}

int sb_scan_read_header(const struct sb_scan *s, struct sb_scan_frag *f,
                        struct sb_scan_header *memory)
{
    struct store_call asked;

    header_ask(s, f, &asked);
    return header_take(&asked, f, memory);
}

/* Read the headers of `count` fragments from `first` on, at the same time. */
static int headers_read(struct sb_scan *s, uint64_t first, unsigned count)
{
    struct sb_scan_header *headers = s->headers.items;
    struct store_call asked[SB_SCAN_ASKED];
    int r = 0;

    for (unsigned i = 0; i < count; i++)
        header_ask(s, &s->frags[first + i], &asked[i]);
    for (unsigned i = 0; i < count; i++) {
        const int status = header_take(&asked[i], &s->frags[first + i], &headers[first + i]);

        r = r < 0 ? r : status;
    }
    return r;
}

static int headers_read_all(struct sb_scan *s, struct sb_scan_progress *progress)
{
    uint64_t kept = 0;
    int r = s->count == 0 ? 0
                          : disk_array_reserve(&s->headers, s->scratch,
                                               s->count * sizeof(struct sb_scan_header));

    for (uint64_t at = 0; r == 0 && at < s->count; at += SB_SCAN_ASKED) {
        r = headers_read(s, at,
                         s->count - at < SB_SCAN_ASKED ? (unsigned)(s->count - at) : SB_SCAN_ASKED);
        progress->done_bytes = (uint64_t)((double)s->bytes * (double)at / (double)s->count);
    }
    s->bytes = 0;
    for (uint64_t i = 0; i < s->count; i++) {
        s->bytes += s->frags[i].payload_bytes;
        if (s->frags[i].state == SB_SCAN_READ)
            s->frags[kept++] = s->frags[i];
    }
    s->damaged += s->count - kept;
    s->count = kept;
    return r;
}

/* ---- listing ---- */

static int list_all(struct sb_scan *s, struct sb_scan_progress *progress, bool *ret_lacks_sizes)
{
    struct frag_key keys[PAGE_KEYS];
    uint32_t sizes[PAGE_KEYS];
    struct store_call page = { .list = { .keys = keys, .sizes = sizes, .keys_max = PAGE_KEYS } };
    int r;

    do {
        memset(sizes, 0, sizeof(sizes));
        store_call_list(&page, s->store);
        store_call_wait(&page);
        r = page.list.status;
        if (r == 0 && page.list.keys_count > 0)
            r = sb_scan_reserve(s, page.list.keys_count);
        for (uint32_t i = 0; r == 0 && i < page.list.keys_count; i++) {
            s->frags[s->count++] = (struct sb_scan_frag){ .key = keys[i],
                                                          .state = SB_SCAN_LISTED,
                                                          .payload_bytes = sizes[i] };
            s->bytes += sizes[i];
            page.list.after = keys[i];
        }
        progress->total_bytes = s->bytes;
    } while (r == 0 && page.list.keys_count == PAGE_KEYS);
    *ret_lacks_sizes = s->bytes == 0;
    return r;
}

int sb_scan_store(struct sb_scan *ret, struct chunk_store *store, bool reads_headers,
                  struct sb_scan_progress *progress)
{
    bool lacks_sizes;
    int r;

    ret->store = store;
    r = list_all(ret, progress, &lacks_sizes);
    progress->has_total = true;
    if (r == 0 && (reads_headers || lacks_sizes))
        r = headers_read_all(ret, progress);
    progress->done_bytes = progress->total_bytes = ret->bytes;
    disk_array_finish(&ret->list);
    disk_array_finish(&ret->headers);
    if (r < 0)
        sb_scan_close(ret);
    return r;
}

/* ---- payloads ---- */

int sb_scan_fetch(struct chunk_store *store, const struct sb_scan_frag *f, void *dst)
{
    struct store_call g = { .get = { .key = f->key, .bytes = f->payload_bytes, .dst = dst } };

    store_call_get(&g, store);
    store_call_wait(&g);
    if (g.get.status < 0)
        return g.get.status;
    return frag_verify(&g.get,
                       f->state == SB_SCAN_READ ? f->header->table_crc : frag_own_table_crc(&g.get),
                       f->payload_bytes);
}
