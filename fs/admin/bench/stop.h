/* stop: ends a benchmark early, so that it can remove its files: SIGINT (Ctrl-C), SIGTERM, SIGHUP.
 * A second such signal ends the process at once.
 *
 * Threads: any. */
#ifndef VS_FS_ADMIN_BENCH_STOP_H
#define VS_FS_ADMIN_BENCH_STOP_H

#include <stdint.h>

void bench_stop_on_signals(void);
bool bench_is_stopped(void);
/* Sleep until a time of the monotonic clock (common/base/clock.h). False: it was stopped. */
bool bench_sleep_until(int64_t until_ns);

#endif
