/* What a film that has taken control of its parser cannot do. Each test forks a process that enters
 * the sandbox and tries something, with a file and a loopback socket of its own.
 *
 * The test program is its own child (--cutter), too: one that is killed costs the description of
 * one film. */
#include "ingest/cut/cutter.h"
#include "ingest/cut/host.h"
#include "ingest/cut/proto.h"
#include "ingest/cut/sandbox.h"
#include "tests/support/cutter_rig.h"
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/seccomp.h>
#include <seccomp.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

enum { WORKED, REFUSED, FAILED_OTHERWISE, NO_SANDBOX };

static char own_file[] = "/tmp/vstack-sandbox.XXXXXX";
static struct sockaddr_in own_server = { .sin_family = AF_INET };

static int result_of(long r)
{
    return r >= 0 ? WORKED : errno == EACCES ? REFUSED : FAILED_OTHERWISE;
}

/* The first descriptor that the sandbox leaves open is a socket that is not connected yet. */
static int try_connect(void)
{
    return result_of(
        connect(CUTTER_FD_IN, (const struct sockaddr *)&own_server, sizeof(own_server)));
}

static int try_socket(void)
{
    return result_of(socket(AF_INET, SOCK_STREAM, 0));
}

static int try_exec(void)
{
    char *argv[] = { own_file, NULL };

    return result_of(execv(own_file, argv));
}

static int try_open(void)
{
    return result_of(open(own_file, O_RDONLY));
}

static long path_call; /* the system call that try_path_call() makes */

/* The other arguments are invalid: only the filter answers EACCES. */
static int try_path_call(void)
{
    return result_of(syscall(path_call, -1L, NULL, NULL, 0L, NULL));
}

static int try_create(void)
{
    return result_of(syscall(SYS_mkdirat, AT_FDCWD, own_file, 0700));
}

static int try_fork(void)
{
    return result_of(fork());
}

static int try_signal(void)
{
    return result_of(kill(getpid(), 0));
}

static int try_executable_memory(void)
{
    return mmap(NULL, 4096, PROT_READ | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED
               ? WORKED
               : REFUSED;
}

static int try_to_work(void)
{
    char *bytes = malloc(50 << 20);

    if (bytes == NULL)
        return FAILED_OTHERWISE;
    memset(bytes, 1, 50 << 20);
    free(bytes);
    return write(CUTTER_FD_OUT, "x", 1) == 1 ? WORKED : FAILED_OTHERWISE;
}

static bool enter(void)
{
    return cutter_sandbox_enter();
}

static bool enter_landlock_alone(void)
{
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && cutter_sandbox_landlock();
}

static bool enter_without_landlock(void)
{
    scmp_filter_ctx old_kernel = seccomp_init(SCMP_ACT_ALLOW);

    seccomp_rule_add(old_kernel, SCMP_ACT_ERRNO(ENOSYS), SYS_landlock_create_ruleset, 0);
    return seccomp_load(old_kernel) == 0 && !cutter_sandbox_landlock() && cutter_sandbox_enter();
}

/* What waitpid() says of a process that did this. */
static int status_of(bool (*enter_it)(void), int (*attempt)(void))
{
    int status, sink = open("/dev/null", O_WRONLY), client = socket(AF_INET, SOCK_STREAM, 0);
    pid_t pid = fork();

    assert_true(pid >= 0);
    if (pid == 0) {
        sink = fcntl(sink, F_DUPFD, 10);
        client = fcntl(client, F_DUPFD, 10);
        if (dup2(client, CUTTER_FD_IN) < 0 || dup2(sink, CUTTER_FD_OUT) < 0 || !enter_it())
            _exit(NO_SANDBOX);
        _exit(attempt());
    }
    close(sink);
    close(client);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return status;
}

static void assert_ends_with(int status, int result)
{
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), result);
}

static void assert_killed(int status)
{
    assert_true(WIFSIGNALED(status));
    assert_int_equal(WTERMSIG(status), SIGSYS);
}

/* Sanitizers need files and system calls themselves, so the sandbox has neither wall then. */
static void skip_without_seccomp(void)
{
    if (syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, NULL) < 0 && errno == ENOSYS) {
        print_message("skipped: this kernel or emulator has no seccomp\n");
        skip();
    }
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    print_message("skipped: with sanitizers the sandbox only limits resources\n");
    skip();
#endif
}

static void what_parsing_needs_works(void **state)
{
    (void)state;
    assert_ends_with(status_of(enter, try_to_work), WORKED);
}

static void files_and_processes_are_refused(void **state)
{
    (void)state;
    skip_without_seccomp();
    assert_ends_with(status_of(enter, try_open), REFUSED);
    assert_ends_with(status_of(enter, try_fork), REFUSED);
}

/* The C library picks the form by architecture and version; arm64 has only the *at forms. */
static void every_form_of_a_path_lookup_is_refused(void **state)
{
    static const long calls[] = {
        SYS_faccessat, SYS_faccessat2, SYS_newfstatat, SYS_openat,   SYS_readlinkat, SYS_statx,
#ifdef SYS_access
        SYS_access,    SYS_lstat,      SYS_open,       SYS_readlink, SYS_stat,
#endif
    };

    (void)state;
    skip_without_seccomp();
    for (size_t i = 0; i < sizeof(calls) / sizeof(calls[0]); i++) {
        path_call = calls[i];
        assert_ends_with(status_of(enter, try_path_call), REFUSED);
    }
}

static void whoever_connects_executes_or_signals_is_killed(void **state)
{
    int (*const attempts[])(void) = { try_connect, try_socket, try_exec,
                                      try_create,  try_signal, try_executable_memory };

    (void)state;
    skip_without_seccomp();
    for (size_t i = 0; i < sizeof(attempts) / sizeof(attempts[0]); i++)
        assert_killed(status_of(enter, attempts[i]));
}

static void landlock_alone_refuses_files(void **state)
{
    int status;

    (void)state;
    status = status_of(enter_landlock_alone, try_open);
    if (WIFEXITED(status) && WEXITSTATUS(status) == NO_SANDBOX) {
        print_message("skipped: this kernel has no Landlock\n");
        skip();
    }
    assert_ends_with(status, REFUSED);
    assert_ends_with(status_of(enter_landlock_alone, try_exec), REFUSED);
}

static void without_landlock_the_system_calls_are_limited(void **state)
{
    (void)state;
    skip_without_seccomp();
    assert_ends_with(status_of(enter_without_landlock, try_open), REFUSED);
    assert_killed(status_of(enter_without_landlock, try_connect));
}

/* Enough of a film to need a parser. */
static int64_t read_magic(void *arg, uint64_t offset, void *dst, size_t len)
{
    static const char magic[] = { 'F', 'L', 'V' };

    (void)arg;
    assert_true(offset == 0 && len >= sizeof(magic));
    memcpy(dst, magic, sizeof(magic));
    return sizeof(magic);
}

static void a_killed_parser_costs_one_description(void **state)
{
    struct cutter_probe_result r;
    struct cutter *c = NULL;

    (void)state;
    skip_without_seccomp();
    assert_int_equal(cutter_rig_start(&c, "/proc/self/exe"), 0);
    for (unsigned n = 0; n < 2; n++)
        assert_int_equal(cutter_probe(c, 1000, read_magic, NULL, &r), -EPIPE);
    cutter_stop(c);
}

static int connect_instead(const char *format)
{
    (void)format;
    return cutter_sandbox_enter() ? try_socket() : NO_SANDBOX;
}

static int own_things_make(void **state)
{
    socklen_t len = sizeof(own_server);
    int fd = mkstemp(own_file), server = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    (void)state;
    own_server.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (fd < 0 || fchmod(fd, 0700) < 0 || close(fd) < 0 ||
        bind(server, (const struct sockaddr *)&own_server, len) < 0 || listen(server, 8) < 0)
        return -1;
    return getsockname(server, (struct sockaddr *)&own_server, &len);
}

static int own_things_remove(void **state)
{
    (void)state;
    return unlink(own_file);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_parsing_needs_works),
        cmocka_unit_test(files_and_processes_are_refused),
        cmocka_unit_test(every_form_of_a_path_lookup_is_refused),
        cmocka_unit_test(whoever_connects_executes_or_signals_is_killed),
        cmocka_unit_test(landlock_alone_refuses_files),
        cmocka_unit_test(without_landlock_the_system_calls_are_limited),
        cmocka_unit_test(a_killed_parser_costs_one_description),
    };

    if (argc > 1 && strcmp(argv[1], "--cutter") == 0)
        return cutter_host_main(connect_instead);
    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, own_things_make, own_things_remove);
}
