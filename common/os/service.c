/* Signals, limits and the readiness line of a daemon. Failure modes: a limit that cannot be raised
 * stays as it is; a "ready" that cannot be delivered is dropped. */
#include "common/os/service.h"

#include "common/os/log_file.h"
#include "common/os/sd_notify.h"

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

static void raise_limits(void)
{
    struct rlimit files;

    if (getrlimit(RLIMIT_NOFILE, &files) < 0 || files.rlim_cur == files.rlim_max)
        return;
    files.rlim_cur = files.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &files);
}

void vs_service_begin(sigset_t *ret_waited)
{
    raise_limits();
    /* The result does not matter: a terminal or the journal is no file that could be reopened. */
    (void)log_file_find();
    signal(SIGPIPE, SIG_IGN);
    sigemptyset(ret_waited);
    sigaddset(ret_waited, SIGTERM);
    sigaddset(ret_waited, SIGINT);
    sigaddset(ret_waited, SIGHUP);
    pthread_sigmask(SIG_BLOCK, ret_waited, NULL);
}

void vs_service_ready(const char *who, const char *listen, unsigned port, const char *data)
{
    int host = (int)(strrchr(listen, ':') - listen);
    char text[512];

    printf("%s ready on %.*s:%u\n", who, host, listen, port);
    fflush(stdout);
    snprintf(text, sizeof(text), "READY=1\nSTATUS=Serving %.400s on port %u", data, port);
    for (char *c = strchr(text, '\n') + 1; *c != '\0'; c++)
        if (*c == '\n')
            /* A line break in `data` would begin another variable of the message to systemd. */
            *c = ' ';
    (void)vs_sd_notify(text);
}
