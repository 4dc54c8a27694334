/* problem: builds the member `problems` of a report (docs/reference/REPORTS.md).
 *
 * Happy path: problem_begin() appends a problem, and the other calls add to the last one:
 *
 *   { "cause": "node_down", "state": "degraded", "title": "Disk n7 is down",
 *     "place": "/mnt/disk7", "consequence": "All files can be read.", "nodes": ["n7"],
 *     "remedies": [ { "text": "Mount an empty disk at /mnt/disk7, and run:",
 *                     "command": "vstackfs node replace n7 /mnt/disk7",
 *                     "action": "replace", "node": "n7" } ] }
 *
 * Failure: without memory, text is missing; `state` and `cause` of the list are still right.
 *
 * No I/O. Threads: none. */
#ifndef VS_META_REPORT_PROBLEM_H
#define VS_META_REPORT_PROBLEM_H

#include "meta/report/verdict.h"

#define PROBLEM_FORMAT(at) __attribute__((format(printf, at, (at) + 1)))

struct problem_list {
    enum verdict_state state;          /* of the first fault; VERDICT_OK without one */
    const char *cause;                 /* of the first fault; "none" without one */
    unsigned fault_count;              /* problems whose state is not VERDICT_OK */
    bool has_disk_fault;               /* a fault names a node */
    char causes[VERDICT_CAUSES_BYTES]; /* of all faults, each followed by a space */
    struct vs_json *problems;          /* the caller takes or frees it */
    /* private from here: parts of the last problem */
    struct vs_json *last, *nodes, *remedies, *remedy;
    bool is_last_a_fault;
};

void problem_list_init(struct problem_list *p);
bool problem_list_has(const struct problem_list *p, const char *cause);

/* `cause` is static. With VERDICT_OK the problem is a notice, which does not change the verdict.
 * The title is a sentence without its full stop. */
void problem_begin(struct problem_list *p, enum verdict_state state, const char *cause,
                   const char *title, ...) PROBLEM_FORMAT(4);
/* Append to where it is, such as a path or a serial number. The parts are joined by commas. */
void problem_add_place(struct problem_list *p, const char *fmt, ...) PROBLEM_FORMAT(2);
/* Append a sentence to the consequence. It gets a capital letter and a full stop if it lacks them,
 * so it must not begin with a name. */
void problem_add_consequence(struct problem_list *p, const char *fmt, ...) PROBLEM_FORMAT(2);
void problem_add_node(struct problem_list *p, const char *id);
/* Copy an array of paths, of `count` files in all. */
void problem_set_files(struct problem_list *p, const struct vs_json *paths, uint64_t count);
/* `left_s` is 0 if it is unknown. */
void problem_set_progress(struct problem_list *p, unsigned percent, uint64_t left_s);

/* Append a remedy. Its text ends with a colon if a command follows. */
void problem_add_remedy(struct problem_list *p, const char *fmt, ...) PROBLEM_FORMAT(2);
/* Append to the command of the last remedy. The only conversion is %s, which is quoted as one word
 * of a shell. */
void problem_add_command(struct problem_list *p, const char *fmt, ...) PROBLEM_FORMAT(2);
/* Name the function of the web page that does the same as the last remedy. `node` may be NULL. */
void problem_set_action(struct problem_list *p, const char *action, const char *node);

#endif
