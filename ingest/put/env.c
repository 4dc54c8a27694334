/* env: the parts that all uploads share: the memory budget, the writers that wait for it, and the
 * shutdown.
 *
 * Happy path: bytes are charged when they are taken, and uncharged when their chunk is placed. A
 * writer above the budget waits in a queue and is told when there is room. Failure modes:
 * half-filled chunks of waiting writers could hold all memory. If nothing is in progress that could
 * free some, the fullest window is cut at its end. A store that never answers a put keeps the
 * buffer of its chunk, uncharged: at most UPLOAD_SLOTS_MAX chunks per store, since a silent store
 * is not asked again. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "ingest/put/backlog.h"
#include "ingest/put/chunk.h"

#include <stdlib.h>

int64_t upload_now_ns(const struct upload_env *env)
{
    return vs_now_ns(env->clock);
}

int upload_env_new(struct upload_env **ret, const struct upload_env_config *config)
{
    struct upload_env *env = calloc(1, sizeof(*env));

    if (env == NULL)
        return -ENOMEM;
    env->stores = config->stores;
    env->meta = config->meta;
    env->exec = config->exec;
    env->cutter = config->cutter;
    env->missed = config->missed;
    env->awaits_space = config->awaits_space;
    env->awaits_space_arg = config->awaits_space_arg;
    env->key = config->key;
    env->mount = config->mount;
    env->has_disks = true;
    env->clock = config->clock != NULL ? config->clock : &vs_clock_system;
    env->budget = config->budget_bytes != 0 ? config->budget_bytes : UPLOAD_BUDGET_BYTES_DEFAULT;
    pthread_mutex_init(&env->lock, NULL);
    pthread_cond_init(&env->ended, NULL);
    buf_pool_init(&env->pool, env->budget / 4);
    vs_list_init(&env->uploads);
    vs_list_init(&env->rooms);
    vs_list_init(&env->queued);
    vs_list_init(&env->putting);
    vs_list_init(&env->durable);
    *ret = env;
    return 0;
}

void upload_env_free(struct upload_env *env)
{
    if (env == NULL)
        return;
    pthread_mutex_lock(&env->lock);
    VS_ASSERT(vs_list_empty(&env->uploads));
    if (vs_list_empty(&env->putting))
        up_watch_stop_locked(env);
    while (env->objects > 0)
        pthread_cond_wait(&env->ended, &env->lock);
    VS_ASSERT(env->used == 0 && env->slots == 0 && env->chunks == 0);
    pthread_mutex_unlock(&env->lock);
    buf_pool_close(&env->pool);
    pthread_cond_destroy(&env->ended);
    pthread_mutex_destroy(&env->lock);
    free(env);
}

unsigned upload_env_sessions(struct upload_env *env)
{
    VS_LOCK_SCOPE(&env->lock);
    return env->sessions;
}

static uint64_t in_flight_bytes_locked(struct upload *u)
{
    uint64_t bytes = 0;
    struct up_chunk *c;

    vs_list_each (c, &u->live, of_upload) {
        bytes += c->state < UP_PLACED ? c->bytes : 0;
    }
    return bytes;
}

struct upload_backlog upload_env_backlog(struct upload_env *env)
{
    struct upload_backlog backlog = { 0 };
    struct upload *u;

    VS_LOCK_SCOPE(&env->lock);
    vs_list_each (u, &env->uploads, link) {
        backlog.uncut_bytes += u->status == 0 ? upload_held(u) : 0;
        backlog.in_flight_bytes += in_flight_bytes_locked(u);
    }
    return backlog;
}

void upload_object_locked(struct upload_env *env)
{
    env->objects++;
}

void upload_object_end_locked(struct upload_env *env)
{
    VS_ASSERT(env->objects > 0);
    if (--env->objects == 0)
        pthread_cond_broadcast(&env->ended);
}

void upload_uncharge_locked(struct upload_env *env, uint64_t bytes)
{
    VS_ASSERT(env->used >= bytes);
    env->used -= bytes;
    if (bytes > 0 && !vs_list_empty(&env->rooms))
        upload_rooms_locked(env);
}

/* All writers wait, and nothing is in progress: cut the fullest window at its end, so that its
 * memory can be freed. False: there is none that can be cut. */
static bool cut_fullest_locked(struct upload_env *env)
{
    struct upload *fullest = NULL;
    struct upload *u;

    vs_list_each (u, &env->uploads, link) {
        if (u->appending || u->status < 0 || u->flush != NULL || u->paused || upload_held(u) == 0)
            continue;
        if (fullest == NULL || upload_held(u) > upload_held(fullest))
            fullest = u;
    }
    if (fullest == NULL)
        return false;
    upload_cut_due_locked(fullest, true, false);
    if (env->chunks == 0)
        upload_cut_here_locked(fullest);
    return true;
}

static bool has_paused_upload_locked(struct upload_env *env)
{
    struct upload *u;

    vs_list_each (u, &env->uploads, link)
        if (u->paused)
            return true;
    return false;
}

/* If nothing is in progress and there is room, all writers continue, since nothing would wake the
 * rest later. */
void upload_rooms_locked(struct upload_env *env)
{
    bool idle = env->chunks == 0, waiting = false;
    uint64_t expected = 0;
    struct upload *u;

    vs_list_each (u, &env->rooms, room_link) {
        if (u->cut.lagging)
            continue;
        waiting = !up_budget_has_room(env->used + expected, env->budget, idle);
        if (waiting)
            break;
        if (!idle)
            expected += UPLOAD_APPEND_BYTES;
        upload_room_end_locked(u, 0);
    }
    if (waiting)
        up_burst_free_memory_locked(env);
    if (!waiting || !idle || cut_fullest_locked(env) || !has_paused_upload_locked(env))
        return;
    /* Paused uploads hold the memory until their commits end, and these may wait for it. */
    vs_list_each (u, &env->rooms, room_link)
        upload_room_end_locked(u, 0);
}
