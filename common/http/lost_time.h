/* lost_time: the time in which this process should have run, but was not scheduled. That happens on
 * an overloaded machine, under a CPU quota, and in a paused virtual machine. A peer must not be
 * blamed for it, so timeouts for peers are measured by vs_scheduled_ns().
 *
 * Event loops report it: whatever part of their time is neither a planned sleep nor CPU time. They
 * notice a delay only when they want to run, so they sleep for at most LOST_TIME_SLEEP_NS while
 * they expect a prompt response. An idle process has no additional wake-ups.
 *
 * Threads: a meter belongs to one thread; any thread may read the times. */
#ifndef VS_COMMON_HTTP_LOST_TIME_H
#define VS_COMMON_HTTP_LOST_TIME_H

#include "common/base/clock.h"

#define LOST_TIME_SLEEP_NS (10 * VS_NS_PER_MS)

/* Return the sum since the start of the process. */
int64_t vs_lost_ns(void);

/* Return the monotonic time less that sum. It steps back when a delay is reported. */
static inline int64_t vs_scheduled_ns(void)
{
    return vs_now_ns(&vs_clock_system) - vs_lost_ns();
}

/* Zeroed: the first update begins the measurement. */
struct lost_time_meter {
    int64_t updated_ns, cpu_ns; /* monotonic time, and CPU time of the thread, at the last update */
    int64_t slept_ns;           /* since then, as planned */
};

/* The thread has slept since `began_ns`, and had planned to do so for at most `planned_ns`. */
void lost_time_note_sleep(struct lost_time_meter *m, int64_t began_ns, int64_t planned_ns);
/* For a thread without a meter: its timed wait has just ended, `late_ns` after the planned time. */
void lost_time_note_late_wake(int64_t late_ns);
/* Report the delays of this thread. Call this before deadlines are checked. */
void lost_time_update(struct lost_time_meter *m);

#endif
