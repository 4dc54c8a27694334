/* heal_rig: the repair (meta/repair/heal.h) on a collect_rig, with files of many chunks, and counts
 * of its requests to the metadata. */
#ifndef VS_TESTS_HEAL_RIG_H
#define VS_TESTS_HEAL_RIG_H

#include "meta/repair/heal.h"
#include "tests/support/collect_rig.h"
#include "tests/support/meta_twist.h"
#include "tests/support/timing.h"
#include <time.h>

#define HRIG_LOOK_NS     (2 * VS_NS_PER_MS)
#define HRIG_CHUNK_BYTES 300

struct heal_rig {
    struct collect_rig *f;
    struct vs_exec *compute;
    struct heal_config config;
    struct heal *heal;
    struct repair_report report; /* the last one of HRIG_AWAIT() */
    /* Only after hrig_count(): */
    _Atomic uint64_t requests[META_OPS], registers_read;
    meta_twist_fn *answered; /* is called for each request, with the rig; may be NULL */
};

struct hrig_file {
    uint64_t ino;
    unsigned count;
    struct vs_id chunks[256];
};

/* Wait until `condition` holds; it may read r->report. */
#define HRIG_AWAIT(r, condition)                                                                   \
    do {                                                                                           \
        const int64_t hrig_until_ns = vs_now_ns(&vs_clock_system) + HANG_NS;                       \
                                                                                                   \
        for (heal_get_report((r)->heal, &(r)->report); !(r)->report.is_known || !(condition);      \
             heal_get_report((r)->heal, &(r)->report)) {                                           \
            assert_true(vs_now_ns(&vs_clock_system) < hrig_until_ns);                              \
            nanosleep(&(struct timespec){ .tv_nsec = HRIG_LOOK_NS }, NULL);                        \
        }                                                                                          \
    } while (0)

/* Its real time stands still, so that no audit begins because a test runs at midnight. */
extern const struct vs_clock hrig_clock;

/* Walks are paced from their first page on, and the queue is short. The repair is not started yet.
 */
struct heal_rig *hrig_new(unsigned nodes);
void hrig_free(struct heal_rig *r);
/* Count requests from the next start on. The repair is not told of new placements then. */
void hrig_count(struct heal_rig *r);
/* Start the repair, after stopping it if it runs. The counts begin at 0. */
void hrig_start(struct heal_rig *r);
void hrig_stop(struct heal_rig *r);
/* Say whether the last report has nothing queued, and no walk. */
bool hrig_is_idle(const struct heal_rig *r);
/* Wait until the library has its first audit behind it, and has stored that. */
void hrig_await_audited(struct heal_rig *r);

uint64_t hrig_mkdir(struct heal_rig *r, uint64_t dir, const char *name);
/* Store a file of at most 256 chunks as 3+2. Chunk i is on the five nodes from first + i % sets. */
struct hrig_file hrig_put(struct heal_rig *r, uint64_t dir, const char *name, unsigned count,
                          unsigned first, unsigned sets);
void hrig_set_form(struct heal_rig *r, uint64_t ino, const char *form);
void hrig_set_rule(struct heal_rig *r, const char *name, const char *value);
/* Say whether all chunks of a file have this scheme; whether all are on the same nodes. */
bool hrig_is_stored_as(struct heal_rig *r, const struct hrig_file *file, const char *form);
bool hrig_is_on_one_set(struct heal_rig *r, const struct hrig_file *file);

#endif
