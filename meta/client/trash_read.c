/* trash_read: reads the attributes of NS_INO_TRASH. */
#include "meta/client/trash_read.h"
#include "common/base/array.h"
#include "common/base/err.h"
#include "meta/client/renumbering.h"
#include "meta/model/acl.h"
#include "meta/model/record.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LOOKUP_COST   4  /* Looking up one record takes as long as scanning about so many. */
#define STEP_TEXT_MAX 21 /* "+" and a number */

static const struct renumberings *_Atomic renumberings;

static int trash_read(struct meta_client *meta, const char *name, struct vs_buf *ret)
{
    struct meta_req q = {
        .op = META_GETXATTR, .ino = NS_INO_TRASH, .name = name, .name_len = strlen(name)
    };
    int r = meta_call(meta, &q);

    *ret = q.bytes;
    if (r == -ENOENT)
        ret->len = 0;
    return r == -ENOENT ? 0 : r;
}

int trash_state_read(struct meta_client *meta, struct trash_state *ret)
{
    struct vs_buf bytes;
    int r = trash_read(meta, TRASH_READ_STATE, &bytes);

    *ret = (struct trash_state){ .days = 0 };
    if (r == 0 && bytes.len > 0)
        r = ns_record_decode(NS_T_TRASH, bytes.data, bytes.len, ret);
    vs_buf_close(&bytes);
    return r;
}

int trash_library_read(struct meta_client *meta, struct trash_library *ret)
{
    struct vs_buf bytes;
    int r = trash_read(meta, TRASH_READ_LIBRARY, &bytes);

    *ret = (struct trash_library){ .seen_s = 0 };
    if (r == 0 && bytes.len > 0)
        r = ns_record_decode(NS_T_TRASH_LIBRARY, bytes.data, bytes.len, ret);
    vs_buf_close(&bytes);
    return r;
}

int trash_clock_read(struct meta_client *meta, struct trash_clock *ret)
{
    struct vs_buf bytes;
    int r = trash_read(meta, TRASH_READ_CLOCK, &bytes);

    *ret = (struct trash_clock){ .gap_seq = 0 };
    if (r == 0 && bytes.len > 0)
        r = ns_record_decode(NS_T_TRASH_CLOCK, bytes.data, bytes.len, ret);
    vs_buf_close(&bytes);
    return r;
}

static int record_read(struct meta_client *meta, const char *name, enum ns_table table, void *ret)
{
    struct vs_buf bytes;
    int r = trash_read(meta, name, &bytes);

    if (r == 0)
        r = bytes.len > 0 ? ns_record_decode(table, bytes.data, bytes.len, ret) : -ENODATA;
    vs_buf_close(&bytes);
    return r;
}

int trash_witness_read(struct meta_client *meta, struct clock_witness *ret)
{
    return record_read(meta, TRASH_READ_WITNESS, NS_T_TRASH_WITNESS, ret);
}

int trash_age_read(struct meta_client *meta, uint64_t ino, struct trash_age *ret)
{
    struct meta_req q = { .op = META_GETATTR, .ino = ino };
    char name[NS_XATTR_NAME_BYTES_MAX + 1];
    int r;

    snprintf(name, sizeof(name), TRASH_READ_AGE "%" PRIu64, ino);
    r = record_read(meta, name, NS_T_TRASH_AGE, ret);
    if (r != -ENODATA)
        return r;
    r = meta_call(meta, &q);
    if (r == 0)
        *ret = trash_age_of_new(&q.attr);
    return r;
}

bool trash_is_archive(struct meta_client *meta, uint64_t dir)
{
    char name[NS_XATTR_NAME_BYTES_MAX + 1];
    struct meta_req q = { .op = META_GETXATTR, .ino = NS_INO_TRASH, .name = name };
    int r;

    q.name_len = (size_t)snprintf(name, sizeof(name), TRASH_READ_ARCHIVE "%" PRIu64, dir);
    r = meta_call(meta, &q);
    vs_buf_close(&q.bytes);
    return r == 0;
}

int trash_page_read(struct meta_client *meta, const char *list, uint64_t after, struct vs_buf *ret)
{
    char name[64];

    snprintf(name, sizeof(name), "%s%llu", list, (unsigned long long)after);
    return trash_read(meta, name, ret);
}

bool trash_page_next(struct vs_rd *rd, struct trash_record *ret)
{
    size_t len;
    const uint8_t *bytes = vs_rd_blob(rd, vs_rd_left(rd), &len);

    return rd->err == 0 && ns_record_decode(NS_T_TRASH_LOG, bytes, len, ret) == 0;
}

/* Return the seq of an encoded record without decoding the rest; 0 if it is too short. */
static uint64_t record_seq(const uint8_t *bytes, size_t len)
{
    struct vs_rd rd = vs_rd_init(bytes, len);

    (void)vs_rd_u8(&rd); /* the format */
    return vs_rd_u64(&rd);
}

static uint64_t next_wanted(const struct trash_scan *s, uint64_t seq)
{
    return s->next_wanted != NULL && seq < s->to ? s->next_wanted(s, seq) : seq;
}

void trash_read_translate(const struct renumberings *all)
{
    renumberings = all;
}

/* Callers also copy the encoded record, so that is translated, too. */
static int visit_translated(struct trash_scan *s, struct trash_record *t, trash_scan_fn *fn)
{
    struct vs_buf encoded = { 0 };
    uint8_t acl[ACL_BYTES_MAX];
    int r;

    if (!renumberings_translate(renumberings, t, acl))
        return fn(s, t);
    r = ns_record_encode(NS_T_TRASH_LOG, t, &encoded);
    s->bytes = encoded.data;
    s->len = encoded.len;
    if (r == 0)
        r = fn(s, t);
    vs_buf_close(&encoded);
    return r;
}

static int scan_page(const struct vs_buf *page, struct trash_scan *s, trash_scan_fn *fn)
{
    struct vs_rd rd = vs_rd_init(page->data, page->len);
    int r = 0;

    for (uint64_t last = s->from - 1, seq; r == 0 && vs_rd_left(&rd) > 0; last = seq) {
        struct trash_record t;

        s->bytes = vs_rd_blob(&rd, page->len, &s->len);
        seq = rd.err == 0 ? record_seq(s->bytes, s->len) : 0;
        if (seq <= last || seq >= s->to)
            return seq <= last ? -VS_ECORRUPT : 1;
        if (seq >= s->from)
            s->from = next_wanted(s, seq);
        if (seq < s->from)
            continue;
        s->from = seq + 1;
        r = ns_record_decode(NS_T_TRASH_LOG, s->bytes, s->len, &t);
        if (r == 0)
            r = renumberings != NULL ? visit_translated(s, &t, fn) : fn(s, &t);
    }
    return r;
}

/* Name the next wanted records. Returns the last of them, or 0 if a scan would be faster. */
static uint64_t name_wanted(const struct trash_scan *s, char ret[NS_XATTR_NAME_BYTES_MAX + 1])
{
    const size_t size = NS_XATTR_NAME_BYTES_MAX + 1;
    size_t len = (size_t)snprintf(ret, size, TRASH_READ_RECORDS "%" PRIu64, s->from);
    uint64_t last = s->from, count = 1;

    for (uint64_t seq; (seq = next_wanted(s, last + 1)) < s->to; last = seq, count++) {
        if (len + STEP_TEXT_MAX >= size)
            return last - s->from < count * LOOKUP_COST ? 0 : last;
        len += (size_t)snprintf(ret + len, size - len, "+%" PRIu64, seq - last);
    }
    return last;
}

/* Read and visit the next page. 1: the walk has ended. */
static int scan_step(struct meta_client *meta, struct trash_scan *s, trash_scan_fn *fn)
{
    char name[NS_XATTR_NAME_BYTES_MAX + 1];
    uint64_t last = s->next_wanted != NULL ? name_wanted(s, name) : 0;
    struct vs_buf page = { 0 };
    int r = last != 0 ? trash_read(meta, name, &page)
                      : trash_page_read(meta, TRASH_READ_LOG, s->from - 1, &page);

    if (r == 0)
        r = last == 0 && page.len == 0 ? 1 : scan_page(&page, s, fn);
    if (r == 0 && page.len < TRASH_PAGE_BYTES && s->from <= last) /* The others do not exist. */
        s->from = last + 1;
    vs_buf_close(&page);
    return r;
}

int trash_log_scan(struct meta_client *meta, struct trash_scan *s, trash_scan_fn *fn)
{
    int r = 0;

    s->from += s->from == 0;
    while (r == 0 && (s->from = next_wanted(s, s->from)) < s->to)
        r = scan_step(meta, s, fn);
    return r < 0 ? r : 0;
}

static uint64_t want_any(const struct trash_scan *s, uint64_t seq)
{
    (void)s;
    return seq;
}

static int record_copy(struct trash_scan *s, const struct trash_record *t)
{
    (void)t;
    return vs_buf_append(s->arg, s->bytes, s->len, s->len);
}

int trash_record_read(struct meta_client *meta, uint64_t seq, struct vs_buf *texts,
                      struct trash_record *ret)
{
    struct trash_scan s = { .from = seq, .to = seq + 1, .arg = texts, .next_wanted = want_any };
    int r;

    texts->len = 0;
    r = trash_log_scan(meta, &s, record_copy);
    if (r < 0 || texts->len == 0)
        return r < 0 ? r : -ESTALE;
    return ns_record_decode(NS_T_TRASH_LOG, texts->data, texts->len, ret);
}

/* ---- queues ---- */

static void drop_queued(struct trash_queued *l)
{
    while (l->page_count > 0)
        vs_buf_close(&l->pages[--l->page_count]);
    l->count = 0;
}

/* A record may have left the queue while the page was made. */
static int add_queued(struct trash_queued *l, unsigned queue, const struct trash_record *t)
{
    if ((trash_queues_of(t) >> queue & 1) == 0)
        return 0;
    if (vs_array_room(l->v, l->count, l->cap) < 0)
        return -ENOMEM;
    l->v[l->count++] = *t;
    l->next_s = t->standing.since_s;
    l->next_seq = t->seq + 1;
    return 0;
}

static int read_queue_page(struct meta_client *meta, unsigned queue, size_t count,
                           struct trash_queued *l)
{
    char name[NS_XATTR_NAME_BYTES_MAX + 1];
    const size_t before = l->count;
    struct trash_record t;
    size_t seen = 0;
    int r = vs_array_room(l->pages, l->page_count, l->page_cap);

    if (r < 0)
        return r;

    struct vs_buf *page = &l->pages[l->page_count++];

    snprintf(name, sizeof(name), TRASH_READ_QUEUE "%u.%" PRId64 ".%" PRIu64 ".%zu", queue,
             l->next_s, l->next_seq, count);
    r = trash_read(meta, name, page);
    for (struct vs_rd rd = vs_rd_init(page->data, page->len); r == 0 && trash_page_next(&rd, &t);) {
        seen++;
        r = add_queued(l, queue, &t);
    }
    l->has_more = seen == count || page->len >= TRASH_PAGE_BYTES;
    return r == 0 && l->has_more && l->count == before ? -EAGAIN : r;
}

int trash_queue_read(struct meta_client *meta, unsigned queue, size_t count, struct trash_queued *l)
{
    int r;

    drop_queued(l);
    do
        r = read_queue_page(meta, queue, count - l->count, l);
    while (r == 0 && l->has_more && l->count < count);
    return r;
}

void trash_queued_close(struct trash_queued *l)
{
    drop_queued(l);
    free(l->pages);
    free(l->v);
    *l = (struct trash_queued){ .v = NULL };
}
