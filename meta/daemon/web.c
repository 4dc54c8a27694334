/* web: writes down which processes are the cluster, and runs the process of the web page. */
#include "meta/daemon/web.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/cluster/file.h"
#include "common/http/identity.h"
#include "common/os/child.h"
#include "common/os/worker.h"
#include "meta/client/wire.h"
#include "meta/daemon/server.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PROGRAM      "vstackfs"
/* in the replica's directory: cluster.json, and the files of the page's mount */
#define FOLDER       "web"
#define PAUSE_MIN_NS (VS_NS_PER_S / 2)
#define PAUSE_MAX_NS (60 * VS_NS_PER_S)
#define PATH_BYTES   512
/* in the line of the page's process once it serves (common/os/service.h) */
#define READY        " ready on "

struct meta_web {
    struct meta_server *m;
    const char *listen;
    bool insecure_lan;
    char own_url[META_URL_BYTES_MAX]; /* where the page's mount finds this replica */
    char program[PATH_BYTES], cluster_file[PATH_BYTES];
    char warned[VS_WHY_BYTES]; /* the reason of the last warning */
    pid_t page;                /* the page's process, under `lock`; 0 when there is none */
    _Atomic uint16_t port;     /* 0 while the page is not served */
    struct vs_worker worker;
    pthread_mutex_t lock;
    bool is_stopping; /* under `lock` */
};

/* ---- cluster.json for the page's mount ---- */

static void set_metas(struct meta_web *w, struct cluster_json *file)
{
    struct member_set set = { .count = 1, .member = { { .pid = w->m->id } } };

    (void)meta_peers_members(&w->m->peers, &set); /* A single replica is the whole set. */
    for (unsigned i = 0; i < set.count && i < CLUSTER_METAS_MAX; i++) {
        struct cluster_member *c = &file->metas[file->metas_count++];

        snprintf(c->id, sizeof(c->id), "%u", (unsigned)set.member[i].pid);
        snprintf(c->url, sizeof(c->url), "%s",
                 set.member[i].pid == w->m->id ? w->own_url : set.member[i].url);
    }
}

/* Add the storage nodes, as the replicas know them. -VS_EDOWN: there is no majority. */
static int set_nodes(struct meta_web *w, struct cluster_json *file)
{
    VS_AUTO_FREE struct ns_node *nodes = calloc(META_WIRE_NODES_MAX, sizeof(*nodes));
    struct meta_req req = { .op = META_NODES, .nodes = nodes, .nodes_max = META_WIRE_NODES_MAX };
    int r = nodes != NULL ? meta_call(w->m->meta, &req) : -ENOMEM;

    for (unsigned i = 0; r == 0 && i < req.nodes_count; i++) {
        struct cluster_member *c = &file->nodes[file->nodes_count];

        if (nodes[i].state == NS_NODE_GONE || file->nodes_count == CLUSTER_NODES_MAX)
            continue;
        file->nodes_count++;
        snprintf(c->id, sizeof(c->id), "%s", nodes[i].name);
        snprintf(c->url, sizeof(c->url), "%s", nodes[i].path);
        snprintf(c->domain, sizeof(c->domain), "%s", nodes[i].domain);
    }
    return r;
}

static int write_cluster(struct meta_web *w, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
    int r = file != NULL ? set_nodes(w, file) : -ENOMEM;

    /* The page's process reaches its directory by name. */
    if (pinned_dir_is_hidden(&w->m->dir, w->m->data))
        return vs_explain(-ESTALE, why,
                          "%s is no longer the directory of this replica; restart vstack-meta",
                          w->m->data);
    if (r < 0)
        return vs_explain(r, why, "no majority of the replicas responds (%s)", vs_err_text(r));
    if (file->nodes_count == 0)
        return vs_explain(-ENOENT, why,
                          "no storage node has registered yet; start vstack-node with --metas");
    file->cluster = w->m->meta->cluster;
    set_metas(w, file);
    if (http_identity() != NULL)
        snprintf(file->tls, sizeof(file->tls), "%s", http_identity()->folder);
    return cluster_file_save(w->cluster_file, file, why);
}

/* ---- the process of the page ---- */

/* Take one line of the page's process: that it serves, or why it cannot. */
static void take_line(struct meta_web *w, char *line, char why[VS_WHY_BYTES])
{
    const char *ready = strstr(line, READY), *colon = strrchr(line, ':');

    line[strcspn(line, "\n")] = '\0';
    if (ready == NULL || colon == NULL) {
        vs_why_printf(why, "%s",
                      strncmp(line, PROGRAM ": ", strlen(PROGRAM ": ")) == 0
                          ? line + strlen(PROGRAM ": ")
                          : line);
        return;
    }
    atomic_store(&w->m->web_port, (unsigned)strtoul(colon + 1, NULL, 10));
    w->warned[0] = '\0';
    vs_why_printf(why, "the web server process exited");
    vs_info("replica %u: the web page is at http://%s/", w->m->id, ready + strlen(READY));
}

/* Start the page's process, unless this thread must end. Both outputs of the process are one pipe,
 * which *ret reads. The end of that pipe tells the process that the replica has ended. */
static int start_page(struct meta_web *w, FILE **ret)
{
    const char *const argv[] = { PROGRAM,
                                 "web",
                                 "--cluster",
                                 w->cluster_file,
                                 "--listen",
                                 w->listen,
                                 w->insecure_lan ? "--insecure-lan" : NULL,
                                 NULL };
    struct vs_spawn spawn = { .program = w->program, .argv = argv };
    int fds[2], r;

    if (pipe2(fds, O_CLOEXEC) < 0)
        return -errno;
    spawn.fds[spawn.fd_count++] = (struct vs_child_fd){ fds[1], STDOUT_FILENO };
    spawn.fds[spawn.fd_count++] = (struct vs_child_fd){ fds[1], STDERR_FILENO };
    VS_LOCK_SCOPE(&w->lock);
    *ret = w->is_stopping ? NULL : fdopen(fds[0], "r");
    r = *ret == NULL ? -ECANCELED : vs_child_spawn(&spawn, &w->page);
    close(fds[1]);
    if (*ret == NULL)
        close(fds[0]);
    else if (r < 0)
        fclose(*ret);
    return r;
}

/* Run the page's process until it has ended, and its mount is gone. */
static void run_page(struct meta_web *w, char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE char *line = NULL;
    size_t cap = 0;
    FILE *said = nullptr;
    int r = start_page(w, &said);

    if (r < 0) {
        vs_why_printf(why,
                      "%.300s cannot be started: %s; install it beside vstack-meta, or omit --web",
                      w->program, vs_err_text(r));
        return;
    }
    while (getline(&line, &cap, said) > 0)
        take_line(w, line, why);
    fclose(said);
    atomic_store(&w->m->web_port, 0);
    vs_child_await_exit(w->page);
    VS_LOCK_SCOPE(&w->lock);
    (void)vs_child_wait(w->page);
    w->page = 0;
}

/* ---- its worker ---- */

static void web_run(struct vs_worker *worker)
{
    struct meta_web *w = vs_container_of(worker, struct meta_web, worker);
    const int64_t began_ns = vs_now_ns(&vs_clock_system);
    char why[VS_WHY_BYTES] = "";

    if (write_cluster(w, why) == 0)
        run_page(w, why);
    if (vs_now_ns(&vs_clock_system) - began_ns > PAUSE_MAX_NS)
        worker->pause_ns = PAUSE_MIN_NS; /* It has served for a while. */
    worker->pause_ns = 2 * worker->pause_ns < PAUSE_MAX_NS ? 2 * worker->pause_ns : PAUSE_MAX_NS;
    VS_LOCK_SCOPE(&w->lock);
    if (!w->is_stopping && strcmp(why, w->warned) != 0)
        vs_warn("replica %u: no web page: %s -> retrying", w->m->id, why);
    snprintf(w->warned, sizeof(w->warned), "%s", why);
}

/* Write the address where processes of this machine find the replica. */
static void set_own_url(struct meta_web *w, const char *listen)
{
    int host = (int)(strrchr(listen, ':') - listen);
    bool any4 = strncmp(listen, "0.0.0.0:", 8) == 0, any6 = strncmp(listen, "[::]:", 5) == 0;

    snprintf(w->own_url, sizeof(w->own_url), "http%s://%.*s:%u", http_identity() != NULL ? "s" : "",
             any4   ? 9
             : any6 ? 5
                    : host,
             any4   ? "127.0.0.1"
             : any6 ? "[::1]"
                    : listen,
             http_server_port(w->m->http));
}

static int set_paths(struct meta_web *w)
{
    char folder[PATH_BYTES];
    ssize_t n = readlink("/proc/self/exe", w->program, sizeof(w->program) - sizeof(PROGRAM));

    if (n <= 0)
        return -ENOENT;
    w->program[n] = '\0';
    snprintf(strrchr(w->program, '/') + 1, sizeof(PROGRAM), PROGRAM);
    snprintf(folder, sizeof(folder), "%s/" FOLDER, w->m->data);
    snprintf(w->cluster_file, sizeof(w->cluster_file), "%.480s/cluster.json", folder);
    return mkdir(folder, 0700) < 0 && errno != EEXIST ? -errno : 0;
}

int meta_web_start(struct meta_web **ret, struct meta_server *m, const struct meta_options *o)
{
    struct meta_web *w;
    int r;

    *ret = NULL;
    if (o->web == NULL)
        return 0;
    w = calloc(1, sizeof(*w));
    if (w == NULL)
        return -ENOMEM;
    w->m = m;
    w->listen = o->web;
    w->insecure_lan = o->insecure_lan;
    pthread_mutex_init(&w->lock, NULL);
    set_own_url(w, o->listen);
    r = set_paths(w);
    if (r < 0) {
        free(w);
        return r;
    }
    vs_worker_start(&w->worker, "vs-web", 0, PAUSE_MIN_NS, web_run);
    *ret = w;
    return 0;
}

void meta_web_stop(struct meta_web *w)
{
    if (w == NULL)
        return;
    pthread_mutex_lock(&w->lock);
    w->is_stopping = true;
    if (w->page > 0)
        kill(w->page, SIGTERM);
    pthread_mutex_unlock(&w->lock);
    vs_worker_stop(&w->worker);
    pthread_mutex_destroy(&w->lock);
    free(w);
}
