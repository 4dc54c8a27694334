/* segments: see the header. */
#include "meta/names/segments.h"
#include "common/base/err.h"
#include "meta/model/manifest.h"
#include "meta/names/read.h"

struct walk {
    struct kv *ns;
    ns_segment_fn *fn;
    void *arg;
};

static int head_walk(const struct walk *w, const struct vs_buf *bytes)
{
    struct mf_head head;
    int r = mf_head_decode(bytes->data, bytes->len, &head);

    if (r < 0)
        return r;
    for (uint32_t i = 0; r == 0 && i < head.segment_count; i++)
        r = w->fn(w->arg, &head.segments[i].id);
    mf_head_close(&head);
    return r;
}

static int inode_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    const struct walk *w = arg;
    struct meta_req req = { .op = META_CONTENT };
    struct ns_inode i;
    int r;

    (void)key;
    (void)key_len;
    if (ns_record_decode(NS_T_INODE, value, value_len, &i) < 0)
        return 0;
    if (i.attr.content != NS_CONTENT_CHUNKS || i.attr.ino == NS_INO_COPY)
        return 0;
    req.ino = i.attr.ino;
    r = ns_read(w->ns, &req);
    if (r == 0)
        r = head_walk(w, &req.bytes);
    vs_buf_close(&req.bytes);
    return r == -VS_ECORRUPT || r == -ENOENT ? 0 : r;
}

int ns_segments_walk(struct kv *ns, ns_segment_fn *fn, void *arg)
{
    const struct ns_key inodes = ns_key(NS_T_INODE);

    return ns_read_prefix(ns, &inodes, inode_item, &(struct walk){ ns, fn, arg });
}
