/* setup_first: creates a cluster, around the embedded library of this machine if there is one.
 *
 * Nothing of that library is moved: DATA/meta becomes the directory of replica 1, and each disk
 * that of a node. The link DATA/cluster.json keeps an embedded mount from opening it again. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/cluster/ca.h"
#include "fs/admin/host/unit_options.h"
#include "fs/admin/machines/apply.h"
#include "fs/admin/machines/directory.h"
#include "fs/admin/machines/setup_impl.h"
#include "fs/mount/start/store.h"
#include "meta/replica/replica.h"
#include "node/s3/place.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>

/* ---- an embedded library ---- */

static int adopt_node(struct setup *s, const struct ns_node *node)
{
    bool is_relative = node->path[0] != '/' && !s3_place_is(node->path);
    VS_AUTO_FREE char *real = NULL;
    char recorded[MACHINE_PATH_BYTES];
    struct machine_disk *disk;
    const char *path;
    int r;

    snprintf(recorded, sizeof(recorded), "%s%s%s", is_relative ? s->local.data : "",
             is_relative ? "/" : "", node->path);
    real = realpath(recorded, NULL);
    path = real != NULL ? real : recorded;
    if (!data_store_is(path, &s->file.cluster, &node->uuid))
        return setup_fail(s, -ENOENT,
                          "node %s is not at %.300s; mount its disk, or mount the library and run: "
                          "vstackfs node remove %s",
                          node->name, path, node->name);
    r = directory_check_disk(&s->local, path, &s->file.cluster, node->name, s->why);
    if (r == 0)
        r = machine_list_add_disk(&s->list, s->local.name, path, s->why);
    if (r < 0)
        return r;
    disk = &s->list.disks[r];
    snprintf(disk->id, sizeof(disk->id), "%s", node->name);
    if (strcmp(node->domain, node->name) != 0)
        snprintf(disk->domain, sizeof(disk->domain), "%s", node->domain);
    return 0;
}

static int adopt_nodes(struct setup *s, struct meta_client *meta)
{
    VS_AUTO_FREE struct ns_node *nodes = calloc(NS_NODE_NUMBER_MAX, sizeof(*nodes));
    struct meta_req q = { .op = META_NODES, .nodes = nodes, .nodes_max = NS_NODE_NUMBER_MAX };
    int r = nodes != NULL ? meta_call(meta, &q) : -ENOMEM;
    unsigned last = 0;

    if (r < 0)
        return setup_fail(s, r, "cannot read the library's nodes: %s", vs_err_text(r));
    for (unsigned i = 0; r == 0 && i < q.nodes_count; i++) {
        unsigned number = (unsigned)strtoul(nodes[i].name + 1, NULL, 10); /* "n3" */

        last = number > last ? number : last;
        if (nodes[i].state != NS_NODE_GONE)
            r = adopt_node(s, &nodes[i]);
    }
    s->list.last_disk = last;
    return r;
}

static int read_library(struct setup *s)
{
    char path[MACHINE_PATH_BYTES];
    struct meta_replica_config config = { .dir = path, .clock = &vs_clock_system };
    struct meta_client *meta;
    int r;

    snprintf(path, sizeof(path), "%s/meta", s->local.data);
    r = meta_replica_alone(&meta, &config);
    if (r < 0)
        return setup_fail(s, r, "cannot open the metadata in %.300s: %s", path, vs_err_text(r));
    s->file.cluster = meta->cluster;
    if (meta->pid != MACHINE_FIRST_REPLICA)
        r = setup_fail(s, -EINVAL, "%.300s belongs to replica %u, not to an embedded library", path,
                       (unsigned)meta->pid);
    if (r == 0)
        r = setup_check_key(s, meta);
    if (r == 0)
        r = adopt_nodes(s, meta);
    meta_client_stop(meta);
    return r;
}

/* Returns a descriptor that holds the lock of the library's mount. */
static int lock_library(struct setup *s)
{
    char path[MACHINE_PATH_BYTES];
    int fd;

    snprintf(path, sizeof(path), "%s/lock", s->local.data);
    fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return setup_fail(s, -errno, "cannot open %.300s: %s", path, strerror(errno));
    if (flock(fd, LOCK_EX | LOCK_NB) == 0)
        return fd;
    close(fd);
    return setup_fail(s, -EBUSY, "the library in %s is mounted; unmount it first: vstackfs umount",
                      s->local.data);
}

/* ---- the cluster ---- */

static void begin_list(struct setup *s)
{
    struct machine *self = &s->list.machines[0];

    s->list.revision = 1;
    s->list.machine_count = 1;
    self->uuid = s->local.uuid;
    snprintf(self->name, sizeof(self->name), "%s", s->local.name);
    snprintf(self->address, sizeof(self->address), "%s", s->request->address);
    machine_list_add_replica(&s->list, self, 0);
}

static int link_cluster_file(struct setup *s)
{
    VS_AUTO_FD int dir = open(s->local.data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char target[MACHINE_PATH_BYTES];

    machine_config_path(target, "cluster.json");
    if (dir >= 0 && (symlinkat(target, dir, "cluster.json") == 0 || errno == EEXIST) &&
        fsync(dir) == 0)
        return 0;
    return setup_fail(s, -errno, "cannot create %s/cluster.json: %s", s->local.data,
                      strerror(errno));
}

/* The checks come first; machine.json is the first thing written. */
static int create_cluster(struct setup *s)
{
    char ca[MACHINE_PATH_BYTES];
    int r = setup_check_disks(s);

    if (r == 0)
        r = setup_add_self(s, &s->list, s->why);
    if (r == 0)
        r = setup_check_first_daemons(s);
    if (r < 0)
        return r;
    s->local.is_founder = true;
    machine_list_to_cluster(&s->list, &s->file);
    r = machine_local_save(&s->local, s->why);
    if (r == 0)
        r = setup_make_directories(s);
    if (r == 0)
        r = cluster_ca_make(machine_config_path(ca, "tls"),
                            vs_real_ns(&vs_clock_system) / VS_NS_PER_S, s->why);
    if (r == 0)
        r = machine_certify_client(&s->local, s->why);
    if (r == 0)
        r = machine_save_cluster(&s->local, &s->file, s->why);
    return r < 0 ? r : link_cluster_file(s);
}

static int create_new(struct setup *s)
{
    uint8_t random[VS_UUID_CHANCE_BYTES];
    int r;

    if (setup_data_has(s, "staging") || setup_data_has(s, "nodes") ||
        (s->unit_has_library && unit_was_started(MOUNT_UNIT, s->local.data)))
        return setup_fail(s, -ENOENT,
                          "%s was in use, but has no metadata; mount its disk, or give another "
                          "--data",
                          s->local.data);
    if (s->request->disk_count == 0)
        return setup_fail(s, -EINVAL,
                          "%s holds no library; to create one, give --disk DIR for each disk",
                          s->local.data);
    vs_rand_system(random, sizeof(random));
    s->file.cluster = vs_uuid_make(vs_real_ns(&vs_clock_system), random);
    r = setup_check_new_key(s);
    return r < 0 ? r : create_cluster(s);
}

static int convert_library(struct setup *s)
{
    VS_AUTO_FD int lock = lock_library(s);
    int r = lock < 0 ? lock : read_library(s);

    if (r == 0)
        r = create_cluster(s);
    s->is_converted = r == 0;
    if (r == 0)
        printf("Converted the library in %s to a cluster, in place\n", s->local.data);
    return r;
}

/* Only a stopped library can be checked. If it is refused, it is mounted again. */
static int stop_and_convert(struct setup *s)
{
    char ignored[VS_WHY_BYTES];
    bool was_active =
        s->unit_has_library && unit_control("is-active", NULL, MOUNT_UNIT, ignored) == 0;
    int r = s->unit_has_library ? unit_control("stop", NULL, MOUNT_UNIT, s->why) : 0;

    if (r == 0)
        r = convert_library(s);
    if (r < 0 && was_active && !setup_data_has(s, "cluster.json"))
        (void)unit_control("start", NULL, MOUNT_UNIT, ignored); /* The first error matters. */
    if (r == 0 && s->unit_has_library && s->request->no_mount)
        r = unit_control("disable", NULL, MOUNT_UNIT, s->why);
    return r;
}

static int found_cluster(struct setup *s)
{
    char path[MACHINE_PATH_BYTES];

    if (!s->local.is_founder && access(machine_config_path(path, "tls/ca.crt"), F_OK) == 0)
        return setup_fail(s, -EEXIST,
                          "this machine has begun to join a cluster; repeat vstackfs join");
    if (!s->local.is_founder && setup_data_has(s, "cluster.json"))
        return setup_fail(s, -EEXIST, "%s is the directory of another cluster; give another --data",
                          s->local.data);
    s->local.is_client = s->local.is_viewer = false;
    begin_list(s);
    return setup_data_has(s, "meta/acceptor") ? stop_and_convert(s) : create_new(s);
}

static int check_repetition(struct setup *s)
{
    if (!s->local.is_founder)
        return setup_fail(s, -EEXIST, "this machine has already joined a cluster, as %s",
                          s->local.name);
    if (s->request->encrypt && !unit_has_option("encrypt", NULL, 0))
        return setup_fail(s, -EINVAL, "--encrypt applies only when the library is created");
    return setup_check_disks(s);
}

int setup_first(const struct setup_request *request, char why[VS_WHY_BYTES])
{
    struct setup *s;
    int r = setup_new(&s, request, request->name, why);

    if (r == 0)
        r = setup_check_address(s);
    if (r == 0)
        r = s->local.is_member ? check_repetition(s) : found_cluster(s);
    if (r == 0)
        r = setup_finish(s);
    setup_free(s);
    return r;
}
