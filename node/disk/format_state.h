/* format_state: two small files that a store keeps about itself: which runs ended with an I/O
 * error, and the position of the scrub. One block each, in the form of node/disk/format.h.
 *
 * Neither is needed to serve: without `faults` earlier errors of the disk are forgotten; without
 * `scrub` the current pass begins again. Pure. Threads: any. */
#ifndef VS_NODE_DISK_FORMAT_STATE_H
#define VS_NODE_DISK_FORMAT_STATE_H

#include "node/disk/format.h"

#define SB_FAULTS_NAME  "faults"
#define SB_SCRUB_NAME   "scrub"
/* Only its existence counts, so a power cut cannot damage it. */
#define SB_REMOVED_NAME "removed"
#define SB_FAULTS_MAX   16u /* number of errors in the file, the newest ones */

/* An I/O error that took the store down. The list has the oldest first. */
struct sb_fault {
    uint64_t at_ns; /* time of the error in nanoseconds since 1970 */
    uint32_t err;   /* errno value, positive */
};
struct sb_fault_list {
    uint32_t count;
    struct sb_fault v[SB_FAULTS_MAX];
};
void sb_fault_list_encode(const struct sb_fault_list *l, uint8_t block[SB_BLOCK_BYTES]);
int sb_fault_list_decode(const uint8_t block[SB_BLOCK_BYTES], struct sb_fault_list *ret);
/* Add an error. A full list loses its oldest one. */
void sb_fault_list_add(struct sb_fault_list *l, const struct sb_fault *f);
/* Say whether two of the errors are at most `window_ns` apart. Their order does not matter, because
 * a clock may have been set back. */
bool sb_fault_list_has_pair_within(const struct sb_fault_list *l, uint64_t window_ns);

/* The position of the scrub. A pass reads the files from the highest id downwards. Files that the
 * last start had to walk after an unclean stop are read first. */
struct sb_scrub_pos {
    uint64_t pass;     /* number of the last pass that was begun; 0 when there is none */
    uint64_t ended;    /* number of the last pass that was completed; 0 when there is none */
    uint64_t began_ns; /* begin of the current pass in nanoseconds since 1970 */
    uint64_t ended_ns; /* end of the last completed pass in nanoseconds since 1970 */
    uint64_t next;     /* the pass continues with the highest file id that is at most this */
    /* the files to read first have ids from this one (0: there are none) ... */
    uint64_t unclean_next;
    uint64_t unclean_low;    /* ... down to this one */
    uint64_t done_bytes;     /* bytes of the files that this pass has read */
    uint64_t found;          /* number of damages found in this pass */
    uint64_t previous_found; /* the same for the pass before it */
    /* number of days on which the store has run while its scrub was overdue, and the last of them
     * in days since 1970; a completed pass sets both to 0 */
    uint64_t overdue_days, last_overdue_day;
};
void sb_scrub_pos_encode(const struct sb_scrub_pos *p, uint8_t block[SB_BLOCK_BYTES]);
int sb_scrub_pos_decode(const uint8_t block[SB_BLOCK_BYTES], struct sb_scrub_pos *ret);

#endif
