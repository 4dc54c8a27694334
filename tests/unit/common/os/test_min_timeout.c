/* VSTACK_MIN_TIMEOUT raises shorter timeouts, and only those. */
#include "common/base/clock.h"
#include "common/os/min_timeout.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

/* A process reads the variable once, so each value needs a child. */
static void assert_timeout(const char *name, const char *value, unsigned ms, unsigned expected_ms)
{
    pid_t pid = fork();
    int status;

    assert_true(pid >= 0);
    if (pid == 0) {
        unsetenv("VSTACK_METADATA_TIMEOUT");
        setenv(name, value, 1);
        _exit(vs_timeout_ms(ms) != expected_ms ||
              vs_timeout_ns(ms * VS_NS_PER_MS) != expected_ms * VS_NS_PER_MS);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

static void only_shorter_timeouts_are_raised(void **state)
{
    (void)state;
    assert_timeout("VSTACK_MIN_TIMEOUT", "20", 2000, 20000);
    assert_timeout("VSTACK_MIN_TIMEOUT", "20", 30000, 30000);
    assert_timeout("VSTACK_MIN_TIMEOUT", "3600", 1, 3600000);
    assert_timeout("VSTACK_MIN_TIMEOUT", "0", 2000, 2000);
    assert_timeout("VSTACK_METADATA_TIMEOUT", "20", 5000, 20000);
}

static void an_invalid_value_is_ignored(void **state)
{
    static const char *const values[] = { "", "20s", "-1", " 20", "3601", "99999999999999999999" };

    (void)state;
    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++)
        assert_timeout("VSTACK_MIN_TIMEOUT", values[i], 2000, 2000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_shorter_timeouts_are_raised),
        cmocka_unit_test(an_invalid_value_is_ignored),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
