/* Deletes fragments. One TOMB record (a tombstone) names all fragments that wait to be deleted.
 * When it is durable, they leave the index, the requests are answered, and their payloads are
 * queued for punching.
 *
 * The same TOMB also has the entries for damaged records that a put has replaced, and copies of the
 * entries that are still needed from files that will be removed.
 * Failure modes: a delete ends with -ENOSPC and changes nothing if there is no room even after the
 * ballast file was removed. After a crash between TOMB and punch, recovery punches again. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/disk/impl.h"

#include <string.h>

void sb_dead_range(struct sb_store *s, uint64_t sb, uint64_t offset, uint64_t bytes)
{
    if (bytes == 0 || s->dead_count == SB_DEAD_MAX)
        return;
    if (vs_array_room(s->dead, s->dead_count, s->dead_cap) < 0)
        return; /* The list is full. The space is freed when the whole file is removed. */
    s->dead[s->dead_count++] = (struct sb_dead){ sb, offset, bytes };
}

void sb_dead_add(struct sb_store *s, uint64_t sb, uint64_t offset, uint32_t payload_bytes)
{
    sb_dead_range(s, sb, offset + SB_BLOCK_BYTES, sb_padded(payload_bytes));
}

/* ---- collecting deletes for one TOMB ---- */

/* Answer the requests in the list, whose status is set, and return their number. */
static unsigned dels_answer(struct vs_list *dels)
{
    struct store_del *d;
    unsigned n = 0;

    while ((d = vs_list_first(dels, struct store_del, job.link)) != NULL) {
        vs_list_del(&d->job.link);
        d->done(d);
        n++;
    }
    return n;
}

/* Take one request from its queue. It goes to the batch, or to `s->blocked_dels` if its key is
 * busy, or to `ready` if its status is known already. The caller holds s->lock. */
static void batch_take_del(struct sb_store *s, struct store_del *d, struct sb_tombs *batch,
                           struct vs_list *ready)
{
    struct sb_tomb_work w = { .del = d };
    struct sb_entry e;

    vs_list_del(&d->job.link);
    d->status = 0;
    if (!sb_index_find(&s->index, &d->key, &e)) {
        vs_list_add_tail(ready, &d->job.link);
        return;
    }
    if ((e.flags & SB_BUSY) != 0) {
        vs_list_add_tail(&s->blocked_dels, &d->job.link);
        return;
    }
    w.tomb = (struct sb_tomb){
        .key = d->key,
        .sb = e.sb,
        .offset = (uint64_t)e.offset_block * SB_BLOCK_BYTES,
    };
    w.payload_bytes = e.payload_bytes;
    e.flags |= SB_BUSY;
    d->status = sb_tombs_add(batch, &w);
    if (d->status == 0) {
        d->status = sb_index_set(&s->index, &e);
        batch->count -= d->status < 0;
    }
    if (d->status < 0)
        vs_list_add_tail(ready, &d->job.link);
}

/* The delete has failed: its key is no longer busy. The caller holds s->lock. */
static void del_release(struct sb_store *s, const struct store_del *d)
{
    struct sb_entry e;

    VS_ASSERT(sb_index_find(&s->index, &d->key, &e) && (e.flags & SB_BUSY) != 0);
    e.flags &= (uint8_t)~SB_BUSY;
    VS_ASSERT(sb_index_set(&s->index, &e) == 0);
}

/* Move waiting entries and requests to a batch. The caller holds s->lock. */
static void batch_take(struct sb_store *s, struct sb_tombs *batch, struct vs_list *ready)
{
    uint32_t n = s->tombs.count < SB_TOMB_ENTRIES_MAX ? s->tombs.count : SB_TOMB_ENTRIES_MAX, i;
    struct store_del *d;

    for (i = 0; i < n && sb_tombs_add(batch, &s->tombs.v[i]) == 0; i++)
        continue;
    s->tombs.count -= i;
    /* This room lets batch_undo() put the entries back without an allocation. */
    s->tombs.reserved += i;
    s->tombs_busy = i > 0;
    if (s->tombs.count > 0)
        memmove(s->tombs.v, s->tombs.v + i, s->tombs.count * sizeof(s->tombs.v[0]));
    while (batch->count < SB_TOMB_ENTRIES_MAX &&
           (d = vs_list_first(&s->dels, struct store_del, job.link)) != NULL)
        batch_take_del(s, d, batch, ready);
}

/* The batch was not written: undo batch_take(). Keys are no longer busy, requests get `status`, and
 * entries without a request are queued again. The caller holds s->lock. */
static void batch_undo(struct sb_store *s, struct sb_tombs *batch, int status)
{
    for (uint32_t i = 0; i < batch->count; i++) {
        struct sb_tomb_work *w = &batch->v[i];

        if (w->del == NULL) {
            sb_tombs_add_reserved(&s->tombs, w);
            continue;
        }
        del_release(s, w->del);
        w->del->status = status;
    }
    s->tombs_busy = false;
    s->tombs_postponed = status != -VS_EDOWN;
    sb_commit_retry_blocked(s);
    pthread_cond_broadcast(&s->changed);
}

/* Reserve a place for the TOMB. Returns 0 or a negative code. */
static int batch_place(struct sb_store *s, struct sb_append *a)
{
    uint32_t payload_bytes = a->tombs->count * SB_TOMB_ENTRY_BYTES;
    int r;
    VS_LOCK_SCOPE(&s->append_lock);

    r = sb_append_room(s, payload_bytes, SB_FOR_DELETES);
    VS_LOCK_SCOPE(&s->lock);
    if (r == 0 && s->state == STORE_DOWN)
        r = -VS_EDOWN;
    if (r < 0)
        batch_undo(s, a->tombs, r);
    else
        sb_append_reserve(s, a, payload_bytes);
    return r;
}

/* Encode the entries and write the record. */
static void batch_write(struct sb_store *s, struct sb_append *a, struct vs_buf *payload)
{
    struct sb_record rec = { .type = SB_TOMB };

    for (uint32_t i = 0; i < a->tombs->count; i++) {
        struct sb_tomb_work *w = &a->tombs->v[i];

        if (w->tomb.birth == 0)
            w->tomb.birth = a->seq;
        /* This cannot fail, because the caller has reserved the memory. */
        VS_ASSERT(sb_tomb_append(payload, &w->tomb) == 0);
    }
    rec.payload_bytes = (uint32_t)payload->len;
    vs_sha256(payload->data, payload->len, rec.sha256);
    rec.table_crc = frag_table_crc(rec.crc, frag_crc_table(payload->data, payload->len, rec.crc));
    sb_append_write(s, a, &rec, payload->data);
}

static void batch_free(struct sb_append *a)
{
    if (a != NULL && a->tombs != NULL)
        sb_tombs_close(a->tombs);
    if (a != NULL)
        free(a->tombs);
    free(a);
}

/* Answer all waiting deletes with `status`, because the store is down or has no memory for a
 * batch. */
static bool refuse_all(struct sb_store *s, int status)
{
    struct vs_list dels;
    struct store_del *d;
    unsigned n;

    vs_list_init(&dels);
    pthread_mutex_lock(&s->lock);
    vs_list_splice_tail(&dels, &s->dels);
    vs_list_each (d, &dels, job.link)
        d->status = status;
    if (status == -VS_EDOWN)
        s->tombs.count = 0;
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&s->lock);
    n = dels_answer(&dels);
    sb_store_leave(s, n);
    return n > 0;
}

/* Say whether there is anything to write in a TOMB. The caller holds no lock. */
static bool batch_wanted(struct sb_store *s)
{
    VS_LOCK_SCOPE(&s->lock);

    return !vs_list_empty(&s->dels) || (s->tombs.count > 0 && !s->tombs_postponed);
}

bool sb_delete_write(struct sb_store *s)
{
    struct vs_buf payload = { 0 };
    struct sb_append *a;
    struct vs_list ready;
    unsigned answered;
    int r;

    if (!batch_wanted(s))
        return false;
    if (sb_store_is_down(s))
        return refuse_all(s, -VS_EDOWN);
    a = calloc(1, sizeof(*a));
    if (a != NULL)
        a->tombs = calloc(1, sizeof(*a->tombs));
    if (a == NULL || a->tombs == NULL ||
        vs_buf_reserve(&payload, (size_t)SB_TOMB_ENTRIES_MAX * SB_TOMB_ENTRY_BYTES,
                       FRAG_BYTES_MAX) < 0) {
        batch_free(a);
        return refuse_all(s, -ENOMEM);
    }

    vs_list_init(&ready);
    pthread_mutex_lock(&s->lock);
    batch_take(s, a->tombs, &ready);
    pthread_mutex_unlock(&s->lock);
    answered = dels_answer(&ready);
    r = a->tombs->count > 0 ? batch_place(s, a) : -ENOENT;
    if (r == 0) {
        batch_write(s, a, &payload); /* From here on the commit thread owns `a`. */
    } else {
        answered += sb_delete_answer(a);
    }
    vs_buf_close(&payload);
    sb_store_leave(s, answered);
    return r == 0 || answered > 0;
}

/* ---- after the TOMB is durable ---- */

/* Remove the entry of a deleted fragment from the index. The caller holds s->lock. */
static void del_apply(struct sb_store *s, struct store_del *d, int status)
{
    struct sb_entry e;
    struct sb_file *f;

    d->status = status;
    if (status < 0) {
        del_release(s, d);
        return;
    }
    VS_ASSERT(sb_index_find(&s->index, &d->key, &e) && (e.flags & SB_BUSY) != 0);
    f = sb_files_find(&s->files, e.sb);
    VS_ASSERT(f != NULL && f->live > 0);
    f->live--;
    f->live_bytes -= e.payload_bytes;
    if (f->live == 0)
        s->maint_wanted = true;
    s->live--;
    store_held_change(&s->held, &d->key, (e.flags & SB_BAD) != 0, -1);
    s->live_bytes -= e.payload_bytes;
    VS_ASSERT(sb_index_remove(&s->index, &d->key) == 0);
    sb_changes_add(&s->changes, &d->key);
}

void sb_delete_apply(struct sb_store *s, struct sb_append *a)
{
    for (uint32_t i = 0; i < a->tombs->count; i++) {
        const struct sb_tomb_work *w = &a->tombs->v[i];

        if (w->del != NULL)
            del_apply(s, w->del, a->status);
        else
            s->tombs.reserved--;
        if (a->status == 0)
            sb_dead_add(s, w->tomb.sb, w->tomb.offset, w->payload_bytes);
    }
    s->tombs_busy = false;
}

unsigned sb_delete_answer(struct sb_append *a)
{
    unsigned n = 0;

    for (uint32_t i = 0; i < a->tombs->count; i++) {
        struct store_del *d = a->tombs->v[i].del;

        if (d == NULL)
            continue;
        d->done(d);
        n++;
    }
    batch_free(a);
    return n;
}
