/* web: the child of a mount with --web, vstackfs --page. It writes one line to standard output:
 * "+", the port, and maybe a sentence; or the reason why there is no page. */
#include "fs/web/process/web.h"
#include "common/base/log.h"
#include "common/base/sha.h"
#include "common/crypt/core_dump.h"
#include "common/os/memory_size.h"
#include "common/text/charset.h"
#include "fs/web/process/web_helper.h"
#include "fs/web/sandbox/own_files.h"
#include "fs/web/sandbox/sandbox.h"
#include "ingest/cut/host.h"
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* What the child is told besides its paths. */
#define WEB_CHILD_LAN    "lan"
#define WEB_CHILD_ALWAYS "always"
#define WEB_CHILD_MANAGE "manage"

/* ---- the server and its helper ---- */

static int start_parser_through_helper(int *ret_socket)
{
    const int channel = helper_begin(&(struct helper_request){ .verb = HELPER_START_PARSER }, NULL);
    int r;

    if (channel < 0)
        return channel;
    r = helper_finish(channel, NULL, ret_socket);
    if (r == 0)
        return channel;
    close(channel);
    return r;
}

/* These read files at their first use. */
static void preload_libraries(void)
{
    uint8_t digest[VS_SHA256_BYTES];

    (void)memory_is_ample();
    vs_sha256("", 0, digest);
    charset_load_converters();
}

int web_listen(const struct web_config *config, uint16_t *ret_port, char why[VS_WHY_BYTES])
{
    const int listen_fd = web_server_listen(config, ret_port, why);
    const char *gaps = web_sandbox_gaps();
    const size_t len = strlen(why);

    if (listen_fd >= 0 && gaps[0] != '\0')
        snprintf(why + len, VS_WHY_BYTES - len, "%s%s", len > 0 ? "   " : "", gaps);
    return listen_fd;
}

int web_serve(const char *mountpoint, int listen_fd, int parent_fd, char why[VS_WHY_BYTES])
{
    int link, r;
    pid_t helper;

    core_dump_omit_memory(); /* It has thumbnails and uploads, and the library may be encrypted. */
    fflush(NULL);
    helper = vs_child_fork(SOCK_SEQPACKET, &link);
    if (helper < 0)
        return vs_explain(-EAGAIN, why, "cannot start the helper: %s", strerror(-helper));
    if (helper == 0) {
        close(listen_fd);
        web_helper_main(link, mountpoint, parent_fd);
    }
    preload_libraries();
    helper_connect(link);
    own_files_redirect_reads();
    cutter_host_delegate(start_parser_through_helper);
    r = web_sandbox_enter(mountpoint, listen_fd, link, why);
    if (r == 0)
        r = web_server_start(listen_fd, why);
    if (r == 0)
        helper_await_close(link);
    return r;
}

/* ---- as the child of a mount ---- */

int web_child_main(int argc, char **argv)
{
    struct web_config config;
    char why[VS_WHY_BYTES];
    uint16_t port;
    int listen_fd;

    if (argc < 8) {
        puts("the web interface of this release needs a new mount");
        return 1;
    }
    config = (struct web_config){ .mountpoint = argv[1],
                                  .listen = argv[2],
                                  .beyond_loopback = strcmp(argv[3], WEB_CHILD_LAN) == 0,
                                  .users_file = argv[4],
                                  .always_sign_in = strcmp(argv[5], WEB_CHILD_ALWAYS) == 0,
                                  .manages = strcmp(argv[7], WEB_CHILD_MANAGE) == 0,
                                  .hosts = argv[8], /* NULL if there is none */
                                  .tls = argv[6][0] != '\0' ? argv[6] : NULL };
    signal(SIGPIPE, SIG_IGN);
    signal(SIGHUP, SIG_IGN); /* It asks the mount to open its log again. */
    umask(0022);             /* The files of the mount are private, uploaded films are not. */
    listen_fd = web_listen(&config, &port, why);
    if (listen_fd < 0) {
        puts(why);
        return 1;
    }
    printf("+%u %s\n", port, why);
    fflush(stdout);
    if (web_serve(config.mountpoint, listen_fd, STDIN_FILENO, why) == 0)
        return 0;
    vs_error("web page: %s -> no web page until the next mount", why);
    return 1;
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
