/* min_timeout: reads VSTACK_MIN_TIMEOUT, and applies it. */
#include "common/os/min_timeout.h"
#include "common/base/clock.h"
#include "common/base/decimal.h"
#include "common/base/log.h"
#include <pthread.h>

static pthread_once_t once = PTHREAD_ONCE_INIT;
static _Atomic unsigned min_ms;

static void read_environment(void)
{
    const char *name = "VSTACK_METADATA_TIMEOUT", *text = getenv(name); /* the former name */
    uint64_t seconds;

    if (text == NULL) {
        name = "VSTACK_MIN_TIMEOUT";
        text = getenv(name);
    }
    if (text == NULL || *text == '\0')
        return;
    if (vs_decimal(&text, MIN_TIMEOUT_S_MAX, &seconds) == 0 && *text == '\0')
        min_ms = (unsigned)seconds * 1000;
    else
        vs_warn("%s: not a number of seconds from 0 to %d -> ignored", name, MIN_TIMEOUT_S_MAX);
}

unsigned vs_timeout_ms(unsigned ms)
{
    unsigned bound_ms;

    pthread_once(&once, read_environment);
    bound_ms = min_ms;
    return ms > bound_ms ? ms : bound_ms;
}

int64_t vs_timeout_ns(int64_t ns)
{
    int64_t bound_ns = vs_timeout_ms(0) * VS_NS_PER_MS;

    return ns > bound_ns ? ns : bound_ns;
}

void vs_min_timeout_set_ms(unsigned ms)
{
    pthread_once(&once, read_environment);
    min_ms = ms;
}
