/* heal_impl: the state of the repair (meta/repair/heal.h). heal.c decides what is checked,
 * heal_work.c works on the queued chunks, and heal_report.c reports. */
#ifndef VS_META_REPAIR_HEAL_IMPL_H
#define VS_META_REPAIR_HEAL_IMPL_H

#include "common/os/worker.h"
#include "meta/repair/heal.h"
#include "meta/repair/heal_batch.h"
#include "meta/repair/heal_count.h"
#include "meta/repair/heal_files.h"
#include "meta/repair/heal_forecast.h"
#include "meta/repair/heal_pace.h"
#include "meta/repair/heal_weak.h"

struct heal {
    struct heal_config config;
    enum repair_fence fence; /* at the last step */
    struct chunk_fetch_env fetch;
    struct place_cache places;
    struct buf_pool mem;
    struct vs_worker worker;
    /* Only the worker uses the fields from here on. */
    struct heal_stores now;
    struct heal_env env;
    struct heal_forms forms;
    struct heal_context ctx;
    struct heal_pass pass;
    struct heal_files files;
    struct heal_weak weak;
    struct heal_count count;
    struct heal_forecast forecast; /* zero while no node is down */
    int64_t forecast_at_ns;        /* It is not made again before this time. */
    int64_t evacuate_at_ns;        /* A failed disk is not considered again before this time. */
    int64_t labels_at_ns;          /* The same for the labels of the disks, after an error. */
    uint64_t
        label_digests[STORE_SET_MAX]; /* of the serial number that is recorded for each entry */
    struct heal_batch batch;
    /* Each kind reads and writes in its own proportion. Several chunks at the same time have a pace
     * of their own, the second one. */
    struct heal_pace pace[HEAL_KINDS][2];
    bool is_busy;     /* Users needed the disks when the last chunk was healed. */
    bool has_recoded; /* Chunks got another scheme since all was last done. */
    bool has_worked;  /* The result of that was not logged yet. */

    bool is_restored; /* The stored state was read. */
    bool has_checked; /* The first look at the stores was followed up. */
    bool is_changed;  /* The stores have changed, and it is not decided yet what follows. */
    bool is_due;      /* A pass is needed, after the one that is running. */
    /* A state is stored, or the walks have outlasted their first slice. Otherwise a restart just
     * repeats them. */
    bool keeps_state;
    int64_t walk_ns; /* time spent on walks since the last pass or audit began */
    uint64_t layout; /* heal_stores_layout() at the start of the last pass; 0: unknown */
    uint64_t audit_day;
    int64_t first_audit_ns;
    int64_t audit_at_ns[2]; /* end of the pause of the audit of registers, and of files */
    struct heal_state stored;
    int64_t store_at_ns; /* The position is not stored again before this time. */

    struct heal_queue failed; /* repairs that are tried again at retry_at_ns */
    bool has_more_failed;
    int64_t retry_at_ns, retry_ns; /* time of the next try, or 0; the pause before it */
    uint64_t read_bytes;           /* value of fetch.stats.bytes after the last chunk */
    struct shared_node_set missed;

    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    struct repair_report report;
    uint64_t corrupt_taken; /* damaged records of all stores whose chunks were already listed */
    struct heal_estimate estimate;
};

/* Say whether the walks run at full speed. */
static inline bool heal_is_in_slice(const struct heal *h)
{
    return h->walk_ns < h->config.slice_ns;
}

/* ---- meta/repair/heal_report.c ---- */

/* Update h->forecast if it is due. This may wait for the metadata. */
void heal_report_forecast(struct heal *h, int64_t now_ns);
void heal_report_update(struct heal *h);

/* ---- meta/repair/heal_evacuate.c ---- */

/* Drain a disk that reports its own failure, if that is safe. This may wait for the metadata. */
void heal_evacuate(struct heal *h, int64_t now_ns);

/* ---- meta/repair/heal_labels.c ---- */

/* Record the serial numbers that have changed. This may wait for the metadata. */
void heal_labels_update(struct heal *h, int64_t now_ns);

/* ---- meta/repair/heal_work.c ---- */

/* Heal a chunk that a reader has reported. Returns false if there is none. */
bool heal_work_reported(struct heal *h);
/* Queue the chunks that scrubs have found damaged since the last time. */
void heal_work_damaged(struct heal *h);
/* Work on some queued chunks of this kind. Returns how long to pause then. */
int64_t heal_work_queued(struct heal *h, enum heal_kind kind);
/* Queue again what has failed, if its pause is over. */
void heal_work_retry(struct heal *h, int64_t now_ns);

#endif
