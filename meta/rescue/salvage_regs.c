/* Makes the registers of all files with chunks from the records of the stores.
 *
 * Happy path: for every inode with chunks, the register of each segment and each chunk is made.
 * Failure: a file that cannot be read whole is reported once, with a path. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/model/tail_record.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_impl.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define PATH_DEPTH_MAX 64

struct regs_list {
    struct salvage_numbers numbers; /* of inodes or sessions */
    struct salvage *s;
};

/* ---- paths for reports ---- */

static int name_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct salvage_name *n = arg;
    struct ns_link link;

    if (key_len < 10 || key_len > 9 + NS_NAME_BYTES_MAX ||
        ns_record_decode(NS_T_NAME, value, value_len, &link) < 0 || link.ino != n->ino)
        return 0;
    n->parent = ns_key_get_u64(key, 0);
    n->len = key_len - 9;
    memcpy(n->name, key + 9, n->len);
    n->name[n->len] = '\0';
    return 1;
}

int salvage_name_of(struct salvage *s, uint64_t ino, struct salvage_name *ret)
{
    struct ns_key names = ns_key(NS_T_NAME);

    *ret = (struct salvage_name){ .ino = ino };
    return ns_read_prefix(s->rebuild.ns, &names, name_item, ret);
}

static int trash_name_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                           size_t value_len)
{
    struct salvage_name *n = arg;
    struct trash_record t;

    (void)key;
    (void)key_len;
    if (ns_record_decode(NS_T_TRASH_LOG, value, value_len, &t) < 0 ||
        salvage_trash_inode(&t) != n->ino || t.place.name_len == 0)
        return 0;
    snprintf(n->name, sizeof(n->name), "%.*s", (int)t.place.name_len, t.place.name);
    return 1;
}

void salvage_path_of(struct salvage *s, uint64_t ino, char path[SALVAGE_PATH_BYTES])
{
    const struct ns_key trash = ns_key(NS_T_TRASH_LOG);
    char rest[SALVAGE_PATH_BYTES] = "";
    struct salvage_name n = { .ino = ino };

    for (unsigned depth = 0; ino != NS_INO_ROOT && depth < PATH_DEPTH_MAX; depth++) {
        if (salvage_name_of(s, ino, &n) <= 0)
            break;
        if (snprintf(path, SALVAGE_PATH_BYTES, "%s%s%s", n.name, rest[0] != '\0' ? "/" : "",
                     rest) >= SALVAGE_PATH_BYTES)
            break;
        memcpy(rest, path, SALVAGE_PATH_BYTES);
        ino = n.parent;
    }
    if (rest[0] == '\0' && ns_read_prefix(s->rebuild.ns, &trash, trash_name_item, &n) > 0)
        snprintf(rest, sizeof(rest), "%s (in the trash)", n.name);
    snprintf(path, SALVAGE_PATH_BYTES, "%s", rest[0] != '\0' ? rest : "(a file without a name)");
}

/* ---- one file ---- */

struct regs_file {
    const struct salvage_released *released;
    uint64_t segments_lost, chunks, chunks_lost;
    /* Lost chunks get a register too. It protects their remaining fragments from garbage
     * collection, and is corrected when the missing nodes return (meta/inventory/relocate.h). */
    bool keeps_lost;
};

/* `is_readable`: the chunk has enough fragments. */
static int register_make(struct salvage *s, const struct vs_id *id,
                         const struct salvage_chunk *found, bool is_readable)
{
    const unsigned total = (unsigned)found->value.red.k + found->value.red.m;
    struct vs_buf value = { 0 };
    int r = place_value_encode(&found->value, &value);

    if (r == 0)
        r = salvage_write_check(s, meta_rebuild_register(&s->rebuild, id, value.data, value.len));
    vs_buf_close(&value);
    if (r == 0)
        r = lineage_add_id(&s->known, id);
    if (r < 0)
        return r;
    for (unsigned i = 0; i < total; i++) {
        struct salvage_store *st = &s->stores[found->at[i].store];

        if (found->at[i].frag == NULL)
            continue;
        st->is_used = true;
        st->is_essential |= is_readable && found->have_members < found->value.red.k;
    }
    s->result->chunks += is_readable;
    s->result->chunks_degraded += is_readable && found->have < total;
    return 0;
}

static int regs_chunk(struct salvage *s, const struct mf_chunk *chunk, struct regs_file *f)
{
    struct salvage_chunk found;
    const int status = salvage_chunk_find_listed(s, chunk, &found);
    int r = status == -ENOMEM ? status : 0;

    if (status == 0 || (status == -ENOENT && f->keeps_lost))
        r = register_make(s, &chunk->id, &found, status == 0);
    f->chunks++;
    f->chunks_lost += status < 0 || r < 0;
    return salvage_is_fatal(r) ? r : 0;
}

static int regs_segment(struct salvage *s, const struct mf_head *head, uint32_t index,
                        struct regs_file *f)
{
    const struct vs_id *id = &head->segments[index].id;
    const struct salvage_note *n = salvage_note_find(s, id);
    struct mf_chunk chunks[MF_SEGMENT_CHUNKS];
    const int count = salvage_segment_chunks(s, head, index, chunks);
    int r;

    if (count < 0) {
        f->segments_lost++;
        return 0;
    }
    r = salvage_released_undo(s, f->released, id, chunks, count);
    for (int i = 0; r == 0 && i < count; i++)
        if (!vs_id_is_zero(&chunks[i].id))
            r = regs_chunk(s, &chunks[i], f);
    if (r == 0)
        r = lineage_add_id(&s->known, id);
    if (r != 0)
        return r;
    r = meta_rebuild_register(&s->rebuild, id, n->note.segment, n->note.segment_len);
    return salvage_write_check(s, r);
}

static void file_report(struct salvage *s, uint64_t ino, const struct mf_head *head,
                        const struct regs_file *f)
{
    char path[SALVAGE_PATH_BYTES];

    if (f->segments_lost == 0 && f->chunks_lost == 0)
        return;
    salvage_path_of(s, ino, path);
    if (f->segments_lost > 0)
        salvage_say(s, SALVAGE_LOST,
                    "%s: %llu of its %u chunk lists are not on these nodes; give all available "
                    "nodes",
                    path, (unsigned long long)f->segments_lost, head->segment_count);
    else
        salvage_say(s, SALVAGE_LOST,
                    "%s: %llu of its %llu chunks have too few fragments on these nodes; the rest "
                    "is readable",
                    path, (unsigned long long)f->chunks_lost, (unsigned long long)f->chunks);
}

/* A film lacks nothing without its probe chunk, so the loss of that is not reported. */
static int regs_probe_chunk(struct salvage *s, uint64_t ino)
{
    struct meta_req req = { .op = META_MEDIA, .ino = ino };
    struct salvage_chunk found;
    struct vs_id id;
    int r = 0;

    if (ns_read(s->rebuild.ns, &req) == 0)
        r = mf_media_probe_chunk(req.bytes.data, req.bytes.len, &id);
    vs_buf_close(&req.bytes);
    if (r > 0 && (r = salvage_chunk_find(s, &id, &found)) == 0)
        r = register_make(s, &id, &found, true);
    return salvage_is_fatal(r) ? r : 0;
}

static int regs_inode(struct salvage *s, const struct salvage_released *released, uint64_t ino)
{
    struct meta_req req = { .op = META_CONTENT, .ino = ino };
    struct regs_file f = { .released = released, .keeps_lost = ino != NS_INO_COPY };
    struct mf_head head;
    int r = ns_read(s->rebuild.ns, &req);

    if (r == 0)
        r = mf_head_decode(req.bytes.data, req.bytes.len, &head);
    vs_buf_close(&req.bytes);
    if (r < 0)
        return r;
    for (uint32_t i = 0; r == 0 && i < head.segment_count; i++)
        r = regs_segment(s, &head, i, &f);
    if (r == 0)
        r = regs_probe_chunk(s, ino);
    if (r == 0 && ino != NS_INO_COPY)
        file_report(s, ino, &head, &f);
    mf_head_close(&head);
    return r;
}

static int regs_inode_or_report(struct salvage *s, const struct salvage_released *released,
                                uint64_t ino)
{
    char path[SALVAGE_PATH_BYTES];
    const int r = regs_inode(s, released, ino);

    if (r == 0 || salvage_is_fatal(r))
        return r;
    if (ino != NS_INO_COPY) {
        salvage_path_of(s, ino, path);
        salvage_say(s, SALVAGE_LOST, "%s: its metadata cannot be read: %s", path, vs_err_text(r));
    }
    return 0;
}

/* ---- all files ---- */

static int list_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct regs_list *l = arg;
    struct ns_inode i;

    if (key_len != 1 + 8)
        return 0;
    if (ns_record_decode(NS_T_INODE, value, value_len, &i) <
        0) /* It is reported with the others. */
        return salvage_numbers_add(&l->numbers, ns_key_get_u64(key, 0));
    l->s->result->directories += S_ISDIR(i.attr.mode);
    l->s->result->small_files += S_ISREG(i.attr.mode) && i.attr.content != NS_CONTENT_CHUNKS;
    if (i.attr.content != NS_CONTENT_CHUNKS)
        return 0;
    l->s->result->files += i.attr.ino != NS_INO_COPY;
    return salvage_numbers_add(&l->numbers, i.attr.ino);
}

static int session_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct regs_list *l = arg;
    struct ns_session session;

    if (key_len != 1 + 8 || ns_record_decode(NS_T_SESSION, value, value_len, &session) < 0 ||
        (session.mount & NS_MOUNT_TAIL) != 0)
        return 0;
    return salvage_numbers_add(&l->numbers, ns_key_get_u64(key, 0));
}

/* Abort the open uploads now, so that salvage_released_load() sees the ids that they release.
 * Another history may have committed one of them. */
static int uploads_abort(struct salvage *s)
{
    struct ns_key sessions = ns_key(NS_T_SESSION);
    struct regs_list l = { .s = s };
    int r = ns_read_prefix(s->rebuild.ns, &sessions, session_item, &l);

    for (size_t i = 0; !salvage_is_fatal(r) && i < l.numbers.count; i++) {
        struct ns_entry e = { .kind = NS_E_SESSION_ABORT, .session = l.numbers.at[i] };

        r = salvage_apply(s, &e, NULL);
    }
    free(l.numbers.at);
    return salvage_is_fatal(r) ? r : 0;
}

int salvage_regs_make(struct salvage *s)
{
    struct ns_key inodes = ns_key(NS_T_INODE);
    struct salvage_numbers deleted = { .count = 0 };
    struct salvage_released released = { .count = 0 };
    struct regs_list l = { .s = s };
    int r = uploads_abort(s);

    if (r == 0)
        r = ns_read_prefix(s->rebuild.ns, &inodes, list_item, &l);
    /* This releases ids, so it comes before they are loaded. */
    if (r == 0)
        r = salvage_deleted_remove(s, &l.numbers, &deleted);
    if (r == 0)
        r = salvage_released_load(s, &released);
    s->result->files -= deleted.count;
    for (size_t i = 0; r == 0 && i < l.numbers.count; i++) {
        if (!salvage_numbers_have(&deleted, l.numbers.at[i]))
            r = regs_inode_or_report(s, &released, l.numbers.at[i]);
        salvage_progress(s, "checking files", i + 1, l.numbers.count);
        if (i % 1000 == 999 && s->config->progress == NULL)
            salvage_say(s, SALVAGE_INFO, "%zu of %zu files", i + 1, l.numbers.count);
    }
    free(released.at);
    free(deleted.at);
    free(l.numbers.at);
    return r;
}
