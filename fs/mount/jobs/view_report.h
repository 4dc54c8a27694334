/* view_report: reports to the metadata once a minute which files were watched on this mount.
 *
 * Happy path: once a minute all handles with reads are judged (fs/mount/jobs/view_judge.h), both
 * open ones and those closed since. One journal entry stores the views (meta/model/views.h). A
 * handle is counted only once, and already while it is open, so that the view is not lost if the
 * mount is killed later. Failure: if the metadata cannot be reached, handles that were not judged
 * wait, and the same report is sent again a minute later with the same ids. If there are more than
 * VIEW_REPORT_HANDLES_MAX handles in a minute, the remaining ones wait for the next minute; if so
 * many closed ones wait, views are lost.
 *
 * Threads: any may call view_report_read() and view_report_closed(), which never block; the other
 * functions run on fs->ops. */
#ifndef VS_FS_MOUNT_JOBS_VIEW_REPORT_H
#define VS_FS_MOUNT_JOBS_VIEW_REPORT_H

#include "fs/mount/inode/vsfs.h"

#define VIEW_REPORT_S           60
#define VIEW_REPORT_HANDLES_MAX 1024
#define VIEW_REPORT_LEAST_MS    1000 /* A handle that was open for a shorter time is not judged. */

struct view_report;

/* The reads of a handle. It is a part of the handle, and is zeroed before the first read. */
struct view_track {
    _Atomic int64_t opened_ns; /* time of the first read; 0 before that */
    _Atomic uint64_t next, bytes;
    /* view_report.c uses the fields from here on, under its lock. */
    uint64_t ino;
    struct vs_list link; /* in no list before the first read and after the handle was counted */
    int64_t closed_ns;   /* 0 while the handle is open */
    uint64_t judged_in;  /* number of the run that has last judged it */
};

int view_report_start(struct view_report **ret, struct vsfs *fs);
/* Report the remaining views without a retry, and stop. NULL is allowed. */
void view_report_stop(struct view_report *v);
/* A handle of the file `ino` has read. `v` may be NULL. */
void view_report_read(struct view_report *v, struct view_track *t, uint64_t ino, uint64_t offset,
                      uint32_t bytes);
/* The handle is being closed, and its track may be freed afterwards. `v` may be NULL. */
void view_report_closed(struct view_report *v, struct view_track *t);
/* Judge all handles and report now. Returns the number of files; after a negative result the report
 * is sent again later. This blocks. For the periodic run, view_report_stop() and tests. */
int view_report_now(struct view_report *v);

#endif
