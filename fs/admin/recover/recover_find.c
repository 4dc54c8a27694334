/* recover_find: searches for nodes in the order of enum recover_origin, and chooses among them. */
#include "common/base/assert.h"
#include "common/os/mount_table.h"
#include "fs/admin/recover/recover.h"
#include <stdio.h>
#include <string.h>

bool recover_member_place(const struct recover *rec, const struct ns_node *member,
                          char ret[CLI_PATH_BYTES])
{
    if (member->path[0] == '/' || s3_place_is(member->path))
        snprintf(ret, CLI_PATH_BYTES, "%s", member->path);
    else if (strstr(member->path, "://") == NULL)
        recover_path(rec, member->path, ret);
    else
        return false;
    return true;
}

const struct found_node *recover_member_node(const struct recover *rec,
                                             const struct ns_node *member)
{
    for (unsigned i = 0; i < rec->node_count; i++)
        if (vs_id_cmp(&rec->nodes[i]->uuid, &member->uuid) == 0)
            return rec->nodes[i];
    return NULL;
}

/* ---- searching ---- */

static int search_given(struct recover *rec)
{
    for (unsigned i = 0; i < rec->cli->disk_count; i++) {
        char place[RECOVER_DIR_BYTES];
        int r = recover_complete_place(rec, rec->cli->disks[i], &rec->cli->bucket, place);

        if (r == 0)
            r = node_search_path(&rec->search, place);
        if (r == 0)
            return recover_fail(rec, -ENOENT,
                                "%.300s holds no node that this user can read; is its disk "
                                "mounted? Otherwise leave it out" RECOVER_UNCHANGED,
                                place);
        if (r < 0)
            return r;
    }
    for (size_t i = 0; i < rec->search.count; i++)
        if (rec->search.nodes[i].status < 0)
            return recover_fail(rec, rec->search.nodes[i].status,
                                "the node in %.300s cannot be read: %.400s" RECOVER_UNCHANGED,
                                rec->search.nodes[i].path, rec->search.nodes[i].why);
    return 0;
}

static int search_configured(struct recover *rec)
{
    char place[RECOVER_DIR_BYTES];
    int r = 0;

    for (unsigned i = 0; r >= 0 && rec->is_cluster && i < rec->cluster.file.nodes_count; i++)
        r = node_search_place(&rec->search, rec->cluster.file.nodes[i].data);
    for (unsigned i = 0; r >= 0 && i < rec->unit.disk_count; i++) {
        r = recover_complete_place(rec, rec->unit.disks[i], &rec->unit.bucket, place);
        if (r == 0)
            r = node_search_place(&rec->search, place);
    }
    return r;
}

static int search_recorded(struct recover *rec)
{
    char place[CLI_PATH_BYTES];
    int r = 0;

    for (unsigned i = 0; r >= 0 && i < rec->member_count; i++)
        if (rec->members[i].state != NS_NODE_GONE &&
            recover_member_place(rec, &rec->members[i], place))
            r = node_search_place(&rec->search, place);
    return r;
}

static int search_data(struct recover *rec)
{
    return node_search_path(&rec->search, rec->data);
}

static int search_elsewhere(struct recover *rec)
{
    char place[CLI_PATH_BYTES];
    size_t count;
    int r;

    for (unsigned i = 0; i < rec->cli->disk_count; i++)
        if (!s3_place_is(rec->cli->disks[i]))
            return 0; /* The user has selected the disks. */
    r = node_search_mounts(&rec->search, MOUNT_TABLE_OWN);
    count = rec->search.count;
    for (size_t i = 0; r >= 0 && i < count; i++)
        r = node_search_siblings(&rec->search, rec->search.nodes[i].path);
    for (unsigned i = 0; r >= 0 && i < rec->member_count; i++)
        if (recover_member_place(rec, &rec->members[i], place))
            r = node_search_siblings(&rec->search, place);
    return r;
}

static int search_all(struct recover *rec)
{
    static int (*const searches[])(struct recover * rec) = {
        [RECOVER_GIVEN] = search_given,         [RECOVER_CONFIGURED] = search_configured,
        [RECOVER_RECORDED] = search_recorded,   [RECOVER_IN_DATA] = search_data,
        [RECOVER_ELSEWHERE] = search_elsewhere,
    };
    size_t next = 0;

    for (enum recover_origin origin = RECOVER_GIVEN; origin <= RECOVER_ELSEWHERE; origin++) {
        const int r = searches[origin](rec);

        if (r < 0)
            return rec->why[0] != '\0' ? r
                                       : recover_fail(rec, r,
                                                      "cannot search for nodes: %s; name the disks "
                                                      "with --disk",
                                                      vs_err_text(r));
        VS_ASSERT(rec->search.count <= NODE_SEARCH_MAX);
        for (; next < rec->search.count; next++)
            rec->candidates[next] = (struct recover_candidate){
                .library = rec->search.nodes[next].cluster,
                .uuid = rec->search.nodes[next].uuid,
                .origin = origin,
            };
    }
    return 0;
}

/* ---- choosing ---- */

static bool is_below_data(const struct recover *rec, const char *path)
{
    const size_t len = strlen(rec->data);

    return strncmp(path, rec->data, len) == 0 && strncmp(path + len, "/nodes/", 7) == 0;
}

/* Old metadata may have no file although its nodes have. The comparison shows that. */
static bool is_own_library_empty(struct recover *rec)
{
    const struct recover_meta *m = &rec->metas[0];
    const bool may_keep_files = m->has_files || m->has_deletion_hold;
    bool is_empty = !rec->is_cluster && m->state == RECOVER_CURRENT && !may_keep_files;

    rec->node_count = 0;
    for (unsigned i = 0; is_empty && i < rec->member_count; i++)
        is_empty = strncmp(rec->members[i].path, "nodes/", strlen("nodes/")) == 0;
    for (size_t i = 0; is_empty && i < rec->search.count; i++)
        if (vs_id_cmp(&rec->search.nodes[i].cluster, &m->library) == 0 &&
            is_below_data(rec, rec->search.nodes[i].path))
            rec->nodes[rec->node_count++] = &rec->search.nodes[i];
    if (is_empty && rec->node_count > 0)
        is_empty = recover_compare(rec) == 0 && rec->state == RECOVER_CURRENT;
    rec->node_count = 0;
    rec->why[0] = '\0';
    return is_empty;
}

static int choose_library(struct recover *rec)
{
    int r;

    rec->hints = (struct recover_hints){ .prefix = rec->cli->library };
    if (rec->is_cluster)
        rec->hints.own = rec->cluster.file.cluster;
    else
        rec->hints.own = rec->metas[0].library;
    rec->hints.is_own_empty = is_own_library_empty(rec);
    r = recover_choose_library(rec->candidates, rec->search.count, &rec->hints, &rec->library);
    if (r == 0)
        return 0;
    recover_show_libraries(rec);
    if (r == -ENOTUNIQ)
        return recover_fail(rec, r,
                            "nodes of several libraries were found; choose one with "
                            "--library ID" RECOVER_UNCHANGED);
    return recover_fail(
        rec, r,
        "no node of %s library was found in %.300s or on the mounted file systems; "
        "mount the disks, or name each disk or bucket with --disk" RECOVER_UNCHANGED,
        rec->cli->library != NULL ? "that" : "any", rec->data);
}

/* Without readable metadata, the nodes in the data directory show whose it is. */
static bool is_data_of_another_library(const struct recover *rec)
{
    if (!vs_id_is_zero(&rec->hints.own))
        return vs_id_cmp(&rec->hints.own, &rec->library) != 0 && !rec->hints.is_own_empty;
    for (size_t i = 0; i < rec->search.count; i++) {
        const struct found_node *node = &rec->search.nodes[i];

        if (node->status == 0 && is_below_data(rec, node->path) &&
            vs_id_cmp(&node->cluster, &rec->library) != 0)
            return true;
    }
    return false;
}

static int choose_nodes(struct recover *rec)
{
    size_t clones[2];
    const int r = recover_choose_copies(rec->candidates, rec->search.count, &rec->library, clones);

    if (r < 0)
        return recover_fail(rec, r,
                            "%.300s and %.300s are copies of the same node; unmount the older one, "
                            "or name the disks to use with --disk" RECOVER_UNCHANGED,
                            rec->search.nodes[clones[0]].path, rec->search.nodes[clones[1]].path);
    for (size_t i = 0; i < rec->search.count; i++)
        if (rec->candidates[i].is_used)
            rec->nodes[rec->node_count++] = &rec->search.nodes[i];
    if (rec->node_count > 0)
        return 0;
    recover_show_libraries(rec);
    return recover_fail(rec, -ENOENT,
                        "no node of the library in %.300s was found; mount its disks, or name each "
                        "disk or bucket with --disk" RECOVER_UNCHANGED,
                        rec->data);
}

int recover_find(struct recover *rec)
{
    int r = search_all(rec);

    if (r == 0)
        r = choose_library(rec);
    if (r < 0)
        return r;
    if (is_data_of_another_library(rec)) {
        recover_show_libraries(rec);
        return recover_fail(rec, -EEXIST,
                            "%.300s belongs to another library; give a new directory with "
                            "--data" RECOVER_UNCHANGED,
                            rec->data);
    }
    if (rec->hints.is_own_empty && vs_id_cmp(&rec->hints.own, &rec->library) != 0) {
        rec->metas[0].state = RECOVER_EMPTY;
        rec->member_count = 0;
    }
    return choose_nodes(rec);
}
