/* lanes: threads that each copy one file at a time. Concurrent small files share the syncs of their
 * destination, and overlap its latency.
 *
 * Happy path: the owner gives a file to an idle lane, and waits until a lane is idle again.
 * Threads: the owner calls these functions; `work` runs on a lane, without the lock. */
#ifndef VS_FS_ADMIN_COPY_LANES_H
#define VS_FS_ADMIN_COPY_LANES_H

#include <pthread.h>
#include <stdint.h>

#define COPY_LANES_MAX   64
#define COPY_SMALL_LANES 12
#define COPY_SMALL_BYTES (4u << 20) /* Larger files would only compete for the disks. */
#define COPY_FEW_FILES   50 /* gain nothing from more lanes, and are stored in their order */

struct copy_entry;

typedef void copy_work_fn(void *arg, unsigned lane, struct copy_entry *file);

struct copy_lanes {
    pthread_mutex_t *lock; /* the owner's; it guards `file` and `is_over` */
    pthread_cond_t finished;
    copy_work_fn *work;
    void *arg;
    struct copy_worker {
        struct copy_lanes *lanes;
        pthread_t thread;
        pthread_cond_t given;
        struct copy_entry *file; /* in progress, or NULL */
    } workers[COPY_LANES_MAX];
    unsigned count;
    bool is_over;
};

/* Start `count` lanes. -EAGAIN: there are fewer. Stop them also after a failure. Call these two
 * without the lock. */
int copy_lanes_start(struct copy_lanes *l, unsigned count, pthread_mutex_t *lock,
                     copy_work_fn *work, void *arg);
/* Let the lanes finish their files, and end their threads. */
void copy_lanes_stop(struct copy_lanes *l);

/* Call these two with the lock. The lane must be idle. */
void copy_lanes_give(struct copy_lanes *l, unsigned lane, struct copy_entry *file);
/* Wait until a lane may have finished, as vs_cond_wait_until() does. */
void copy_lanes_wait(struct copy_lanes *l, int64_t until_ns);

#endif
