/* recover_meta: judges the present metadata, and writes neither to it nor to the nodes.
 *
 * Opening metadata writes, so a shadow of it is opened (fs/mount/start/read_only.h). */
#include "common/base/cleanup.h"
#include "fs/admin/host/machine_record.h"
#include "fs/admin/machines/survey.h"
#include "fs/admin/recover/former_owners.h"
#include "fs/admin/recover/recover.h"
#include "fs/mount/start/read_only.h"
#include "meta/acceptor/codec.h"
#include "meta/fence/ahead.h"
#include "meta/fence/fence_client.h"
#include "meta/model/entry.h"
#include "meta/model/trash.h"
#include "meta/names/apply.h"
#include "meta/names/read.h"
#include "meta/names/runs.h"
#include "meta/names/segments.h"
#include "meta/names/store.h"
#include "meta/replica/history_gate.h"
#include "meta/replica/replica.h"
#include "meta/rescue/history_mark.h"
#include "node/disk/store.h"
#include "node/s3/s3_store.h"
#include <stdio.h>
#include <string.h>

#define BUCKET_WAIT_NS    (10 * VS_NS_PER_S)
#define MISSING_BYTES_MAX (1u << 30)
#define NEW_LIBRARY_DIRS  2 /* the root and the inbox */

/* ---- reading ---- */

/* 1: the next slot was applied; 0: the acceptor does not have it. */
static int apply_next_slot(struct kv *acceptor, struct ns_apply *apply, struct vs_buf *record)
{
    const uint64_t next = ns_apply_slot(apply) + 1;
    struct ns_entry entry = { .kind = NS_E_NOP };
    uint8_t key[ACCEPTOR_SLOT_KEY_BYTES];
    VS_AUTO_FREE void *ids = NULL;
    struct acceptor_slot slot;
    struct ns_answer answer;
    int r;

    acceptor_slot_key(next, key);
    r = kv_get(acceptor, key, sizeof(key), record);
    if (r == -ENOENT)
        return 0;
    if (r == 0)
        r = acceptor_decode(record->data, record->len, acceptor_slot_fields, &slot);
    if (r == 0 && slot.entry_len > 0)
        r = ns_entry_decode(slot.entry, slot.entry_len, &entry, &ids);
    if (r == 0)
        r = ns_apply_entry(apply, next, &entry, &answer);
    return r < 0 ? r : 1;
}

/* After a power cut, the newest reservations are only in the journal. One of several replicas
 * applies nothing without the others, and would seem to be older than the nodes. */
static int apply_journal(struct kv *acceptor, struct kv *ns)
{
    struct vs_buf record = { 0 };
    struct ns_apply *apply = NULL;
    int r = ns_apply_new(&apply, ns);

    if (r == 0)
        while ((r = apply_next_slot(acceptor, apply, &record)) > 0)
            continue;
    vs_buf_close(&record);
    ns_apply_free(apply);
    return r;
}

struct segment_search {
    struct kv *acceptor;
    struct recover_meta *m;
};

/* A salvage gives every replica the registers of all segments that it finds. */
static int note_if_missing(void *arg, const struct vs_id *id)
{
    const struct segment_search *search = arg;
    uint8_t key[ACCEPTOR_REG_KEY_BYTES];
    struct vs_buf record = { 0 };
    int r;

    if (vs_id_seq(id) >= search->m->mark.examined_seq)
        return 0;
    acceptor_reg_key(id, key);
    r = kv_get(search->acceptor, key, sizeof(key), &record);
    vs_buf_close(&record);
    if (r != -ENOENT)
        return r;
    return vs_buf_append(&search->m->missing_segments, id, sizeof(*id), MISSING_BYTES_MAX);
}

static int read_hold(struct recover_meta *m, struct kv *ns)
{
    struct meta_req q = { .op = META_STATS };
    const int r = ns_read(ns, &q);

    m->has_deletion_hold = hold_cause_of(q.stats.brake) != HOLD_NONE;
    m->lacks_changes = hold_cause_of(q.stats.brake) > HOLD_PRECAUTION;
    return r;
}

static int read_trash_state(struct kv *ns, struct trash_state *ret)
{
    const struct ns_key key = ns_key(NS_T_TRASH);
    const int r = ns_read_record(ns, &key, NULL, ret);

    if (r != -ENOENT)
        return r;
    *ret = (struct trash_state){ .files = 0 }; /* The library has never had a trash. */
    return 0;
}

static int read_namespace(struct recover *rec, struct recover_meta *m, struct kv *ns)
{
    struct meta_req q = { .op = META_NODES,
                          .nodes = rec->members,
                          .nodes_max = NS_NODE_NUMBER_MAX };
    const struct ns_key key = ns_key(NS_T_STATE);
    const struct ns_key machine =
        ns_key_named(NS_T_XATTR, NS_INO_ROOT, MACHINE_RECORD_XATTR, strlen(MACHINE_RECORD_XATTR));
    struct trash_state trash;
    struct ns_state state;
    int r = ns_read_record(ns, &key, NULL, &state);

    if (r == 0)
        r = ns_read_fence(ns, &m->fence);
    if (r == 0)
        r = read_trash_state(ns, &trash);
    if (r == 0)
        r = ns_runs_read(ns, &m->lineage);
    if (r == 0)
        r = ns_runs_read_mark(ns, &m->mark);
    if (r == 0)
        r = read_hold(m, ns);
    if (r < 0)
        return r;
    m->may_lack_changes = history_may_lack_changes(ns) != 0;
    (void)kv_get(ns, machine.b, machine.len, &m->machine); /* Most libraries have none. */
    r = m->marks_owners ? former_owners_mark(ns, &m->machine) : 0;
    if (r < 0)
        return r;
    m->library = state.cluster;
    m->is_encrypted = state.encrypted;
    m->has_files = state.files + state.symlinks + state.chunks + trash.files > 0 ||
                   state.directories > NEW_LIBRARY_DIRS;
    if (rec->member_count > 0)
        return 0;
    r = ns_read(ns, &q);
    rec->member_count = r == 0 ? q.nodes_count : 0;
    return r;
}

static int read_shadow(struct recover *rec, struct recover_meta *m, const char *shadow)
{
    const struct meta_replica_config config = { .dir = shadow, .clock = &vs_clock_system };
    struct ns_store store = { .kv = NULL };
    char path[SHADOW_PATH_BYTES + 16];
    struct kv *acceptor = NULL;
    struct meta_client *client;
    int r = meta_replica_alone(&client, &config); /* It finds the damage that a mount would. */

    if (r == 0) {
        (void)fence_client_snapshot(client, &m->snapshot); /* It may have none. */
        meta_client_stop(client);
    }
    if (r == 0 || (r == -EDOM && m->id != 0)) /* -EDOM: it is intact, and one of several. */
        r = ns_store_open(&store, shadow, false);
    snprintf(path, sizeof(path), "%s/acceptor", shadow);
    if (r == 0)
        r = kv_rocks_open(&acceptor, path, false, KV_ACCEPTOR);
    if (r == 0)
        r = apply_journal(acceptor, store.kv);
    if (r == 0)
        r = read_namespace(rec, m, store.kv);
    if (r == 0 && m->mark.is_incomplete)
        r = ns_segments_walk(store.kv, note_if_missing, &(struct segment_search){ acceptor, m });
    kv_close(acceptor);
    ns_store_close(&store);
    return r;
}

static bool lacks_database(const char *dir, const char *name)
{
    char path[CLI_PATH_BYTES];

    snprintf(path, sizeof(path), "%s/%s", dir, name);
    return access(path, F_OK) < 0 && errno == ENOENT;
}

static bool is_damage(int err)
{
    return err == -VS_ECORRUPT || err == -VS_EFORGOT || err == -EIO || err == -ENOENT;
}

int recover_read_meta(struct recover *rec, struct recover_meta *m)
{
    char shadow[SHADOW_PATH_BYTES];
    int r;

    m->state = RECOVER_MISSING;
    if (lacks_database(m->dir, "acceptor") && lacks_database(m->dir, "namespace"))
        return 0;
    if (m->is_running) { /* A copy of files that are changing could look damaged. */
        m->state = RECOVER_CURRENT;
        m->library = rec->cluster.file.cluster;
        return 0;
    }
    r = shadow_create_meta(m->dir, shadow);
    if (r == 0)
        r = read_shadow(rec, m, shadow);
    shadow_remove(shadow);
    if (r == 0)
        m->state = RECOVER_CURRENT;
    else if (is_damage(r))
        m->state = RECOVER_DAMAGED;
    else if (r == -EDOM)
        return recover_fail(rec, r,
                            "%.300s is one replica of a cluster; give the cluster's directory with "
                            "--dir" RECOVER_UNCHANGED,
                            m->dir);
    else if (r != -EINPROGRESS) /* A new replica has not copied the metadata yet. */
        return recover_fail(rec, r, "cannot examine %.300s in a temporary directory: %s%s", m->dir,
                            vs_err_text(r), RECOVER_UNCHANGED);
    return 0;
}

void recover_meta_close(struct recover_meta *m)
{
    lineage_close(&m->lineage);
    vs_buf_close(&m->missing_segments);
    vs_buf_close(&m->machine);
}

/* ---- comparing ---- */

static int open_read_only(const struct found_node *node, struct chunk_store **ret, char *why)
{
    const struct s3_store_config bucket = { .place = node->path,
                                            .cluster = node->cluster,
                                            .store = node->uuid };
    struct sb_store_config disk = { .cluster = node->cluster,
                                    .node = node->uuid,
                                    .clock = &vs_clock_system };
    int r;

    if (s3_place_is(node->path)) {
        r = s3_store_open(ret, &bucket, why);
        if (r == 0)
            chunk_store_health_wait(*ret, chunk_store_health_ask(*ret),
                                    vs_now_ns(&vs_clock_system) + BUCKET_WAIT_NS);
        return r;
    }
    r = vs_io_posix_new_read_only(&disk.io, node->path);
    return r < 0 ? r : sb_store_open(ret, &disk, NULL);
}

static uint64_t examined_seq_of(const struct recover *rec, const struct recover_meta *m,
                                const struct found_node *node)
{
    for (unsigned i = 0; i < rec->member_count; i++)
        if (recover_member_node(rec, &rec->members[i]) == node)
            return salvage_mark_examined(&m->mark, rec->members[i].node);
    return 0;
}

static bool has_missing_segment(const struct recover_meta *m, struct chunk_store *store)
{
    const struct vs_id *ids = (const struct vs_id *)m->missing_segments.data;

    for (size_t i = 0; i < m->missing_segments.len / sizeof(*ids); i++)
        if (fence_find_chunk(store, &ids[i], false) == 1)
            return true;
    return false;
}

/* 1: the node has ids that are ahead; 0: it has none; or a negative code. Sets `ahead` also for
 * foreign ids, and if it was absent when the salvage looked for a segment that it has. */
static int compare_node(struct recover *rec, const struct recover_meta *m,
                        const struct found_node *node)
{
    bool has_foreign = false;
    const struct fence_search search = { .limit = fence_limit(&m->fence),
                                         .lineage = &m->lineage,
                                         .examined_seq = examined_seq_of(rec, m, node),
                                         .ret_has_foreign = &has_foreign };
    struct chunk_store *store = NULL;
    char why[VS_WHY_BYTES];
    uint64_t seq;
    int r = open_read_only(node, &store, why);

    if (r == 0)
        r = fence_find_ahead(store, &search, &seq);
    if (r == 0 && search.examined_seq == 0 && has_missing_segment(m, store))
        has_foreign = true;
    if (r == 0 && rec->is_unconfirmed && fence_find_chunk(store, &m->snapshot, false) == 1)
        rec->is_unconfirmed = false;
    chunk_store_stop(store);
    if (r == 1 || (has_foreign && rec->ahead == NULL))
        rec->ahead = node;
    return r;
}

/* The same for all nodes. As for a mount, one that cannot be read is no evidence. */
static int compare_nodes(struct recover *rec, const struct recover_meta *m)
{
    bool has_checked = false;
    int r = -ENOENT;

    rec->is_unconfirmed = m->fence.mode == FENCE_ARMED && !vs_id_is_zero(&m->snapshot);
    for (unsigned i = 0; r != 1 && i < rec->node_count; i++) {
        r = compare_node(rec, m, rec->nodes[i]);
        has_checked = has_checked || r >= 0;
    }
    if (has_checked)
        return r == 1;
    return recover_fail(rec, r, "no node can be compared with the metadata: %s" RECOVER_UNCHANGED,
                        vs_err_text(r));
}

/* Their leader compares the nodes. */
static int are_running_replicas_old(struct recover *rec)
{
    struct surveyed_metadata present;
    const int r = survey_metadata(&rec->cluster.file, rec->cluster.path, &present);

    if (r < 0)
        return recover_fail(rec, r,
                            "the replicas run, but do not respond: %s; first run: "
                            "vstackfs down --dir %.300s",
                            vs_err_text(r), rec->data);
    rec->is_behind = present.is_behind;
    return present.is_rejected;
}

/* 1: the readable metadata is old; 0: it is current, or there is none. */
static int is_metadata_old(struct recover *rec)
{
    const struct recover_meta *newest = NULL;
    unsigned running = 0;
    int r;

    for (const struct recover_meta *m = rec->metas; m < rec->metas + rec->meta_count; m++) {
        if (m->state != RECOVER_CURRENT)
            continue;
        if (m->fence.mode == FENCE_REJECTED)
            return 1;
        running += m->is_running;
        if (newest == NULL || m->fence.next_seq > newest->fence.next_seq)
            newest = m;
    }
    if (running > rec->meta_count / 2)
        return are_running_replicas_old(rec);
    if (running > 0 || newest == NULL)
        return 0;
    if (newest->fence.mode == FENCE_RESTORED && rec->options.keep)
        return 0; /* It is already what --keep would make of it. */
    r = compare_nodes(rec, newest);
    if (r != 0)
        return r;
    if (fence_is_deferred(&newest->fence)) /* It has no change of its own to merge into. */
        return rec->ahead != NULL || newest->lacks_changes;
    rec->is_behind = rec->ahead != NULL || newest->lacks_changes || newest->may_lack_changes;
    /* Only the user knows whether the nodes with the snapshot are gone for good. */
    return rec->is_unconfirmed && rec->options.keep;
}

/* A replica that was restored or salvaged by itself says nothing about the others. */
static void mark_foreign_replicas(struct recover *rec)
{
    struct history_id histories[CLUSTER_METAS_MAX];
    struct recover_meta *readable[CLUSTER_METAS_MAX];
    unsigned count = 0, chosen;

    for (struct recover_meta *m = rec->metas; m < rec->metas + rec->meta_count; m++) {
        if (m->state != RECOVER_CURRENT || m->id == 0)
            continue;
        if (history_file_load(m->dir, &histories[count]) == 0)
            readable[count++] = m;
    }
    if (count == 0)
        return;
    chosen = recover_choose_history(histories, count);
    for (unsigned i = 0; i < count; i++)
        if (!history_id_matches(&histories[chosen], &histories[i]))
            readable[i]->state = RECOVER_FOREIGN;
}

int recover_compare(struct recover *rec)
{
    enum recover_state states[CLUSTER_METAS_MAX];
    int is_old;

    mark_foreign_replicas(rec);
    is_old = is_metadata_old(rec);
    if (is_old < 0)
        return is_old;
    for (unsigned i = 0; i < rec->meta_count; i++) {
        if (rec->metas[i].state == RECOVER_CURRENT && is_old == 1)
            rec->metas[i].state = RECOVER_OLD;
        states[i] = rec->metas[i].state;
    }
    rec->state = recover_combine_states(states, rec->meta_count);
    return 0;
}
