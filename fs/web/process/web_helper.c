/* web_helper: accepts the requests, and responds to those that are no actions. */
#include "fs/web/process/web_helper.h"
#include "common/base/cleanup.h"
#include "common/os/thread.h"
#include "fs/web/sandbox/own_files.h"
#include "fs/web/sandbox/unix_user.h"
#include "fs/web/server.h"
#include "fs/web/web.h"
#include "ingest/cut/host.h"
#include <string.h>
#include <sys/prctl.h>

#define REQUESTS_MAX 256 /* far more than the server has threads */

static struct {
    const char *mountpoint;
    int parent_fd;
    atomic_uint request_count;
} helper;

static void serve_user(int channel, const struct helper_request *request)
{
    struct unix_user user = { 0 };
    const int r = unix_user_find(request->name, (uid_t)request->number, &user);

    helper_respond(channel, r, &user, sizeof(user), -1);
}

/* The kernel checks that the user can reach the mount point. The identity ends with this thread. */
static void serve_library(int channel, const struct helper_request *request)
{
    struct caller caller = caller_of_name(request->name);
    VS_AUTO_FD int fd = -EACCES;

    if (request->name[0] == '\0' && request->number != 0)
        caller = (struct caller){ .kind = CALLER_UID, .uid = (uid_t)request->number };
    if (caller_assume(&caller) == 0)
        fd = web_server_open_library();
    helper_respond(channel, fd < 0 ? fd : 0, NULL, 0, fd);
}

static void serve_parser(int channel)
{
    struct cutter_host host;
    int r;

    cutter_host_init(&host, "/proc/self/exe");
    r = cutter_host_prepare(&host);
    helper_respond(channel, r, NULL, 0, r < 0 ? -1 : host.fd);
    helper_await_close(channel);
    cutter_host_stop(&host);
}

static void serve_action(int channel, const struct helper_request *request, const char *payload)
{
    char why[VS_WHY_BYTES] = "out of memory";
    struct vs_json *result = NULL;
    VS_AUTO_FREE char *text = NULL;

    if (web_action_run(helper.mountpoint, request, payload, &result, why) == 0)
        text = vs_json_print(result, false);
    vs_json_free(result);
    if (text != NULL)
        helper_respond(channel, 0, text, strlen(text), -1);
    else
        helper_respond(channel, -EINVAL, why, strlen(why), -1);
}

static void dispatch(int channel, const struct helper_request *request, const char *payload)
{
    if (request->verb <= HELPER_FILES_LOCK)
        own_files_serve(channel, request, payload);
    else if (request->verb == HELPER_FIND_USER)
        serve_user(channel, request);
    else if (request->verb == HELPER_OPEN_LIBRARY)
        serve_library(channel, request);
    else if (request->verb == HELPER_START_PARSER)
        serve_parser(channel);
    else
        serve_action(channel, request, payload);
}

static void *serve_channel(void *arg)
{
    VS_AUTO_FD int channel = (int)(intptr_t)arg;
    struct vs_buf payload = { 0 };
    struct helper_request request;

    if (helper_receive(channel, &request, &payload) == 0)
        dispatch(channel, &request, (const char *)payload.data);
    vs_buf_close(&payload);
    atomic_fetch_sub(&helper.request_count, 1);
    return NULL;
}

static void start_request(int channel)
{
    const bool has_capacity = atomic_fetch_add(&helper.request_count, 1) < REQUESTS_MAX;
    pthread_t thread;

    if (has_capacity && vs_thread_start(&thread, serve_channel, (void *)(intptr_t)channel) == 0) {
        pthread_detach(thread);
        return;
    }
    atomic_fetch_sub(&helper.request_count, 1);
    close(channel);
}

static void *exit_with_mount(void *arg)
{
    (void)arg;
    web_wait_for_end(helper.mountpoint, helper.parent_fd);
    _exit(0);
}

void web_helper_main(int socket, const char *mountpoint, int parent_fd)
{
    pthread_t watcher;
    int channel;

    helper.mountpoint = mountpoint;
    helper.parent_fd = parent_fd;
    prctl(PR_SET_NAME, "vstackfs-helper");
    umask(0022);
    if (vs_thread_start(&watcher, exit_with_mount, NULL) < 0)
        _exit(1);
    while ((channel = helper_accept(socket)) != -ENOTCONN)
        if (channel >= 0)
            start_request(channel);
    _exit(0);
}
