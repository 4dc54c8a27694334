/* web: the child of a mount with --web, vstackfs --page. It writes one line to standard output:
 * "+", the port, and maybe a sentence; or the reason why there is no page. */
#include "fs/mount/daemon/web.h"
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* What the child is told besides its paths. */
#define WEB_CHILD_LAN    "lan"
#define WEB_CHILD_ALWAYS "always"
#define WEB_CHILD_MANAGE "manage"

int web_child_main(int argc, char **argv)
{
    struct web_config config;
    char why[VS_WHY_BYTES];
    uint16_t port;

    if (argc < 7) /* After an upgrade, a supervisor of an older release passes fewer arguments. */
        return 1;
    config = (struct web_config){ .mountpoint = argv[1],
                                  .listen = argv[2],
                                  .beyond_loopback = strcmp(argv[3], WEB_CHILD_LAN) == 0,
                                  .users_file = argv[4],
                                  .always_sign_in = strcmp(argv[5], WEB_CHILD_ALWAYS) == 0,
                                  .manages = argc > 7 && strcmp(argv[7], WEB_CHILD_MANAGE) == 0,
                                  .hosts = argc > 8 ? argv[8] : NULL,
                                  .tls = argv[6][0] != '\0' ? argv[6] : NULL };
    signal(SIGPIPE, SIG_IGN);
    signal(SIGHUP, SIG_IGN); /* It asks the mount to open its log again. */
    umask(0022);             /* The files of the mount are private, uploaded films are not. */
    if (web_server_start(&config, &port, why) < 0) {
        puts(why);
        return 1;
    }
    printf("+%u %s\n", port, why);
    fflush(stdout);
    web_wait_for_end(config.mountpoint, STDIN_FILENO);
    return 0;
}

int web_child_start(struct vs_child *ret, const char *program, const struct web_config *config,
                    uint16_t *ret_port, char why[VS_WHY_BYTES])
{
    char *argv[] = { "vstackfs",
                     WEB_CHILD_WORD,
                     (char *)config->mountpoint,
                     (char *)config->listen,
                     config->beyond_loopback ? WEB_CHILD_LAN : "loopback",
                     (char *)config->users_file,
                     config->always_sign_in ? WEB_CHILD_ALWAYS : "beyond-loopback",
                     config->tls != NULL ? (char *)config->tls : "",
                     config->manages ? WEB_CHILD_MANAGE : "",
                     (char *)config->hosts,
                     NULL };
    char said[VS_WHY_BYTES + 16], *note;
    ssize_t n = 0, got = 1;
    int r = vs_child_start(ret, program, argv, STDIN_FILENO);

    while (r == 0 && got > 0 && (n == 0 || said[n - 1] != '\n') && n < (ssize_t)sizeof(said)) {
        got = read(ret->from_fd, said + n, sizeof(said) - (size_t)n);
        n += got > 0 ? got : 0;
    }
    said[n > 0 ? n - 1 : 0] = '\0';
    if (said[0] == '+') {
        *ret_port = (uint16_t)strtoul(said + 1, &note, 10);
        vs_why_printf(why, "%s", note + strspn(note, " "));
        return 0;
    }
    vs_why_printf(why, "--web: %s",
                  r < 0             ? strerror(-r)
                  : said[0] != '\0' ? said
                                    : "the web server exited during startup");
    vs_child_end(ret);
    return -ECANCELED;
}
