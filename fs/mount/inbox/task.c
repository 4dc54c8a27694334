/* task: runs the background work of the inbox on fs->ops, at once or after a wait.
 *
 * Each waiting task has its own timer, and fs->clock decides whether it is due. A task whose timer
 * can no longer be cancelled runs, which is harmless: inbox_settle() checks the name and the
 * version again. */
#include "common/base/cleanup.h"
#include "fs/mount/inbox/parts.h"
#include <errno.h>
#include <stdlib.h>

#define SIDECAR_WAIT_NS (INBOX_SIDECAR_WAIT_S * VS_NS_PER_S)

/* The caller holds b->lock. */
static void task_free(struct inbox_task *t)
{
    t->inbox->tasks--;
    pthread_cond_broadcast(&t->inbox->changed);
    free(t);
}

void inbox_task_end_wait(struct inbox_task *t, bool run)
{
    struct vs_exec *ops = t->inbox->fs->ops;

    t->inbox->waiting_count -= !vs_list_empty(&t->link);
    vs_list_del(&t->link);
    if (vs_exec_cancel_after(ops, &t->job) == 0)
        return;
    if (run)
        vs_exec_submit(ops, &t->job);
    else
        task_free(t);
}

static void task_run(struct vs_job *job)
{
    struct inbox_task *t = vs_container_of(job, struct inbox_task, job);
    struct inbox *b = t->inbox;
    int64_t now_ns = vs_now_ns(b->fs->clock);
    const struct inbox_dir *d;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, t->s.at.dir);
    if ((inbox_waits_for_number(t->why) || t->why == INBOX_FOR_MERGE) && t->due_ns <= now_ns &&
        now_ns < t->latest_ns && d != NULL && now_ns - d->active_ns < SIDECAR_WAIT_NS)
        t->due_ns = now_ns + SIDECAR_WAIT_NS;
    if (!vs_list_empty(&t->link) && t->due_ns > now_ns) {
        vs_exec_after(b->fs->ops, job, t->due_ns - now_ns);
        pthread_cond_broadcast(&b->changed);
        return;
    }
    inbox_task_end_wait(t, true);
    pthread_mutex_unlock(&b->lock);
    (void)t->fn(b->fs, &t->s);
    pthread_mutex_lock(&b->lock);
    task_free(t);
}

int inbox_task_start(struct inbox *b, const struct inbox_task *task, int64_t delay_ns)
{
    struct inbox_task *t;

    VS_LOCK_SCOPE(&b->lock);
    if (delay_ns > 0) {
        vs_list_each (t, &b->waiting, link) {
            if (t->s.ino == task->s.ino || inbox_name_equal(&t->s.at, &task->s.at))
                inbox_task_end_wait(t, false);
        }
    }
    if (b->stopping || (delay_ns > 0 && b->waiting_count >= INBOX_WAITING_MAX))
        return b->stopping ? 0 : -ENOBUFS;
    t = malloc(sizeof(*t));
    if (t == NULL)
        return -ENOMEM;
    *t = *task;
    t->s.recover = false;
    t->due_ns = vs_now_ns(b->fs->clock) + delay_ns;
    t->latest_ns = t->due_ns + INBOX_UNFINISHED_WAIT_S * VS_NS_PER_S;
    t->inbox = b;
    t->job.fn = task_run;
    b->tasks++;
    if (delay_ns > 0) {
        vs_list_add_tail(&b->waiting, &t->link);
        b->waiting_count++;
        vs_exec_after(b->fs->ops, &t->job, delay_ns);
    } else {
        vs_list_init(&t->link);
        vs_exec_submit(b->fs->ops, &t->job);
    }
    return 0;
}

bool inbox_waiting_find(struct inbox *b, uint64_t ino, struct inbox_task *ret)
{
    struct inbox_task *t;

    VS_LOCK_SCOPE(&b->lock);
    vs_list_each (t, &b->waiting, link) {
        if (t->s.ino != ino)
            continue;
        /* t->job belongs to the executor. */
        memcpy(ret, t, offsetof(struct inbox_task, link));
        return true;
    }
    return false;
}

size_t inbox_waiting_playlists(struct inbox *b, uint64_t dir, struct inbox_name *ret, size_t max)
{
    struct inbox_task *t;
    size_t count = 0;

    VS_LOCK_SCOPE(&b->lock);
    vs_list_each (t, &b->waiting, link) {
        if (t->why == INBOX_FOR_PLAYLIST && t->s.at.dir == dir && count < max)
            ret[count++] = t->s.at;
    }
    return count;
}

/* Say whether `name` is a sidecar file or the AppleDouble file of `owner`. */
static bool belongs_to(const struct inbox_name *name, const struct inbox_name *owner)
{
    if (file_is_apple_double(name->text, name->len))
        return name->len == owner->len + 2 && memcmp(name->text + 2, owner->text, owner->len) == 0;
    return file_video_stem(owner->text, owner->len) > 0 &&
           file_is_sidecar_of(name->text, name->len, owner->text, owner->len);
}

static bool has_same_stem(const struct inbox_name *a, const struct inbox_name *b)
{
    const size_t stem = file_stem_bytes(a->text, a->len);

    return stem == file_stem_bytes(b->text, b->len) && memcmp(a->text, b->text, stem) == 0;
}

void inbox_waiting_release(struct inbox *b, struct inbox_name at)
{
    bool is_playlist = inbox_is_playlist(at.text, at.len);
    struct inbox_task *t;

    VS_LOCK_SCOPE(&b->lock);
    vs_list_each (t, &b->waiting, link) {
        if (t->s.at.dir == at.dir &&
            (((t->why == INBOX_FOR_PARTS || t->why == INBOX_FOR_START) && is_playlist) ||
             (t->why == INBOX_FOR_STEM && has_same_stem(&t->s.at, &at)) ||
             (t->why == INBOX_FOR_VIDEO && belongs_to(&t->s.at, &at))))
            inbox_task_end_wait(t, true);
    }
}

void inbox_waiting_name_gone(struct inbox *b, struct inbox_name gone)
{
    const int64_t delay_ns = INBOX_REMOVAL_WAIT_S * VS_NS_PER_S;
    struct inbox_task *t;

    VS_LOCK_SCOPE(&b->lock);
    vs_list_each (t, &b->waiting, link) {
        if (t->why != INBOX_FOR_ORIGINAL || t->s.at.len != gone.len ||
            memcmp(t->s.at.text, gone.text, gone.len) != 0)
            continue;
        t->due_ns = vs_now_ns(b->fs->clock) + delay_ns;
        if (vs_exec_cancel_after(b->fs->ops, &t->job) != 0)
            vs_exec_after(b->fs->ops, &t->job, delay_ns);
    }
}
