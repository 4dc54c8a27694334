/* store_set: the table of stores that this process can reach.
 *
 * Happy path: a lookup walks a few entries and loads one atomic pointer. Failure: an entry without
 * a store is reported as down, with the reason. */
#include "node/store/store_set.h"
#include "node/store/store_cost.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/os/min_timeout.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Guards the paths of all sets. Messages use the paths, which change when a store is replaced. */
static pthread_mutex_t paths = PTHREAD_MUTEX_INITIALIZER;

const char *store_set_path(const struct store_set *set, unsigned i, char path[STORE_SET_PATH_BYTES])
{
    VS_LOCK_SCOPE(&paths);
    VS_ASSERT(i < set->count);
    snprintf(path, STORE_SET_PATH_BYTES, "%s",
             set->entries[i].path != NULL ? set->entries[i].path : "");
    return path;
}

/* The caller holds `paths`. */
static void entry_put_path(struct store_set_entry *entry, const char *path)
{
    char *copy = strdup(path);

    free(entry->path);
    entry->path = copy;
}

void store_set_put_path(struct store_set *set, unsigned i, const char *path)
{
    VS_LOCK_SCOPE(&paths);
    entry_put_path(&set->entries[i], path);
}

void store_set_free_paths(struct store_set *set)
{
    VS_LOCK_SCOPE(&paths);

    for (struct store_set_entry *e = set->entries; e < set->entries + STORE_SET_MAX; e++) {
        if (e->path == NULL) /* Unused entries are not written, so they take no memory. */
            continue;
        free(e->path);
        e->path = NULL;
    }
}

unsigned store_set_index(const struct store_set *set, uint32_t node)
{
    for (unsigned i = 0; i < set->count; i++)
        if (set->entries[i].node == node)
            return i;
    return STORE_SET_MAX;
}

struct chunk_store *store_set_get(struct store_set *set, uint32_t node)
{
    const unsigned i = store_set_index(set, node);

    return i < STORE_SET_MAX ? atomic_load(&set->entries[i].store) : nullptr;
}

static void entry_set_disk(struct store_set *set, unsigned i, const struct store_health *h)
{
    const struct node_disk disk = { .silent_ns = h->disk_type == DISK_HDD
                                                     ? vs_timeout_ns(NODE_HDD_SILENT_NS)
                                                     : 0,
                                    .is_idle = h->is_idle };
    VS_LOCK_SCOPE(&set->entries[i].stats_lock);

    /* Other disks never change their state, and their clock is not read. */
    if (disk.silent_ns > 0 || set->entries[i].stats.disk.silent_ns > 0)
        node_stats_set_disk(&set->entries[i].stats, &disk, store_set_now_ns(set));
}

void store_set_health(struct store_set *set, unsigned i, struct store_health *ret)
{
    struct store_set_entry *entry = &set->entries[i];
    struct chunk_store *store;

    VS_ASSERT(i < set->count);
    store = atomic_load(&entry->store);
    if (store != NULL) {
        chunk_store_health(store, ret);
        entry_set_disk(set, i, ret);
        if (ret->place == VS_PLACE_ANY)
            ret->place = (enum vs_place)atomic_load(&entry->place);
        else
            atomic_store(&entry->place, (uint8_t)ret->place);
        return;
    }
    *ret = (struct store_health){ .state = STORE_DOWN,
                                  .place = (enum vs_place)atomic_load(&entry->place) };
    snprintf(ret->why, sizeof(ret->why), "%s",
             entry->why[0] != '\0' ? entry->why : "the node is not open");
}

void store_set_refresh(struct store_set *set, int64_t timeout_ns)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + timeout_ns;
    struct chunk_store *stores[STORE_SET_MAX];
    uint64_t asked[STORE_SET_MAX];
    unsigned count = set->count;

    for (unsigned i = 0; i < count; i++) {
        /* The pointer stays valid: a replaced store is kept until the set is closed. */
        stores[i] = atomic_load(&set->entries[i].store);
        asked[i] = stores[i] != NULL ? chunk_store_health_ask(stores[i]) : 0;
    }
    for (unsigned i = 0; i < count; i++)
        if (stores[i] != NULL)
            chunk_store_health_wait(stores[i], asked[i], until_ns);
}

static void store_put_gate(const struct store_set *set, struct chunk_store *store)
{
    if (store != NULL)
        store->gate = set->gate;
}

void store_set_put_gate(struct store_set *set, struct store_gate *gate)
{
    set->gate = gate;
    for (unsigned i = 0; i < set->count; i++)
        store_put_gate(set, atomic_load(&set->entries[i].store));
}

void store_set_hurry(struct store_set *set)
{
    for (unsigned i = 0; i < set->count; i++) {
        struct chunk_store *store = atomic_load(&set->entries[i].store);

        if (store != NULL)
            chunk_store_hurry(store);
    }
}

void store_set_begin(struct store_set *set, unsigned i, struct node_call *call)
{
    VS_LOCK_SCOPE(&set->entries[i].stats_lock);
    node_stats_begin(&set->entries[i].stats, call, store_set_now_ns(set));
}

static enum node_outcome outcome_of(int status)
{
    switch (status) {
    case 0:
        return NODE_OK;
    case -VS_ECORRUPT:
        return NODE_WRONG;
    case -ENOSPC:
    case -EROFS:
    case -EINVAL:
    case -VS_EEXISTS_OTHER:
        return NODE_REFUSED;
    case -ECANCELED:
        return NODE_CANCELLED;
    case -VS_EDOWN:
        return NODE_DOWN;
    default:
        return NODE_FAILED;
    }
}

void store_set_end(struct store_set *set, unsigned i, const struct node_call *call, int status)
{
    struct store_use *use = &set->entries[i].use;
    uint32_t bytes = status == 0 || status == -VS_ECORRUPT ? call->bytes : 0;
    VS_LOCK_SCOPE(&set->entries[i].stats_lock);

    node_stats_end(&set->entries[i].stats, call, outcome_of(status), store_set_now_ns(set));
    *(call->is_put ? &use->puts : &use->gets) += 1;
    *(call->is_put ? &use->put_bytes : &use->get_bytes) += bytes;
}

void store_set_use(struct store_set *set, unsigned i, struct store_use *ret)
{
    struct chunk_store *store = atomic_load(&set->entries[i].store);
    const struct store_cost *of;
    struct store_costs costs;

    if (store != NULL && chunk_store_costs(store, &costs)) {
        /* An object store knows better: requests of repairs and repeated ones are paid, too, and a
         * page of a listing costs as much as a put. */
        of = costs.of;
        *ret =
            (struct store_use){ .gets = of[STORE_COST_GET].requests,
                                .puts = of[STORE_COST_PUT].requests + of[STORE_COST_LIST].requests,
                                .get_bytes = of[STORE_COST_GET].received_bytes,
                                .put_bytes = of[STORE_COST_PUT].sent_bytes };
        return;
    }
    VS_LOCK_SCOPE(&set->entries[i].stats_lock);
    *ret = set->entries[i].use;
}

void store_set_look(struct store_set *set, unsigned i, uint32_t bytes, bool is_put,
                    struct node_view *ret)
{
    VS_LOCK_SCOPE(&set->entries[i].stats_lock);
    node_stats_look(&set->entries[i].stats, bytes, is_put, store_set_now_ns(set), ret);
}

unsigned store_set_up_count(struct store_set *set)
{
    unsigned up = 0;

    for (unsigned i = 0; i < set->count; i++) {
        struct store_health health;

        store_set_health(set, i, &health);
        up += health.state == STORE_UP;
    }
    return up;
}

unsigned store_set_readable_count(struct store_set *set)
{
    unsigned readable = 0;

    for (unsigned i = 0; i < set->count; i++) {
        struct store_health health;

        store_set_health(set, i, &health);
        readable += store_health_is_readable(&health);
    }
    return readable;
}

int store_set_add(struct store_set *set, uint32_t node, const char *name, const char *path,
                  uint64_t domain, struct chunk_store *store, const char *why)
{
    unsigned count = set->count;
    struct store_set_entry *e;
    int r = count == STORE_SET_MAX ? -ENOBUFS : 0;

    for (unsigned i = 0; i < count; i++)
        if (set->entries[i].node == node)
            r = -EEXIST;
    if (r < 0) {
        chunk_store_stop(store);
        return r;
    }
    e = &set->entries[count];
    e->node = node;
    atomic_store(&e->takes, STORE_TAKES_ALL);
    atomic_store(&e->domain, domain);
    snprintf(e->name, sizeof(e->name), "%s", name);
    store_set_put_path(set, count, path);
    snprintf(e->why, sizeof(e->why), "%s", store == NULL ? why : "");
    store_put_gate(set, store);
    atomic_store(&e->store, store);
    set->count = count + 1; /* From here on other threads see the new entry. */
    return 0;
}

/* The caller holds `paths`. */
static void entry_renew(struct store_set_entry *entry, const char *path)
{
    pthread_mutex_lock(&entry->stats_lock);
    node_stats_reset(&entry->stats);
    pthread_mutex_unlock(&entry->stats_lock);
    entry_put_path(entry, path);
}

void store_set_reopened(struct store_set *set, unsigned i, const char *path)
{
    VS_ASSERT(i < set->count);
    VS_LOCK_SCOPE(&paths);
    entry_renew(&set->entries[i], path);
}

int store_set_replace(struct store_set *set, unsigned i, struct chunk_store *store,
                      const char *path)
{
    struct store_set_entry *entry = &set->entries[i];
    struct chunk_store *old;

    VS_ASSERT(i < set->count && store != NULL);
    VS_LOCK_SCOPE(&paths);
    if (set->retired_count == STORE_SET_RETIRED_MAX)
        return -ENOBUFS;
    store_put_gate(set, store);
    old = atomic_exchange(&entry->store, store);
    if (old != NULL)
        set->retired[set->retired_count++] = old;
    entry_renew(entry, path);
    return 0;
}

void store_set_close(struct store_set *set)
{
    for (unsigned i = 0; i < set->count; i++)
        chunk_store_stop(atomic_exchange(&set->entries[i].store, NULL));
    for (unsigned i = 0; i < set->retired_count; i++)
        chunk_store_stop(set->retired[i]);
    memset(set->retired, 0, sizeof(set->retired));
    set->retired_count = 0;
    set->gate = NULL;
    store_set_free_paths(set);
    set->count = 0;
}
