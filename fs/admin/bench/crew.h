/* crew: the same work on many threads, which begin at the same moment.
 *
 * Happy path: crew_run() returns when all are done. Failure: if the system has too few threads, no
 * work is begun. */
#ifndef VS_FS_ADMIN_BENCH_CREW_H
#define VS_FS_ADMIN_BENCH_CREW_H

/* The work of thread `i`. */
typedef void crew_fn(void *arg, unsigned i);

/* Run fn(arg, 0) .. fn(arg, count - 1). -EAGAIN, -ENOMEM. */
int crew_run(unsigned count, crew_fn *fn, void *arg);

#endif
