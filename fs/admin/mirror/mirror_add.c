/* mirror_add: the first pass of a run, which gives each file of the source a copy.
 *
 * Happy path: the run's thread makes all decisions, and gives all names. Lanes only write small
 * files to the staging directory. Failure: a file that fails is reported, and the pass goes on,
 * unless the snapshot or the disk is gone. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/admin/copy/lanes.h"
#include "fs/admin/mirror/mirror_content.h"
#include "fs/admin/mirror/mirror_encrypted.h"
#include <dirent.h>
#include <stdlib.h>

struct adding {
    struct mirror *m;
    pthread_mutex_t lock;
    struct copy_lanes lanes; /* Its `count` is 0 while no thread runs. */
    /* Each belongs to its lane until that is idle. Without an `entry`, it is free. */
    struct mirror_fetch fetches[COPY_SMALL_LANES];
};

/* A file that had a copy may be a rename, which waits for the second pass. */
static void place_if_new(struct mirror *m, struct copy_entry *e)
{
    if (m->files[e->first_link->number].found == NULL && !m->is_dry_run)
        mirror_place(m, e, false);
}

static void finish_fetch(struct mirror_fetch *f)
{
    mirror_fetch_end(f);
    place_if_new(f->m, f->entry);
    f->entry = NULL;
}

/* ---- the lanes ---- */

static void write_in_lane(void *arg, unsigned lane, struct copy_entry *file)
{
    struct adding *a = arg;

    (void)file;
    mirror_fetch_write(&a->fetches[lane]);
}

static bool is_idle(struct adding *a, unsigned lane)
{
    VS_LOCK_SCOPE(&a->lock);

    return a->lanes.workers[lane].file == NULL;
}

static void finish_written(struct adding *a)
{
    for (unsigned i = 0; i < COPY_SMALL_LANES; i++)
        if (a->fetches[i].entry != NULL && is_idle(a, i))
            finish_fetch(&a->fetches[i]);
}

static void stop_lanes(struct adding *a)
{
    if (a->lanes.count == 0)
        return;
    copy_lanes_stop(&a->lanes);
    finish_written(a);
}

/* Returns whether any runs. */
static bool start_lanes(struct adding *a)
{
    if (a->lanes.count == 0 &&
        copy_lanes_start(&a->lanes, COPY_SMALL_LANES, &a->lock, write_in_lane, a) < 0)
        copy_lanes_stop(&a->lanes);
    return a->lanes.count > 0;
}

static unsigned await_idle_lane(struct adding *a)
{
    VS_LOCK_SCOPE(&a->lock);

    for (;;) {
        for (unsigned i = 0; i < a->lanes.count; i++)
            if (a->lanes.workers[i].file == NULL)
                return i;
        copy_lanes_wait(&a->lanes, INT64_MAX);
    }
}

/* The rate limit is for all lanes together, so it is applied here. */
static void give_to_lane(struct adding *a, const struct mirror_fetch *f)
{
    const struct copy_meter meter = { .is_stopped = a->m->source.is_stopped,
                                      .bytes_per_s = f->bytes_per_s };
    const unsigned lane = await_idle_lane(a);
    const int64_t began_ns = vs_now_ns(&vs_clock_system);
    struct mirror_fetch finished = a->fetches[lane];

    a->fetches[lane] = *f;
    a->fetches[lane].bytes_per_s = 0;
    pthread_mutex_lock(&a->lock);
    copy_lanes_give(&a->lanes, lane, f->entry);
    pthread_mutex_unlock(&a->lock);
    if (finished.entry != NULL)
        finish_fetch(&finished);
    copy_pace(meter, began_ns, (size_t)f->st.st_size);
}

/* ---- the pass ---- */

static int is_temporary(const struct dirent *d)
{
    return copy_is_temporary_name(d->d_name);
}

/* A run that was killed has left them. */
static void remove_temporaries(const struct mirror *m)
{
    VS_AUTO_FREE struct dirent **names = NULL;
    const int count = scandirat(m->stage, ".", &names, is_temporary, NULL);

    for (int i = 0; i < count; i++) {
        (void)unlinkat(m->stage, names[i]->d_name, 0);
        free(names[i]);
    }
}

static void add_file(struct adding *a, struct copy_entry *file)
{
    struct mirror_fetch f;

    if (mirror_fetch_begin(&f, a->m, file)) {
        const bool is_small = S_ISREG(f.st.st_mode) && f.st.st_size <= COPY_SMALL_BYTES;

        if (is_small && a->m->source.files > COPY_FEW_FILES && start_lanes(a)) {
            give_to_lane(a, &f);
            return;
        }
        finish_written(a); /* They need not wait for a large file. */
        mirror_fetch_write(&f);
    }
    finish_fetch(&f);
}

/* The check forks, and the child would flush the files that the lanes are writing. */
static bool has_lost_disk(struct adding *a)
{
    if (a->m->encrypted == NULL || mirror_is_in_bucket(a->m->encrypted->name))
        return false;
    stop_lanes(a);
    return mirror_check_lost_disk(a->m);
}

void mirror_add_all(struct mirror *m)
{
    struct adding a = { .m = m, .lock = PTHREAD_MUTEX_INITIALIZER };
    uint64_t checked_failures = m->events[MIRROR_FAILED];

    if (!m->is_dry_run)
        remove_temporaries(m);
    for (struct copy_entry *e = m->source.first->next;
         e != NULL && !*m->source.is_stopped && !m->has_lost_snapshot; e = e->next) {
        if (!S_ISDIR(e->mode) && e->first_link == e && e->state != COPY_FAILED)
            add_file(&a, e);
        else
            place_if_new(m, e);
        if (m->events[MIRROR_FAILED] > checked_failures && has_lost_disk(&a))
            return;
        checked_failures = m->events[MIRROR_FAILED];
    }
    stop_lanes(&a);
    if (m->events[MIRROR_FAILED] > checked_failures)
        (void)has_lost_disk(&a);
}
