/* Fragments held in their place while they are sent. */
#include "common/base/err.h"
#include "node/store/store_hold.h"
#include "tests/support/await.h"
#include "tests/support/sb_rig.h"

#include <fcntl.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#define BYTES (1u << 20)
#define SLACK (64u << 10) /* what the file system needs to remember a hole */

struct held {
    struct store_hold h;
    sem_t done;
};

static void on_done(struct store_hold *h)
{
    sem_post(&vs_container_of(h, struct held, h)->done);
}

static int hold_range(struct sb_rig *rig, struct held *x, uint64_t n, uint32_t first,
                      uint32_t bytes)
{
    *x = (struct held){ .h = { .key = sync_key(n), .first = first, .bytes = bytes } };
    x->h.done = on_done;
    sem_init(&x->done, 0, 0);
    chunk_store_hold(rig->ss.s, &x->h);
    sem_wait(&x->done);
    return x->h.status;
}

static int hold(struct sb_rig *rig, struct held *x, uint64_t n)
{
    return hold_range(rig, x, n, 0, UINT32_MAX);
}

static bool bytes_are(const struct held *x, uint64_t n)
{
    uint8_t *want = sync_bytes(n, BYTES), *got = malloc(BYTES);
    bool same =
        pread(x->h.fd, got, BYTES, (off_t)x->h.offset) == BYTES && memcmp(got, want, BYTES) == 0;

    free(want);
    free(got);
    return same;
}

static uint64_t allocated(struct sb_rig *rig)
{
    uint64_t bytes;

    (void)sb_rig_files(rig, "sb-", &bytes);
    return bytes;
}

static void a_hold_says_where_the_bytes_are_and_what_they_are(void **state)
{
    struct sb_rig *rig = *state;
    uint8_t *data = sync_bytes(1, BYTES), sha[VS_SHA256_BYTES];
    uint32_t crc[FRAG_BLOCKS_MAX];
    struct held x;

    assert_int_equal(sb_rig_open(rig), 0);
    assert_true(chunk_store_can_hold(rig->ss.s));
    assert_int_equal(sb_rig_put(rig, 1, BYTES), 0);
    assert_int_equal(hold(rig, &x, 1), 0);
    assert_int_equal(x.h.payload_bytes, BYTES);
    assert_true(bytes_are(&x, 1));
    frag_crc_table(data, BYTES, crc);
    assert_memory_equal(x.h.crc, crc, frag_blocks(BYTES) * sizeof(crc[0]));
    assert_int_equal(x.h.table_crc, frag_table_crc(crc, frag_blocks(BYTES)));
    vs_sha256(data, BYTES, sha);
    assert_memory_equal(x.h.sha256, sha, sizeof(sha));
    chunk_store_unhold(rig->ss.s, &x.h);
    free(data);
    sb_rig_close(rig);
}

static void what_is_not_there_cannot_be_held(void **state)
{
    struct sb_rig *rig = *state;
    struct held x;

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(hold(rig, &x, 1), -ENOENT);
    assert_int_equal(sb_rig_put(rig, 1, BYTES), 0);
    assert_int_equal(sb_rig_del(rig, 1), 0);
    assert_int_equal(hold(rig, &x, 1), -ENOENT);
    sb_rig_close(rig); /* asserts that nothing is held */
}

/* What is in memory is held without a thread of the store; what is not is left to one. */
static void a_hold_at_once_is_given_for_what_is_in_memory(void **state)
{
    struct sb_rig *rig = *state;
    struct held x = { .h.key = sync_key(1), .h.bytes = BYTES / 2 };

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(chunk_store_hold_now(rig->ss.s, &x.h), -ENOENT);
    assert_int_equal(sb_rig_put(rig, 1, BYTES), 0);
    assert_int_equal(chunk_store_hold_now(rig->ss.s, &x.h), 0);
    assert_int_equal(x.h.payload_bytes, BYTES);
    assert_true(bytes_are(&x, 1));
    assert_int_equal(posix_fadvise(x.h.fd, (off_t)x.h.offset, BYTES, POSIX_FADV_DONTNEED), 0);
    chunk_store_unhold(rig->ss.s, &x.h);
    if (chunk_store_hold_now(rig->ss.s, &x.h) == 0) { /* a file system that lives in memory */
        chunk_store_unhold(rig->ss.s, &x.h);
    } else {
        assert_int_equal(hold(rig, &x, 1), 0); /* reads it */
        chunk_store_unhold(rig->ss.s, &x.h);
        x.h = (struct store_hold){ .key = sync_key(1), .bytes = BYTES / 2 };
        assert_int_equal(chunk_store_hold_now(rig->ss.s, &x.h), 0);
        chunk_store_unhold(rig->ss.s, &x.h);
    }
    sb_rig_close(rig);
}

/* Count the pages of a range of the payload that are in the page cache. */
static unsigned cached_pages(const struct held *x, size_t first, size_t bytes)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE), from = (x->h.offset + first) / page * page;
    uint8_t *map = mmap(NULL, bytes, PROT_READ, MAP_SHARED, x->h.fd, (off_t)from);
    unsigned char is_cached[BYTES / 4096];
    unsigned count = 0;

    assert_true(map != MAP_FAILED);
    assert_int_equal(mincore(map, bytes, is_cached), 0);
    for (size_t i = 0; i < bytes / page; i++)
        count += is_cached[i] & 1;
    munmap(map, bytes);
    return count;
}

/* Store a fragment, hold it as `x`, and drop it from the page cache. */
static void hold_uncached(struct sb_rig *rig, struct held *x)
{
    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_rig_put(rig, 1, BYTES), 0);
    assert_int_equal(hold_range(rig, x, 1, 0, 0), 0);
    assert_int_equal(fdatasync(x->h.fd), 0);
    assert_int_equal(posix_fadvise(x->h.fd, 0, 0, POSIX_FADV_DONTNEED), 0);
}

/* Consecutive ranges would start the kernel's read-ahead. */
static void a_read_of_a_part_reads_nothing_behind_it(void **state)
{
    static uint8_t block[FRAG_BLOCK_BYTES];
    const size_t behind = 4 * sizeof(block), rest = BYTES - behind - sizeof(block);
    struct sb_rig *rig = *state;
    struct held x, part;
    unsigned before;

    hold_uncached(rig, &x);
    before = cached_pages(&x, behind + sizeof(block), rest); /* not 0 on tmpfs */
    for (uint32_t first = 0; first < behind; first += sizeof(block)) {
        struct store_get g = {
            .key = sync_key(1), .offset = first, .bytes = sizeof(block), .dst = block
        };

        assert_int_equal(sync_get(&rig->ss, &g), 0);
    }
    assert_true(cached_pages(&x, behind + sizeof(block), rest) <= before);
    assert_int_equal(posix_fadvise(x.h.fd, 0, 0, POSIX_FADV_DONTNEED), 0);
    for (uint32_t first = 0; first < behind; first += sizeof(block)) {
        assert_int_equal(hold_range(rig, &part, 1, first, sizeof(block)), 0);
        chunk_store_unhold(rig->ss.s, &part.h);
    }
    assert_true(cached_pages(&x, behind + sizeof(block), rest) <= before);
    chunk_store_unhold(rig->ss.s, &x.h);
    sb_rig_close(rig);
}

static void every_page_of_a_held_range_is_cached(void **state)
{
    struct sb_rig *rig = *state;
    struct held x, whole;

    hold_uncached(rig, &x);
    assert_int_equal(hold(rig, &whole, 1), 0);
    assert_true(cached_pages(&x, 0, BYTES) >= BYTES / (size_t)sysconf(_SC_PAGESIZE));
    chunk_store_unhold(rig->ss.s, &whole.h);
    chunk_store_unhold(rig->ss.s, &x.h);
    sb_rig_close(rig);
}

/* Two readers: the space comes back after the last of them. */
static void a_deleted_fragment_keeps_its_bytes_until_the_last_hold_ends(void **state)
{
    struct sb_rig *rig = *state;
    struct held x, y;
    uint64_t full;

    assert_int_equal(sb_rig_open(rig), 0);
    assert_int_equal(sb_rig_put(rig, 1, BYTES), 0);
    assert_int_equal(sb_rig_put(rig, 2, BYTES), 0);
    assert_int_equal(sb_rig_put(rig, 3, BYTES), 0);
    assert_int_equal(hold(rig, &x, 1), 0);
    assert_int_equal(hold(rig, &y, 1), 0);
    full = allocated(rig);
    assert_int_equal(sb_rig_del(rig, 1), 0);
    assert_int_equal(sb_rig_del(rig, 2), 0);
    await_true(allocated(rig) <= full - BYTES + SLACK); /* what is not held is given back */
    chunk_store_unhold(rig->ss.s, &x.h);
    assert_int_equal(sb_rig_del(rig, 3), 0); /* makes the store punch all that it may */
    await_true(allocated(rig) <= full - 2 * BYTES + SLACK);
    assert_int_equal(sb_store_checkpoint(rig->ss.s), 0);
    assert_true(bytes_are(&y, 1));
    assert_true(allocated(rig) > full - 3 * BYTES + SLACK);
    chunk_store_unhold(rig->ss.s, &y.h);
    await_true(allocated(rig) <= full - 3 * BYTES + SLACK);
    sb_rig_close(rig);
}

int main(void)
{
#define T(t) cmocka_unit_test_setup_teardown(t, sb_rig_setup_disk, sb_rig_teardown)
    const struct CMUnitTest tests[] = {
        T(a_hold_says_where_the_bytes_are_and_what_they_are),
        T(what_is_not_there_cannot_be_held),
        T(a_hold_at_once_is_given_for_what_is_in_memory),
        T(a_read_of_a_part_reads_nothing_behind_it),
        T(every_page_of_a_held_range_is_cached),
        T(a_deleted_fragment_keeps_its_bytes_until_the_last_hold_ends),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
