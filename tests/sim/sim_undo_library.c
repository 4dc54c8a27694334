/* sim_undo_library: a namespace in memory, and what the planner of an undo asks about it. */
#include "common/base/assert.h"
#include "common/base/codec.h"
#include "common/base/list.h"
#include "meta/model/trash_subtree.h"
#include "meta/model/trash_xattrs.h"
#include "meta/names/read.h"
#include "tests/sim/sim_undo.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define START_S 1800000000

static struct undo_library *library_of(struct undo_live *live)
{
    return vs_container_of(live, struct undo_library, live);
}

/* Read a short value, or "" if there is none. */
static void read_text(struct undo_library *l, enum meta_op op, uint64_t ino, const char *name,
                      char ret[UNDO_TEXT_BYTES])
{
    struct meta_req q = { .op = op, .ino = ino, .name = name, .name_len = strlen(name) };

    ret[0] = '\0';
    if (ns_read(l->kv, &q) == 0 && q.bytes.len > 0)
        snprintf(ret, UNDO_TEXT_BYTES, "%.*s", (int)q.bytes.len, (const char *)q.bytes.data);
    vs_buf_close(&q.bytes);
}

static unsigned read_number(struct undo_library *l, enum meta_op op, uint64_t ino, const char *name)
{
    char text[UNDO_TEXT_BYTES];

    read_text(l, op, ino, name, text);
    return (unsigned)strtoul(text, NULL, 10);
}

/* ---- for the planner ---- */

static int live_lookup(struct past_live *tree, uint64_t ino, const char *name, size_t len,
                       struct ns_attr *ret)
{
    struct meta_req q = {
        .op = name != NULL ? META_LOOKUP : META_GETATTR, .ino = ino, .name = name, .name_len = len
    };
    const int r = ns_read(library_of(vs_container_of(tree, struct undo_live, tree))->kv, &q);

    *ret = q.attr;
    return r;
}

static int live_getattr(struct past_live *tree, uint64_t ino, struct ns_attr *ret)
{
    return live_lookup(tree, ino, NULL, 0, ret);
}

static void each_name(struct undo_live *live, uint64_t dir, undo_name_fn *fn, void *arg)
{
    struct ns_dirent entries[16];
    struct meta_req q = { .op = META_READDIR, .ino = dir, .dirents = entries, .dirents_max = 16 };

    if (ns_read(library_of(live)->kv, &q) < 0)
        return;
    for (const struct ns_dirent *e = entries; e < entries + q.dirents_count; e++)
        if (fn(arg, e->attr.ino, e->attr.mode, e->name, e->name_len))
            return;
}

static bool has_version(struct undo_live *live, const struct trash_record *version)
{
    return read_number(library_of(live), META_CONTENT, version->ino, "") ==
           read_number(library_of(live), META_CONTENT, version->version_ino, "");
}

static int get_xattr(struct undo_live *live, uint64_t ino, const char *name, size_t len,
                     struct vs_buf *ret)
{
    struct meta_req q = { .op = META_GETXATTR, .ino = ino, .name = name, .name_len = len };
    const int r = ns_read(library_of(live)->kv, &q);

    *ret = q.bytes;
    return r;
}

static bool may_list(struct undo_live *live, uint64_t dir)
{
    (void)live, (void)dir;
    return true;
}

static int permit(struct undo_live *live, const struct action *a, const struct ns_attr *now)
{
    (void)live, (void)a, (void)now;
    return ACTION_DUE;
}

/* ---- changes ---- */

int undo_library_apply(struct undo_library *l, struct ns_entry e)
{
    struct ns_answer answer;
    int r;

    e.now.s = START_S + (int64_t)++l->slot;
    r = ns_apply_entry(l->apply, l->slot, &e, &answer);
    VS_ASSERT(r == 0);
    world_mix(l->w, (uint64_t)answer.status);
    if (answer.status == 0 && answer.replaced.ino != 0 && answer.replaced.nlink == 0) {
        const struct ns_entry forget = { .kind = NS_E_FORGET,
                                         .now = e.now,
                                         .ino = answer.replaced.ino };

        r = ns_apply_entry(l->apply, ++l->slot, &forget, &answer);
        VS_ASSERT(r == 0);
        return 0;
    }
    return answer.status;
}

int undo_library_act(struct undo_library *l, const struct action *a)
{
    struct trash_version version = { .ino = a->ino, .seq = a->record->seq, .mtime = a->mtime };
    struct ns_attr attr;

    if (live_getattr(&l->live.tree, a->ino, &attr) == 0)
        version.current_version = attr.version;
    return undo_library_apply(l, action_entry(a, &version));
}

void undo_library_close(struct undo_library *l)
{
    ns_apply_free(l->apply);
    kv_close(l->kv);
    vs_buf_close(&l->log);
    l->apply = NULL;
    l->kv = NULL;
}

void undo_library_open(struct undo_library *l, struct sim_world *w)
{
    undo_library_close(l);
    l->live = (struct undo_live){
        { live_getattr, live_lookup }, each_name, has_version, get_xattr, may_list, permit
    };
    l->w = w;
    l->slot = 0;
    if (kv_mem_new(&l->kv) < 0 || ns_apply_new(&l->apply, l->kv) < 0 ||
        undo_library_apply(l, (struct ns_entry){ .kind = NS_E_CLUSTER, .cluster = { "undo" } }) <
            0 ||
        undo_library_apply(l, trash_op_init(TRASH_DAYS_DEFAULT)) < 0)
        world_violation(w, "cannot create the library");
}

/* ---- reading it all ---- */

static void describe(struct undo_library *l, struct undo_node *n)
{
    const uint64_t ino = n->attr.ino;
    const bool is_file = !S_ISDIR(n->attr.mode);
    char policy[UNDO_TEXT_BYTES];

    read_text(l, META_GETXATTR, ino, TRASH_POLICY_XATTR, policy);
    n->is_in_archive |= strcmp(policy, "hold") == 0;
    n->content = is_file ? read_number(l, META_CONTENT, ino, "") : 0;
    snprintf(n->state, sizeof(n->state), "type %o content %u time %lld x %u y %u",
             n->attr.mode & S_IFMT, n->content, is_file ? (long long)n->attr.mtime.s : 0,
             read_number(l, META_GETXATTR, ino, "user.x"),
             read_number(l, META_GETXATTR, ino, "user.y"));
}

static int compare_nodes(const void *a, const void *b)
{
    return strcmp(((const struct undo_node *)a)->path, ((const struct undo_node *)b)->path);
}

struct listing {
    struct undo_library *l;
    struct undo_tree *tree;
    const struct undo_node *dir;
};

static bool add_node(void *arg, uint64_t ino, uint32_t mode, const char *name, size_t len)
{
    const struct listing *in = arg;
    struct undo_node *n = &in->tree->nodes[in->tree->count];
    char path[2 * UNDO_TEXT_BYTES];

    (void)mode;
    if (ino == NS_INO_INBOX)
        return false;
    snprintf(path, sizeof(path), "%.127s%s%.*s", in->dir->path, in->dir->path[0] ? "/" : "",
             (int)len, name);
    VS_ASSERT(in->tree->count < UNDO_NODES_MAX && strlen(path) < sizeof(n->path));
    in->tree->count++;
    *n = (struct undo_node){ .at = { .dir = in->dir->attr.ino, .name_len = len },
                             .is_in_archive = in->dir->is_in_archive };
    memcpy(n->path, path, strlen(path) + 1);
    (void)live_getattr(&in->l->live.tree, ino, &n->attr);
    describe(in->l, n);
    return false;
}

void undo_library_read_tree(struct undo_library *l, struct undo_tree *ret)
{
    struct ns_key key = ns_key(NS_T_TRASH);
    struct trash_state state = { .next_seq = 0 };

    ret->nodes[0] = (struct undo_node){ .attr = { .ino = NS_INO_ROOT, .mode = S_IFDIR } };
    ret->count = 1;
    for (const struct undo_node *n = ret->nodes; n < ret->nodes + ret->count; n++)
        if (S_ISDIR(n->attr.mode))
            each_name(&l->live, n->attr.ino, add_node, &(struct listing){ l, ret, n });
    qsort(ret->nodes, ret->count, sizeof(ret->nodes[0]), compare_nodes);
    for (struct undo_node *n = ret->nodes; n < ret->nodes + ret->count; n++)
        n->at.name = n->path + strlen(n->path) - n->at.name_len;
    (void)ns_read_record(l->kv, &key, NULL, &state);
    ret->cut = state.next_seq;
}

void undo_library_read_log(struct undo_library *l)
{
    struct meta_req q = { .op = META_GETXATTR, .ino = NS_INO_TRASH, .name = TRASH_READ_LOG "0" };
    struct vs_rd rd;

    q.name_len = strlen(q.name);
    (void)ns_read(l->kv, &q);
    vs_buf_close(&l->log);
    l->log = q.bytes;
    rd = vs_rd_init(l->log.data, l->log.len);
    for (l->record_count = 0; vs_rd_left(&rd) > 0; l->record_count++) {
        size_t len;
        const void *bytes = vs_rd_blob(&rd, TRASH_PAGE_BYTES, &len);

        if (l->record_count == UNDO_RECORDS_MAX ||
            ns_record_decode(NS_T_TRASH_LOG, bytes, len, &l->records[l->record_count]) < 0)
            world_violation(l->w, "cannot read the log");
    }
}

static int find_content(void *wanted, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    char *text = wanted;

    (void)key, (void)key_len;
    if (value_len == strlen(text) + sizeof(uint64_t) && memcmp(value, text, strlen(text)) == 0)
        text[0] = '\0';
    return text[0] == '\0';
}

bool undo_library_has_content(struct undo_library *l, unsigned content)
{
    const struct ns_key contents = ns_key(NS_T_CONTENT);
    char text[UNDO_TEXT_BYTES];

    snprintf(text, sizeof(text), "%u", content);
    (void)ns_read_prefix(l->kv, &contents, find_content, text);
    return text[0] == '\0';
}
