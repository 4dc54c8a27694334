/* Joins the routes of all parts, starts the server, and notices the end of the mount.
 *
 * Happy path: the kernel reports each change in the list of mounts (poll(2) on
 * /proc/self/mountinfo), and the mount is still there. Failure modes: the mount is gone, or another
 * one is in its place; then the process ends, which also closes what it had open in the mount. */
#include "fs/web/server.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/http/listen.h"
#include "common/page/page.h"
#include "fs/mount/point/mount_point.h"
#include "fs/web/sandbox/own_files.h"
#include "fs/web/web.h"
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/statfs.h>
#include <sys/sysmacros.h>

#define WEB_ROUTES_MAX   80
#define WEB_HTTP_THREADS 8 /* A thread waits for the mount while it sends a whole file. */
#define HOST_BYTES       256
#define HOST_SEPARATORS  ",:" /* In -o, a comma ends the option. */
#define WEB_LOOK_MS      2000
#define HTTPS_PORT       443
/* Browsers ask this host by https:// alone, for 30 days since the last answer (RFC 6797). */
#define WEB_HSTS         "max-age=2592000"

static struct web web;
static struct http_site_cert *web_cert;
static const char *web_hosts;
static _Atomic uint16_t web_port;
static struct http_route web_routes[WEB_ROUTES_MAX];
static unsigned web_routes_count;

static void routes_add(const struct http_route *routes, unsigned count)
{
    VS_ASSERT(web_routes_count + count < WEB_ROUTES_MAX);
    for (unsigned i = 0; i < count; i++) {
        VS_ASSERT(routes[i].begin != NULL); /* It says who may use the route (fs/web/people.h). */
        web_routes[web_routes_count++] = routes[i];
    }
}

static bool has_name(const char *name)
{
    for (const char *at = web_hosts; at != NULL && *at != '\0'; at += strspn(at, HOST_SEPARATORS)) {
        size_t len = strcspn(at, HOST_SEPARATORS);

        if (len == strlen(name) && strncasecmp(at, name, len) == 0)
            return true;
        at += len;
    }
    return web_cert != NULL && http_site_cert_has_name(web_cert, name);
}

/* HSTS applies to all ports of a host, so on any other port it would break the plain HTTP of the
 * machine's other applications. A forwarded port shows only in the header. */
static bool wants_hsts(const char *host)
{
    const char *colon = host != NULL ? strrchr(host, ':') : NULL;
    const bool names_port = colon != NULL && strchr(colon, ']') == NULL;

    return web.tls && web_port == HTTPS_PORT && (!names_port || strcmp(colon, ":443") == 0);
}

static void admit(struct http_req *q)
{
    const char *host = http_req_header(q, "Host");
    char name[HOST_BYTES] = "";

    if (host != NULL)
        snprintf(name, sizeof(name), "%.*s", (int)strcspn(host, ":"), host);
    if (wants_hsts(host))
        http_reply_header(q, "Strict-Transport-Security", WEB_HSTS);
    page_admit(q, has_name(name) ? name : web.own_name);
}

struct wanted {
    const char *path;
    dev_t device; /* result: st_dev of the topmost mount on that path; 0 when there is none */
    bool allows_others;
};

static int find_device(void *arg, const struct mount_line *mount)
{
    struct wanted *w = arg;

    if (strcmp(mount->path, w->path) == 0) {
        w->device = makedev(mount->device[0], mount->device[1]);
        w->allows_others = mount->allows_others;
    }
    return 0;
}

static dev_t device_of(const char *mountpoint)
{
    struct wanted w = { .path = mountpoint };

    (void)mount_point_each(find_device, &w);
    return w.device;
}

static bool allows_others(const char *mountpoint)
{
    struct wanted w = { .path = mountpoint };

    (void)mount_point_each(find_device, &w);
    return w.allows_others;
}

/* Sign-in is demanded by an option, or because other machines can reach the address. */
static int open_socket(const struct web_config *config, uint16_t *ret_port, char why[VS_WHY_BYTES])
{
    bool needs_sign_in = config->always_sign_in;
    int fd = -1, r = http_listen(config->listen, false, &fd, ret_port, why);

    if (r == -EACCES && (config->beyond_loopback || web.tls)) {
        needs_sign_in = true;
        r = http_listen(config->listen, true, &fd, ret_port, why);
    }
    if (r < 0)
        return r;
    web_port = *ret_port;
    why[0] = '\0';
    own_files_name(needs_sign_in ? config->users_file : NULL, config->tls);
    if (needs_sign_in)
        r = people_start(&web.people, config->users_file, why);
    if (r == 0)
        return fd;
    close(fd);
    return r;
}

int web_server_listen(const struct web_config *config, uint16_t *ret_port, char why[VS_WHY_BYTES])
{
    const char *colon = strrchr(config->listen, ':');
    mode_t mask = umask(0);
    int r;

    umask(mask & ~(mode_t)S_IWGRP);
    web.group_umask = mask & S_IWGRP;
    web.is_private = config->is_private;
    web.excludes_others = !allows_others(config->mountpoint);
    web.mountpoint = config->mountpoint;
    web.manages = config->manages;
    catalogs_init(&web.catalogs);
    web.device = device_of(config->mountpoint);
    if (web.device == 0)
        return vs_explain(-ENOENT, why, "%.100s is not a V-Stack mount", config->mountpoint);
    if (colon != NULL)
        web.own_name = strndup(config->listen, (size_t)(colon - config->listen));
    routes_add(web_file_routes, web_file_routes_count);
    routes_add(web_frame_routes, web_frame_routes_count);
    routes_add(web_list_routes, web_list_routes_count);
    routes_add(web_manage_routes, web_manage_routes_count);
    routes_add(web_tree_routes, web_tree_routes_count);
    routes_add(web_admin_routes, web_admin_routes_count);
    routes_add(web_action_routes, web_action_routes_count);
    routes_add(web_status_routes, web_status_routes_count);
    routes_add(web_upload_routes, web_upload_routes_count);
    routes_add(web_view_routes, web_view_routes_count);
    routes_add(web_people_routes, web_people_routes_count);
    web_routes[web_routes_count++] = web_page_route;
    web_hosts = config->hosts;
    web.tls = config->tls != NULL;
    r = web.tls ? http_site_cert_open(&web_cert, config->tls, why) : 0;
    return r < 0 ? r : open_socket(config, ret_port, why);
}

int web_server_start(int listen_fd, char why[VS_WHY_BYTES])
{
    const struct http_server_config http = { .listen = "",
                                             .listen_fd = listen_fd,
                                             .serves_browsers = true,
                                             .site_cert = web_cert,
                                             .routes = web_routes,
                                             .route_count = web_routes_count,
                                             .arg = &web,
                                             .admit = admit,
                                             .threads = WEB_HTTP_THREADS };
    static struct http_server *server;
    const int r = vs_exec_start(&web.exec, "vs-web", WEB_THREADS);

    if (r < 0)
        return vs_explain(r, why, "cannot start threads: %s", vs_err_text(r));
    handles_start(&web.handles, web.exec);
    people_check_downloads(web.people, web.exec);
    return http_server_start(&server, &http, why);
}

int web_server_open_library(void)
{
    return web_open_mount_point(&web);
}

void web_wait_for_end(const char *mountpoint, int parent_fd)
{
    VS_AUTO_FD int mounts = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
    struct pollfd p[] = { { .fd = mounts, .events = POLLPRI },
                          { .fd = parent_fd, .events = POLLIN } };
    struct statfs st;
    int n;

    do {
        n = poll(p, 2, parent_fd >= 0 ? -1 : WEB_LOOK_MS);
        if (n == 0 && statfs(mountpoint, &st) < 0 && errno == ENOTCONN)
            return;
    } while (p[1].revents == 0 && device_of(mountpoint) == web.device);
}
