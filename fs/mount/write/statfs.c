/* statfs: computes how many bytes of film still fit.
 *
 * Take S chunks whose fragments have one byte each. They fit if every chunk finds places for its k
 * + m fragments. A failure domain takes one fragment of a chunk, so at most S bytes in all its
 * stores together. A device takes as many bytes as are free on it, even if several domains share
 * it. So the chunks fit if there is a flow of (k + m) * S from domains to devices: any such flow
 * can be divided into single chunks (McNaughton's wrap-around rule, 1959). A machine with a limit
 * takes at most m * S bytes in all its domains together.
 *
 * When small disks are full, chunks get narrower and keep their m parity fragments. So S chunks
 * hold the maximum flow, but at most (k + m) * S, less m * S. This is concave in S, and its maximum
 * is what fits. With three domains or fewer no narrower scheme exists, and it is the largest S that
 * fits. */
#include "fs/mount/write/statfs.h"
#include "common/base/err.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "ingest/put/backlog.h"
#include "meta/client/trash_read.h"
#include "meta/inventory/store_domains.h"
#include "meta/model/placement.h"
#include "meta/tiering/redundancy_config.h"
#include <string.h>

#define STATFS_BLOCK           4096u
#define STATFS_STORE_BYTES_MAX (UINT64_C(1) << 50) /* more than any device has */

/* The flow network: domains, devices and machines, each with its index, and an edge from a domain
 * to a device for each store. */
struct statfs_flow {
    unsigned domains, devices, machines, edges;
    uint64_t domain[STORE_SET_MAX], device[STORE_SET_MAX], free[STORE_SET_MAX];
    uint64_t machine[STORE_SET_MAX];    /* 0 has no limit */
    unsigned machine_of[STORE_SET_MAX]; /* of each domain */
    struct statfs_edge {
        unsigned domain, device;
        uint64_t flow;
    } edge[STORE_SET_MAX];
    /* sums of `flow` for each domain, each device and each machine */
    uint64_t from[STORE_SET_MAX], to[STORE_SET_MAX], sent[STORE_SET_MAX];
    unsigned m;
};

static unsigned statfs_index(uint64_t *list, unsigned *count, uint64_t what)
{
    unsigned i = 0;

    while (i < *count && list[i] != what)
        i++;
    if (i == *count)
        list[(*count)++] = what;
    return i;
}

static void statfs_flow_init(struct statfs_flow *f, const struct statfs_store *stores,
                             unsigned count)
{
    f->domains = f->devices = f->machines = 0;
    f->edges = count;
    memset(f->free, 0, count * sizeof(f->free[0]));
    for (unsigned i = 0; i < count; i++) {
        unsigned domain = statfs_index(f->domain, &f->domains, stores[i].domain);
        unsigned device = statfs_index(f->device, &f->devices, stores[i].device);

        f->edge[i] = (struct statfs_edge){ domain, device, 0 };
        f->machine_of[domain] = statfs_index(f->machine, &f->machines, stores[i].machine);
        if (stores[i].free_bytes > f->free[device])
            /* Each store adds its own preallocated space. */
            f->free[device] = stores[i].free_bytes;
    }
}

/* Return how much more domain i may send, by its own limit `s` and that of its machine. */
static uint64_t statfs_flow_left(const struct statfs_flow *f, uint64_t s, unsigned i)
{
    uint64_t left = f->m * s - f->sent[f->machine_of[i]];

    return f->machine[f->machine_of[i]] != 0 && left < s - f->from[i] ? left : s - f->from[i];
}

/* Find the shortest augmenting path, from a domain that sends less than `s` to a device with room
 * (Edmonds and Karp, 1972). Returns the device, or -1. via_* has the edge by which the path reaches
 * a domain or device; it is -1 for the domain where it starts. */
static int statfs_flow_way(const struct statfs_flow *f, uint64_t s, int *via_domain,
                           int *via_device)
{
    bool has_grown = true;

    for (unsigned d = 0; d < f->devices; d++)
        via_device[d] = -1;
    for (unsigned i = 0; i < f->domains; i++)
        via_domain[i] = statfs_flow_left(f, s, i) > 0 ? -1 : -2;
    while (has_grown) {
        for (unsigned n = 0; n < f->edges; n++) {
            const struct statfs_edge *e = &f->edge[n];

            if (via_domain[e->domain] == -2 || via_device[e->device] >= 0)
                continue;
            via_device[e->device] = (int)n;
            if (f->to[e->device] < f->free[e->device])
                return (int)e->device;
        }
        has_grown = false;
        for (unsigned n = 0; n < f->edges; n++) {
            const struct statfs_edge *e = &f->edge[n];

            if (via_domain[e->domain] != -2 || via_device[e->device] < 0 || e->flow == 0)
                continue;
            via_domain[e->domain] = (int)n;
            has_grown = true;
        }
    }
    return -1;
}

/* Count up to `most` bytes from domain i to device d, as far as their limits allow. Returns them.
 */
static uint64_t statfs_flow_count(struct statfs_flow *f, uint64_t s, unsigned i, unsigned d,
                                  uint64_t most)
{
    if (f->free[d] - f->to[d] < most)
        most = f->free[d] - f->to[d];
    if (statfs_flow_left(f, s, i) < most)
        most = statfs_flow_left(f, s, i);
    f->from[i] += most;
    f->sent[f->machine_of[i]] += most;
    f->to[d] += most;
    return most;
}

/* Increase the flow along this path as far as possible. */
static void statfs_flow_send(struct statfs_flow *f, uint64_t s, int last, const int *via_domain,
                             const int *via_device)
{
    struct statfs_edge *e, *back;
    uint64_t most = UINT64_MAX;

    for (e = &f->edge[via_device[last]]; via_domain[e->domain] >= 0;
         e = &f->edge[via_device[back->device]]) {
        back = &f->edge[via_domain[e->domain]];
        most = back->flow < most ? back->flow : most;
    }
    most = statfs_flow_count(f, s, e->domain, (unsigned)last, most);
    for (e = &f->edge[via_device[last]];; e = &f->edge[via_device[back->device]]) {
        e->flow += most;
        if (via_domain[e->domain] < 0)
            return;
        back = &f->edge[via_domain[e->domain]];
        back->flow -= most;
    }
}

/* Return the data bytes of `s` chunks with up to `n` fragments; negative if not even their parity
 * fits. */
static int64_t statfs_data_bytes(struct statfs_flow *f, unsigned n, uint64_t s)
{
    int via_domain[STORE_SET_MAX], via_device[STORE_SET_MAX], last;
    uint64_t sum = 0;

    memset(f->from, 0, f->domains * sizeof(f->from[0]));
    memset(f->to, 0, f->devices * sizeof(f->to[0]));
    memset(f->sent, 0, f->machines * sizeof(f->sent[0]));
    /* Paths of one edge need no search, and usually no others exist. */
    for (struct statfs_edge *e = f->edge; e < f->edge + f->edges; e++)
        e->flow = statfs_flow_count(f, s, e->domain, e->device, UINT64_MAX);
    while ((last = statfs_flow_way(f, s, via_domain, via_device)) >= 0)
        statfs_flow_send(f, s, last, via_domain, via_device);
    for (unsigned i = 0; i < f->domains; i++)
        sum += f->from[i];
    return (int64_t)(sum < n * s ? sum : n * s) - (int64_t)(f->m * s);
}

/* With `may_narrow`, the result includes what narrower chunks with the same parity add. */
static uint64_t statfs_search(const struct statfs_store *stores, unsigned count,
                              const struct vs_redundancy *red, bool may_narrow)
{
    struct statfs_flow f;
    const unsigned k = red->k, n = k + red->m;
    uint64_t low = 0, high = STATFS_STORE_BYTES_MAX;

    statfs_flow_init(&f, stores, count);
    f.m = n - k;
    for (unsigned d = 0; d < f.devices; d++) /* A large library has more chunks than one device. */
        high += (f.free[d] < STATFS_STORE_BYTES_MAX ? f.free[d] : 0) / n;
    while (low < high) { /* This searches for the last `s` that adds data. */
        uint64_t mid = low + (high - low + 1) / 2;
        const int64_t bytes = statfs_data_bytes(&f, n, mid);

        if (may_narrow ? bytes > statfs_data_bytes(&f, n, mid - 1) : bytes == (int64_t)(k * mid))
            low = mid;
        else
            high = mid - 1;
    }
    return (uint64_t)statfs_data_bytes(&f, n, low);
}

uint64_t statfs_room(const struct statfs_store *stores, unsigned count,
                     const struct vs_redundancy *red)
{
    return statfs_search(stores, count, red, false);
}

uint64_t statfs_film_bytes(const struct statfs_store *stores, unsigned count, unsigned up,
                           unsigned total)
{
    const struct vs_redundancy red =
        placement_form(&(struct vs_redundancy){ VS_RED_RS, 3, 2 }, up, total);

    return red.kind != VS_RED_NONE ? statfs_search(stores, count, &red, true) : 0;
}

static unsigned statfs_stores(struct store_set *set, bool has_limit, struct statfs_store *ret)
{
    unsigned count = 0;

    for (unsigned i = 0; i < set->count; i++) {
        const struct store_set_entry *e = &set->entries[i];
        struct store_health h;

        store_set_health(set, i, &h);
        if (h.state == STORE_UP && atomic_load(&e->takes) < STORE_TAKES_NOTHING)
            ret[count++] = (struct statfs_store){ store_domain(e, i), h.device, h.free_bytes,
                                                  has_limit ? h.machine : 0 };
    }
    return count;
}

uint64_t statfs_free_bytes(struct store_set *set)
{
    const struct store_domains domains = store_domains(set);
    struct statfs_store stores[STORE_SET_MAX];
    unsigned count = statfs_stores(set, domains.spreads, stores);

    return statfs_film_bytes(stores, count, domains.width, domains.known.of[VS_PLACE_ANY]);
}

static uint64_t statfs_set_search(struct store_set *set, const struct vs_redundancy *red,
                                  bool may_narrow)
{
    const struct store_domains domains = store_domains(set);
    struct statfs_store stores[STORE_SET_MAX];
    unsigned count = statfs_stores(set, store_domains_spread(&domains, red), stores);

    return statfs_search(stores, count, red, may_narrow);
}

uint64_t statfs_scheme_bytes(struct store_set *set, const struct vs_redundancy *red)
{
    return statfs_set_search(set, red, false);
}

uint64_t statfs_new_file_bytes(struct vsfs *fs)
{
    const struct store_domains domains = store_domains(&fs->stores);
    struct vs_redundancy red = redundancy_of_new_files(fs->meta, &domains.known);
    uint64_t bytes, by_default;

    red = placement_narrow(&red, domains.usable, domains.known.of[VS_PLACE_ANY], domains.slots);
    bytes = red.kind != VS_RED_NONE ? statfs_scheme_bytes(&fs->stores, &red) : 0;
    if (bytes > red.k * PLACEMENT_ROOM_BYTES)
        return bytes;
    /* When a disk of that scheme is full, uploads narrow it, and in the end use the default.
     * Single parity never narrows to two copies, which the search would count. */
    by_default = statfs_free_bytes(&fs->stores);
    if (red.kind == VS_RED_RS && red.m > 1)
        bytes = statfs_set_search(&fs->stores, &red, true);
    return by_default > bytes ? by_default : bytes;
}

/* Return the bytes that writers have handed over, and that are not on the stores yet. */
static uint64_t unstored_bytes(struct vsfs *fs)
{
    const struct upload_backlog backlog =
        fs->uploads != NULL ? upload_env_backlog(fs->uploads) : (struct upload_backlog){ 0 };

    return backlog.uncut_bytes + backlog.in_flight_bytes +
           __atomic_load_n(&fs->staging_used, __ATOMIC_RELAXED);
}

int statfs_fill(struct vsfs *fs, uint64_t dir, struct statvfs *ret)
{
    struct meta_req req = { .op = META_STATS };
    int r = meta_call(fs->meta, &req);
    const struct store_domains domains = store_domains(&fs->stores);
    struct trash_state trash;
    uint64_t avail, unstored, free_trash, used_trash;

    if (r == 0)
        r = trash_state_read(fs->meta, &trash);
    if (r < 0)
        return r;
    avail = statfs_new_file_bytes(fs) / STATFS_BLOCK;
    /* While garbage collection is stopped, nothing can be freed. */
    free_trash = trash_keeper_df_bytes(fs, &trash, dir);
    used_trash = trash.bytes - free_trash;
    if (store_domains_form(&domains).kind != VS_RED_NONE && req.stats.brake[0] == '\0')
        avail += free_trash / STATFS_BLOCK;
    unstored = unstored_bytes(fs) / STATFS_BLOCK;
    unstored = unstored < avail ? unstored : avail;
    avail -= unstored;
    if (meta_client_is_full(fs->meta))
        avail = 0;
    *ret = (struct statvfs){ .f_bsize = STATFS_BLOCK,
                             .f_frsize = STATFS_BLOCK,
                             .f_bfree = avail,
                             .f_bavail = avail,
                             .f_namemax = NS_NAME_BYTES_MAX };
    ret->f_blocks =
        avail + unstored + (req.stats.logical_bytes + used_trash + STATFS_BLOCK - 1) / STATFS_BLOCK;
    ret->f_files = req.stats.files + req.stats.directories + req.stats.symlinks + UINT32_MAX;
    ret->f_ffree = ret->f_favail = UINT32_MAX;
    return 0;
}
