/* trash_read: reads the attributes of NS_INO_TRASH. */
#include "meta/client/trash_read.h"
#include "common/base/err.h"
#include "meta/model/record.h"
#include <stdio.h>
#include <string.h>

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
    return r == -ENODATA ? 0 : r;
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

uint64_t trash_record_seq(const uint8_t *bytes, size_t len)
{
    struct vs_rd rd = vs_rd_init(bytes, len);

    (void)vs_rd_u8(&rd); /* the format */
    return vs_rd_u64(&rd);
}

static int scan_page(const struct vs_buf *page, struct trash_scan *s, trash_scan_fn *fn)
{
    struct vs_rd rd = vs_rd_init(page->data, page->len);
    int r = page->len == 0;

    for (uint64_t last = s->from - 1, seq; r == 0 && vs_rd_left(&rd) > 0; last = seq) {
        struct trash_record t;

        s->bytes = vs_rd_blob(&rd, page->len, &s->len);
        seq = rd.err == 0 ? trash_record_seq(s->bytes, s->len) : 0;
        if (seq <= last || seq >= s->to)
            return seq <= last ? -VS_ECORRUPT : 1;
        if (seq < s->from)
            continue;
        s->from = seq + 1;
        r = ns_record_decode(NS_T_TRASH_LOG, s->bytes, s->len, &t);
        r = r < 0 ? r : fn(s, &t);
    }
    return r;
}

int trash_log_scan(struct meta_client *meta, struct trash_scan *s, trash_scan_fn *fn)
{
    int r = 0;

    s->from += s->from == 0;
    while (r == 0 && s->from < s->to) {
        struct vs_buf page;

        r = trash_page_read(meta, TRASH_READ_LOG, s->from - 1, &page);
        if (r == 0)
            r = scan_page(&page, s, fn);
        vs_buf_close(&page);
    }
    return r < 0 ? r : 0;
}
