/* report: what was measured, as a table for people while it is measured, or as one JSON object for
 * programs at the end. The names are a public interface (docs/PERFORMANCE.md).
 *
 * Threads: one. */
#ifndef VS_FS_ADMIN_BENCH_REPORT_H
#define VS_FS_ADMIN_BENCH_REPORT_H

#include "common/base/json.h"

struct report {
    struct vs_json *root;         /* the object that is printed at the end */
    struct vs_json *tests, *test; /* its member, and the member of that for what runs; borrowed */
    bool json;
};

void report_open(struct report *r, bool json);
void report_close(struct report *r); /* The struct may be zeroed. */

/* A fact about the whole run: a member of the root. */
void report_fact(struct report *r, const char *key, const char *text);
void report_fact_u64(struct report *r, const char *key, uint64_t v);

/* The next figures are of this test; the sentence says what is done. */
void report_test(struct report *r, const char *name, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* How much work the test does; not in the table, since the sentence says it. */
void report_amount(struct report *r, const char *key, uint64_t v);
/* How much each storage node has sent for the test: `nodes`, a list. */
void report_nodes(struct report *r, const uint64_t *read_bytes, unsigned count);
/* A figure of the test. `key` is one of those in report.c. */
void report_figure(struct report *r, const char *key, double v);

/* Print the JSON object if it is wanted. -ENOMEM. */
int report_finish(const struct report *r);

#endif
