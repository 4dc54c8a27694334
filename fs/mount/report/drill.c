/* drill: gives the reader of the mount a second set of stores, in which some have faults. */
#include "fs/mount/report/drill.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/jobs/lost_files.h"
#include "meta/inventory/chunk_walk.h"
#include "node/store/drill_store.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FRESH_NS       (500 * VS_NS_PER_MS) /* then the last known state of a store is used */
#define LOST_BYTES_MAX ((size_t)(1u << 18) * sizeof(struct vs_id))
#define NAMES_BYTES    1024

struct drill {
    struct vsfs *fs;
    bool is_real; /* the faults are made elsewhere */
    int64_t until_ns;
    uint64_t rebuilt_before;
    unsigned fault[STORE_SET_MAX]; /* enum drill_fault + 1; 0: none */
    struct store_set stores;       /* as the reader sees them during the drill */
    struct drill_store faulty[STORE_SET_MAX];
};

static uint64_t rebuilt_bytes(struct vsfs *fs)
{
    struct chunk_reader_stats s;

    chunk_reader_get_stats(fs->reader, &s);
    return s.bytes_rebuilt;
}

/* ---- what is asked for ---- */

static bool store_has_name(const struct store_set *set, unsigned i, const char *name, size_t len)
{
    const struct store_set_entry *e = &set->entries[i];

    return !store_set_is_removed(set, i) && len < sizeof(e->name) && e->name[len] == '\0' &&
           strncmp(e->name, name, len) == 0;
}

/* Take one fault, such as "n1=dead". */
static int take_fault(struct drill *d, const char *text, char *why)
{
    const struct store_set *set = &d->fs->stores;
    const char *fault = text != NULL ? strchr(text, '=') : NULL;
    unsigned i = 0, f = 0, count = set->count;

    while (fault != NULL && f < DRILL_FAULTS && strcmp(fault + 1, drill_fault_names[f]) != 0)
        f++;
    if (fault == NULL || f == DRILL_FAULTS)
        return vs_explain(-EINVAL, why,
                          "%.100s: give a node and its fault: ID=dead, ID=frozen, ID=slow or "
                          "ID=wrong",
                          text != NULL ? text : "a fault");
    while (i < count && !store_has_name(set, i, text, (size_t)(fault - text)))
        i++;
    if (i == count)
        return vs_explain(-ENOENT, why, "there is no node %.*s; `vstackfs status` lists them",
                          (int)(fault - text), text);
    d->fault[i] = f + 1;
    return 0;
}

static int take_command(struct drill *d, const struct vs_json *cmd, char *why)
{
    const struct vs_json *faults = vs_json_get(cmd, "faults");
    uint64_t seconds = 0;
    int r = vs_json_get_bool(cmd, "real", &d->is_real);

    if (r == -EINVAL || vs_json_get_u64(cmd, "seconds", &seconds) < 0 || seconds == 0 ||
        seconds > DRILL_SECONDS_MAX || vs_json_count(faults) == 0)
        return vs_explain(-EINVAL, why,
                          "drill: give \"faults\", an array, and \"seconds\", from 1 to %d",
                          DRILL_SECONDS_MAX);
    d->until_ns = vs_now_ns(&vs_clock_system) + (int64_t)seconds * VS_NS_PER_S;
    r = 0;
    for (const struct vs_json *f = vs_json_first(faults); f != NULL && r == 0; f = vs_json_next(f))
        r = take_fault(d, vs_json_text(f), why);
    return r;
}

/* ---- what would be lost ---- */

static void add_lost(void *arg, const struct vs_id *id, const struct place_value *v,
                     enum chunk_left left)
{
    (void)v;
    if (left == CHUNK_LOST) /* After an error one id is missing. */
        (void)vs_buf_append(arg, id, sizeof(*id), LOST_BYTES_MAX);
}

/* List the chunks that cannot be read from these stores. */
static int list_lost(struct vsfs *fs, struct store_set *stores, struct vs_buf *ret)
{
    struct chunk_walk w = { .meta = fs->meta, .found = add_lost, .arg = ret };
    int r = chunk_walk_open(&w, stores);

    while (r >= 0 && (r = chunk_walk_page(&w)) > 0)
        ;
    chunk_walk_close(&w);
    return r;
}

/* Remove from the ids in `of` those that are in `known`. Both are in ascending order. */
static void subtract(struct vs_buf *of, const struct vs_buf *known)
{
    struct vs_id *ids = (void *)of->data;
    const struct vs_id *old = (const void *)known->data;
    size_t kept = 0, k = 0, old_count = known->len / sizeof(*old);

    for (size_t i = 0; i < of->len / sizeof(*ids); i++) {
        while (k < old_count && vs_id_cmp(&old[k], &ids[i]) < 0)
            k++;
        if (k == old_count || vs_id_cmp(&old[k], &ids[i]) != 0)
            ids[kept++] = ids[i];
    }
    of->len = kept * sizeof(*ids);
}

/* Write the stores that readers would lack: "n1, n2 and n4 (down already)". */
static void name_missing(struct drill *d, char text[NAMES_BYTES])
{
    size_t len = 0;

    text[0] = '\0';
    for (unsigned i = 0; i < d->stores.count && len < NAMES_BYTES; i++) {
        struct store_health h;

        store_set_health(&d->fs->stores, i, &h);
        if (store_set_is_removed(&d->stores, i) ||
            (store_health_is_readable(&h) && atomic_load(&d->stores.entries[i].store) != NULL))
            continue;
        len += (size_t)snprintf(text + len, NAMES_BYTES - len, "%s%s%s", len > 0 ? ", " : "",
                                d->stores.entries[i].name,
                                !store_health_is_readable(&h) ? " (down already)" : "");
    }
}

/* Write which files would be lost: "3 files (a.mkv, b.mkv, ...)". */
static void name_lost(struct vsfs *fs, const struct vs_buf *lost, char text[NAMES_BYTES])
{
    size_t count = lost->len / sizeof(struct vs_id), len;
    struct vs_json *j = vs_json_object();
    int64_t files = lost_files_add(fs, (const void *)lost->data, count, j);
    const struct vs_json *name = vs_json_first(vs_json_get(j, "lost_files"));

    len = (size_t)(files > 0 ? snprintf(text, NAMES_BYTES, "%lld file%s", (long long)files,
                                        files == 1 ? "" : "s")
                             : snprintf(text, NAMES_BYTES, "%zu chunks", count));
    if (name != NULL && vs_json_text(name) != NULL)
        snprintf(text + len, NAMES_BYTES - len, " (%.800s%s)", vs_json_text(name),
                 files > 1 ? ", ..." : "");
    vs_json_free(j);
}

/* Make sure that all files that can be read now can be read without the stores that d->stores
 * lacks. */
static int check_lost(struct drill *d, char *why)
{
    char missing[NAMES_BYTES], what[NAMES_BYTES];
    struct vs_buf lost = { 0 }, before = { 0 };
    int r;

    store_set_refresh(&d->fs->stores, FRESH_NS);
    r = list_lost(d->fs, &d->stores, &lost);
    if (r == 0 && lost.len > 0)
        r = list_lost(d->fs, &d->fs->stores, &before);
    subtract(&lost, &before);
    if (r < 0) {
        vs_explain(r, why, "cannot determine what the nodes hold: %s; no fault was injected",
                   vs_err_text(r));
    } else if (lost.len > 0) {
        name_missing(d, missing);
        name_lost(d->fs, &lost, what);
        r = vs_explain(-VS_ELOST, why,
                       "refused, because without %s %s could not be read; fail fewer nodes, or "
                       "bring back those that are down",
                       missing, what);
    }
    vs_buf_close(&lost);
    vs_buf_close(&before);
    return r;
}

/* ---- begin and end ---- */

/* Copy the set of the mount. Stores that the drill takes away are missing in it; a slow one still
 * gives all its bytes. */
static void copy_stores(struct drill *d)
{
    struct store_set *from = &d->fs->stores;
    unsigned count = from->count;
    char path[STORE_SET_PATH_BYTES];

    for (unsigned i = 0; i < count; i++) {
        struct store_set_entry *a = &from->entries[i], *b = &d->stores.entries[i];
        bool is_there = d->fault[i] == 0 || d->fault[i] == DRILL_SLOW + 1;

        b->node = a->node;
        atomic_store(&b->takes, atomic_load(&a->takes));
        memcpy(b->name, a->name, sizeof(b->name));
        store_set_put_path(&d->stores, i, store_set_path(from, i, path));
        atomic_store(&b->store, is_there ? atomic_load(&a->store) : NULL);
    }
    d->stores.count = count;
}

static void add_faults(struct drill *d)
{
    char path[STORE_SET_PATH_BYTES], text[STORE_SET_PATH_BYTES];

    for (unsigned i = 0; i < d->stores.count; i++) {
        struct chunk_store *real = atomic_load(&d->fs->stores.entries[i].store);

        if (d->fault[i] == 0 || real == NULL)
            continue;
        drill_store_init(&d->faulty[i], real, d->fs->exec, d->fault[i] - 1, d->until_ns);
        atomic_store(&d->stores.entries[i].store, &d->faulty[i].store);
        snprintf(text, sizeof(text), "%.4000s (%s in a drill)",
                 store_set_path(&d->fs->stores, i, path), drill_fault_names[d->fault[i] - 1]);
        store_set_put_path(&d->stores, i, text);
        vs_info("drill: reads on this mount treat node %s as %s -> the node itself is not changed",
                d->stores.entries[i].name, drill_fault_names[d->fault[i] - 1]);
    }
}

int drill_begin(struct vsfs *fs, const struct vs_json *cmd, struct drill **ret,
                char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct drill *d = calloc(1, sizeof(*d));
    int r;

    if (d == NULL)
        return -ENOMEM;
    d->fs = fs;
    r = take_command(d, cmd, why);
    if (r < 0)
        return r;
    copy_stores(d);
    r = check_lost(d, why);
    if (r < 0) {
        store_set_free_paths(&d->stores);
        return r;
    }
    d->rebuilt_before = rebuilt_bytes(fs);
    if (!d->is_real) {
        add_faults(d);
        r = chunk_reader_drill(fs->reader, &d->stores);
    }
    chunk_reader_forget(fs->reader);
    if (r < 0) {
        store_set_free_paths(&d->stores);
        return vs_explain(r, why,
                          "a drill is already running on this mount; wait until it finishes");
    }
    *ret = vs_take(&d);
    return 0;
}

/* Wrong and missing fragments of stores without a fault are real: list them for repair. */
static void keep_bad_frags(struct drill *d)
{
    struct bad_frag bad;

    while (bad_frags_take(&d->stores.bad_frags, &bad))
        for (unsigned i = 0; i < d->stores.count; i++)
            if (d->stores.entries[i].node == bad.node && d->fault[i] == 0)
                bad_frags_add(&d->fs->stores.bad_frags, &bad);
}

void drill_end(struct drill *d, struct vs_json *answer)
{
    uint64_t met = 0, failed;

    if (d == NULL)
        return;
    if (!d->is_real) {
        failed = chunk_reader_drill_end(d->fs->reader);
        keep_bad_frags(d);
        for (unsigned i = 0; i < d->stores.count; i++)
            met += atomic_load(&d->faulty[i].met);
        vs_info("drill: finished -> reads use all nodes again");
        vs_json_set_u64(answer, "reads_of_faulty_stores", met);
        vs_json_set_u64(answer, "reads_failed", failed);
    }
    vs_json_set_u64(answer, "rebuilt_bytes", rebuilt_bytes(d->fs) - d->rebuilt_before);
    store_set_free_paths(&d->stores);
    free(d);
}
