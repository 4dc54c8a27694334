/* space: adds up the room of the stores. */
#include "fs/mount/report/space.h"
#include "common/base/cleanup.h"
#include "fs/mount/alerts/alert.h"
#include "fs/mount/report/schemes.h"
#include "fs/mount/write/statfs.h"
#include "meta/client/trash_read.h"
#include "meta/inventory/store_domains.h"
#include "node/store/health_json.h"
#include <stdio.h>

#define DEFAULT_DATA_SHARE 0.6 /* of rs:3+2 */

struct room {
    uint64_t size, used, free;
    bool is_node_missing;
    bool has_too_few_nodes; /* No file can be stored, however much space is free. */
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
        if (store_health_is_readable(&health[n]) && health[n].device == health[i].device &&
            (int64_t)health[n].free_bytes > most)
            most = (int64_t)health[n].free_bytes;
    return most;
}

static struct vs_json *space_stores(struct vsfs *fs, struct room *all)
{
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
        r = (struct room){ .size = h->total_bytes,
                           .used = h->payload_bytes,
                           .free = h->free_bytes };
        if (store_set_is_removed(&fs->stores, i)) {
            h->state = STORE_DOWN;
            continue;
        }
        store = vs_json_object();
        vs_json_set_text(store, "id", fs->stores.entries[i].name);
        vs_json_set_text(store, "state", store_state_text(h->state));
        room_json(&r, store);
        vs_json_add(list, store);
        all->is_node_missing |= h->state != STORE_UP;
        if (!store_health_is_readable(h))
            continue;
        counted = disk_free(health, i);
        all->used += r.used;
        all->size += counted < 0 ? r.size : 0;
        if ((int64_t)r.free > counted) /* Each store adds the space that it has preallocated. */
            all->free += r.free - (counted < 0 ? 0 : (uint64_t)counted);
    }
    return list;
}

static bool has_too_few_nodes(struct store_set *set)
{
    const struct store_domains domains = store_domains(set);

    return store_domains_form(&domains).kind == VS_RED_NONE;
}

static void add_warning(const struct space_facts *f, int64_t days_left, struct vs_json *j)
{
    const bool in_gib = f->free_bytes >= (UINT64_C(1) << 30);
    char text[ALERT_SPACE_BYTES], days[80] = "";

    if (days_left >= 0)
        snprintf(days, sizeof(days), ", which lasts %s %lld day%s at the recent rate",
                 days_left > 0 ? "about" : "less than", days_left > 0 ? (long long)days_left : 1,
                 days_left > 1 ? "s" : "");
    snprintf(text, sizeof(text), "%.1f %s is free%s",
             (double)f->free_bytes / (in_gib ? 1 << 30 : 1 << 20), in_gib ? "GiB" : "MiB", days);
    vs_json_set_text(j, "warning", text);
}

/* `room_bytes` includes the trash outside archives, but not all of that may yield now. The capacity
 * includes what other programs have stored on the disks, and not the space that failure domains
 * leave unusable. */
static void add_outlook(struct vsfs *fs, const struct meta_stats *stats,
                        const struct form_sums *forms, const struct room *all, struct vs_json *j)
{
    const double data_share = forms->all.stored_bytes > 0
                                  ? (double)forms->all.bytes / (double)forms->all.stored_bytes
                                  : DEFAULT_DATA_SHARE;
    uint64_t taken =
        all->size > all->free ? (uint64_t)((double)(all->size - all->free) * data_share) : 0;
    struct space_facts f = { .now_s = vs_now_ns(fs->clock) / VS_NS_PER_S,
                             .file_bytes = stats->logical_bytes,
                             .is_node_missing = all->is_node_missing || all->has_too_few_nodes };
    struct trash_state trash = { 0 };
    struct space_outlook outlook;
    uint64_t archived;

    if (vs_json_get_u64(j, "room_bytes", &f.free_bytes) < 0 ||
        trash_state_read(fs->meta, &trash) < 0)
        f.is_node_missing = true;
    archived = trash.classes.ledger.archived_bytes;
    vs_json_set_u64(j, "archive_trash_bytes", archived);
    if (stats->brake[0] == '\0') {
        /* Most of what is not examined yet is routine, and a recorder always has some. */
        const uint64_t yields = trash_yielding_bytes(&trash.classes) +
                                trash.classes.ledger.classes[RETENTION_UNEXAMINED].bytes;
        const uint64_t stays = trash.bytes - archived - yields;

        f.free_bytes -= stays < f.free_bytes ? stays : f.free_bytes;
        taken -= yields < taken ? yields : taken;
    }
    f.capacity_bytes = f.free_bytes + taken;
    outlook = alerts_watch_space(fs->alerts, &f);
    if (outlook.days_left >= 0)
        vs_json_set_u64(j, "days_left", (uint64_t)outlook.days_left);
    if (outlook.is_low)
        add_warning(&f, outlook.days_left, j);
}

struct vs_json *space_json(struct vsfs *fs, const struct meta_stats *stats,
                           const struct form_sums *forms)
{
    struct vs_json *j = vs_json_object(), *stores;
    struct room all = { 0 };
    struct statvfs film;

    vs_json_set_u64(j, "file_bytes", stats->logical_bytes);
    if (statfs_fill(fs, 0, &film) == 0)
        vs_json_set_u64(j, "room_bytes", (uint64_t)film.f_bavail * film.f_frsize);
    /* After statfs_fill(): a drain that begins in between must not latch a low-space warning. */
    all.has_too_few_nodes = has_too_few_nodes(&fs->stores);
    if (all.has_too_few_nodes)
        vs_json_set_bool(j, "too_few_nodes", true);
    stores = space_stores(fs, &all);
    room_json(&all, j);
    add_outlook(fs, stats, forms, &all, j);
    form_sum_json(&forms->all, j);
    vs_json_set(j, "forms", form_sums_json(forms));
    schemes_add(fs, forms, j);
    vs_json_set(j, "stores", stores);
    vs_json_set_u64(j, "removed_chunks", stats->released_waiting);
    if (stats->brake[0] != '\0')
        vs_json_set_text(j, "brake", stats->brake);
    return j;
}
