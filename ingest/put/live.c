/* live: finds keyframes in a stream while it arrives, with the live cutter.
 *
 * Happy path: the first 64 KiB show whether keyframes are to be expected. A job starts the demuxer,
 * which is fed from the window; its reports go to the cut plan. Failure modes: if the demuxer
 * starts slowly or lags, the writer waits a moment. It is given up if it takes no bytes for
 * UPLOAD_LAG_MS_MAX, dies, or keeps a flush waiting. Then the rest is cut by size, and nothing else
 * is lost. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "ingest/put/chunk.h"

/* How far the writer may be ahead while the demuxer starts. */
#define START_LAG_BYTES_MAX (16u << 20)
/* The write buffer must hold this many chunks for them to be larger than the default. */
#define BUDGET_CHUNKS_MIN   8

static void cut_now_locked(struct upload *u)
{
    if (u->status == 0 && !u->freed && !u->appending && u->flush == NULL)
        upload_cut_due_locked(u, false, false);
}

void upload_live_stop_locked(struct upload *u)
{
    cut_plan_keyframe(&u->plan, UINT64_MAX, 0, 0);
    u->cut.lagging = false;
}

/* Runs on the thread of the cutter. */
static void on_keyframe(void *arg, uint64_t offset, uint32_t time_ms, uint64_t parsed)
{
    struct upload *u = arg;
    struct upload_env *env = u->env;

    VS_LOCK_SCOPE(&env->lock);
    if (!u->freed && u->status == 0) {
        u->cut.told_ns = upload_now_ns(env);
        cut_plan_keyframe(&u->plan, offset, time_ms, parsed);
        if (u->plan.over)
            u->cut.lagging = false;
        cut_now_locked(u);
        upload_finish_if_done_locked(u);
        upload_rooms_locked(env);
    }
}

static void open_job(struct vs_job *job)
{
    struct upload *u = vs_container_of(job, struct upload, cut.open_job);
    struct upload_env *env = u->env;
    struct cutter_live *live = NULL;
    int r;

    r = cutter_live_open(&live, env->cutter, u->cut.head->bytes, u->cut.head_bytes, on_keyframe, u);
    VS_LOCK_SCOPE(&env->lock);
    u->cut.opening = false;
    pool_buf_put(u->cut.head);
    u->cut.head = NULL;
    if (r == 0) {
        u->cut.cutter = live; /* freed with the upload, even if it started too late to be used */
    } else {
        if (r == -ENOTSUP)
            u->plan.expects_keyframes = false;
        upload_live_stop_locked(u);
    }
    u->cut.took_ns = upload_now_ns(env);
    upload_live_feed_locked(u);
    cut_now_locked(u);
    upload_finish_if_done_locked(u);
    upload_rooms_locked(env);
    upload_job_end_locked(u);
}

/* A small write buffer is a sign of little memory, also for reading and repairing the chunks. */
static uint32_t target_bytes(const struct upload *u)
{
    const uint32_t wanted = cut_target_bytes((unsigned)u->form.red.k + u->form.red.m);

    return u->env->budget / BUDGET_CHUNKS_MIN >= wanted ? wanted : CUT_TARGET_BYTES;
}

void upload_plan_locked(struct upload *u, bool look)
{
    const struct up_piece *first = vs_list_first(&u->window, struct up_piece, link);
    bool expects = false;

    VS_ASSERT(!u->planned);
    if (look && u->live_cut && u->window_from == 0 && first != NULL && u->env->cutter != NULL)
        expects = cutter_expects_keyframes(first->buf->bytes, first->bytes);
    u->planned = true;
    upload_session_prepare_locked(u->session);
    if (cut_plan_init(&u->plan, u->window_from, expects) < 0) {
        upload_fail_locked(u, u->chunk_count, -ENOMEM);
        return;
    }
    u->plan.target_bytes = target_bytes(u);
    if (!expects)
        return;
    u->next_start_ms = 0;
    u->cut.head = pool_buf_ref(first->buf);
    u->cut.head_bytes = first->bytes;
    u->cut.opening = true;
    u->cut.took_ns = upload_now_ns(u->env);
    u->cut.open_job.fn = open_job;
    upload_job_begin_locked(u);
    vs_exec_submit(u->env->exec, &u->cut.open_job);
}

static bool is_looking(const struct upload *u)
{
    return u->planned && !u->plan.over && u->status == 0 && !u->freed;
}

/* Feed one piece to the demuxer. Returns 0 or the cutter's error. */
static int feed_piece(struct upload *u)
{
    struct upload_env *env = u->env;
    struct up_view view;
    int r;

    if (u->cut.fed < u->window_from)
        return -EPIPE; /* The bytes that the demuxer needs next were cut already. */
    view = up_view_pieces(&u->window, u->cut.fed - u->window_from);

    pthread_mutex_unlock(&env->lock);
    r = cutter_live_feed(u->cut.cutter, view.buf->bytes + view.from, view.bytes);
    pool_buf_put(view.buf);
    pthread_mutex_lock(&env->lock);
    if (r == 0) {
        u->cut.fed += view.bytes;
        u->cut.took_ns = upload_now_ns(env);
    }
    return r;
}

static void timer_job(struct vs_job *job);

static void timer_locked(struct upload *u, int64_t delay_ms)
{
    if (u->cut.timer)
        return;
    u->cut.timer = true;
    u->cut.timer_job.fn = timer_job;
    upload_job_begin_locked(u);
    vs_exec_after(u->env->exec, &u->cut.timer_job, delay_ms * VS_NS_PER_MS);
}

void upload_live_feed_locked(struct upload *u)
{
    int64_t waited_ns;
    int r = 0;

    if (!is_looking(u) || u->cut.feeding)
        return;
    u->cut.feeding = true;
    while (r == 0 && u->cut.cutter != NULL && is_looking(u) && u->cut.fed < u->end)
        r = feed_piece(u);
    u->cut.feeding = false;
    if (!is_looking(u))
        return;
    u->cut.lagging = r == -EAGAIN || (u->cut.opening && u->end - u->cut.fed > START_LAG_BYTES_MAX);
    waited_ns = upload_now_ns(u->env) - u->cut.took_ns;
    if ((r < 0 && r != -EAGAIN) ||
        (u->cut.lagging && waited_ns >= UPLOAD_LAG_MS_MAX * VS_NS_PER_MS))
        upload_live_stop_locked(u);
    else if (u->cut.lagging)
        timer_locked(u, UPLOAD_LAG_RETRY_MS);
}

/* Say whether a flush has waited long enough for reports of keyframes. */
static bool has_waited(const struct upload *u)
{
    int64_t now_ns = upload_now_ns(u->env);
    int64_t told_ns = u->cut.told_ns > u->cut.flush_ns ? u->cut.told_ns : u->cut.flush_ns;

    return now_ns - told_ns >= UPLOAD_FLUSH_QUIET_MS * VS_NS_PER_MS ||
           now_ns - u->cut.flush_ns >= UPLOAD_FLUSH_WAIT_MS * VS_NS_PER_MS;
}

static void timer_job(struct vs_job *job)
{
    struct upload *u = vs_container_of(job, struct upload, cut.timer_job);
    struct upload_env *env = u->env;
    bool end;

    pthread_mutex_lock(&env->lock);
    u->cut.timer = false;
    upload_live_feed_locked(u);
    end = u->flush != NULL && is_looking(u) && u->cut.cutter != NULL && !u->cut.feeding &&
          u->cut.fed == u->end && !u->cut.ended;
    if (end) {
        u->cut.ended = true;
        pthread_mutex_unlock(&env->lock);
        cutter_live_end(u->cut.cutter);
        pthread_mutex_lock(&env->lock);
    }
    if (u->flush != NULL && is_looking(u)) {
        if (has_waited(u))
            upload_live_stop_locked(u);
        else
            timer_locked(u, UPLOAD_LAG_RETRY_MS);
    }
    cut_now_locked(u);
    upload_finish_if_done_locked(u);
    upload_rooms_locked(env);
    upload_job_end_locked(u);
    pthread_mutex_unlock(&env->lock);
}

bool upload_live_done_locked(struct upload *u)
{
    if (!is_looking(u))
        return true;
    if (u->cut.flush_ns == 0) {
        u->cut.flush_ns = upload_now_ns(u->env);
        timer_locked(u, 0);
    }
    return false;
}
