/* work_view: the progress of background work, judged by the status of a mount or a cluster.
 *
 * Happy path: each status gives a line with a bar and the time left, until one proves that the work
 * is complete. Failure: work that has had an obstacle for WORK_OBSTACLE_S, or has made no progress
 * for a long time, is blocked. So is work that only waits for the release of a deletion hold. A
 * report that lacks a number proves nothing.
 *
 * No I/O and no clock. Threads: none. */
#ifndef VS_FS_ADMIN_TERMINAL_WORK_VIEW_H
#define VS_FS_ADMIN_TERMINAL_WORK_VIEW_H

#include "common/base/json.h"
#include "fs/admin/terminal/lines.h"

/* Longer than reports need to catch up with a command, or a hard disk to spin up. */
#define WORK_OBSTACLE_S    20
#define WORK_STALL_S       1800
#define WORK_SCRUB_STALL_S (12 * 3600) /* One percent of a large, busy disk takes hours. */
#define WORK_TEXT_BYTES    512

enum work_kind { WORK_DRAIN, WORK_REPLACE, WORK_RECODE, WORK_SCRUB };
enum work_state { WORK_RUNNING, WORK_COMPLETE, WORK_BLOCKED };

struct work {
    enum work_kind kind;
    const char *node;             /* WORK_DRAIN, WORK_REPLACE */
    const struct vs_json *before; /* WORK_SCRUB: the status before the request, */
    const struct vs_json *asked;  /* and the nodes of the response */
    /* results of the last step */
    uint64_t done, total;           /* total 0: not known */
    uint64_t left_s;                /* 0: not known */
    char damaged_nodes[200];        /* WORK_SCRUB: "n2, n4" */
    uint64_t damaged, skipped;      /* WORK_SCRUB: fragments found, and disks not scrubbed */
    char detail[WORK_TEXT_BYTES];   /* what is left */
    char obstacle[WORK_TEXT_BYTES]; /* "": none */
    bool is_held;                   /* the obstacle is a deletion hold */
    /* private from here; zeroed */
    uint64_t mark; /* changes with all progress */
    uint64_t moved_ms,
        clear_ms; /* time of the last progress, and of the last step without obstacle */
    bool has_first;
    uint64_t first_done;
};

/* Say whether the status of a mount or a cluster reports a deletion hold. */
bool work_view_has_hold(const struct vs_json *status);

/* Take a status that was requested `elapsed_ms` after the command had taken effect. */
enum work_state work_step(struct work *w, const struct vs_json *status, uint64_t elapsed_ms);
/* Append the line for the last step. */
void work_view_line(struct lines *l, const struct work *w);
/* Append a line for each kind of work that a status reports. Commands end with `option`. */
void work_view_status(struct lines *l, const struct vs_json *status, const char *option);

#endif
