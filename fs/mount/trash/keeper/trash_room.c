/* trash_room: see the header. */
#include "fs/mount/trash/keeper/trash_room.h"
#include "meta/inventory/store_domains.h"
#include "meta/report/nodes_report.h"
#include <stdlib.h>

#define REFRESH_NS (500 * VS_NS_PER_MS)

/* ---- the fullest domain ---- */

static int space_cmp(const void *a, const void *b)
{
    const struct trash_room *x = a, *y = b;

    return x->free_bytes > y->free_bytes ? -1 : x->free_bytes < y->free_bytes;
}

static unsigned index_of(uint64_t *list, unsigned *count, uint64_t value)
{
    unsigned n = 0;

    while (n < *count && list[n] != value)
        n++;
    list[n] = value;
    *count += n == *count;
    return n;
}

/* Choose `needed` of the sorted domains, at most `per_machine` on a machine, and return the last.
 */
static struct trash_room space_last(const struct trash_room *sorted, unsigned count,
                                    unsigned needed, unsigned per_machine)
{
    struct trash_room last = sorted[0];

    for (unsigned n = 0, chosen = 0; n < count && chosen < needed; n++) {
        unsigned before = 0;

        for (unsigned k = 0; k < n; k++)
            before += sorted[k].machine == sorted[n].machine;
        if (before >= per_machine)
            continue;
        last = sorted[n];
        chosen++;
    }
    return last;
}

struct trash_room trash_room_find(struct store_set *set)
{
    const struct store_domains domains = store_domains(set);
    const struct vs_redundancy red = store_domains_form(&domains);
    struct trash_room best[STORE_SET_MAX] = { { 0 } }, last, narrow;
    uint64_t domain[STORE_SET_MAX], device[STORE_SET_MAX];
    unsigned domain_count = 0, device_count = 0, needed = (unsigned)red.k + red.m;

    for (unsigned i = 0; i < set->count; i++) {
        struct store_health h;
        struct trash_room *s;

        store_set_health(set, i, &h);
        if (h.state != STORE_UP || atomic_load(&set->entries[i].takes) >= STORE_TAKES_NOTHING)
            continue;
        (void)index_of(device, &device_count, h.device);
        s = &best[index_of(domain, &domain_count, store_domain(&set->entries[i], i))];
        if (h.free_bytes < s->free_bytes)
            continue;
        *s = (struct trash_room){
            h.free_bytes,  h.machine, 2 * nodes_report_full_bytes(h.total_bytes), 0,
            h.total_bytes, h.device
        };
        s->wanted_bytes = s->wanted_bytes < h.total_bytes / 4 ? s->wanted_bytes : h.total_bytes / 4;
    }
    if (red.kind == VS_RED_NONE || needed == 0 || domain_count == 0)
        return (struct trash_room){ 0 }; /* Space would not help. */
    qsort(best, domain_count, sizeof(*best), space_cmp);
    last = space_last(best, domain_count, needed, domains.spreads ? red.m : needed);
    last.file_bytes_per_100 = 100 * red.k * device_count / needed;
    /* While some disks are full, chunks get narrower, and in the end whole copies go to the rest.
     */
    narrow = space_last(best, domain_count, red.m + 1u, domains.spreads ? red.m : needed);
    narrow.file_bytes_per_100 = 100;
    if (nodes_report_is_smaller(last.total_bytes, narrow.total_bytes))
        return narrow;
    narrow.file_bytes_per_100 = last.file_bytes_per_100;
    /* Equal disks fill together, so the chunks keep their width. A disk that is far ahead of the
     * others is filled by something else. */
    return narrow.free_bytes < narrow.wanted_bytes + narrow.wanted_bytes / 2 &&
                   last.free_bytes >= last.wanted_bytes / 2
               ? last
               : narrow;
}

struct trash_room trash_room_refresh(struct vsfs *fs)
{
    store_set_refresh(&fs->stores, REFRESH_NS);
    return trash_room_find(&fs->stores);
}

struct yield_reading trash_room_read_device(struct store_set *set, uint64_t device,
                                            const char **ret_node)
{
    uint64_t free_bytes = 0, payload_bytes = 0;

    *ret_node = NULL;
    for (unsigned i = 0; i < set->count; i++) {
        struct store_health h;

        store_set_health(set, i, &h);
        if (!store_health_is_readable(&h) || h.device != device || store_set_is_removed(set, i))
            continue;
        *ret_node = set->entries[i].name;
        free_bytes = h.free_bytes > free_bytes ? h.free_bytes : free_bytes;
        payload_bytes += h.payload_bytes;
    }
    return (struct yield_reading){ .capacity_bytes = free_bytes + payload_bytes,
                                   .free_bytes = free_bytes,
                                   .time_s = vs_uptime_s() };
}

/* ---- the whole library ---- */

bool trash_room_has_bucket(struct store_set *set)
{
    return store_domains(set).known.of[VS_PLACE_BUCKET] > 0;
}

bool trash_room_is_known(struct store_set *set)
{
    for (unsigned i = 0; i < set->count; i++) {
        struct store_health h;

        store_set_health(set, i, &h);
        if (h.state != STORE_UP && !store_set_is_removed(set, i))
            return false;
    }
    return set->count > 0 && !trash_room_has_bucket(set);
}

struct devices {
    unsigned count;
    uint64_t free_bytes, total_bytes, largest_bytes;
};

static struct devices sum_devices(struct store_set *set)
{
    uint64_t seen[STORE_SET_MAX];
    struct devices sum = { .count = 0 };

    for (unsigned i = 0; i < set->count; i++) {
        const unsigned known = sum.count;
        struct store_health h;

        store_set_health(set, i, &h);
        if (h.state != STORE_UP || atomic_load(&set->entries[i].takes) >= STORE_TAKES_NOTHING)
            continue;
        if (index_of(seen, &sum.count, h.device) < known)
            continue;
        sum.free_bytes += h.free_bytes;
        sum.total_bytes += h.total_bytes;
        if (h.total_bytes > sum.largest_bytes)
            sum.largest_bytes = h.total_bytes;
    }
    return sum;
}

/* Each of the two estimates of the free space is too high for some sets of disks. */
struct retention_space trash_room_of_library(struct store_set *set, const struct trash_state *s,
                                             uint64_t file_bytes)
{
    const struct store_domains domains = store_domains(set);
    const struct vs_redundancy red = store_domains_form(&domains);
    const struct trash_room fullest = trash_room_find(set);
    const struct devices devices = sum_devices(set);
    const unsigned width = (unsigned)red.k + red.m;
    struct retention_space space = { .free_bytes =
                                         fullest.free_bytes / 100 * fullest.file_bytes_per_100 };

    if (width > 0 && devices.free_bytes / width * red.k < space.free_bytes)
        space.free_bytes = devices.free_bytes / width * red.k;
    space.capacity_bytes = space.free_bytes + file_bytes + s->bytes;
    /* Without a spare disk, a repair waits for a new one. */
    if (devices.count > width && devices.total_bytes > 0)
        space.disk_bytes = (uint64_t)((double)space.capacity_bytes * (double)devices.largest_bytes /
                                      (double)devices.total_bytes);
    return space;
}
