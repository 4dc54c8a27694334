/* trash_alarms: see the header. */
#include "fs/mount/trash/keeper/trash_alarms.h"
#include "common/base/err.h"
#include "fs/mount/trash/keeper/held_files.h"
#include "meta/client/trash_read.h"
#include "meta/model/trash_op.h"
#include <stdlib.h>
#include <string.h>

#define SLOW_NS           (500 * VS_NS_PER_MS)
#define SLOWEST_NS        (30 * VS_NS_PER_S) /* No result is reused for more than minutes. */
#define REUSE_TIMES       20
#define CONSENT_FILES_MAX 20000 /* A release compares each held file with all others. */

struct trash_alarms {
    pthread_mutex_t lock; /* is held during a computation, and guards the next two */
    struct held_files files;
    int64_t reuse_until_ns;

    pthread_mutex_t result_lock; /* is taken after `lock`; either suffices to read `result` */
    struct trash_alarm result;
};

int trash_alarms_new(struct trash_alarms **ret, struct vsfs *fs)
{
    struct trash_alarms *a = calloc(1, sizeof(*a));

    if (a == NULL)
        return -ENOMEM;
    a->files.fs = fs;
    pthread_mutex_init(&a->lock, NULL);
    pthread_mutex_init(&a->result_lock, NULL);
    *ret = a;
    return 0;
}

void trash_alarms_stop(struct trash_alarms *a)
{
    if (a != NULL)
        a->files.is_stopping = true;
}

void trash_alarms_free(struct trash_alarms *a)
{
    if (a == NULL)
        return;
    held_files_clear(&a->files);
    pthread_mutex_destroy(&a->lock);
    pthread_mutex_destroy(&a->result_lock);
    free(a);
}

/* ---- the result ---- */

/* Under a->lock. The alarm for an interrupted copy must end with the copy, also in a library whose
 * search is slow. */
static int reuse_result(struct trash_alarms *a)
{
    struct held_files *l = &a->files;
    int r;

    if (a->result.files == 0 || a->result.cause == TRASH_HOLD_MASS)
        return 0;
    r = held_search_alarm_successors(l);
    if (r < 0)
        return r;
    (void)held_search_later_alarms(l);
    VS_LOCK_SCOPE(&a->result_lock);
    trash_alarm_decide(l->v, l->count, &a->result);
    return 0;
}

/* Under a->lock. Returns 1 if it has computed a result, and 0 if it reuses the last one. */
static int refresh(struct trash_alarms *a, enum trash_alarms_age age)
{
    struct held_files *l = &a->files;
    struct trash_state state;
    int r = trash_state_read(l->fs->meta, &state);
    const int64_t began_ns = vs_now_ns(&vs_clock_system);
    int64_t took_ns;

    if (r < 0)
        return r;
    if (age == TRASH_ALARMS_RECENT && state.held_files > 0 && began_ns < a->reuse_until_ns)
        return reuse_result(a);
    r = held_files_update(l, &state);
    if (r == 0)
        r = held_search_successors(l);
    if (r == 0)
        r = held_search_library(l);
    if (r == 0)
        (void)held_search_later_alarms(l);
    took_ns = vs_now_ns(&vs_clock_system) - began_ns;
    a->reuse_until_ns = 0;
    if (r < 0)
        return r;
    if (took_ns > SLOW_NS)
        a->reuse_until_ns = began_ns + REUSE_TIMES * (took_ns < SLOWEST_NS ? took_ns : SLOWEST_NS);

    VS_LOCK_SCOPE(&a->result_lock);
    trash_alarm_decide(l->v, l->count, &a->result);
    return 1;
}

int trash_alarms_get(struct trash_alarms *a, enum trash_alarms_age age, struct trash_alarm *ret)
{
    int r = 0;

    if (age != TRASH_ALARMS_LAST) {
        VS_LOCK_SCOPE(&a->lock);
        r = refresh(a, age);
    }
    if (r < 0)
        return r;

    VS_LOCK_SCOPE(&a->result_lock);
    *ret = a->result;
    return 0;
}

bool trash_alarms_include(struct trash_alarms *a, uint64_t seq)
{
    VS_LOCK_SCOPE(&a->lock);
    const struct held_file *f = held_files_find(&a->files, seq);

    return f != NULL && f->held.is_alarm;
}

bool trash_alarms_concern(struct trash_alarms *a, uint64_t seq)
{
    VS_LOCK_SCOPE(&a->lock);
    const struct held_file *f = held_files_find(&a->files, seq);

    return f != NULL && (f->held.is_alarm || f->held.is_superseded);
}

/* ---- consent ---- */

static int change(struct held_files *l, struct ns_entry e)
{
    return meta_change(l->fs->meta, l->fs->clock, &e, NULL);
}

static int mark_expected(struct held_files *l, struct held_file *f)
{
    const int r = change(l, trash_op_expect(f->kept_ino));

    if (r == 0)
        f->held.fate = TRASH_FATE_EXPECTED;
    return r;
}

int trash_alarms_expect(struct trash_alarms *a, uint64_t seq)
{
    VS_LOCK_SCOPE(&a->lock);
    struct held_file *f = held_files_find(&a->files, seq);

    return f != NULL ? mark_expected(&a->files, f) : -ENOENT;
}

static bool is_lost_below(const struct trash_held *h, const char *folder)
{
    const size_t len = strlen(folder);

    return h->fate == TRASH_FATE_LOST &&
           trash_common_directory(h->path, strlen(h->path), folder, len) == len;
}

static bool has_twin_below(struct held_files *l, struct held_file *f, const char *folder)
{
    for (size_t n = 0; n < l->count; n++)
        if (held_search_is_twin(l, f, held_file_at(l, n)) && is_lost_below(l->v[n], folder))
            return true;
    return false;
}

int trash_alarms_note_release(struct trash_alarms *a, const char *folder)
{
    struct held_files *l = &a->files;
    VS_LOCK_SCOPE(&a->lock);
    int r = refresh(a, TRASH_ALARMS_FRESH);

    for (size_t n = 0; r >= 0 && n < l->count && l->count <= CONSENT_FILES_MAX; n++) {
        const bool stays_held = l->v[n]->fate == TRASH_FATE_LOST && !is_lost_below(l->v[n], folder);

        if (stays_held && has_twin_below(l, held_file_at(l, n), folder))
            r = mark_expected(l, held_file_at(l, n));
    }
    return r < 0 ? r : 0;
}

/* ---- changes that have proved harmless ---- */

/* Once a good replacement has settled, its own loss would raise the alarm, and its edits must not.
 */
static int expect_replaced_files(struct held_files *l)
{
    int r = 0;

    for (size_t n = 0; r == 0 && n < l->count && !l->is_stopping; n++) {
        struct held_file *f = held_file_at(l, n);

        if (f->held.fate == TRASH_FATE_REACHABLE && f->is_replaced &&
            trash_has_passed(f->substitute_changed, vsfs_now(l->fs), TRASH_SETTLE_S))
            r = mark_expected(l, f);
    }
    return r;
}

void trash_alarms_settle(struct trash_alarms *a)
{
    struct held_files *l = &a->files;
    VS_LOCK_SCOPE(&a->lock);

    if (refresh(a, TRASH_ALARMS_RECENT) > 0)
        (void)expect_replaced_files(l);
}
