/* The HTTP client and a name server that does not answer. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/http/client.h"
#include "tests/support/http_rig.h"

#include <dlfcn.h>
#include <netdb.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#define NAME_SILENT "silent.test" /* no server answers for this name */

/* Posted when a thread asks for NAME_SILENT, when it may go on, and when it has gone on. */
static sem_t asked, go_on, gone_on;

typedef int getaddrinfo_fn(const char *name, const char *service, const struct addrinfo *hints,
                           struct addrinfo **ret);

/* The resolver of this program. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
                struct addrinfo **ret)
{
    getaddrinfo_fn *real = (getaddrinfo_fn *)dlsym(RTLD_NEXT, "getaddrinfo");

    if (name == NULL || strcmp(name, NAME_SILENT) != 0)
        return real(name, service, hints, ret);
    sem_post(&asked);
    sem_wait(&go_on);
    sem_post(&gone_on);
    return EAI_AGAIN;
}

/* False: not posted within the time that a test may wait. */
static bool sem_await(sem_t *s)
{
    struct timespec until;

    clock_gettime(CLOCK_REALTIME, &until);
    until.tv_sec += HANG_S;
    return sem_timedwait(s, &until) == 0;
}

/* One thread moves the bytes of all hosts. */
static void a_name_without_an_answer_holds_up_neither_its_request_nor_other_hosts(void **state)
{
    const struct http_host_config config = { .origin = "http://" NAME_SILENT ":1",
                                             .connections_max = 1,
                                             .queue_max = 1,
                                             .connect_timeout_ms = HTTP_CLIENT_TIMEOUT_MS_MAX };
    struct http_call *silent = http_call_new(), *other = http_call_new();
    struct http_rig *f = *state;
    struct http_host *host;
    bool cancelled;

    sem_init(&asked, 0, 0);
    sem_init(&go_on, 0, 0);
    sem_init(&gone_on, 0, 0);
    http_rig_serve(f, http_answer_ok, NULL);
    assert_int_equal(http_host_open(&host, f->client, &config), 0);
    http_client_submit(host, &silent->r);
    assert_true(sem_await(&asked));
    http_client_cancel(&silent->r);
    cancelled = sem_await(&silent->done);
    sem_post(&go_on); /* else the test itself would hang */
    assert_true(cancelled);
    assert_int_equal(silent->r.status, -ECANCELED);
    assert_int_equal(http_call_run(f, other), 0);
    assert_true(sem_await(&gone_on));
    http_host_close(host);
    http_call_free(silent);
    http_call_free(other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            a_name_without_an_answer_holds_up_neither_its_request_nor_other_hosts, http_rig_setup,
            http_rig_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
