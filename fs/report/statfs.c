/* statfs: computes how many bytes of film still fit.
 *
 * Take S chunks whose fragments have one byte each. They fit if every chunk finds places for its k
 * + m fragments. A failure domain takes one fragment of a chunk, so at most S bytes in all its
 * stores together. A device takes as many bytes as are free on it, even if several domains share
 * it. So the chunks fit if there is a flow of (k + m) * S from domains to devices: any such flow
 * can be divided into single chunks (McNaughton's wrap-around rule, 1959). With the largest such S,
 * k * S more bytes of film fit. If each domain is on one device, the condition is that the sum of
 * min(free, domains on it * S) over all devices is at least (k + m) * S. A machine with a limit
 * takes at most m * S bytes in all its domains together. */
#include "fs/report/statfs.h"
#include "common/base/err.h"
#include "meta/client/trash_read.h"
#include "meta/inventory/store_domains.h"
#include <string.h>

#define STATFS_BLOCK           4096u
#define STATFS_STORE_BYTES_MAX (UINT64_C(1) << 50) /* more than any device has */

/* The flow network: domains and devices, each with its index, and the flow between them. */
struct statfs_flow {
    unsigned domains, devices;
    uint64_t domain[STORE_SET_MAX], device[STORE_SET_MAX], free[STORE_SET_MAX];
    bool on[STORE_SET_MAX][STORE_SET_MAX]; /* whether the domain has a store on the device */
    uint64_t flow[STORE_SET_MAX][STORE_SET_MAX];
    /* sums of `flow` for each domain and each device */
    uint64_t from[STORE_SET_MAX], to[STORE_SET_MAX];
    uint64_t machine[STORE_SET_MAX]; /* of each domain; 0 if it has no limit */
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
    memset(f, 0, sizeof(*f));
    for (unsigned i = 0; i < count; i++) {
        unsigned domain = statfs_index(f->domain, &f->domains, stores[i].domain);
        unsigned device = statfs_index(f->device, &f->devices, stores[i].device);

        f->on[domain][device] = true;
        f->machine[domain] = stores[i].machine;
        if (stores[i].free_bytes > f->free[device])
            /* Each store adds its own preallocated space. */
            f->free[device] = stores[i].free_bytes;
    }
}

/* Return how much more domain i may send, by its own limit `s` and that of its machine. */
static uint64_t statfs_flow_left(const struct statfs_flow *f, uint64_t s, unsigned i)
{
    uint64_t left = f->m * s;

    if (f->machine[i] == 0)
        return s - f->from[i];
    for (unsigned other = 0; other < f->domains; other++)
        left -= f->machine[other] == f->machine[i] ? f->from[other] : 0;
    return left < s - f->from[i] ? left : s - f->from[i];
}

/* Find the shortest augmenting path, from a domain that sends less than `s` to a device with room
 * (Edmonds and Karp, 1972). Returns the device, or -1. via_* has the previous step on that path. */
static int statfs_flow_way(const struct statfs_flow *f, uint64_t s, int *via_domain,
                           int *via_device)
{
    unsigned queue[STORE_SET_MAX], head = 0, tail = 0;

    for (unsigned d = 0; d < f->devices; d++)
        via_device[d] = -1;
    for (unsigned i = 0; i < f->domains; i++) {
        via_domain[i] = statfs_flow_left(f, s, i) > 0 ? -1 : -2;
        if (via_domain[i] == -1)
            queue[tail++] = i;
    }
    while (head < tail) {
        unsigned i = queue[head++];

        for (unsigned d = 0; d < f->devices; d++) {
            if (!f->on[i][d] || via_device[d] >= 0)
                continue;
            via_device[d] = (int)i;
            if (f->to[d] < f->free[d])
                return (int)d;
            for (unsigned other = 0; other < f->domains; other++)
                if (via_domain[other] == -2 && f->flow[other][d] > 0) {
                    via_domain[other] = (int)d;
                    queue[tail++] = other;
                }
        }
    }
    return -1;
}

/* Increase the flow along this path as far as possible. */
static void statfs_flow_send(struct statfs_flow *f, uint64_t s, int last, const int *via_domain,
                             const int *via_device)
{
    uint64_t most = f->free[last] - f->to[last];
    int d = last, i = via_device[d];

    for (; via_domain[i] >= 0; d = via_domain[i], i = via_device[d])
        if (f->flow[i][via_domain[i]] < most)
            most = f->flow[i][via_domain[i]];
    if (statfs_flow_left(f, s, (unsigned)i) < most)
        most = statfs_flow_left(f, s, (unsigned)i);
    f->from[i] += most;
    f->to[last] += most;
    for (d = last, i = via_device[d];; d = via_domain[i], i = via_device[d]) {
        f->flow[i][d] += most;
        if (via_domain[i] < 0)
            return;
        f->flow[i][via_domain[i]] -= most;
    }
}

static bool statfs_fits(struct statfs_flow *f, unsigned n, uint64_t s)
{
    int via_domain[STORE_SET_MAX], via_device[STORE_SET_MAX], last;
    uint64_t sum = 0;

    memset(f->flow, 0, sizeof(f->flow));
    memset(f->from, 0, sizeof(f->from));
    memset(f->to, 0, sizeof(f->to));
    while ((last = statfs_flow_way(f, s, via_domain, via_device)) >= 0)
        statfs_flow_send(f, s, last, via_domain, via_device);
    for (unsigned i = 0; i < f->domains; i++)
        sum += f->from[i];
    return sum >= n * s;
}

uint64_t statfs_film_bytes(const struct statfs_store *stores, unsigned count, unsigned up,
                           unsigned total)
{
    struct statfs_flow f;
    unsigned k = up >= 5 ? 3 : up == 4 ? 2 : 1, n = up >= 5 ? 5 : up;
    uint64_t low = 0, high = STATFS_STORE_BYTES_MAX;

    /* A single copy is stored only if there is only one store. */
    if (up == 0 || (up == 1 && total > 1))
        return 0;
    statfs_flow_init(&f, stores, count);
    f.m = n - k;
    while (low < high) { /* This searches for the largest `s` that fits. */
        uint64_t mid = low + (high - low + 1) / 2;

        if (statfs_fits(&f, n, mid))
            low = mid;
        else
            high = mid - 1;
    }
    return k * low;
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

int statfs_fill(struct vsfs *fs, struct statvfs *ret)
{
    struct meta_req req = { .op = META_STATS };
    int r = meta_call(fs->meta, &req);
    const struct store_domains domains = store_domains(&fs->stores);
    struct trash_state trash;
    uint64_t avail;

    if (r == 0)
        r = trash_state_read(fs->meta, &trash);
    if (r < 0)
        return r;
    avail = statfs_free_bytes(&fs->stores) / STATFS_BLOCK;
    /* The trash yields to new data, unless it is held or garbage collection is stopped. */
    if (store_domains_form(&domains).kind != VS_RED_NONE && req.stats.brake[0] == '\0')
        avail += (trash.bytes - trash.held_bytes) / STATFS_BLOCK;
    if (meta_client_is_full(fs->meta))
        avail = 0;
    *ret = (struct statvfs){ .f_bsize = STATFS_BLOCK,
                             .f_frsize = STATFS_BLOCK,
                             .f_bfree = avail,
                             .f_bavail = avail,
                             .f_namemax = NS_NAME_BYTES_MAX };
    ret->f_blocks =
        avail + (req.stats.logical_bytes + trash.held_bytes + STATFS_BLOCK - 1) / STATFS_BLOCK;
    ret->f_files = req.stats.files + req.stats.directories + req.stats.symlinks + UINT32_MAX;
    ret->f_ffree = ret->f_favail = UINT32_MAX;
    return 0;
}
