/* Opening a file for reading with remote metadata: one request loads what the first reads need. */
#include "common/base/err.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/read/content.h"
#include "sched/fetch/fetch.h"
#include "tests/support/meta_twist.h"
#include "tests/support/names_rig.h"
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define ROOT        NS_INO_ROOT
#define STRIDE      (UINT64_C(8) << 20)
#define PIECE_BYTES 4096
#define PIECES      700 /* With the holes between them, they fill six segments. */
#define LAST        ((PIECES - 1) * STRIDE)

static uint8_t source[PIECE_BYTES + PIECES]; /* Piece n begins at source[n]. */

/* Store a sparse "video" whose probe ranges are every `step`th piece, and the last one. */
static void store_video(struct names_rig *r, unsigned step)
{
    static struct mf_range ranges[PIECES];
    struct inode *i = rig_create(&r->rig, ROOT, "video");
    struct mf_media media = { .probe_pack = ranges };
    struct ns_entry e = { .kind = NS_E_MEDIA, .ino = i->ino };
    struct vs_buf value = { 0 };

    rig_fill(source, sizeof(source), 1);
    for (unsigned n = 0; n < PIECES; n++) {
        rig_write_all(&r->rig, i, n * STRIDE, source + n, PIECE_BYTES);
        if (n % step == 0 || n == PIECES - 1)
            ranges[media.probe_pack_count++] = (struct mf_range){ n * STRIDE, PIECE_BYTES };
    }
    assert_int_equal(rig_release(&r->rig, i), 0);
    assert_int_equal(mf_media_encode(&media, &value), 0);
    e.base_version = rig_stored_attr(&r->rig, ROOT, "video").version;
    e.value = value.data;
    e.value_len = value.len;
    assert_int_equal(vsfs_change(r->fs, &e, NULL), 0);
    vs_buf_close(&value);
}

static int setup(void **state)
{
    int status = names_rig_setup(state);
    struct names_rig *r = *state;

    r->fs->meta = meta_twist_new(r->fs->meta);
    return status;
}

/* Open "video" as a mount of a cluster does. `twist` may change the responses. */
static struct file *open_remotely(struct names_rig *r, meta_twist_fn *twist, void *arg)
{
    struct file *f;

    meta_twist_set(r->fs->meta, twist, arg);
    r->fs->metas = (struct data_metas *)r; /* It is only compared with NULL. */
    f = names_rig_open_file(r, ROOT, "video", O_RDONLY);
    r->fs->metas = NULL;
    meta_twist_set(r->fs->meta, NULL, NULL);
    return f;
}

/* Could a read at this offset go to the nodes without a request to the metadata? */
static bool is_located(struct names_rig *r, const struct file *f, uint64_t offset)
{
    struct place_value place;
    struct mf_chunk chunk;
    uint64_t index;

    return f->inode->content != NULL &&
           content_peek(f->inode->content, offset, &chunk, &index) == 1 &&
           place_cache_get(chunk_reader_env(r->fs->reader)->places, &chunk.id, &place);
}

static void check_last_piece(struct names_rig *r, struct file *f)
{
    uint8_t got[PIECE_BYTES];

    assert_int_equal(rig_read(&r->rig, f->inode, LAST, got, PIECE_BYTES), PIECE_BYTES);
    assert_memory_equal(got, source + PIECES - 1, PIECE_BYTES);
}

static void an_open_locates_the_probe_ranges_and_nothing_else(void **state)
{
    struct names_rig *r = *state;
    struct file *f;

    store_video(r, 400);
    f = open_remotely(r, NULL, NULL);
    assert_true(is_located(r, f, 0));
    assert_true(is_located(r, f, 400 * STRIDE));
    assert_true(is_located(r, f, LAST));
    assert_false(is_located(r, f, STRIDE));
    assert_non_null(f->inode->content->times);
    check_last_piece(r, f);
    inbox_release(r->fs, f);
}

static void the_index_is_located_even_if_the_ranges_exceed_the_limits(void **state)
{
    struct names_rig *r = *state;
    struct file *f;

    store_video(r, 1);
    f = open_remotely(r, NULL, NULL);
    assert_true(is_located(r, f, 0));
    assert_true(is_located(r, f, LAST));
    assert_false(is_located(r, f, 100 * STRIDE));
    inbox_release(r->fs, f);
}

static void refuse_open(void *status, struct meta_req *r)
{
    if (r->op == META_OPEN)
        r->status = *(int *)status;
}

static void an_open_succeeds_with_a_damaged_manifest(void **state)
{
    int error = -VS_ECORRUPT;
    struct names_rig *r = *state;
    struct file *f;

    names_rig_put(r, ROOT, "video", "bytes");
    f = open_remotely(r, refuse_open, &error);
    assert_null(f->inode->content);
    names_rig_check_file(r, f, "bytes");
    inbox_release(r->fs, f);
}

static void truncate_open(void *bytes, struct meta_req *r)
{
    if (r->op == META_OPEN && r->bytes.len > *(size_t *)bytes)
        r->bytes.len = *(size_t *)bytes;
}

static void a_truncated_response_costs_only_its_hints(void **state)
{
    struct names_rig *r = *state;

    store_video(r, PIECES);
    for (size_t bytes = 0; bytes < 32768; bytes += 1 + bytes / 4) {
        struct file *f = open_remotely(r, truncate_open, &bytes);

        check_last_piece(r, f);
        inbox_release(r->fs, f);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, names_rig_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_open_locates_the_probe_ranges_and_nothing_else),
        TEST(the_index_is_located_even_if_the_ranges_exceed_the_limits),
        TEST(an_open_succeeds_with_a_damaged_manifest),
        TEST(a_truncated_response_costs_only_its_hints),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
