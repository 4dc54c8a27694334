/* removal: finds the chunks that need the leaving nodes, then their files, then the paths. */
#include "meta/inventory/removal.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/min_timeout.h"
#include "meta/client/tree_walk.h"
#include "meta/inventory/chunk_walk.h"
#include "meta/model/manifest.h"
#include "node/remote/store_http.h"
#include "node/store/removed_mark.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define CHUNKS_MAX  (1u << 20) /* with more, the removal is refused in any case */
#define NAMES_BYTES 640
#define PATH_BYTES  400 /* a longer path is truncated in the message */

#define HEALTH_MS    3000
#define HTTP_THREADS 1

struct check {
    const struct removal *removal;
    bool is_leaving[NS_NODE_NUMBER_MAX + 1], is_down[NS_NODE_NUMBER_MAX + 1]; /* by node number */
    struct chunk_walk walk;
    struct vs_id *chunks; /* at stake */
    size_t chunk_count, chunk_cap;
    bool has_more_chunks;
    uint64_t *inodes; /* of the files at stake, ascending */
    size_t inode_count, inode_cap;
    char names[NAMES_BYTES];
    size_t name_count;
    bool is_names_full;
    /* only without removal->stores */
    struct vs_exec *exec;
    struct http_client *client;
    struct store_set own_stores;
};

/* ---- the nodes ---- */

static int connect_nodes(struct check *c)
{
    const struct removal *removal = c->removal;
    int r = vs_exec_start(&c->exec, "removal", HTTP_THREADS);

    if (r == 0)
        r = http_client_start(&c->client, c->exec);
    for (unsigned i = 0; r >= 0 && i < removal->count; i++) {
        const struct ns_node *node = &removal->nodes[i];
        const struct store_http_config config = { .client = c->client,
                                                  .exec = c->exec,
                                                  .origin = node->path,
                                                  .name = node->name,
                                                  .store = &node->uuid };
        struct chunk_store *store = NULL;

        if (node->state == NS_NODE_GONE)
            continue;
        if (removal->now[i].state != HEALTH_DOWN)
            r = store_http_new(&store, &config);
        if (r >= 0)
            r = store_set_add(&c->own_stores, node->node, node->name, node->path, 0, store, "");
    }
    store_set_refresh(&c->own_stores, vs_timeout_ms(HEALTH_MS) * VS_NS_PER_MS);
    return r < 0 ? r : 0;
}

/* ---- chunks ---- */

static bool is_at_stake(struct check *c, const struct vs_id *id, const struct place_value *v)
{
    const uint64_t present = frag_lists_present(&c->walk.lists, id, v);
    unsigned remaining = 0;
    bool is_affected = false;

    if (v->state != PLACE_LIVE)
        return true; /* Its placement cannot be read. */
    for (unsigned f = 0; f < (unsigned)v->red.k + v->red.m; f++) {
        const uint32_t node = v->frag[f].node <= NS_NODE_NUMBER_MAX ? v->frag[f].node : 0;

        is_affected |= c->is_leaving[node];
        remaining += (present >> f & 1) != 0 && !c->is_leaving[node] && !c->is_down[node];
    }
    return is_affected && remaining < v->red.k && frag_lists_returns(&c->walk.lists, id, v);
}

static void note_chunk(void *arg, const struct vs_id *id, const struct place_value *v,
                       enum chunk_left left)
{
    struct check *c = arg;

    (void)left;
    if (!is_at_stake(c, id, v))
        return;
    if (c->chunk_count == CHUNKS_MAX || vs_array_room(c->chunks, c->chunk_count, c->chunk_cap) < 0)
        c->has_more_chunks = true;
    else
        c->chunks[c->chunk_count++] = *id;
}

static int compare_ids(const void *a, const void *b)
{
    return vs_id_cmp(a, b);
}

static int find_chunks(struct check *c)
{
    struct store_set *stores = c->removal->stores;
    struct vs_id first;
    int r =
        meta_scan_ids(c->removal->meta, META_SCAN_REGISTERS, &(struct vs_id){ { 0 } }, &first, 1);

    if (r <= 0)
        return r;
    r = stores == NULL ? connect_nodes(c) : 0;
    c->walk = (struct chunk_walk){ .meta = c->removal->meta, .found = note_chunk, .arg = c };
    if (r == 0)
        r = chunk_walk_open(&c->walk, stores != NULL ? stores : &c->own_stores);
    if (r < 0)
        return r;
    do
        r = chunk_walk_page(&c->walk);
    while (r > 0 && !c->has_more_chunks);
    if (c->chunk_count > 0)
        qsort(c->chunks, c->chunk_count, sizeof(*c->chunks), compare_ids);
    return r < 0 ? r : 0;
}

/* ---- files ---- */

/* 1: the segment has a chunk at stake; 0: it has none; or an error. */
static int segment_is_at_stake(const struct check *c, const struct vs_id *id)
{
    VS_AUTO_FREE struct mf_chunk *chunks = calloc(MF_SEGMENT_CHUNKS, sizeof(*chunks));
    struct meta_reg reg;
    int count;

    if (chunks == NULL)
        return -ENOMEM;
    count = meta_regs_read(c->removal->meta, id, 1, &reg);
    if (count == 0)
        count = reg.status < 0 ? reg.status
                               : mf_segment_decode(reg.current.data, reg.current.len, chunks);
    meta_regs_close(&reg, 1);
    for (int i = 0; i < count; i++)
        if (bsearch(&chunks[i].id, c->chunks, c->chunk_count, sizeof(*c->chunks), compare_ids))
            return 1;
    return count < 0 ? count : 0;
}

/* The same for a file. One whose manifest cannot be read may need any chunk. */
static int file_is_at_stake(const struct check *c, uint64_t ino)
{
    struct meta_req q = { .op = META_CONTENT, .ino = ino };
    struct mf_head head = { .size = 0 };
    int r = meta_call(c->removal->meta, &q);

    if (r == 0 && q.attr.content == NS_CONTENT_CHUNKS)
        r = mf_head_decode(q.bytes.data, q.bytes.len, &head);
    else if (r == -ENOENT)
        r = 0;
    for (uint32_t i = 0; r == 0 && i < head.segment_count; i++)
        r = segment_is_at_stake(c, &head.segments[i].id);
    mf_head_close(&head);
    vs_buf_close(&q.bytes);
    return r == -ENOENT || r == -VS_ECORRUPT ? 1 : r;
}

/* This includes the files in the trash, which have no name. */
static int find_files(struct check *c)
{
    uint64_t page[META_LIST_MAX], after = NS_INO_FIRST - 1;
    int count;

    while ((count = meta_scan_u64(c->removal->meta, META_SCAN_CONTENTS, after, page,
                                  META_LIST_MAX)) > 0) {
        for (int i = 0; i < count; i++) {
            int r = file_is_at_stake(c, page[i]);

            if (r < 0)
                return r;
            if (r > 0 && vs_array_room(c->inodes, c->inode_count, c->inode_cap) < 0)
                return -ENOMEM;
            if (r > 0)
                c->inodes[c->inode_count++] = page[i];
        }
        after = page[count - 1];
    }
    return count;
}

/* ---- paths ---- */

static int compare_inodes(const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;

    return (*x > *y) - (*x < *y);
}

static void add_name(struct check *c, const char *path)
{
    char *end = c->names + strlen(c->names);

    c->is_names_full = strlen(c->names) + strlen(path) + sizeof(", ") > sizeof(c->names);
    if (c->is_names_full)
        return;
    if (c->name_count++ > 0)
        end = mempcpy(end, ", ", 2);
    for (; *path != '\0'; path++) /* A control character could move the cursor of a terminal. */
        *end++ = (char)((unsigned char)*path < ' ' || *path == 0x7f ? '?' : *path);
    *end = '\0';
}

static bool wants_names(const struct check *c)
{
    return !c->is_names_full && c->name_count < c->inode_count;
}

/* 1: no more paths are needed. */
static int note_path(void *arg, struct tree_walk_entry *entry)
{
    struct check *c = arg;
    char path[PATH_BYTES];

    if (!wants_names(c))
        return 1;
    if (bsearch(&entry->dirent->attr.ino, c->inodes, c->inode_count, sizeof(*c->inodes),
                compare_inodes) != NULL) {
        snprintf(path, sizeof(path), "%s", entry->path);
        add_name(c, path);
    }
    return 0;
}

static int skip_directory(void *arg, int err)
{
    (void)arg;
    (void)err;
    return 0;
}

/* Errors are ignored, because the paths are only for the message. */
static void find_names(struct check *c)
{
    const struct tree_walk library = {
        .meta = c->removal->meta, .visit = note_path, .on_error = skip_directory, .arg = c
    };

    if (wants_names(c))
        (void)tree_walk_run(&library, NS_INO_ROOT);
}

static int refuse(struct check *c, char *why)
{
    char rest[96] = "";

    find_names(c);
    if (c->name_count < c->inode_count)
        snprintf(rest, sizeof(rest), "%s%zu %s", c->name_count > 0 ? " and " : "",
                 c->inode_count - c->name_count,
                 c->is_names_full ? "more (`vstackfs fsck` lists them)" : "in the trash");
    return vs_explain(-VS_ELOST, why,
                      "%s%zu file%s may be lost without %.63s: %s%s. Nothing was changed; keep the "
                      "disks, and bring the missing nodes back. If they are lost for good, add "
                      "--give-up-files",
                      c->has_more_chunks ? "at least " : "", c->inode_count,
                      c->inode_count == 1 ? "" : "s", c->removal->subject, c->names, rest);
}

/* ---- the check ---- */

static void check_free(struct check *c)
{
    if (c == NULL)
        return;
    chunk_walk_close(&c->walk);
    store_set_hurry(&c->own_stores);
    store_set_close(&c->own_stores);
    http_client_stop(c->client);
    vs_exec_stop(c->exec);
    free(c->chunks);
    free(c->inodes);
    free(c);
}

static int check_run(struct check *c, const struct removal *removal, char *why)
{
    int r;

    c->removal = removal;
    for (unsigned i = 0; i < removal->count; i++) {
        const struct ns_node *node = &removal->nodes[i];

        if (node->node > NS_NODE_NUMBER_MAX)
            return -VS_ECORRUPT;
        c->is_leaving[node->node] = node_set_has(&removal->leaving, i);
        c->is_down[node->node] =
            node->state == NS_NODE_GONE || removal->now[i].state == HEALTH_DOWN;
    }
    r = find_chunks(c);
    if (r == 0 && c->chunk_count > 0)
        r = find_files(c);
    return r == 0 && (c->inode_count > 0 || c->has_more_chunks) ? refuse(c, why) : r;
}

int removal_count_fragments(const struct ns_node *node, uint64_t *ret)
{
    const struct removal removal = { .nodes = node,
                                     .now = &(struct health_now){ .state = HEALTH_UP },
                                     .count = 1 };
    struct store_health h = { .state = STORE_DOWN };
    struct check *c = calloc(1, sizeof(*c));
    int r;

    if (c == NULL)
        return -ENOMEM;
    c->removal = &removal;
    r = connect_nodes(c);
    if (r == 0 && c->own_stores.count == 1)
        store_set_health(&c->own_stores, 0, &h);
    check_free(c);
    if (!store_health_is_readable(&h))
        return r < 0 ? r : -VS_EDOWN;
    *ret = h.fragments;
    return 0;
}

int removal_set_mark(const struct ns_node *node, bool is_removed)
{
    struct ns_node listed = *node;
    const struct removal removal = { .nodes = &listed,
                                     .now = &(struct health_now){ .state = HEALTH_UP },
                                     .count = 1 };
    struct check *c = calloc(1, sizeof(*c));
    int r;

    if (c == NULL)
        return -ENOMEM;
    listed.state = NS_NODE_IN; /* connect_nodes() skips removed nodes. */
    c->removal = &removal;
    r = connect_nodes(c);
    if (r == 0)
        r = chunk_store_set_removed(store_set_get(&c->own_stores, node->node), is_removed);
    check_free(c);
    return r;
}

int removal_check(const struct removal *r, char why[VS_WHY_BYTES])
{
    struct check *c = calloc(1, sizeof(*c));
    int result;

    why[0] = '\0';
    result = c != NULL ? check_run(c, r, why) : -ENOMEM;
    check_free(c);
    if (result < 0 && why[0] == '\0')
        vs_why_printf(why, "cannot check which files need %.63s: %s; nothing was changed",
                      r->subject, vs_err_text(result));
    return result;
}
