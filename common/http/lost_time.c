/* lost_time: see the header. */
#include "common/http/lost_time.h"
#include "common/base/cleanup.h"
#include <pthread.h>

#define DELAY_NS_MIN (2 * VS_NS_PER_MS) /* Timers and wake-ups are always a little late. */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static _Atomic int64_t lost_ns;  /* written under `lock` */
static int64_t counted_until_ns; /* under `lock` */

int64_t vs_lost_ns(void)
{
    return lost_ns;
}

/* Several threads report the same pause, which must count once. */
static void add_delay(int64_t delay_ns, int64_t now_ns)
{
    int64_t began_ns = now_ns - delay_ns;
    VS_LOCK_SCOPE(&lock);

    if (began_ns < counted_until_ns)
        began_ns = counted_until_ns;
    if (began_ns >= now_ns)
        return;
    lost_ns += now_ns - began_ns;
    counted_until_ns = now_ns;
}

void lost_time_note_sleep(struct lost_time_meter *m, int64_t began_ns, int64_t planned_ns)
{
    const int64_t slept_ns = vs_now_ns(&vs_clock_system) - began_ns;

    m->slept_ns += slept_ns < planned_ns ? slept_ns : planned_ns;
}

void lost_time_note_late_wake(int64_t late_ns)
{
    if (late_ns > DELAY_NS_MIN)
        add_delay(late_ns, vs_now_ns(&vs_clock_system));
}

void lost_time_update(struct lost_time_meter *m)
{
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    int64_t cpu_ns, delay_ns;

    if (now_ns - m->updated_ns < LOST_TIME_SLEEP_NS) /* The CPU time costs a system call. */
        return;
    cpu_ns = vs_thread_cpu_ns();
    delay_ns = now_ns - m->updated_ns - m->slept_ns - (cpu_ns - m->cpu_ns);
    if (m->updated_ns != 0 && delay_ns > DELAY_NS_MIN)
        add_delay(delay_ns, now_ns);
    *m = (struct lost_time_meter){ .updated_ns = now_ns, .cpu_ns = cpu_ns };
}
