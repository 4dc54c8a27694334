/* manifest_write: stores the new segments of a manifest in registers of their own, and makes its
 * head.
 *
 * Happy path: a job plans which segments are new, and computes the root hash. The session gives ids
 * to the new segments, and the head lists old and new ones. The registers of the new segments are
 * created in batches; at the same time copies of the segments are put on stores, the last one
 * together with the head. Failure modes: errors of the session, the metadata or memory; ids that
 * were taken are given up. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "ingest/put/manifest_plan.h"
#include "ingest/put/segment_copy.h"

#include <stdlib.h>
#include <string.h>

#define SEGMENTS_AT_ONCE 64 /* registers in one request: about half a megabyte */

struct writing {
    struct upload_env *env;
    struct manifest_write *w;
    struct up_id_request id_request;
    struct manifest_run *runs;
    size_t run_count;
    struct vs_id *ids; /* ids of the new segments, in file order */
    size_t fresh, ids_taken, written, next_run;
    unsigned waiting; /* running parts of a batch: registers, copies; under env->lock */
    struct vs_job job;
    struct meta_req req;
    struct meta_reg reg[SEGMENTS_AT_ONCE];
    struct vs_buf value[SEGMENTS_AT_ONCE];
};

static void write_batch_job(struct vs_job *job);
static void finish_job(struct vs_job *job);

static void run_on_exec(struct writing *m, vs_job_fn *fn)
{
    vs_exec_run(m->env->exec, &m->job, fn);
}

/* ---- the end of the write ---- */

static void values_close(struct writing *m)
{
    for (unsigned i = 0; i < SEGMENTS_AT_ONCE; i++) {
        vs_buf_close(&m->value[i]);
        vs_buf_close(&m->reg[i].current);
    }
}

/* Free everything, then call `done`, which may free the session and the env. On the executor. */
static void finish(struct writing *m, int status)
{
    struct manifest_write *w = m->w;
    struct upload_env *env = m->env;

    /* I10 (docs/CHUNKPAXOS.md): all segments that the head names are stored. */
    VS_ASSERT(status < 0 || m->written == m->fresh);
    if (status < 0) {
        mf_head_close(&w->head);
        vs_buf_close(&w->encoded);
        free(w->dropped);
        w->dropped = NULL;
        w->dropped_count = 0;
    }
    pthread_mutex_lock(&env->lock);
    for (size_t i = 0; status < 0 && i < m->ids_taken; i++)
        upload_session_give_up_locked(w->session, &m->ids[i]);
    values_close(m);
    free(m->runs);
    free(m->ids);
    free(m);
    upload_session_user_end_locked(w->session);
    upload_object_end_locked(env);
    pthread_mutex_unlock(&env->lock);
    w->priv = NULL;
    w->status = status;
    w->done(w);
}

static int head_segments(struct writing *m)
{
    struct mf_head *head = &m->w->head;
    size_t fresh = 0;

    if (m->run_count == 0)
        return 0;
    head->segments = calloc(m->run_count, sizeof(*head->segments));
    if (head->segments == NULL)
        return -ENOMEM;
    head->segment_count = (uint32_t)m->run_count;
    for (size_t i = 0; i < m->run_count; i++) {
        const struct manifest_run *run = &m->runs[i];

        head->segments[i] = (struct mf_segment_ref){
            .offset = m->w->chunks[run->first].offset,
            .count = run->count,
            .id =
                run->base == MANIFEST_FRESH ? m->ids[fresh++] : m->w->base->segments[run->base].id,
        };
    }
    return 0;
}

/* List the segments of the base that no run uses. Runs use them in ascending order. */
static int dropped_segments(struct writing *m)
{
    struct manifest_write *w = m->w;
    size_t run = 0;

    if (w->base == NULL || w->base->segment_count == 0)
        return 0;
    w->dropped = calloc(w->base->segment_count, sizeof(*w->dropped));
    if (w->dropped == NULL)
        return -ENOMEM;
    for (uint32_t i = 0; i < w->base->segment_count; i++) {
        while (run < m->run_count && (m->runs[run].base == MANIFEST_FRESH || m->runs[run].base < i))
            run++;
        if (run == m->run_count || m->runs[run].base != i)
            w->dropped[w->dropped_count++] = w->base->segments[i].id;
    }
    return 0;
}

/* Make the head, once all ids are known. */
static int head_end(struct writing *m)
{
    int r = head_segments(m);

    if (r == 0)
        r = dropped_segments(m);
    return r == 0 ? mf_head_encode(&m->w->head, &m->w->encoded) : r;
}

static void finish_job(struct vs_job *job)
{
    struct writing *m = vs_container_of(job, struct writing, job);
    int r = m->w->status;

    if (r == 0 && m->fresh == 0)
        r = head_end(m);
    finish(m, r);
}

/* ---- writing registers and copies in batches ---- */

/* The registers or the copies of a batch are done. */
static void batch_part_done(void *arg, int status)
{
    struct writing *m = arg;
    bool last;

    pthread_mutex_lock(&m->env->lock);
    if (m->w->status == 0)
        m->w->status = status;
    last = --m->waiting == 0;
    pthread_mutex_unlock(&m->env->lock);
    if (last)
        run_on_exec(m, m->w->status < 0 || m->written == m->fresh ? finish_job : write_batch_job);
}

static void registers_done(struct meta_req *req)
{
    struct writing *m = vs_container_of(req, struct writing, req);
    int status = req->status;

    for (uint32_t i = 0; i < req->reg_count && status == 0; i++)
        status = m->reg[i].status;
    batch_part_done(m, status);
}

/* The next run at or after *run that is a new segment. */
static const struct manifest_run *next_fresh(const struct writing *m, size_t *run)
{
    while (m->runs[*run].base != MANIFEST_FRESH)
        (*run)++;
    return &m->runs[(*run)++];
}

/* Return how many copies survive as many failures as the weakest chunk does. */
static unsigned copies_as_safe_as_chunks(const struct manifest_write *w)
{
    unsigned copies = SEGMENT_COPY_STORES;

    for (size_t i = 0; i < w->chunk_count; i++)
        if (!vs_id_is_zero(&w->chunks[i].id) && w->chunks[i].red.m + 1u < copies)
            copies = w->chunks[i].red.m + 1u;
    return copies;
}

static int copies_begin(struct writing *m, struct segment_copy **ret)
{
    const struct file_about *about = m->w->about;
    struct frag_note note = { .session = upload_session_number(m->w->session) };
    int r;

    if (m->env->key == NULL) {
        note.inode = about->ino;
        note.name_bytes = (uint16_t)about->name_len;
        memcpy(note.name, about->name, about->name_len);
    }
    r = segment_copy_new(ret, m->env, m->w->session, &note, SEGMENTS_AT_ONCE);
    if (r == 0 && m->w->session->is_metadata)
        segment_copy_require(*ret, copies_as_safe_as_chunks(m->w));
    if (r == 0 && m->w->is_rescue)
        segment_copy_require(*ret, 0);
    return r;
}

/* Replace a note by an encrypted one. */
static int copy_encrypt(const struct writing *m, const struct vs_id *id, struct vs_buf *note)
{
    size_t len = (size_t)crypt_stored_bytes(note->len);
    VS_AUTO_FREE uint8_t *bytes = malloc(len);
    const struct segment_cover cover = { .keys = m->w->keys.data,
                                         .keys_len = m->w->keys.len,
                                         .encrypted = bytes,
                                         .encrypted_len = len };
    int r = bytes != NULL ? crypt_encrypt(m->env->key, id, note->data, note->len, bytes) : -ENOMEM;

    note->len = 0;
    return r < 0 ? r : segment_cover_encode(&cover, note);
}

/* Add a copy of the segment that was just encoded. The last one also describes the file. */
static int copy_add(struct writing *m, struct segment_copy *copies, const struct meta_reg *reg,
                    uint64_t offset)
{
    struct segment_note note = { .segment = reg->value, .segment_len = reg->value_len };
    struct vs_buf payload = { 0 };
    int r;

    note.has_about = m->written + 1 == m->fresh;
    if (note.has_about) {
        note.about = *m->w->about;
        note.about.session = upload_session_number(m->w->session);
        note.about.head = m->w->encoded.data;
        note.about.head_len = m->w->encoded.len;
    }
    r = segment_note_encode(&note, &payload);
    if (r == 0 && m->env->key != NULL)
        r = copy_encrypt(m, &reg->id, &payload);
    if (r == 0)
        segment_copy_add(copies, &reg->id, m->env->key == NULL ? offset : 0, &payload);
    vs_buf_close(&payload);
    return r;
}

/* Prepare the registers of the next segments, and their copies. Returns how many, or an error. */
static int batch_fill(struct writing *m, struct segment_copy *copies)
{
    size_t run = m->next_run;
    int count = 0;

    values_close(m);
    memset(m->reg, 0, sizeof(m->reg));
    while (count < SEGMENTS_AT_ONCE && m->written < m->fresh) {
        const struct manifest_run *fresh = next_fresh(m, &run);
        int r = mf_segment_encode(m->w->chunks + fresh->first, fresh->count, &m->value[count]);

        m->reg[count] = (struct meta_reg){ .id = m->ids[m->written],
                                           .value = m->value[count].data,
                                           .value_len = m->value[count].len };
        if (r == 0 && copies != NULL)
            r = copy_add(m, copies, &m->reg[count], m->w->chunks[fresh->first].offset);
        if (r < 0)
            return r;
        count++;
        m->written++;
    }
    m->next_run = run;
    return count;
}

static void write_batch_job(struct vs_job *job)
{
    struct writing *m = vs_container_of(job, struct writing, job);
    struct segment_copy *copies = NULL;
    int r = 0;

    if (m->written == 0)
        r = head_end(m);
    if (r == 0 && m->w->about != NULL)
        r = copies_begin(m, &copies);
    if (r == 0)
        r = batch_fill(m, copies);
    if (r < 0) {
        segment_copy_free(copies);
        finish(m, r);
        return;
    }
    m->waiting = copies != NULL ? 2 : 1;
    m->req = (struct meta_req){
        .op = META_REG_CREATE, .done = registers_done, .regs = m->reg, .reg_count = (uint32_t)r
    };
    meta_submit(m->env->meta, &m->req);
    if (copies != NULL)
        segment_copy_put(copies, m->w->disks, batch_part_done, m);
}

/* ---- reserving ids ---- */

static void take_ids_locked(struct writing *m)
{
    while (m->ids_taken < m->fresh &&
           upload_session_take_locked(m->w->session, VS_ID_SEGMENT, &m->ids[m->ids_taken]))
        m->ids_taken++;
    if (m->ids_taken < m->fresh)
        upload_session_request_id_locked(m->w->session, &m->id_request);
    else
        run_on_exec(m, write_batch_job);
}

static void ids_served_locked(struct up_id_request *request, int status)
{
    struct writing *m = vs_container_of(request, struct writing, id_request);

    if (status == 0) {
        take_ids_locked(m);
        return;
    }
    m->w->status = status;
    run_on_exec(m, finish_job);
}

/* ---- the start of the write ---- */

static void count_chunk(struct mf_head *head, const struct mf_chunk *c)
{
    head->chunk_count++;
    head->hole_count += vs_id_is_zero(&c->id);
    head->size = c->offset + c->bytes;
    if (c->cut == MF_CUT_END)
        return;
    head->cuts_interior++;
    if (c->cut == MF_CUT_KEYFRAME)
        head->cuts_at_keyframe++;
    else
        head->cuts_by_size++;
}

static int head_begin(struct manifest_write *w, const struct crypt_key *key)
{
    struct vs_sha *root;
    int r = vs_sha_new(&root);

    if (r < 0)
        return r;
    for (size_t i = 0; i < w->chunk_count; i++) {
        count_chunk(&w->head, &w->chunks[i]);
        mf_root_add(root, &w->chunks[i]);
    }
    vs_sha_final(root, w->head.root);
    vs_sha_free(root);
    w->head.has_sha = w->sha != NULL;
    w->head.is_sha_keyed = w->sha != NULL && key != NULL;
    if (w->head.is_sha_keyed)
        return crypt_hash_encrypt(key, w->sha, w->head.sha256);
    if (w->sha != NULL)
        memcpy(w->head.sha256, w->sha, VS_SHA256_BYTES);
    return 0;
}

/* Make at least one new segment: the stores learn of a commit only from the copy of a new segment.
 * There would be none if the file was truncated where a segment ends. */
static void last_is_fresh(struct writing *m)
{
    for (size_t i = 0; i < m->run_count; i++)
        if (m->runs[i].base == MANIFEST_FRESH)
            return;
    m->runs[m->run_count - 1].base = MANIFEST_FRESH;
}

static int plan_begin(struct writing *m)
{
    struct manifest_write *w = m->w;
    int r =
        manifest_plan(w->chunks, w->chunk_count, w->base, w->base_chunks, &m->runs, &m->run_count);

    if (r < 0)
        return r;
    if (w->about != NULL && m->run_count > 0)
        last_is_fresh(m);
    for (size_t i = 0; i < m->run_count; i++)
        m->fresh += m->runs[i].base == MANIFEST_FRESH;
    m->ids = calloc(m->fresh + 1, sizeof(*m->ids));
    return m->ids != NULL ? 0 : -ENOMEM;
}

static void start_job(struct vs_job *job)
{
    struct manifest_write *w = vs_container_of(job, struct manifest_write, job);
    struct upload_env *env = w->priv;
    struct writing *m = calloc(1, sizeof(*m));
    int r;

    if (m == NULL) {
        pthread_mutex_lock(&env->lock);
        upload_session_user_end_locked(w->session);
        upload_object_end_locked(env);
        pthread_mutex_unlock(&env->lock);
        w->status = -ENOMEM;
        w->done(w);
        return;
    }
    m->env = env;
    m->w = w;
    m->id_request.served = ids_served_locked;
    vs_list_init(&m->id_request.link);
    r = head_begin(w, m->env->key);
    if (r == 0)
        r = plan_begin(m);
    if (r < 0) {
        finish(m, r);
        return;
    }
    VS_LOCK_SCOPE(&env->lock);
    if (m->fresh > 0)
        take_ids_locked(m);
    else
        run_on_exec(m, finish_job);
}

void manifest_write(struct upload_env *env, struct manifest_write *w)
{
    VS_LOCK_SCOPE(&env->lock);

    w->status = 0;
    w->head = (struct mf_head){ 0 };
    w->encoded = (struct vs_buf){ 0 };
    w->dropped = NULL;
    w->dropped_count = 0;
    w->priv = env;
    w->job.fn = start_job;
    upload_object_locked(env);
    upload_session_user_locked(w->session);
    vs_exec_submit(env->exec, &w->job);
}
