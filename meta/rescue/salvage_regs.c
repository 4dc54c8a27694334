/* Makes the registers of all files with chunks from the records of the stores.
 *
 * Happy path: for every inode with chunks, the register of each segment and each chunk is made.
 * Failure: a file with missing chunks is reported once, with a path. If a file of the copy has no
 * fragment at all, it was removed after the copy, and is removed again. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/model/tail_record.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_impl.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define PATH_DEPTH_MAX  64
#define PATH_BYTES      4096
/* With more missing stores, a file without any fragment may still exist. */
#define STORES_LOST_MAX 2

struct regs_list {
    uint64_t *numbers; /* of inodes or sessions */
    size_t count, cap;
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

static void path_of(struct salvage *s, uint64_t ino, char path[PATH_BYTES])
{
    char rest[PATH_BYTES] = "";
    struct salvage_name n;

    for (unsigned depth = 0; ino != NS_INO_ROOT && depth < PATH_DEPTH_MAX; depth++) {
        if (salvage_name_of(s, ino, &n) <= 0)
            break;
        if (snprintf(path, PATH_BYTES, "%s%s%s", n.name, rest[0] != '\0' ? "/" : "", rest) >=
            PATH_BYTES)
            break;
        memcpy(rest, path, PATH_BYTES);
        ino = n.parent;
    }
    snprintf(path, PATH_BYTES, "%s", rest[0] != '\0' ? rest : "(a file without a name)");
}

/* ---- one file ---- */

struct regs_file {
    uint64_t segments_lost, chunks, chunks_lost;
    /* Lost chunks get a register too. It protects their remaining fragments from garbage
     * collection, and is corrected when the missing nodes return (meta/inventory/relocate.h). */
    bool keeps_lost;
};

static int regs_chunk(struct salvage *s, const struct mf_chunk *chunk, struct regs_file *f)
{
    struct salvage_chunk found;
    struct vs_buf value = { 0 };
    int r = salvage_chunk_find(s, &chunk->id, &found);

    f->chunks++;
    if (r == -ENOENT) {
        f->chunks_lost++;
        if (!f->keeps_lost)
            return 0;
        if (found.have == 0)
            salvage_chunk_guess(s, chunk, &found);
        r = 0;
    } else {
        s->result->chunks++;
        s->result->chunks_degraded += found.have < (unsigned)found.value.red.k + found.value.red.m;
    }
    if (r == 0)
        r = place_value_encode(&found.value, &value);
    if (r == 0)
        r = meta_rebuild_register(&s->rebuild, &chunk->id, value.data, value.len);
    vs_buf_close(&value);
    return r;
}

/* One history may have released what a file of another one needs. */
static int release_undo(struct salvage *s, const struct vs_id *segment,
                        const struct mf_chunk *chunks, int count)
{
    struct vs_id ids[MF_SEGMENT_CHUNKS + 1] = { *segment };
    struct ns_entry e = { .kind = NS_E_COLLECTED, .collected = ids, .collected_count = 1 };

    for (int i = 0; i < count; i++)
        if (!vs_id_is_zero(&chunks[i].id))
            ids[e.collected_count++] = chunks[i].id;
    return salvage_apply(s, &e, NULL);
}

static int regs_segment(struct salvage *s, const struct vs_id *id, struct regs_file *f)
{
    const struct salvage_note *n = salvage_note_find(s, id);
    struct mf_chunk chunks[MF_SEGMENT_CHUNKS];
    int count = n != NULL ? mf_segment_decode(n->note.segment, n->note.segment_len, chunks) : -1;
    int r;

    if (count < 0) {
        f->segments_lost++;
        return 0;
    }
    r = meta_rebuild_register(&s->rebuild, id, n->note.segment, n->note.segment_len);
    if (r == 0)
        r = release_undo(s, id, chunks, count);
    for (int i = 0; r == 0 && i < count; i++)
        if (!vs_id_is_zero(&chunks[i].id))
            r = regs_chunk(s, &chunks[i], f);
    return r;
}

/* Remove all names of the inode, then the inode. */
static int file_remove(struct salvage *s, uint64_t ino)
{
    struct ns_entry forget = { .kind = NS_E_FORGET, .ino = ino };
    struct salvage_name n;
    int r;

    while ((r = salvage_name_of(s, ino, &n)) > 0) {
        struct ns_entry e = {
            .kind = NS_E_UNLINK, .parent = n.parent, .name = n.name, .name_len = n.len
        };

        r = salvage_apply(s, &e, NULL);
        if (r < 0)
            return r;
    }
    return r < 0 ? r : salvage_apply(s, &forget, NULL);
}

/* A node that was removed while it was down may have had some of its fragments. They are lost, so
 * they matter only as long as the store of another node is missing, too. */
bool salvage_may_be_elsewhere(const struct salvage *s)
{
    return s->absent_count > 0 && s->missing_count > STORES_LOST_MAX;
}

static int file_judge(struct salvage *s, uint64_t ino, const struct mf_head *head,
                      const struct regs_file *f)
{
    char path[PATH_BYTES];

    if (f->segments_lost == 0 && f->chunks_lost == 0)
        return 0;
    path_of(s, ino, path);
    if (f->segments_lost == head->segment_count && !salvage_inode_seen(s, ino) &&
        !salvage_may_be_elsewhere(s)) {
        s->result->deleted++;
        s->result->files--;
        salvage_say(s, SALVAGE_INFO, "%s: removed after the metadata snapshot; it stays removed",
                    path);
        return file_remove(s, ino);
    }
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
    return 0;
}

/* A film lacks nothing without its probe chunk, so the loss of that is not reported. */
static int regs_probe_chunk(struct salvage *s, uint64_t ino)
{
    struct meta_req req = { .op = META_MEDIA, .ino = ino };
    struct regs_file ignored = { 0 };
    struct mf_chunk chunk;
    int r = 0;

    if (ns_read(s->rebuild.ns, &req) == 0)
        r = mf_media_probe_chunk(req.bytes.data, req.bytes.len, &chunk.id);
    vs_buf_close(&req.bytes);
    return r > 0 ? regs_chunk(s, &chunk, &ignored) : r;
}

static int regs_inode(struct salvage *s, uint64_t ino)
{
    struct meta_req req = { .op = META_CONTENT, .ino = ino };
    struct regs_file f = { .keeps_lost = ino != NS_INO_COPY };
    struct mf_head head;
    int r = ns_read(s->rebuild.ns, &req);

    if (r == 0)
        r = mf_head_decode(req.bytes.data, req.bytes.len, &head);
    vs_buf_close(&req.bytes);
    if (r < 0)
        return r;
    for (uint32_t i = 0; r == 0 && i < head.segment_count; i++)
        r = regs_segment(s, &head.segments[i].id, &f);
    if (r == 0)
        r = regs_probe_chunk(s, ino);
    if (r == 0 && ino != NS_INO_COPY)
        r = file_judge(s, ino, &head, &f);
    mf_head_close(&head);
    return r;
}

/* ---- all files ---- */

static int list_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct regs_list *l = arg;
    struct ns_inode i;
    int r = ns_record_decode(NS_T_INODE, value, value_len, &i);

    (void)key;
    (void)key_len;
    if (r < 0)
        return r;
    l->s->result->directories += S_ISDIR(i.attr.mode);
    l->s->result->small_files += S_ISREG(i.attr.mode) && i.attr.content != NS_CONTENT_CHUNKS;
    if (i.attr.content != NS_CONTENT_CHUNKS)
        return 0;
    l->s->result->files += i.attr.ino != NS_INO_COPY;
    if (vs_array_room(l->numbers, l->count, l->cap) < 0)
        return -ENOMEM;
    l->numbers[l->count++] = i.attr.ino;
    return 0;
}

static int session_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct regs_list *l = arg;
    struct ns_session session;

    if (key_len != 1 + 8 || ns_record_decode(NS_T_SESSION, value, value_len, &session) < 0)
        return -VS_ECORRUPT;
    if ((session.mount & NS_MOUNT_TAIL) != 0)
        return 0;
    if (vs_array_room(l->numbers, l->count, l->cap) < 0)
        return -ENOMEM;
    l->numbers[l->count++] = ns_key_get_u64(key, 0);
    return 0;
}

/* Abort the open uploads now, so that release_undo() sees the ids that they release. Another
 * history may have committed one of them. */
static int uploads_abort(struct salvage *s)
{
    struct ns_key sessions = ns_key(NS_T_SESSION);
    struct regs_list l = { .s = s };
    int r = ns_read_prefix(s->rebuild.ns, &sessions, session_item, &l);

    for (size_t i = 0; r == 0 && i < l.count; i++) {
        struct ns_entry e = { .kind = NS_E_SESSION_ABORT, .session = l.numbers[i] };

        r = salvage_apply(s, &e, NULL);
    }
    free(l.numbers);
    return r;
}

int salvage_regs_make(struct salvage *s)
{
    struct ns_key inodes = ns_key(NS_T_INODE);
    struct regs_list l = { .s = s };
    int r = uploads_abort(s);

    if (r == 0)
        r = ns_read_prefix(s->rebuild.ns, &inodes, list_item, &l);
    for (size_t i = 0; r == 0 && i < l.count; i++) {
        r = regs_inode(s, l.numbers[i]);
        salvage_progress(s, "checking files", i + 1, l.count);
        if (i % 1000 == 999 && s->config->progress == NULL)
            salvage_say(s, SALVAGE_INFO, "%zu of %zu files", i + 1, l.count);
    }
    free(l.numbers);
    return r;
}
