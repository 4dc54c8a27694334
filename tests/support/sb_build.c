/* Adds files and index entries to a store without threads, as if their records had been put. The
 * file that is being filled is the one with the highest id. */
#include "tests/support/sb_build.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/disk/impl.h"
#include "tests/support/sb_by_hand.h"

int sb_build_begin(struct chunk_store **ret, struct vs_io *io)
{
    struct sb_store_config config = { .io = io, .serial = &sb_by_hand };
    int r = sb_store_identify(io, &config.cluster, &config.node);

    if (r < 0) {
        vs_io_free(io);
        return r;
    }
    return sb_store_open(ret, &config, NULL);
}

/* Write a file that begins with `copies` equal blocks and has `bytes` bytes. */
static int write_file(struct sb_store *s, const char *name, const uint8_t *block, unsigned copies,
                      uint64_t bytes)
{
    struct vs_file *fd;
    int r;

    (void)vs_io_unlink(s->io, name);
    r = vs_io_open(s->io, name, VS_IO_WRITE | VS_IO_CREATE, &fd);
    if (r < 0)
        return r;
    for (uint64_t i = 0; r == 0 && i < copies; i++)
        r = vs_file_pwrite(fd, block, SB_BLOCK_BYTES, i * SB_BLOCK_BYTES);
    if (r == 0)
        r = vs_file_truncate(fd, bytes);
    vs_file_close(fd);
    return r;
}

/* Return the file that is being filled, or NULL. It is in the table, but not on the disk yet. */
static struct sb_file *current_file(struct sb_store *s)
{
    struct sb_file *f = s->files.count > 0 ? s->files.v[s->files.count - 1] : NULL;

    return f != NULL && f->allocated_to == 0 ? f : NULL;
}

static int end_file(struct sb_store *s, struct sb_file *f)
{
    struct sb_super super = { .cluster = s->config.cluster,
                              .node = s->config.node,
                              .sb = f->id,
                              .salt = f->salt,
                              .run_seq = f->run_seq,
                              .prev_sb = f->prev_sb,
                              .prev_seq = f->prev_seq };
    uint8_t block[SB_BLOCK_BYTES];
    char name[SB_NAME_BYTES];

    f->allocated_to = f->append;
    s->last_sb = f->id;
    s->last_sb_seq = f->last_seq;
    sb_super_encode(&super, block);
    sb_name(f->id, name);
    return write_file(s, name, block, 2, f->append);
}

static int begin_file(struct sb_store *s)
{
    struct sb_file *f = calloc(1, sizeof(*f));
    int r;

    if (f == NULL)
        return -ENOMEM;
    if (s->active != NULL)
        sb_append_close_active(s, false);
    *f = (struct sb_file){ .id = s->next_sb,
                           .salt = s->next_sb,
                           .run_seq = s->run_seq,
                           .prev_sb = s->last_sb,
                           .prev_seq = s->last_sb_seq,
                           .append = SB_RECORDS_OFFSET,
                           .state = SB_STATE_CLOSED };
    s->next_sb++;
    r = sb_files_add(&s->files, f);
    if (r < 0)
        free(f);
    return r;
}

int sb_build_add(struct chunk_store *b, const struct frag_key *key, uint32_t payload_bytes)
{
    uint64_t bytes = (uint64_t)sb_record_blocks(payload_bytes) * SB_BLOCK_BYTES;
    struct sb_store *s = sb_store_of(b);
    struct sb_file *f = current_file(s);
    struct sb_entry e;
    int r = 0;

    if (f != NULL && f->append + bytes > SB_FILE_BYTES_MAX)
        r = end_file(s, f);
    if (r == 0 && current_file(s) == NULL)
        r = begin_file(s);
    if (r == 0 && sb_index_find(&s->index, key, &e))
        r = -EEXIST;
    if (r != 0)
        return r;
    f = current_file(s);
    f->last_seq = s->synced_seq = s->next_seq++;
    e.sb = (uint32_t)f->id;
    e.offset_block = (uint32_t)(f->append / SB_BLOCK_BYTES);
    e.payload_bytes = payload_bytes;
    e.flags = SB_LIVE;
    sb_entry_set_birth(&e, f->last_seq);
    f->append += bytes;
    f->records++;
    f->live++;
    f->live_bytes += payload_bytes;
    s->changes.needs_full = true;
    s->live++;
    s->live_bytes += payload_bytes;
    return sb_index_set(&s->index, &e);
}

int sb_build_finish(struct chunk_store *b)
{
    struct sb_store *s = sb_store_of(b);
    uint64_t now_ns = (uint64_t)vs_real_ns(s->config.clock);
    struct sb_scrub_pos pos = { .pass = 1, .ended = 1, .began_ns = now_ns, .ended_ns = now_ns };
    uint8_t block[SB_BLOCK_BYTES];
    int r = 0;

    if (current_file(s) != NULL)
        r = end_file(s, current_file(s));
    sb_scrub_pos_encode(&pos, block);
    if (r == 0)
        r = write_file(s, SB_SCRUB_NAME, block, 1, SB_BLOCK_BYTES);
    if (r == 0)
        r = sb_store_checkpoint(b);
    chunk_store_stop(b);
    return r;
}
