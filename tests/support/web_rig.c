/* Routes of the web page on a directory. */
#include "tests/support/web_rig.h"
#include "common/os/text_file.h"
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void must(int ok, const char *what)
{
    if (ok)
        return;
    perror(what);
    abort();
}

void web_rig_start(struct web_rig *r, const struct http_route *routes, unsigned count)
{
    const struct http_server_config config = {
        .listen = "127.0.0.1:0", .routes = routes, .route_count = count, .arg = &r->web
    };
    char why[VS_WHY_BYTES];
    struct stat st;

    *r = (struct web_rig){ .port = 0 };
    temp_dir_make(r->dir);
    must(stat(r->dir, &st) == 0, r->dir);
    r->web.mountpoint = r->dir;
    r->web.device = st.st_dev;
    must(vs_exec_start(&r->web.exec, "web", 2) == 0, "threads");
    catalogs_init(&r->web.catalogs);
    handles_start(&r->web.handles, r->web.exec);
    must(http_server_start(&r->server, &config, why) == 0, why);
    r->port = http_server_port(r->server);
}

void web_rig_wait(struct web_rig *r)
{
    while (atomic_load(&r->web.tasks) > 0)
        usleep(1000);
}

void web_rig_stop(struct web_rig *r)
{
    http_server_stop(r->server, 1000);
    web_rig_wait(r);
    handles_stop(&r->web.handles);
    vs_exec_stop(r->web.exec);
    catalog_close(&r->web.catalogs.library);
    temp_dir_remove(r->dir);
}

void web_rig_write(struct web_rig *r, const char *path, const void *bytes, size_t len)
{
    char full[512];
    int fd;

    for (const char *slash = strchr(path, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        snprintf(full, sizeof(full), "%s/%.*s", r->dir, (int)(slash - path), path);
        (void)mkdir(full, 0755);
    }
    snprintf(full, sizeof(full), "%s/%s", r->dir, path);
    fd = open(full, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    must(fd >= 0 && fd_write_all(fd, bytes, len) == 0, full);
    close(fd);
}

int web_rig_get(struct web_rig *r, struct raw_answer *a, const char *target, const char *headers)
{
    return raw_ask(r->port, a, "GET %s HTTP/1.1\r\nHost: h\r\n%s\r\n", target, headers);
}
