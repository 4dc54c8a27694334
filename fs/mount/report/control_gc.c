/* control_gc: counts the orphaned fragments, and releases the deletion hold. */
#include "fs/mount/report/control_gc.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "meta/fence/fence_client.h"
#include "meta/fence/id_fence.h"
#include "meta/gc/unknown_files.h"
#include <stdlib.h>

#define LISTED_FILES_MAX 100

/* Count the fragments that garbage collection would remove from one store. A store that is down is
 * listed with the reason, and is checked when it is up again. */
static struct vs_json *gc_node(struct vsfs *fs, unsigned i)
{
    struct vs_json *j = vs_json_object();
    uint64_t seen = 0, removable = 0;
    int r = collect_count_doomed(fs->collect, i, &seen, &removable);

    vs_json_set_text(j, "id", fs->stores.entries[i].name);
    vs_json_set_u64(j, "fragments", seen);
    vs_json_set_u64(j, "would_go", removable);
    if (r < 0)
        vs_json_set_text(j, "why", vs_err_text(r));
    return j;
}

/* The fence finds only ids that the metadata has never reserved. This deletion hold tells `status`
 * and `recover` of the files with other ids. */
static int record_unknown_files(struct vsfs *fs, const struct unknown_files *files)
{
    for (const struct unknown_file *f = files->of; f < files->of + files->count; f++)
        if (!f->is_unreadable)
            return fence_client_note_behind(fs->meta, fs->stores.entries[f->entry].name);
    return 0;
}

/* Set the members `unknown_files` and `unknown_count`, and return that number. */
static int add_unknown_files(struct vsfs *fs, bool gives_up_files, struct vs_json *answer,
                             char *why)
{
    const bool are_given_up = gives_up_files || collect_has_allowed_removals(fs->collect);
    const struct collect_env env = { .meta = fs->meta, .stores = &fs->stores };
    VS_AUTO_FREE struct unknown_files *files = malloc(sizeof(*files));
    int r = files != NULL ? unknown_files_find(&env, fs->key, files) : -ENOMEM;
    struct vs_json *list;

    if (r == 0 && !are_given_up)
        r = record_unknown_files(fs, files);
    if (r < 0)
        return vs_explain(r, why, "gc: cannot look for files that the metadata lacks: %s",
                          vs_err_text(r));
    list = vs_json_array();
    for (unsigned i = 0; i < files->count && i < LISTED_FILES_MAX; i++) {
        struct vs_json *file = vs_json_object();

        vs_json_set_text(file, "name", files->of[i].name);
        vs_json_set_u64(file, "size", files->of[i].size);
        vs_json_set_bool(file, "unreadable", files->of[i].is_unreadable);
        vs_json_add(list, file);
    }
    vs_json_set(answer, "unknown_files", list);
    vs_json_set_u64(answer, "unknown_count", files->count);
    return (int)files->count;
}

/* A salvage has reported losses, and a node that it lacked is still down. What that node has of
 * those files has no register, so the release of the hold would delete it when the node returns. */
static int check_absent_nodes(struct vsfs *fs, char *why)
{
    const struct collect_env env = { .meta = fs->meta };
    struct salvage_mark mark;
    int r = collect_is_braked(&env);

    if (r <= 0)
        return r;
    r = fence_client_salvage_mark(fs->meta, &mark);
    if (r < 0 || !mark.is_incomplete)
        return r;
    for (unsigned i = 0; i < fs->stores.count; i++) {
        const struct store_set_entry *e = &fs->stores.entries[i];
        struct store_health health;

        if (store_set_is_removed(&fs->stores, i) || salvage_mark_examined(&mark, e->node) > 0)
            continue;
        store_set_health(&fs->stores, i, &health);
        if (!store_health_is_readable(&health))
            return vs_explain(-EBUSY, why,
                              "gc: node %s may have files that the recovery could not read, so "
                              "nothing was deleted; connect it, unmount, and run vstackfs recover; "
                              "if it is lost for good, the option --give-up-files goes ahead",
                              e->name);
    }
    return 0;
}

int control_gc(struct vsfs *fs, bool yes, const struct vs_json *cmd, struct vs_json *answer,
               char *why)
{
    struct meta_req req = { .op = META_STATS };
    struct vs_json *nodes;
    bool prepares = false, gives_up_files = false, may_delete;
    int r, unknown_count;

    if (fs->collect == NULL)
        return vs_explain(-EROFS, why, "gc: this mount is read-only");
    (void)vs_json_get_bool(cmd, "prepare", &prepares);
    (void)vs_json_get_bool(cmd, "give_up_files", &gives_up_files);
    unknown_count = add_unknown_files(fs, gives_up_files, answer, why);
    if (unknown_count < 0)
        return unknown_count;
    may_delete = unknown_count == 0 || gives_up_files;
    r = (prepares || yes) && !gives_up_files && may_delete ? check_absent_nodes(fs, why) : 0;
    if (r < 0)
        return r;
    if (prepares)
        return may_delete ? id_fence_end_deferral(fs->fence) : 0;
    if (yes && !may_delete)
        return vs_explain(-EBUSY, why,
                          "gc: the nodes have files that the metadata lacks, so nothing was "
                          "deleted; vstackfs gc lists them");
    r = meta_call(fs->meta, &req);
    if (req.stats.brake[0] != '\0')
        vs_json_set_text(answer, "brake", req.stats.brake);
    vs_json_set_u64(answer, "waiting", req.stats.released_waiting);
    nodes = vs_json_array();
    for (unsigned i = 0; r == 0 && i < fs->stores.count; i++)
        if (!store_set_is_removed(&fs->stores, i))
            vs_json_add(nodes, gc_node(fs, i));
    vs_json_set(answer, "nodes", nodes);
    if (r == 0 && yes)
        r = collect_allow_removals(fs->collect);
    if (r == 0 && yes)
        vs_info("garbage collection: allowed by vstackfs gc --yes -> unreferenced data is removed");
    return r;
}
