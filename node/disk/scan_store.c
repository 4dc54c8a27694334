/* Scans a store through its vtable.
 *
 * Happy path: page after page of keys; the descriptions of SB_SCAN_ASKED fragments are asked for at
 * the same time. Failure: a fragment whose description is damaged is counted, and left out; any
 * other error ends the scan, because a fragment that was not seen would be taken for lost. */
#include "node/disk/scan_store.h"

#include "common/base/err.h"
#include "common/os/waiter.h"

#include <string.h>

#define PAGE_KEYS 1000u

struct scan_list {
    struct store_list list;
    struct waiter waiter;
};

struct scan_stat {
    struct store_stat stat;
    struct waiter waiter;
};

struct scan_get {
    struct store_get get;
    struct waiter waiter;
};

static void list_done(struct store_list *l)
{
    waiter_wake(&vs_container_of(l, struct scan_list, list)->waiter);
}

static void stat_done(struct store_stat *st)
{
    waiter_wake(&vs_container_of(st, struct scan_stat, stat)->waiter);
}

static void get_done(struct store_get *g)
{
    waiter_wake(&vs_container_of(g, struct scan_get, get)->waiter);
}

/* Take the description of one fragment. */
static int scan_take(struct sb_scan *s, const struct store_stat *st)
{
    struct sb_scan_frag *f = &s->frags[s->count];

    if (st->status == -ENOENT) /* deleted since it was listed */
        return 0;
    if (st->status == -VS_ECORRUPT) {
        s->damaged++;
        return 0;
    }
    if (st->status < 0)
        return st->status;
    *f = (struct sb_scan_frag){ .key = st->key,
                                .red = st->note.red,
                                .chunk_bytes = st->note.chunk_bytes,
                                .payload_bytes = st->payload_bytes,
                                .table_crc = st->table_crc,
                                .session = st->note.session,
                                .inode = st->note.inode };
    memcpy(f->sha256, st->sha256, sizeof(f->sha256));
    s->count++;
    s->bytes += st->payload_bytes;
    return 0;
}

/* Read the descriptions of some fragments; s->frags has room for them. */
static int scan_some(struct sb_scan *s, const struct frag_key *keys, uint32_t count)
{
    struct scan_stat asked[SB_SCAN_ASKED];
    int r = 0;

    for (uint32_t i = 0; i < count; i++) {
        asked[i] = (struct scan_stat){ .stat = { .key = keys[i], .done = stat_done },
                                       .waiter = WAITER_INIT };
        chunk_store_stat(s->store, &asked[i].stat);
    }
    for (uint32_t i = 0; i < count; i++) {
        waiter_wait(&asked[i].waiter);
        if (r == 0)
            r = scan_take(s, &asked[i].stat);
    }
    return r;
}

static int scan_page(struct sb_scan *s, const struct frag_key *keys, uint32_t count)
{
    int r = sb_scan_reserve(s, count);

    for (uint32_t i = 0; r == 0 && i < count; i += SB_SCAN_ASKED)
        r = scan_some(s, keys + i, count - i < SB_SCAN_ASKED ? count - i : SB_SCAN_ASKED);
    return r;
}

int sb_scan_store(struct sb_scan *ret, struct chunk_store *store, struct sb_scan_progress *progress)
{
    struct frag_key keys[PAGE_KEYS];
    struct scan_list page = { .list = { .keys = keys, .keys_max = PAGE_KEYS, .done = list_done },
                              .waiter = WAITER_INIT };
    int r;

    ret->store = store;
    do {
        chunk_store_list(store, &page.list);
        waiter_wait(&page.waiter);
        r = page.list.status;
        if (r == 0 && page.list.keys_count > 0) {
            r = scan_page(ret, keys, page.list.keys_count);
            page.list.after = keys[page.list.keys_count - 1];
            progress->done_bytes = progress->total_bytes = ret->bytes;
        }
    } while (r == 0 && page.list.keys_count == PAGE_KEYS);
    progress->has_total = true;
    disk_array_finish(&ret->list);
    if (r < 0)
        sb_scan_close(ret);
    return r;
}

int sb_scan_fetch(struct chunk_store *store, const struct sb_scan_frag *f, void *dst)
{
    struct scan_get g = {
        .get = { .key = f->key, .bytes = f->payload_bytes, .dst = dst, .done = get_done },
        .waiter = WAITER_INIT
    };

    chunk_store_get(store, &g.get);
    waiter_wait(&g.waiter);
    return g.get.status < 0 ? g.get.status : frag_verify(&g.get, f->table_crc, f->payload_bytes);
}
