/* history: what a node remembers of its disk, and the warning that follows (DISK_FAULTS.md).
 *
 * One small incident proves little, since a power cut or a loose cable causes damage too. So a
 * warning needs a repetition, many damaged fragments, or evidence from SMART. Reallocated sectors
 * have been dealt with, and warn only if they grow; unreadable ones warn from zero. An
 * acknowledgement accepts the present state; anything worse warns again.
 *
 * No I/O; times are arguments, in seconds since 1970. Threads: the owner serialises calls. */
#ifndef VS_NODE_DRIVE_HISTORY_H
#define VS_NODE_DRIVE_HISTORY_H

#include "common/base/disk_set.h"
#include "node/drive/smart.h"

#define HISTORY_INCIDENTS_MAX    8
#define HISTORY_INCIDENT_S       86400 /* or until the next scrub pass */
#define HISTORY_MEMORY_DAYS      90
#define HISTORY_DAMAGE_INCIDENTS 3
#define HISTORY_DAMAGE_FRAGMENTS 10 /* in one incident */
#define HISTORY_ERROR_INCIDENTS  2
#define HISTORY_SLOW_WINDOW_S    600
#define HISTORY_SLOW_READS       20 /* in a window; a spin-up causes only a few */
#define HISTORY_SLOW_WINDOWS     3

/* A zeroed struct is an empty history. */
struct disk_history {
    struct history_incident {
        uint64_t at_s, scrub_pass, fragments, read_errors;
    } incidents[HISTORY_INCIDENTS_MAX]; /* the oldest first */
    unsigned incident_count;
    struct history_drive {
        char serial[DISK_LABEL_BYTES];
        uint64_t sectors[SMART_COUNTERS]; /* accepted without a warning */
        uint64_t accepted_c;              /* acknowledged temperature */
        uint64_t accepted_caution;        /* enum smart_caution */
        bool is_failure_accepted;
    } drives[DISK_SET_MAX];
    unsigned drive_count;
    uint64_t slow_windows; /* consecutive ones, not counting those with few reads */
    /* The rest is not stored. */
    bool is_changed; /* since the owner has cleared this */
    uint64_t window_s, window_reads, window_slow_reads;
};

/* Note fragments that were newly found damaged, and reads that failed with an I/O error. */
void history_note_damage(struct disk_history *h, uint64_t now_s, uint64_t scrub_pass,
                         uint64_t fragments, uint64_t read_errors);
/* Note reads since the last call, and how many of them were slow without a known reason. */
void history_note_reads(struct disk_history *h, uint64_t now_s, uint64_t reads, uint64_t slow);
/* Note the SMART data of the node's `count` disks. */
void history_note_smart(struct disk_history *h, const struct smart_disk *disks, unsigned count);
void history_acknowledge(struct disk_history *h, const struct smart_disk *disks, unsigned count);
void history_judge(const struct disk_history *h, const struct smart_disk *disks, unsigned count,
                   uint64_t now_s, struct disk_condition *ret);

/* Return the stored form (docs/FORMAT.md), which the caller frees; NULL without memory. */
char *history_print(const struct disk_history *h);
/* Read it. An invalid text gives an empty history. */
void history_parse(const char *text, size_t len, struct disk_history *ret);

#endif
