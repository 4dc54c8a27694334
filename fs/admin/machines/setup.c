/* setup: checks a request, and starts the machine once it is a member. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/os/min_timeout.h"
#include "fs/admin/machines/apply.h"
#include "fs/admin/machines/directory.h"
#include "fs/admin/machines/setup_impl.h"
#include "fs/mount/start/path.h"
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>

#define REGISTER_MS      60000
#define REGISTER_POLL_NS (100 * VS_NS_PER_MS)

/* ---- the request ---- */

static int choose_name(struct setup *s, const char *name)
{
    char host[256] = "";

    if (name == NULL && s->local.name[0] != '\0')
        return 0;
    if (name == NULL) {
        (void)gethostname(host, sizeof(host) - 1); /* An empty name is refused below. */
        host[strcspn(host, ".")] = '\0';
        name = host;
    }
    if (machine_check_name(name, s->why) < 0)
        return -EINVAL;
    if (s->local.is_member && !s->local.is_client && strcmp(name, s->local.name) != 0)
        return setup_fail(s, -EEXIST, "this machine is already in a cluster, as %s", s->local.name);
    snprintf(s->local.name, sizeof(s->local.name), "%.*s", (int)sizeof(s->local.name) - 1, name);
    return 0;
}

static int resolve_disks(struct setup *s)
{
    if (s->request->disk_count > CLUSTER_NODES_MAX)
        return setup_fail(s, -EINVAL, "a cluster has at most %d disks", CLUSTER_NODES_MAX);
    for (unsigned i = 0; i < s->request->disk_count; i++) {
        const char *given = s->request->disks[i];
        VS_AUTO_FREE char *real = realpath(given, NULL);

        if (real == NULL)
            return setup_fail(s, -ENOENT,
                              "cannot use %.300s: %s; give an empty directory on a mounted disk",
                              given, strerror(errno));
        if (machine_check_path(real, s->why) < 0)
            return -EINVAL;
        for (unsigned k = 0; k < i; k++)
            if (data_path_same(real, s->disks[k]))
                return setup_fail(s, -EINVAL, "the disk %s is given twice", real);
        snprintf(s->disks[i], sizeof(s->disks[i]), "%s", real);
    }
    return 0;
}

static int load_local(struct setup *s)
{
    char path[MACHINE_PATH_BYTES];
    int r = machine_local_load(&s->local, s->why);

    if (r != -ENOENT)
        return r;
    if (access(machine_config_path(path, "cluster.json"), F_OK) == 0 ||
        access(machine_config_path(path, "tls"), F_OK) == 0)
        return setup_fail(s, -EEXIST,
                          "%s belongs to a cluster that was configured by hand; if that is no "
                          "longer used, move it away",
                          path);
    vs_rand_system(&s->local.uuid, sizeof(s->local.uuid));
    return 0;
}

int setup_new(struct setup **ret, const struct setup_request *request, const char *name, char *why)
{
    struct setup *s = calloc(1, sizeof(*s));
    int r;

    *ret = s;
    if (s == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    s->request = request;
    s->why = why;
    s->lock_fd = -1;
    if (!unit_mentions(AGENT_UNIT, "[Service]"))
        return setup_fail(s, -ENOENT,
                          "systemd does not have the unit " AGENT_UNIT
                          "; install the V-Stack package, or start the daemons yourself "
                          "(docs/DEPLOYMENT.md)");
    r = s->lock_fd = machine_lock(why);
    if (r >= 0)
        r = load_local(s);
    if (r == 0)
        r = choose_name(s, name);
    if (r == 0)
        r = setup_read_mount(s);
    if (r == 0)
        r = resolve_disks(s);
    if (r == 0 && s->local.is_member)
        r = machine_saved_list(&s->list, why);
    return r;
}

static void unlock(struct setup *s)
{
    if (s->lock_fd >= 0)
        close(s->lock_fd);
    s->lock_fd = -1;
}

void setup_free(struct setup *s)
{
    if (s == NULL)
        return;
    registry_close(&s->registry);
    unlock(s);
    free(s);
}

bool setup_data_has(const struct setup *s, const char *name)
{
    char path[MACHINE_PATH_BYTES];
    struct stat st;

    snprintf(path, sizeof(path), "%s/%s", s->local.data, name);
    return lstat(path, &st) == 0;
}

static bool is_own_address(const char *address)
{
    struct addrinfo hints = { .ai_socktype = SOCK_STREAM }, *found;
    bool is_own = false;

    if (getaddrinfo(address, "0", &hints, &found) != 0)
        return false;
    for (const struct addrinfo *ai = found; ai != NULL && !is_own; ai = ai->ai_next) {
        VS_AUTO_FD int fd = socket(ai->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

        is_own = fd >= 0 && bind(fd, ai->ai_addr, ai->ai_addrlen) == 0;
    }
    freeaddrinfo(found);
    return is_own;
}

/* Only literal addresses count: Debian resolves a machine's own name to 127.0.1.1. */
static bool is_unreachable_address(const char *address)
{
    return strncmp(address, "127.", 4) == 0 || strcmp(address, "localhost") == 0 ||
           strcmp(address, "::1") == 0 || strcmp(address, "::") == 0 ||
           strcmp(address, "0.0.0.0") == 0;
}

int setup_check_address(struct setup *s)
{
    const struct machine *self = machine_list_find(&s->list, s->local.name);
    const char *address = s->request->address;

    if (s->local.is_member && self != NULL) {
        if (address == NULL || strcmp(address, self->address) == 0)
            return 0;
        return setup_fail(s, -EEXIST,
                          "this machine is already in a cluster, at %s; to change that, run: "
                          "vstackfs machine address %s %.200s",
                          self->address, self->name, address);
    }
    if (address == NULL)
        return setup_fail(s, -EINVAL,
                          "give --address, the host name or IP address at which the other machines "
                          "reach this one");
    if (machine_check_address(address, s->why) < 0)
        return -EINVAL;
    if (s->request->force || (is_own_address(address) && !is_unreachable_address(address)))
        return 0;
    return setup_fail(s, -EADDRNOTAVAIL,
                      "%s is not an address at which other machines reach this one (see: ip "
                      "address); behind NAT, add --force",
                      address);
}

int setup_check_disks(struct setup *s)
{
    int r = 0;

    for (unsigned i = 0; r == 0 && i < s->request->disk_count; i++)
        if (machine_list_disk_at(&s->list, s->local.name, s->disks[i]) == NULL)
            r = directory_check_disk(&s->local, s->disks[i], NULL, NULL, s->why);
    return r;
}

/* ---- becoming a member ---- */

int setup_add_self(void *arg, struct machine_list *list, char why[VS_WHY_BYTES])
{
    const struct setup *s = arg;
    struct machine self = { .uuid = s->local.uuid };
    int r = 0;

    snprintf(self.name, sizeof(self.name), "%s", s->local.name);
    if (!s->local.is_member) {
        snprintf(self.address, sizeof(self.address), "%s", s->request->address);
        r = machine_list_add(list, &self, why);
        if (r == 0) /* An interrupted attempt may have given another one. */
            memcpy(machine_list_find(list, self.name)->address, self.address, sizeof(self.address));
    }
    for (unsigned i = 0; r >= 0 && i < s->request->disk_count; i++)
        r = machine_list_add_disk(list, self.name, s->disks[i], why);
    if (r >= 0)
        (void)machine_list_grow(list);
    return r < 0 ? r : 0;
}

int setup_make_directories(struct setup *s)
{
    char path[MACHINE_PATH_BYTES];
    int r = data_path_make(s->local.data);

    if (r < 0)
        return setup_fail(s, r, "cannot create %s: %s", s->local.data, vs_err_text(r));
    if (mkdir(machine_config_path(path, "tls"), 0700) < 0 && errno != EEXIST)
        return setup_fail(s, -errno, "cannot create %s: %s", path, strerror(errno));
    if (s->local.is_client)
        return 0;
    r = directory_allow_passage(path, s->why);
    if (r == 0)
        r = directory_allow_passage(s->local.data, s->why);
    snprintf(path, sizeof(path), "%s/nodes", s->local.data); /* of an embedded library */
    return r < 0 ? r : directory_allow_passage(path, s->why);
}

/* ---- starting ---- */

static int start_replica(struct setup *s, const struct machine *self)
{
    char unit[UNIT_NAME_BYTES], url[CLUSTER_URL_BYTES];

    machine_url(self, MACHINE_REPLICA_PORT, url);
    printf("Starting metadata replica %u at %s\n", self->replica, url);
    fflush(stdout);
    snprintf(unit, sizeof(unit), "vstack-meta@%u", self->replica);
    return unit_start(unit, s->why);
}

static bool is_registered(struct setup *s, const char *id, const char *url)
{
    VS_AUTO_FREE struct ns_node *nodes = calloc(NS_NODE_NUMBER_MAX, sizeof(*nodes));
    struct meta_req q = { .op = META_NODES, .nodes = nodes, .nodes_max = NS_NODE_NUMBER_MAX };

    if (nodes == NULL || meta_call(s->registry.meta, &q) < 0)
        return false;
    for (unsigned i = 0; i < q.nodes_count; i++)
        if (strcmp(nodes[i].name, id) == 0)
            return strcmp(nodes[i].path, url) == 0;
    return false;
}

static int start_node(struct setup *s, const struct machine *self, const struct machine_disk *disk)
{
    char unit[UNIT_NAME_BYTES], url[CLUSTER_URL_BYTES];
    int64_t deadline_ns;
    int r;

    machine_url(self, disk->port, url);
    printf("Starting node %s at %s, on %s\n", disk->id, url, disk->path);
    fflush(stdout);
    snprintf(unit, sizeof(unit), "vstack-node@%s", disk->id);
    r = disk->error[0] != '\0' ? setup_fail(s, -EINVAL, "%s", disk->error)
                               : unit_start(unit, s->why);
    deadline_ns = vs_now_ns(&vs_clock_system) + vs_timeout_ms(REGISTER_MS) * VS_NS_PER_MS;
    while (r == 0 && !is_registered(s, disk->id, url)) {
        if (vs_now_ns(&vs_clock_system) > deadline_ns)
            return setup_fail(s, -ETIMEDOUT,
                              "node %s has not registered with the metadata; see journalctl -u %s",
                              disk->id, unit);
        nanosleep(&(struct timespec){ .tv_nsec = REGISTER_POLL_NS }, NULL);
    }
    return r;
}

/* The first machine's replica must run before its list can be stored. */
static int publish_list(struct setup *s)
{
    int r = machine_load_cluster(&s->file, s->why);

    if (r == 0 && s->registry.meta == NULL)
        r = registry_open(&s->registry, &s->file, s->why);
    if (r == 0)
        r = registry_publish(&s->registry, &s->list, s->why);
    if (r == 0)
        r = registry_update(&s->registry, setup_add_self, s, &s->list, s->why);
    return r < 0 ? r : machine_apply(&s->local, &s->list, s->why);
}

static int await_daemons(struct setup *s)
{
    const struct machine *self = machine_list_find(&s->list, s->local.name);
    int r = self != NULL && self->replica != 0 ? start_replica(s, self) : 0;

    if (r == 0)
        r = publish_list(s);
    self = machine_list_find(&s->list, s->local.name);
    for (unsigned i = 0; r == 0 && i < s->list.disk_count; i++)
        if (strcmp(s->list.disks[i].machine, s->local.name) == 0)
            r = start_node(s, self, &s->list.disks[i]);
    return r;
}

void setup_print_summary(const struct setup *s)
{
    unsigned machines = s->list.machine_count, replicas = machine_list_replica_count(&s->list);

    printf("%s is ready%s. The cluster has %u machine%s, %u disk%s and %u metadata replica%s.\n",
           s->local.name, s->local.is_client ? ", as a client" : "", machines,
           machines == 1 ? "" : "s", s->list.disk_count, s->list.disk_count == 1 ? "" : "s",
           replicas, replicas == 1 ? "" : "s");
    if (machines < 3 && !s->local.is_client)
        puts(
            "It takes three machines to survive the loss of one. To add one: vstackfs invite NAME");
}

int setup_start_daemons(struct setup *s)
{
    int r = machine_save_list(&s->list, s->why);

    s->local.is_member = true;
    if (r == 0)
        r = machine_local_save(&s->local, s->why);
    unlock(s);
    /* From here on the agent finishes the daemons' part, even after a power cut. */
    if (r == 0)
        r = unit_control("enable", "--now", AGENT_UNIT, s->why);
    if (r == 0)
        r = machine_apply(&s->local, &s->list, s->why);
    return r < 0 || s->local.is_client ? r : await_daemons(s);
}

/* A converted library was in use, and can be mounted without some of its nodes. */
static void mount_despite_failure(struct setup *s)
{
    char ignored[VS_WHY_BYTES], *why = s->why;

    s->why = ignored; /* The first error matters. */
    (void)setup_start_mount(s);
    s->why = why;
}

int setup_finish(struct setup *s)
{
    int r = s->request->no_mount ? 0 : setup_save_mount(s);

    if (r < 0)
        return r;
    r = setup_start_daemons(s);
    if (r == 0 && !s->request->no_mount)
        r = setup_start_mount(s);
    else if (s->is_converted && !s->request->no_mount)
        mount_despite_failure(s);
    if (r == 0)
        setup_print_summary(s);
    return r;
}
