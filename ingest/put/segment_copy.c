/* segment_copy: puts copies of manifest segments on the stores and waits for enough answers. */
#include "ingest/put/segment_copy.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "ingest/put/chunk.h"
#include "ingest/put/home.h"

#include <stdlib.h>
#include <string.h>

#define COPIES_SAFE 3 /* Any two may be lost. */

struct copy_put {
    struct store_put req;
    struct copy_item *item;
    unsigned entry;
};

struct copy_item {
    struct segment_copy *copy;
    struct vs_id id;
    struct frag_note note;
    const char *ticket;
    struct vs_buf payload;
    uint8_t sha256[VS_SHA256_BYTES];
    unsigned durable, answered; /* `env->lock` guards them. */
    bool is_enough;
    struct copy_put put[SEGMENT_COPY_STORES];
};

struct segment_copy {
    struct upload_env *env;
    struct upload_session *session;
    struct frag_note note;
    unsigned count, cap;
    unsigned required; /* number of durable copies that each item must get */
    unsigned asked;    /* number of stores that each item is sent to */
    uint16_t entry[SEGMENT_COPY_STORES];
    /* `env->lock` guards the fields from here on. */
    unsigned lacking;    /* items without enough durable copies */
    unsigned unanswered; /* puts without an answer */
    unsigned refs;       /* held by puts, the call that sends them, and the timer */
    bool is_timed;       /* the timer is set */
    bool is_late;        /* the timer has run: do not wait for more answers */
    bool has_full_store; /* a put has failed with -ENOSPC */
    bool is_done;        /* `done` was called, or is being called */
    struct vs_job timer;
    segment_copy_fn *done;
    void *arg;
    struct copy_item item[];
};

int segment_copy_new(struct segment_copy **ret, struct upload_env *env,
                     struct upload_session *session, const struct frag_note *note, unsigned count)
{
    struct segment_copy *c = calloc(1, sizeof(*c) + count * sizeof(c->item[0]));

    if (c == NULL)
        return -ENOMEM;
    c->env = env;
    c->session = session;
    c->note = *note;
    c->cap = count;
    c->required = 1;
    *ret = c;
    return 0;
}

void segment_copy_require(struct segment_copy *c, unsigned copies)
{
    VS_ASSERT(copies <= SEGMENT_COPY_STORES);
    c->required = copies;
}

void segment_copy_add(struct segment_copy *c, const struct vs_id *id, uint64_t offset,
                      struct vs_buf *payload)
{
    struct copy_item *item = &c->item[c->count];

    VS_ASSERT(c->count < c->cap);
    item->copy = c;
    item->id = *id;
    item->note = c->note;
    item->note.file_offset = offset;
    item->note.chunk_bytes = (uint32_t)payload->len;
    item->payload = *payload;
    *payload = (struct vs_buf){ 0 };
    vs_sha256(item->payload.data, item->payload.len, item->sha256);
    c->count++;
}

void segment_copy_free(struct segment_copy *c)
{
    if (c == NULL)
        return;
    for (unsigned i = 0; i < c->count; i++)
        vs_buf_close(&c->item[i].payload);
    free(c);
}

/* ---- answers of the stores ---- */

static int copy_status_locked(const struct segment_copy *c)
{
    for (unsigned n = 0; n < c->count; n++)
        if (c->item[n].durable < c->required)
            return c->has_full_store ? -ENOSPC : -EIO;
    return 0;
}

/* One user of `c` has ended. Calls `done` if nothing is left to wait for; the last user frees
 * `c`. */
static void copy_leave(struct segment_copy *c)
{
    struct upload_env *env = c->env;
    bool tell;
    int status;

    pthread_mutex_lock(&env->lock);
    if (c->unanswered == 0 && c->is_timed && vs_exec_cancel_after(env->exec, &c->timer) == 1) {
        c->is_timed = false;
        c->refs--;
    }
    tell = !c->is_done && c->lacking == 0 && (c->unanswered == 0 || c->is_late);
    c->is_done = c->is_done || tell;
    status = copy_status_locked(c);
    pthread_mutex_unlock(&env->lock);
    if (tell)
        c->done(c->arg, status);
    VS_LOCK_SCOPE(&env->lock);
    if (--c->refs == 0) {
        upload_session_user_end_locked(c->session);
        segment_copy_free(c);
        upload_object_end_locked(env);
    }
}

static void copy_late(struct vs_job *job)
{
    struct segment_copy *c = vs_container_of(job, struct segment_copy, timer);

    pthread_mutex_lock(&c->env->lock);
    c->is_timed = false;
    c->is_late = true;
    pthread_mutex_unlock(&c->env->lock);
    copy_leave(c);
}

static void copy_put_done(struct store_put *req)
{
    struct copy_put *p = vs_container_of(req, struct copy_put, req);
    struct copy_item *item = p->item;
    struct segment_copy *c = item->copy;
    struct upload_env *env = c->env;

    pthread_mutex_lock(&env->lock);
    item->answered++;
    c->unanswered--;
    item->durable += req->status == 0;
    c->has_full_store = c->has_full_store || req->status == -ENOSPC;
    if (!item->is_enough && (item->durable > c->asked / 2 || item->answered == c->asked)) {
        item->is_enough = true;
        c->lacking--;
    } else if (c->is_done && req->status == 0 && env->missed != NULL) {
        /* The segment may have been removed meanwhile, so an audit must find this copy. */
        atomic_store(env->missed, true);
    }
    pthread_mutex_unlock(&env->lock);
    copy_leave(c);
}

/* ---- sending the copies ---- */

/* Return the usable stores that have space. If those are too few, the others use their reserve. */
static struct node_set stores_for_copies(const struct segment_copy *c,
                                         const struct up_candidate *stores, unsigned count,
                                         const struct node_set *usable)
{
    struct node_set with_space = { 0 };
    uint64_t bytes = 0;
    unsigned found = 0;

    for (unsigned n = 0; n < c->count; n++)
        bytes += c->item[n].payload.len + UP_RECORD_EXTRA_BYTES;
    for (unsigned e = 0; e < count; e++) {
        if (!node_set_has(usable, e) || stores[e].free_bytes < bytes)
            continue;
        node_set_add(&with_space, e);
        found++;
    }
    return found >= c->required && found >= COPIES_SAFE ? with_space : *usable;
}

/* Choose stores that are up, beginning with a different one each time. */
static void copy_choose(struct segment_copy *c, const struct upload_disks *disks)
{
    struct up_candidate looked[UP_STORES_MAX];
    struct upload_env *env = c->env;
    unsigned count = up_stores_get_health(env, looked);
    unsigned turn = c->count > 0 ? (unsigned)(vs_id_seq(&c->item[0].id) % (count + 1)) : 0;
    struct node_set usable = { 0 };

    VS_LOCK_SCOPE(&env->lock);
    for (unsigned e = 0; e < count; e++)
        if (looked[e].up && !looked[e].closed && !looked[e].silent &&
            !up_store_record_locked(env, e)->silent)
            node_set_add(&usable, e);
    usable = stores_for_copies(c, looked, count, &usable);
    up_disks_mark_locked(env, disks, looked, count);
    c->asked = up_choose_copies(looked, count, &usable, turn, SEGMENT_COPY_STORES, c->entry);
    if (c->session->is_metadata)
        up_move_copies_home(looked, count, &usable, c->asked, c->entry);
    /* Without a copy no salvage finds the file, so a store that is slow is waited for. */
    for (unsigned e = 0; e < count && c->asked == 0; e++)
        if (looked[e].up && !looked[e].closed)
            c->entry[c->asked++] = (uint16_t)e;
    for (unsigned n = 0; n < c->count && c->asked > 0; n++) {
        c->item[n].note.red =
            (struct vs_redundancy){ VS_RED_REPLICATE, 1, (uint8_t)(c->asked - 1) };
        c->item[n].ticket = upload_session_ticket_locked(c->session, &c->item[n].id);
    }
    c->lacking = c->asked > 0 ? c->count : 0;
    c->unanswered = c->count * c->asked;
    c->refs = 1 + c->unanswered;
    if (c->unanswered > 0) {
        const bool is_majority_enough = c->required <= c->asked / 2 + 1;
        const int64_t wait_ms = is_majority_enough ? SEGMENT_COPY_WAIT_MS : UP_STUCK_MS;

        c->refs++;
        c->is_timed = true;
        c->timer.fn = copy_late;
        vs_exec_after(env->exec, &c->timer, wait_ms * VS_NS_PER_MS);
    }
    upload_session_user_locked(c->session);
    upload_object_locked(env);
}

static void copy_put_one(struct segment_copy *c, struct copy_item *item, unsigned i)
{
    struct chunk_store *store = atomic_load(&c->env->stores->entries[c->entry[i]].store);
    struct copy_put *p = &item->put[i];

    p->item = item;
    p->req = (struct store_put){ .key = { item->id, (uint8_t)i, 1 },
                                 .note = &item->note,
                                 .data = item->payload.data,
                                 .bytes = item->payload.len,
                                 .ticket = item->ticket,
                                 .is_metadata = true,
                                 .done = copy_put_done };
    memcpy(p->req.sha256, item->sha256, sizeof(p->req.sha256));
    if (store != NULL) {
        chunk_store_put(store, &p->req);
        return;
    }
    p->req.status = -VS_EDOWN;
    copy_put_done(&p->req);
}

void segment_copy_put(struct segment_copy *c, const struct upload_disks *disks,
                      segment_copy_fn *done, void *arg)
{
    unsigned count = c->count;

    c->done = done;
    c->arg = arg;
    copy_choose(c, disks);
    for (unsigned n = 0; n < count; n++)
        for (unsigned i = 0; i < c->asked; i++)
            copy_put_one(c, &c->item[n], i);
    copy_leave(c);
}
