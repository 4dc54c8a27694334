/* space: adds up the room of the stores. */
#include "fs/mount/report/space.h"
#include "common/base/cleanup.h"
#include "fs/mount/report/schemes.h"
#include "fs/mount/report/statfs.h"

struct room {
    uint64_t size, used, free;
};

static void room_json(const struct room *r, struct vs_json *to)
{
    vs_json_set_u64(to, "size_bytes", r->size);
    vs_json_set_u64(to, "used_bytes", r->used);
    vs_json_set_u64(to, "free_bytes", r->free);
}

/* Return the largest free space that an earlier store reports for the disk of store i, or -1 if
 * there is none on that disk. */
static int64_t disk_free(const struct store_health *health, unsigned i)
{
    int64_t most = -1;

    for (unsigned n = 0; n < i; n++)
        if (health[n].state != STORE_DOWN && health[n].device == health[i].device &&
            (int64_t)health[n].free_bytes > most)
            most = (int64_t)health[n].free_bytes;
    return most;
}

static struct vs_json *space_stores(struct vsfs *fs, struct room *all)
{
    static const char *const states[] = {
        [STORE_UP] = "up", [STORE_READONLY] = "readonly", [STORE_DOWN] = "down"
    };
    unsigned count = fs->stores.count;
    VS_AUTO_FREE struct store_health *health = calloc(count + 1, sizeof(*health));
    struct vs_json *list = health != NULL ? vs_json_array() : NULL;

    if (list == NULL)
        return NULL;
    for (unsigned i = 0; i < count; i++) {
        struct store_health *h = &health[i];
        struct vs_json *store;
        struct room r;
        int64_t counted;

        store_set_health(&fs->stores, i, h);
        r = (struct room){ h->total_bytes, h->payload_bytes, h->free_bytes };
        if (store_set_is_removed(&fs->stores, i)) {
            h->state = STORE_DOWN;
            continue;
        }
        store = vs_json_object();
        vs_json_set_text(store, "id", fs->stores.entries[i].name);
        vs_json_set_text(store, "state", states[h->state]);
        room_json(&r, store);
        vs_json_add(list, store);
        if (h->state == STORE_DOWN)
            continue;
        counted = disk_free(health, i);
        all->used += r.used;
        all->size += counted < 0 ? r.size : 0;
        if ((int64_t)r.free > counted) /* Each store adds the space that it has preallocated. */
            all->free += r.free - (counted < 0 ? 0 : (uint64_t)counted);
    }
    return list;
}

struct vs_json *space_json(struct vsfs *fs, const struct meta_stats *stats,
                           const struct form_sums *forms)
{
    struct vs_json *j = vs_json_object(), *stores;
    struct room all = { 0 };
    struct statvfs film;

    vs_json_set_u64(j, "file_bytes", stats->logical_bytes);
    if (statfs_fill(fs, &film) == 0)
        vs_json_set_u64(j, "room_bytes", (uint64_t)film.f_bavail * film.f_frsize);
    stores = space_stores(fs, &all);
    room_json(&all, j);
    form_sum_json(&forms->all, j);
    vs_json_set(j, "forms", form_sums_json(forms));
    schemes_add(fs, forms, j);
    vs_json_set(j, "stores", stores);
    vs_json_set_u64(j, "removed_chunks", stats->released_waiting);
    if (stats->brake[0] != '\0')
        vs_json_set_text(j, "brake", stats->brake);
    return j;
}
