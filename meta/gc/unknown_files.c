/* unknown_files: see the header. */
#include "meta/gc/unknown_files.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/model/manifest.h"
#include "meta/model/segment_note.h"
#include "meta/rescue/note_decrypt.h"
#include "node/store/store_call.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHUNK_SAMPLES 8 /* of a segment; in a bucket each costs a listing */

struct search {
    const struct collect_env *env;
    const struct crypt_key *key;
    struct unknown_files *found;
    unsigned entry; /* of the node that is being searched */
};

/* 1: the id has no register; 0: it has one; or an error. */
static int is_unregistered(const struct search *s, const struct vs_id *id)
{
    struct meta_reg reg = { .status = 0 };
    const int r = meta_regs_read(s->env->meta, id, 1, &reg);
    const bool is_missing = reg.status == -ENOENT;

    meta_regs_close(&reg, 1);
    return r < 0 ? r : is_missing;
}

/* ---- the copy of a segment ---- */

static int copy_read(const struct search *s, struct chunk_store *store, const struct frag_key *key,
                     struct vs_buf *ret)
{
    struct store_call read = {};
    const int r = vs_buf_reserve(ret, SEGMENT_NOTE_BYTES_MAX, SEGMENT_NOTE_BYTES_MAX);

    if (r < 0)
        return r;
    read.get = (struct store_get){ .key = *key, .bytes = SEGMENT_NOTE_BYTES_MAX, .dst = ret->data };
    store_call_get(&read, store);
    store_call_wait(&read);
    if (read.get.status < 0)
        return read.get.status;
    ret->len = read.get.got_bytes;
    return note_decrypt(s->key, &key->chunk, ret);
}

/* ---- its chunks ---- */

static unsigned fragments_on(struct chunk_store *store, const struct vs_id *chunk)
{
    const struct frag_key before = { .chunk = *chunk };
    struct frag_key keys[VS_EC_N_MAX];
    const int count = store != NULL ? collect_list(store, &before, keys, VS_EC_N_MAX) : -VS_EDOWN;
    unsigned found = 0;

    if (count < 0)
        return 1;
    for (int i = 0; i < count; i++)
        found += vs_id_cmp(&keys[i].chunk, chunk) == 0;
    return found;
}

static bool may_be_readable(struct store_set *stores, const struct mf_chunk *chunk)
{
    unsigned found = 0;

    for (unsigned i = 0; i < stores->count && found < chunk->red.k; i++)
        if (!store_set_is_removed(stores, i))
            found += fragments_on(atomic_load(&stores->entries[i].store), &chunk->id);
    return found >= chunk->red.k;
}

/* Returns 1 if the segment has content that the metadata lacks, and that a salvage may still read.
 * A disk that was away keeps single fragments of deleted files, which are not enough. */
static int has_unknown_content(const struct search *s, const struct segment_note *note)
{
    VS_AUTO_FREE struct mf_chunk *chunks = calloc(MF_SEGMENT_CHUNKS, sizeof(*chunks));
    unsigned samples = 0;
    int count;

    if (chunks == NULL)
        return -ENOMEM;
    count = mf_segment_decode(note->segment, note->segment_len, chunks);
    if (count < 0)
        return count;
    for (int i = 0; i < count && samples < CHUNK_SAMPLES; i++) {
        const int r = vs_id_is_zero(&chunks[i].id) ? 0 : is_unregistered(s, &chunks[i].id);

        if (r < 0)
            return r;
        if (r == 1 && may_be_readable(s->env->stores, &chunks[i]))
            return 1;
        samples += r == 1;
    }
    return 0;
}

/* ---- its file ---- */

/* Returns 1 if a mount is committing this segment, or has just done so. */
static int is_being_committed(const struct search *s, const struct vs_id *segment, uint64_t session)
{
    uint64_t next = 0;
    int r =
        session > 0 ? meta_scan_u64(s->env->meta, META_SCAN_SESSIONS, session - 1, &next, 1) : 0;

    if (r < 0)
        return r;
    if (r == 1 && next == session)
        return 1;
    r = is_unregistered(s, segment);
    return r < 0 ? r : r == 0;
}

/* Two histories may give one inode number to different files. */
static bool is_same_file(const struct unknown_file *f, const struct file_about *about)
{
    if (f->is_unreadable || f->ino != about->ino || strlen(f->name) != about->name_len)
        return false;
    return about->name_len == 0 || memcmp(f->name, about->name, about->name_len) == 0;
}

static void file_add(const struct search *s, const struct vs_id *segment,
                     const struct file_about *about)
{
    struct unknown_files *files = s->found;
    struct unknown_file *f = files->of;
    struct mf_head head;

    while (f < files->of + files->count && !is_same_file(f, about))
        f++;
    if (f == files->of + files->count)
        files->count++;
    else if (f->session >= about->session)
        return;
    *f = (struct unknown_file){
        .segment = *segment, .ino = about->ino, .session = about->session, .entry = s->entry
    };
    snprintf(f->name, sizeof(f->name), "%.*s", (int)about->name_len,
             about->name_len > 0 ? about->name : "");
    if (mf_head_decode(about->head, about->head_len, &head) < 0)
        return;
    f->size = head.size;
    mf_head_close(&head);
}

static int note_examine(const struct search *s, const struct vs_id *segment,
                        const struct segment_note *note)
{
    int r;

    if (!note->has_about || note->about.ino == NS_INO_COPY)
        return 0;
    r = has_unknown_content(s, note);
    if (r <= 0)
        return r;
    r = is_being_committed(s, segment, note->about.session);
    if (r == 0)
        file_add(s, segment, &note->about);
    return r < 0 ? r : 0;
}

static int copy_examine(const struct search *s, struct chunk_store *store,
                        const struct frag_key *key)
{
    struct vs_buf bytes = { 0 };
    struct segment_note note;
    int r = copy_read(s, store, key, &bytes);

    if (r == 0)
        r = segment_note_decode(bytes.data, bytes.len, &note);
    if (r == 0)
        r = note_examine(s, &key->chunk, &note);
    vs_buf_close(&bytes);
    return r;
}

static bool needs_other_copy(int r)
{
    return r == -ENOENT || r == -VS_ECORRUPT || r == -VS_EDOWN;
}

/* Examine the first copy that can be read. -VS_ECORRUPT: there is none. */
static int other_copies_examine(const struct search *s, const struct vs_id *segment)
{
    const struct frag_key before = { .chunk = *segment };
    struct store_set *stores = s->env->stores;
    struct frag_key keys[VS_EC_N_MAX];

    for (unsigned i = 0; i < stores->count; i++) {
        struct chunk_store *store = atomic_load(&stores->entries[i].store);
        const bool is_member = store != NULL && !store_set_is_removed(stores, i);
        const int count = is_member ? collect_list(store, &before, keys, VS_EC_N_MAX) : 0;

        for (int k = 0; k < count && vs_id_cmp(&keys[k].chunk, segment) == 0; k++) {
            const int r = copy_examine(s, store, &keys[k]);

            if (!needs_other_copy(r))
                return r;
        }
    }
    return -VS_ECORRUPT;
}

static int segment_examine(const struct search *s, struct chunk_store *store,
                           const struct frag_key *key)
{
    struct unknown_files *files = s->found;
    int r;

    for (unsigned i = 0; i < files->count; i++)
        if (vs_id_cmp(&files->of[i].segment, &key->chunk) == 0)
            return 0;
    r = copy_examine(s, store, key);
    if (r == -ENOENT) /* It was deleted since the listing. Other nodes list their own copies. */
        return 0;
    if (needs_other_copy(r))
        r = other_copies_examine(s, &key->chunk);
    if (r != -VS_ECORRUPT)
        return r;
    files->of[files->count++] =
        (struct unknown_file){ .segment = key->chunk, .entry = s->entry, .is_unreadable = true };
    return 0;
}

/* ---- the nodes ---- */

struct page {
    struct frag_key keys[COLLECT_PAGE], copies[COLLECT_PAGE];
    struct vs_id segments[COLLECT_PAGE];
    struct meta_reg regs[COLLECT_PAGE];
};

static bool is_full(const struct search *s)
{
    return s->found->count == UNKNOWN_FILES_MAX;
}

static int page_search(const struct search *s, struct chunk_store *store, struct page *p, int count)
{
    uint32_t n = 0;
    int r;

    for (int i = 0; i < count; i++) {
        const struct vs_id *id = &p->keys[i].chunk;

        if (vs_id_type(id) != VS_ID_SEGMENT || (n > 0 && vs_id_cmp(id, &p->segments[n - 1]) == 0))
            continue;
        p->segments[n] = *id;
        p->copies[n++] = p->keys[i];
    }
    if (n == 0)
        return 0;
    r = meta_regs_read(s->env->meta, p->segments, n, p->regs);
    for (uint32_t i = 0; r == 0 && i < n && !is_full(s); i++)
        if (p->regs[i].status == -ENOENT)
            r = segment_examine(s, store, &p->copies[i]);
    meta_regs_close(p->regs, n);
    return r;
}

static int node_search(const struct search *s, struct chunk_store *store, struct page *p)
{
    struct frag_key after = { .generation = 0 };
    struct store_health health;
    int count, r = 0;

    chunk_store_health(store, &health);
    if (!store_health_is_readable(&health))
        return 0;
    while (r == 0 && !is_full(s)) {
        count = collect_list(store, &after, p->keys, COLLECT_PAGE);
        if (count <= 0)
            return count == -VS_EDOWN ? 0 : count;
        after = p->keys[count - 1];
        r = page_search(s, store, p, count);
    }
    return r;
}

int unknown_files_find(const struct collect_env *env, const struct crypt_key *key,
                       struct unknown_files *ret)
{
    VS_AUTO_FREE struct page *page = calloc(1, sizeof(*page));
    struct search s = { .env = env, .key = key, .found = ret };
    int r = 0;

    if (page == NULL)
        return -ENOMEM;
    ret->count = 0;
    for (unsigned i = 0; r == 0 && i < env->stores->count; i++) {
        struct chunk_store *store = atomic_load(&env->stores->entries[i].store);

        s.entry = i;
        if (store != NULL && !store_set_is_removed(env->stores, i))
            r = node_search(&s, store, page);
    }
    return r;
}
