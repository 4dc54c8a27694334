/* known: see the header. An entry without SB_LIVE is an object that is gone. */
#include "node/s3/known.h"

void s3_known_close(struct s3_known *k)
{
    sb_index_close(&k->index);
    *k = (struct s3_known){ 0 };
}

static bool is_there(const struct sb_entry *e)
{
    return (e->flags & SB_LIVE) != 0;
}

static void learn(struct s3_known *k, const struct frag_key *key, bool there, uint32_t bytes,
                  int64_t at_ms)
{
    struct sb_entry old, e;

    (void)sb_index_find(&k->index, key, &old);
    if ((int64_t)sb_entry_birth(&old) > at_ms)
        return;
    e = old;
    e.flags = there ? SB_LIVE : 0;
    e.payload_bytes = bytes;
    sb_entry_set_birth(&e, (uint64_t)at_ms);
    if (sb_index_set(&k->index, &e) < 0) {
        k->is_incomplete = true;
        return;
    }
    frag_sum_change(&k->sum, key, there - is_there(&old));
    k->objects = k->objects - is_there(&old) + there;
    k->bytes = k->bytes - old.payload_bytes + bytes;
}

void s3_known_there(struct s3_known *k, const struct frag_key *key, uint32_t bytes, int64_t at_ms)
{
    learn(k, key, true, bytes, at_ms);
}

void s3_known_gone(struct s3_known *k, const struct frag_key *key, int64_t at_ms)
{
    learn(k, key, false, 0, at_ms);
}

void s3_known_gap(struct s3_known *k, const struct frag_key *after, const struct frag_key *before,
                  int64_t at_ms)
{
    struct frag_key key = *after;
    struct sb_entry e;

    while (sb_index_page(&k->index, &key, &e, 1) == 1) {
        key = sb_entry_key(&e);
        if (before != NULL && frag_key_cmp(&key, before) >= 0)
            return;
        if (is_there(&e))
            s3_known_gone(k, &key, at_ms);
        else if (at_ms - (int64_t)sb_entry_birth(&e) >= S3_KNOWN_GONE_MS)
            (void)sb_index_remove(&k->index, &key);
    }
}

bool s3_known_next(const struct s3_known *k, struct frag_key *key)
{
    struct sb_entry e;

    while (sb_index_page(&k->index, key, &e, 1) == 1) {
        *key = sb_entry_key(&e);
        if (is_there(&e))
            return true;
    }
    return false;
}
