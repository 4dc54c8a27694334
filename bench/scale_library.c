/* scale_library [--records | --for-salvage] DATA CHUNKS FILE_CHUNKS: fills the empty library of a
 * stopped embedded mount with files of at most 1,024 chunks, for bench/scale.py.
 *
 * The metadata is written through a real replica, as an upload writes it. By default a chunk has
 * 3 to 5 MiB, and the nodes get only their index (tests/support/sb_build.h) and the copies of the
 * segments, so no chunk can be read. A file's chunks are stored in short runs in random order,
 * which breaks up the index as concurrent uploads do. With --records a chunk is 192 zero bytes, and
 * its fragments are stored by ordinary puts. --for-salvage leaves out the registers of the chunks,
 * which take most of the time.
 *
 * scale_library --log DATA RECORDS fills the log of its trash instead (bench/long_log.h).
 * scale_library --names DATA FILES makes files of one byte in the directory "folder". */
#include "bench/bench.h"
#include "bench/long_log.h"
#include "bench/meta_load.h"
#include "common/base/array.h"
#include "common/base/assert.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/os/waiter.h"
#include "meta/model/manifest.h"
#include "meta/model/place_value.h"
#include "meta/model/segment_note.h"
#include "meta/replica/replica.h"
#include "tests/support/rand_bytes.h"
#include "tests/support/sb_build.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define FILE_CHUNKS     1024u
#define FILE_SEGMENTS   (FILE_CHUNKS / MF_SEGMENT_CHUNKS)
#define FOLDER_FILES    100u
#define INODE_BATCH     1024u
#define CREATES_AT_ONCE 512u
#define WIDTH           5u
#define DISKS_MAX       64u
#define SMALL_BYTES     192u
#define RUN_CHUNKS      4u
#define SPREAD_BYTES    (1u << 20)

static const struct vs_redundancy scheme = { VS_RED_RS, 3, 2 };
static const uint8_t zeros[SMALL_BYTES];

struct disk {
    struct chunk_store *store;
    uint32_t node;
    double load; /* files, plus a random fraction that breaks ties */
};

struct put {
    struct store_put put;
    struct frag_note note;
    struct waiter waiter;
};

/* The copies of a segment, which wait until the indexes have been built. */
struct deferred {
    struct vs_id id;
    struct frag_note note;
    struct vs_buf bytes;
    uint32_t nodes[WIDTH];
};

struct library {
    struct deferred *deferred;
    size_t deferred_count, deferred_cap;
    struct meta_client *meta;
    bool has_records, is_for_salvage;
    uint32_t chunk_bytes;
    uint64_t next_ino, end_ino; /* reserved and unused */
    struct vs_rand rand;
    struct disk disks[DISKS_MAX]; /* the first WIDTH take the current file */
    unsigned disk_count;
    /* the current file */
    struct ns_entry create;
    struct mf_chunk chunks[FILE_CHUNKS];
    struct meta_reg regs[FILE_CHUNKS];
    struct vs_buf values[FILE_CHUNKS], notes[FILE_SEGMENTS];
    struct put puts[WIDTH * (FILE_CHUNKS + FILE_SEGMENTS)];
    unsigned put_count;
};

static void check(int r, const char *what)
{
    if (r < 0)
        bench_die("%s: %s", what, vs_err_text(r));
}

static struct ns_answer change(struct library *l, struct ns_entry *e)
{
    struct ns_answer answer;

    check(meta_change(l->meta, &vs_clock_system, e, &answer), "a journal entry");
    return answer;
}

/* ---- nodes ---- */

static void disks_open(struct library *l)
{
    static struct ns_node nodes[DISKS_MAX];
    struct meta_req req = { .op = META_NODES, .nodes = nodes, .nodes_max = DISKS_MAX };

    check(meta_call(l->meta, &req), "the list of nodes");
    if (req.nodes_count < WIDTH)
        bench_die("the library needs at least %u nodes, given by --disk", WIDTH);
    for (; l->disk_count < req.nodes_count; l->disk_count++) {
        const struct ns_node *n = &nodes[l->disk_count];
        struct sb_store_config config = { .cluster = l->meta->cluster,
                                          .node = n->uuid,
                                          .clock = &vs_clock_system };
        struct disk *d = &l->disks[l->disk_count];
        struct sb_recovery recovery;

        d->node = n->node;
        check(vs_io_posix_new(&config.io, n->path), n->path);
        check(l->has_records ? sb_store_open(&d->store, &config, &recovery)
                             : sb_build_begin(&d->store, config.io),
              n->path);
    }
}

static void disks_close(struct library *l)
{
    for (unsigned i = 0; i < l->disk_count; i++)
        if (l->has_records)
            chunk_store_stop(l->disks[i].store);
        else
            check(sb_build_finish(l->disks[i].store), "a checkpoint");
}

static int by_load(const void *a, const void *b)
{
    const struct disk *x = a, *y = b;

    return (x->load > y->load) - (x->load < y->load);
}

/* The emptiest disks take the next file, so that the mount finds nothing to rebalance. */
static void disks_choose(struct library *l)
{
    for (unsigned i = 0; i < l->disk_count; i++)
        l->disks[i].load =
            (unsigned)l->disks[i].load + (double)(vs_rand_u64(&l->rand) % 1000) / 1000;
    qsort(l->disks, l->disk_count, sizeof(l->disks[0]), by_load);
    for (unsigned i = 0; i < WIDTH; i++)
        l->disks[i].load++;
}

static void put_done(struct store_put *p)
{
    check(p->status, "a put");
    waiter_wake(&vs_container_of(p, struct put, put)->waiter);
}

/* Store fragment `i` of `id`, and describe it in *ret. */
static void fragment_add(struct library *l, const struct vs_id *id, unsigned i,
                         const struct frag_note *note, const void *data, struct place_frag *ret)
{
    const struct frag_key key = { *id, (uint8_t)i, 1 };
    const size_t bytes = vs_ec_fragment_bytes(note->chunk_bytes, note->red.k);
    uint32_t crc[FRAG_BLOCKS_MAX];
    struct put *p;

    *ret = (struct place_frag){ .node = l->disks[i].node, .generation = 1 };
    if (!l->has_records) { /* Checksums do not compress, so these are random. */
        ret->table_crc = (uint32_t)vs_rand_u64(&l->rand);
        vs_rand_bytes(&l->rand, ret->sha256, VS_SHA256_BYTES);
        check(sb_build_add(l->disks[i].store, &key, (uint32_t)bytes), "the index");
        return;
    }
    ret->table_crc = frag_table_crc(crc, frag_crc_table(data, bytes, crc));
    vs_sha256(data, bytes, ret->sha256);
    p = &l->puts[l->put_count++];
    *p = (struct put){ .put = { .key = key, .data = data, .bytes = bytes, .done = put_done },
                       .note = *note,
                       .waiter = WAITER_INIT };
    p->put.note = &p->note;
    memcpy(p->put.sha256, ret->sha256, VS_SHA256_BYTES);
    chunk_store_put(l->disks[i].store, &p->put);
}

/* ---- one file ---- */

/* Create the registers regs[0 .. count), whose values are in l->values. */
static void registers_create(struct library *l, uint32_t count)
{
    struct meta_req req = { .op = META_REG_CREATE, .regs = l->regs, .reg_count = count };

    for (uint32_t n = 0; n < count; n++) {
        l->regs[n].value = l->values[n].data;
        l->regs[n].value_len = l->values[n].len;
    }
    check(meta_call(l->meta, &req), "registers");
    for (uint32_t n = 0; n < count; n++) {
        check(l->regs[n].status, "a register");
        vs_buf_close(&l->regs[n].current);
    }
}

/* Fill in l->chunks, and return the size of the file. */
static uint64_t chunks_cut(struct library *l, uint64_t first_seq, uint32_t count)
{
    uint64_t size = 0;

    for (uint32_t n = 0; n < count; n++) {
        struct mf_chunk *c = &l->chunks[n];

        *c = (struct mf_chunk){ .id = vs_id_make(l->meta->pid, l->meta->inc, first_seq + n,
                                                 VS_ID_CHUNK),
                                .offset = size,
                                .bytes = l->chunk_bytes,
                                .crc = l->has_records ? vs_crc32c(0, zeros, SMALL_BYTES)
                                                      : (uint32_t)vs_rand_u64(&l->rand),
                                .red = scheme };
        if (!l->has_records)
            c->bytes += vs_rand_below(&l->rand, (uint64_t)2 * SPREAD_BYTES) - SPREAD_BYTES;
        c->bytes -= c->bytes % scheme.k; /* so that the fragments need no padding */
        size += c->bytes;
    }
    return size;
}

/* Choose the order in which the chunks are stored. */
static void chunks_shuffle(struct library *l, uint32_t count, uint32_t order[FILE_CHUNKS])
{
    for (uint32_t n = 0; n < count; n++)
        order[n] = n;
    for (uint32_t run = 1; run < count / RUN_CHUNKS; run++) {
        const uint32_t other = (uint32_t)vs_rand_below(&l->rand, run + 1);

        for (uint32_t i = 0; i < RUN_CHUNKS; i++) {
            order[run * RUN_CHUNKS + i] = order[other * RUN_CHUNKS + i];
            order[other * RUN_CHUNKS + i] = run * RUN_CHUNKS + i;
        }
    }
}

static void chunks_add(struct library *l, uint32_t count)
{
    struct frag_note note = { .red = scheme,
                              .session = l->create.content.session,
                              .inode = l->create.ino };
    struct place_value v = {
        .state = PLACE_LIVE, .session = note.session, .generation = 1, .red = scheme
    };
    uint32_t order[FILE_CHUNKS];

    chunks_shuffle(l, count, order);
    for (uint32_t turn = 0; turn < count; turn++) {
        const uint32_t n = order[turn];
        const struct mf_chunk *c = &l->chunks[n];

        note.chunk_bytes = v.chunk_bytes = c->bytes;
        note.chunk_seq = n;
        note.file_offset = c->offset;
        for (unsigned i = 0; i < WIDTH; i++)
            fragment_add(l, &c->id, i, &note, zeros, &v.frag[i]);
        l->regs[n] = (struct meta_reg){ .id = c->id };
        l->values[n].len = 0;
        check(place_value_encode(&v, &l->values[n]), "a placement");
    }
    if (!l->is_for_salvage)
        registers_create(l, count);
}

/* Store the copies of segment `n` on the nodes. The last one describes the file. */
static void segment_copy(struct library *l, uint32_t n, bool is_last)
{
    const struct ns_entry *e = &l->create;
    const struct segment_note copy = { .segment = l->values[n].data,
                                       .segment_len = l->values[n].len,
                                       .has_about = is_last,
                                       .about = { .ino = e->ino,
                                                  .parent = e->parent,
                                                  .name = e->name,
                                                  .name_len = e->name_len,
                                                  .session = e->content.session,
                                                  .flushed = true,
                                                  .head = e->content.bytes,
                                                  .head_len = e->content.bytes_len } };
    struct frag_note note = { .red = { VS_RED_REPLICATE, 1, WIDTH - 1 },
                              .session = e->content.session,
                              .inode = e->ino };
    struct place_frag unused;

    l->notes[n].len = 0;
    check(segment_note_encode(&copy, &l->notes[n]), "a segment copy");
    note.chunk_bytes = (uint32_t)l->notes[n].len;
    for (unsigned i = 0; l->has_records && i < WIDTH; i++)
        fragment_add(l, &l->regs[n].id, i, &note, l->notes[n].data, &unused);
    if (l->has_records)
        return;
    check(vs_array_room(l->deferred, l->deferred_count, l->deferred_cap), "a segment copy");
    l->deferred[l->deferred_count] = (struct deferred){ l->regs[n].id, note, l->notes[n], { 0 } };
    l->notes[n] = (struct vs_buf){ 0 };
    for (unsigned i = 0; i < WIDTH; i++)
        l->deferred[l->deferred_count].nodes[i] = l->disks[i].node;
    l->deferred_count++;
}

static void puts_wait(struct library *l)
{
    while (l->put_count > 0)
        waiter_wait(&l->puts[--l->put_count].waiter);
}

static void disk_move_to(struct library *l, uint32_t node, unsigned place)
{
    for (unsigned i = place; i < l->disk_count; i++)
        if (l->disks[i].node == node) {
            const struct disk other = l->disks[place];

            l->disks[place] = l->disks[i];
            l->disks[i] = other;
        }
}

/* Open the nodes as usual, and store the deferred copies. */
static void deferred_store(struct library *l)
{
    struct place_frag unused;

    l->has_records = true;
    l->disk_count = 0;
    disks_open(l);
    for (size_t n = 0; n < l->deferred_count; n++) {
        const struct deferred *d = &l->deferred[n];

        for (unsigned i = 0; i < WIDTH; i++) {
            disk_move_to(l, d->nodes[i], i);
            fragment_add(l, &d->id, i, &d->note, d->bytes.data, &unused);
        }
        if (l->put_count >= FILE_CHUNKS)
            puts_wait(l);
    }
    puts_wait(l);
    disks_close(l);
}

static void manifest_add(struct library *l, uint64_t first_seq, uint32_t count, struct vs_buf *ret)
{
    struct mf_segment_ref refs[FILE_SEGMENTS];
    struct mf_head head = { .size = l->create.content.size,
                            .chunk_count = count,
                            .segments = refs };

    for (uint32_t at = 0; at < count; at += MF_SEGMENT_CHUNKS) {
        const uint32_t n = head.segment_count++, left = count - at;

        refs[n] =
            (struct mf_segment_ref){ .id = vs_id_make(l->meta->pid, l->meta->inc, first_seq + n,
                                                      VS_ID_SEGMENT),
                                     .offset = l->chunks[at].offset,
                                     .count = left < MF_SEGMENT_CHUNKS ? left : MF_SEGMENT_CHUNKS };
        l->regs[n] = (struct meta_reg){ .id = refs[n].id };
        l->values[n].len = 0;
        check(mf_segment_encode(&l->chunks[at], refs[n].count, &l->values[n]), "a segment");
    }
    check(mf_head_encode(&head, ret), "a manifest");
    l->create.content.bytes = ret->data;
    l->create.content.bytes_len = ret->len;
    for (uint32_t n = 0; n < head.segment_count; n++)
        segment_copy(l, n, n + 1 == head.segment_count);
    registers_create(l, head.segment_count);
}

/* Inode numbers are reserved in batches, as a mount does it. */
static uint64_t inode_take(struct library *l)
{
    if (l->next_ino == l->end_ino) {
        struct ns_entry reserve = { .kind = NS_E_RESERVE, .count = INODE_BATCH };

        l->next_ino = change(l, &reserve).first;
        l->end_ino = l->next_ino + INODE_BATCH;
    }
    return l->next_ino++;
}

static void file_add(struct library *l, uint64_t folder, const char *name, uint32_t count)
{
    struct ns_entry open = { .kind = NS_E_SESSION_OPEN,
                             .count = count + FILE_SEGMENTS,
                             .pid = l->meta->pid,
                             .inc = l->meta->inc };
    const struct ns_answer session = change(l, &open);
    const uint64_t size = chunks_cut(l, session.first, count);
    struct vs_buf head = { 0 };

    l->create = (struct ns_entry){ .kind = NS_E_CREATE,
                                   .parent = folder,
                                   .name = name,
                                   .name_len = strlen(name),
                                   .ino = inode_take(l),
                                   .attr = { .mode = S_IFREG | 0644 },
                                   .content = { .kind = NS_CONTENT_CHUNKS,
                                                .size = size,
                                                .data_bytes = size,
                                                .stored_bytes = size / scheme.k * WIDTH,
                                                .session = session.session,
                                                .flushed = true } };
    disks_choose(l);
    chunks_add(l, count);
    manifest_add(l, session.first + count, count, &head);
    puts_wait(l);
    (void)change(l, &l->create);
    vs_buf_close(&head);
}

/* Mark the files as described, or the mount would try to read them. */
static void media_settle(struct library *l)
{
    const struct mf_media none = { .container = "" };
    struct vs_buf value = { 0 };
    uint64_t ino;

    check(mf_media_encode(&none, &value), "a description");
    for (uint64_t after = 0; meta_scan_u64(l->meta, META_SCAN_MEDIA_DUE, after, &ino, 1) == 1;
         after = ino) {
        struct meta_req attr = { .op = META_GETATTR, .ino = ino };
        struct ns_entry e = {
            .kind = NS_E_MEDIA, .ino = ino, .value = value.data, .value_len = value.len
        };

        check(meta_call(l->meta, &attr), "attributes");
        e.base_version = attr.attr.version;
        (void)change(l, &e);
    }
    vs_buf_close(&value);
}

static void meta_open(struct library *l, const char *data)
{
    char dir[4096];

    snprintf(dir, sizeof(dir), "%s/meta", data);
    check(meta_replica_alone(
              &l->meta, &(struct meta_replica_config){ .dir = dir,
                                                       .clock = &vs_clock_system,
                                                       .reclaim_ms = META_REPLICA_RECLAIM_MS }),
          dir);
}

int main(int argc, char **argv)
{
    static struct library l;
    char name[32];
    uint64_t chunks, file_chunks, folder = 0;

    if (argc == 4 && strcmp(argv[1], "--log") == 0) {
        meta_open(&l, argv[2]);
        long_log_write(l.meta, argv[2], strtoull(argv[3], NULL, 10));
        return 0;
    }
    if (argc == 4 && strcmp(argv[1], "--names") == 0) {
        meta_open(&l, argv[2]);
        (void)meta_load_create(&(struct meta_load){ .meta = l.meta, .window = CREATES_AT_ONCE },
                               meta_load_mkdir(l.meta, "folder"), strtoul(argv[3], NULL, 10), 1);
        meta_client_stop(l.meta);
        return 0;
    }
    l.has_records = argc == 5 && strcmp(argv[1], "--records") == 0;
    l.is_for_salvage = argc == 5 && strcmp(argv[1], "--for-salvage") == 0;
    if (argc != 4 && !l.has_records && !l.is_for_salvage)
        bench_die("usage: scale_library [--records | --for-salvage] DATA CHUNKS FILE_CHUNKS");
    l.chunk_bytes = l.has_records ? SMALL_BYTES : 4u << 20;
    chunks = strtoull(argv[argc - 2], NULL, 10);
    file_chunks = strtoull(argv[argc - 1], NULL, 10);
    if (file_chunks == 0 || file_chunks > FILE_CHUNKS)
        bench_die("a file has 1 to %u chunks", FILE_CHUNKS);
    vs_rand_init(&l.rand, 1);
    meta_open(&l, argv[argc - 3]);
    disks_open(&l);
    for (unsigned n = 0; chunks > 0; n++) {
        const uint32_t count = (uint32_t)(chunks < file_chunks ? chunks : file_chunks);

        snprintf(name, sizeof(name), "folder%u", n / FOLDER_FILES);
        if (n % FOLDER_FILES == 0)
            folder = meta_load_mkdir(l.meta, name);
        snprintf(name, sizeof(name), "video%u.mkv", n);
        file_add(&l, folder, name, count);
        chunks -= count;
    }
    media_settle(&l);
    disks_close(&l);
    if (l.deferred_count > 0)
        deferred_store(&l);
    meta_client_stop(l.meta);
    return 0;
}
