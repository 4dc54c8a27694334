/* views: counts how often a file was watched. There is the number of all views, and the heat, which
 * counts recent views more: it loses half of its value in 30 days.
 *
 * Each minute a mount reports its views in one entry of the journal. A report that got no answer is
 * sent again with the same id. It is counted only once, because a file remembers the ids of its
 * last VIEWS_RECENT_MAX reports.
 *
 * The arithmetic uses only integers, so that all replicas get exactly the same values.
 *
 * Pure. docs/FORMAT.md has every byte. */
#ifndef VS_META_MODEL_VIEWS_H
#define VS_META_MODEL_VIEWS_H

#include "common/base/codec.h"
#include "common/base/id.h"

#define VIEWS_HALF_LIFE_S (INT64_C(30) * 24 * 3600)
#define VIEWS_HEAT_ONE    UINT64_C(65536) /* heat that one view adds */
#define VIEWS_RECENT_MAX  16
#define VIEWS_REPORT_MAX  1024    /* number of files in one report */
#define VIEWS_COUNT_MAX   1000000 /* number of views of one file in one report */

/* The views of a file. All fields are zero if it was never watched. */
struct views {
    uint64_t views;
    uint64_t heat; /* heat at the time `at_s`, in units of 1 / VIEWS_HEAT_ONE */
    int64_t at_s;  /* time of the last view in seconds since 1970 */
    uint8_t recent_count;
    struct vs_id recent[VIEWS_RECENT_MAX]; /* ids of the last reports, the oldest first */
};

/* Return the heat at the time `now_s`. A time before the last view counts as that of the last
 * view. */
uint64_t views_heat(const struct views *v, int64_t now_s);
/* Count the views of a report. False: this report was counted before. */
bool views_add(struct views *v, const struct vs_id *report, uint32_t count, int64_t now_s);

/* The fields of a struct views, for meta/model/record.h. */
vs_fields_fn views_fields;

/* ---- reports: the value of a VIEWS entry ---- */

struct views_item {
    uint64_t ino;
    uint32_t count; /* number of views, 1 .. VIEWS_COUNT_MAX */
    struct vs_id report;
};

/* Append a report to `ret`. The items must be in ascending order of their inodes, each of which
 * occurs once. -EINVAL, -ENOMEM. */
int views_report_encode(const struct views_item *items, unsigned count, struct vs_buf *ret);
/* Return the number of items in a report. -VS_ECORRUPT: also if they are not in order. */
int views_report_count(const void *bytes, size_t len);
/* Return item `i` of a report that views_report_count() has accepted. */
struct views_item views_report_item(const void *bytes, unsigned i);

#endif
