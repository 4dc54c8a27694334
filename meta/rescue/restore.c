/* restore: makes a metadata directory from a backup. */
#include "meta/rescue/restore.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/kv/dump_kv.h"
#include "meta/model/manifest.h"
#include "meta/model/place_value.h"
#include "meta/model/record.h"
#include "meta/names/horizon.h"
#include "meta/names/read.h"
#include "meta/rescue/history_mark.h"
#include "meta/rescue/rebuild.h"
#include "meta/rescue/restore_nodes.h"
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define READ_BYTES (1u << 20)

enum restore_pass {
    PASS_CHECK,     /* nothing is written */
    PASS_NAMES,     /* writes the namespace, and lists the chunks that no file needs */
    PASS_REGISTERS, /* writes the registers of all other chunks */
};

struct restoring {
    int fd;
    enum restore_pass pass;
    struct meta_restored *ret;
    uint8_t seen[META_REBUILD_PIDS / 8]; /* proposer ids in registers, one bit for each */
    struct meta_rebuild *rebuild;
    struct dump_kv_in names;
    bool has_names;          /* the namespace is complete */
    struct mf_head snapshot; /* of the metadata snapshot that the backup refers to */
    struct vs_id
        *unneeded; /* chunks of that snapshot and of deleted files; ascending after PASS_NAMES */
    size_t unneeded_count, unneeded_cap;
    struct reclaim_horizon horizon; /* of the namespace in the backup */
};

/* ---- registers that are left out ----
 *
 * The chunks of the snapshot and log of that time, of deleted files, and of uploads that were not
 * committed may be gone by now. Their registers would be reported as lost data. */

static bool has_key(struct restoring *w, struct ns_key key)
{
    struct vs_buf value = { 0 };
    const int r = kv_get(w->rebuild->ns, key.b, key.len, &value);

    vs_buf_close(&value);
    return r == 0;
}

static bool is_unneeded_segment(struct restoring *w, const struct vs_id *id)
{
    for (uint32_t i = 0; i < w->snapshot.segment_count; i++)
        if (vs_id_cmp(&w->snapshot.segments[i].id, id) == 0)
            return true;
    return has_key(w, ns_key_id(NS_T_RELEASED_WHOLE, id));
}

static int id_cmp(const void *a, const void *b)
{
    return vs_id_cmp(a, b);
}

static int aborted_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    (void)key;
    (void)key_len;
    return ns_record_decode(NS_T_ABORTED_IDS, value, value_len, arg) < 0 ? -VS_ECORRUPT : 1;
}

static bool is_aborted(struct restoring *w, const struct vs_id *id)
{
    const struct ns_key owner = ns_key_aborted(vs_id_type(id), vs_id_pid(id), vs_id_inc(id));
    const struct ns_key from = ns_key_add_u64(owner, vs_id_seq(id)), to = ns_key_end(&owner);
    uint64_t first;

    return kv_scan(w->rebuild->ns, from.b, from.len, to.b, to.len, aborted_item, &first) == 1 &&
           first <= vs_id_seq(id);
}

static bool is_unneeded(struct restoring *w, const struct vs_id *id, const uint8_t *value,
                        size_t len)
{
    struct place_value v;

    /* A commit closes its session, so no file has an id of an open session, such as that of the
     * log. Nor does any have a later id: a backup reads the registers after the namespace. */
    if (!reclaim_is_closed(&w->horizon, id))
        return true;
    if (vs_id_type(id) == VS_ID_SEGMENT)
        return is_unneeded_segment(w, id);
    if (place_value_decode(value, len, &v) < 0 || v.state != PLACE_LIVE)
        return false;
    return has_key(w, ns_key_id(NS_T_RELEASED, id)) || is_aborted(w, id) ||
           (w->unneeded_count > 0 &&
            bsearch(id, w->unneeded, w->unneeded_count, sizeof(*id), id_cmp) != NULL);
}

static int unneeded_add(struct restoring *w, const uint8_t *segment, size_t len)
{
    struct mf_chunk chunks[MF_SEGMENT_CHUNKS];
    const int count = mf_segment_decode(segment, len, chunks);

    for (int i = 0; i < count; i++) {
        if (vs_array_room(w->unneeded, w->unneeded_count, w->unneeded_cap) < 0)
            return -ENOMEM;
        w->unneeded[w->unneeded_count++] = chunks[i].id;
    }
    return 0;
}

/* ---- reading the backup ---- */

static int names_end(struct restoring *w)
{
    struct meta_req req = { .op = META_CONTENT, .ino = NS_INO_COPY };
    int r;

    if (w->has_names)
        return 0;
    w->has_names = true;
    r = dump_kv_in_end(&w->names);
    if (r == 0 && ns_read(w->rebuild->ns, &req) == 0)
        r = mf_head_decode(req.bytes.data, req.bytes.len, &w->snapshot);
    vs_buf_close(&req.bytes);
    return r;
}

static int restore_register(struct restoring *w, const uint8_t *key, size_t key_len,
                            const uint8_t *value, size_t value_len)
{
    struct vs_id id;
    uint16_t pid;
    int r;

    if (key_len != VS_ID_BYTES)
        return -VS_ECORRUPT;
    memcpy(id.b, key, VS_ID_BYTES);
    pid = vs_id_pid(&id);
    w->seen[pid / 8] |= (uint8_t)(1u << pid % 8);
    w->ret->registers++;
    if (w->pass == PASS_REGISTERS && !is_unneeded(w, &id, value, value_len))
        return meta_rebuild_register(w->rebuild, &id, value, value_len);
    if (w->pass != PASS_NAMES || vs_id_type(&id) != VS_ID_SEGMENT)
        return 0;
    r = names_end(w);
    return r == 0 && is_unneeded_segment(w, &id) ? unneeded_add(w, value, value_len) : r;
}

static int restore_pair(void *arg, uint8_t section, const uint8_t *key, size_t key_len,
                        const uint8_t *value, size_t value_len)
{
    struct restoring *w = arg;

    if (section == DUMP_REGISTERS)
        return restore_register(w, key, key_len, value, value_len);
    if (section != DUMP_NAMESPACE)
        return 0;
    w->ret->pairs++;
    return w->pass != PASS_NAMES ? 0 : dump_kv_in_pair(&w->names, key, key_len, value, value_len);
}

static int restore_read(struct restoring *w)
{
    VS_AUTO_FREE uint8_t *buf = malloc(READ_BYTES);
    struct dump_in in;
    ssize_t n = 1;
    int r = buf != NULL ? dump_in_init(&in) : -ENOMEM;

    if (r < 0)
        return r;
    w->ret->pairs = w->ret->registers = 0;
    for (off_t at = 0; r == 0 && n > 0; at += n) {
        n = pread(w->fd, buf, READ_BYTES, at);
        if (n < 0)
            r = -errno;
        else if (n > 0)
            r = dump_in_feed(&in, buf, (size_t)n, restore_pair, w);
    }
    if (r == 0)
        r = dump_in_done(&in);
    if (r == 0 && in.head.kind != DUMP_BACKUP)
        r = -VS_ECORRUPT;
    w->ret->cluster = in.head.cluster;
    w->ret->slot = in.head.slot;
    w->ret->made_ns = in.head.made_ns;
    dump_in_close(&in);
    return r;
}

/* ---- beginning a new history ---- */

/* Forget the snapshot, so that the first new one has no predecessor. Salvage then knows that it
 * begins a history. */
static int snapshot_forget(struct kv *ns)
{
    const struct ns_key keys[] = { ns_key_u64(NS_T_INODE, NS_INO_COPY),
                                   ns_key_u64(NS_T_CONTENT, NS_INO_COPY) };
    const struct ns_key xattrs = ns_key_u64(NS_T_XATTR, NS_INO_COPY);
    int r = meta_rebuild_drop(ns, &xattrs);

    for (unsigned i = 0; r == 0 && i < sizeof(keys) / sizeof(keys[0]); i++)
        r = meta_rebuild_drop(ns, &keys[i]);
    return r;
}

static int restore_fill(struct restoring *w)
{
    int r = dump_kv_in_begin(&w->names, w->rebuild->ns);

    w->pass = PASS_NAMES;
    if (r == 0)
        r = restore_read(w);
    if (r == 0)
        r = names_end(w);
    if (r == 0)
        r = ns_horizon_load(w->rebuild->ns, &w->horizon);
    if (w->unneeded_count > 0)
        qsort(w->unneeded, w->unneeded_count, sizeof(*w->unneeded), id_cmp);
    w->pass = PASS_REGISTERS;
    if (r == 0)
        r = restore_read(w);
    dump_kv_in_close(&w->names);
    mf_head_close(&w->snapshot);
    ns_horizon_close(&w->horizon);
    free(w->unneeded);
    return r;
}

static int restore_make(struct restoring *w, const struct meta_restore_config *config, char *why)
{
    struct meta_rebuild rebuild;
    int r = meta_rebuild_begin(&rebuild, config->into, config->id, meta_rebuild_pid(w->seen));

    if (r < 0)
        return r;
    w->rebuild = &rebuild;
    rebuild.source = (uint64_t)w->ret->made_ns;
    r = restore_fill(w);
    if (r == 0)
        r = history_mark_restore(rebuild.ns);
    if (r == 0)
        r = snapshot_forget(rebuild.ns);
    if (r == 0 && config->id == 0)
        r = restore_nodes_find(rebuild.ns, config, why);
    if (r >= 0) {
        w->ret->nodes_found = (unsigned)r;
        r = meta_rebuild_end(&rebuild, "the metadata was restored from a backup");
    }
    meta_rebuild_close(&rebuild);
    return r;
}

int meta_restore(const struct meta_restore_config *config, struct meta_restored *ret,
                 char why[VS_WHY_BYTES])
{
    const char *path = config->path, *into = config->into;
    VS_AUTO_FREE struct restoring *w = calloc(1, sizeof(*w));
    VS_AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    int r;

    *ret = (struct meta_restored){ 0 };
    why[0] = '\0';
    if (w == NULL || fd < 0) {
        r = fd < 0 ? -errno : -ENOMEM;
        vs_why_printf(why, "%s: %s", path, vs_err_text(r));
        return r;
    }
    w->fd = fd;
    w->ret = ret;
    r = restore_read(w);
    if (r < 0) {
        vs_why_printf(why, "%s: %s; nothing was created: use another backup", path,
                      r == -VS_ECORRUPT ? "it is not a complete backup" : vs_err_text(r));
        return r;
    }
    r = restore_make(w, config, why);
    if (r == -EEXIST)
        vs_why_printf(
            why,
            "%s holds metadata already, which is never overwritten; to keep it beside the new "
            "metadata, add --set-aside",
            into);
    else if (r < 0 && why[0] == '\0')
        vs_why_printf(why, "%s: %s", into, vs_err_text(r));
    return r;
}
