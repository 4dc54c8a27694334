/* The index against a plain sorted array, and its memory. */
#include "common/base/err.h"
#include "common/base/rand.h"
#include "node/disk/format.h"
#include "node/disk/index.h"
#include "tests/support/rand_bytes.h"

#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define KEYS 1500u

/* While this is set, every second allocation fails on average. Sanitizers have their own allocator,
 * so under them none fails, and memory is not measured. */
static __thread struct vs_rand *failing;

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
#define OWN_MALLOC 1

void *__libc_malloc(size_t size);
void *__libc_calloc(size_t count, size_t size);
void *__libc_realloc(void *p, size_t size);
void __libc_free(void *p);

static __thread int64_t heap_bytes; /* in use, with the overhead of the allocator */

static bool fails(void)
{
    return failing != NULL && vs_rand_below(failing, 2) == 0;
}

static void *counted(void *p, int64_t sign)
{
    if (p != NULL)
        heap_bytes += sign * (int64_t)(malloc_usable_size(p) + sizeof(size_t));
    return p;
}

void *malloc(size_t size)
{
    return fails() ? NULL : counted(__libc_malloc(size), 1);
}

void *calloc(size_t count, size_t size)
{
    return fails() ? NULL : counted(__libc_calloc(count, size), 1);
}

void *realloc(void *p, size_t size)
{
    return fails() ? NULL : counted(__libc_realloc(counted(p, -1), size), 1);
}

void free(void *p)
{
    __libc_free(counted(p, -1));
}
#else
#define OWN_MALLOC 0
#endif

/* ---- against a reference ---- */

struct model {
    struct sb_index index;
    struct vs_rand rand;
    bool lacks_memory;
    unsigned refused;
    struct sb_entry v[KEYS]; /* every possible key, ascending */
    bool there[KEYS];
};

/* Return a number that is small, extreme or random. */
static uint64_t any(struct vs_rand *r)
{
    const uint64_t small = vs_rand_below(r, 3), kind = vs_rand_below(r, 4);

    return kind == 0 ? small : kind == 1 ? ~small : vs_rand_u64(r) >> vs_rand_below(r, 64);
}

static int by_key(const void *a, const void *b)
{
    const struct frag_key x = sb_entry_key(a), y = sb_entry_key(b);

    return frag_key_cmp(&x, &y);
}

/* The keys come in runs, and differ from their neighbours in any field. */
static struct model *model_new(uint64_t seed)
{
    struct model *m = calloc(1, sizeof(*m));
    struct vs_rand *r = &m->rand;
    struct sb_entry e = { .generation = 1 };

    vs_rand_init(r, seed);
    for (unsigned count = 0; count < KEYS;) {
        const uint64_t change = vs_rand_below(r, seed % 2 == 0 ? 5 : 40);
        bool is_new;

        if (change == 0)
            vs_rand_bytes(r, e.chunk.b, VS_ID_BYTES);
        else if (change == 1)
            e.chunk.b[vs_rand_below(r, VS_ID_BYTES)] = (uint8_t)any(r);
        else if (change == 2)
            e.fragment = (uint8_t)any(r);
        else if (change == 3)
            e.generation = (uint32_t)any(r);
        else
            e.chunk = vs_id_make(vs_id_pid(&e.chunk), vs_id_inc(&e.chunk), vs_id_seq(&e.chunk) + 1,
                                 VS_ID_CHUNK);
        is_new = e.generation != 0;
        for (unsigned i = 0; is_new && i < count; i++)
            is_new = by_key(&m->v[i], &e) != 0;
        if (is_new)
            m->v[count++] = e;
    }
    qsort(m->v, KEYS, sizeof(m->v[0]), by_key);
    return m;
}

static void model_free(struct model *m)
{
    sb_index_close(&m->index);
    sb_index_close(&m->index);
    free(m);
}

/* Return a new value for key `n`: mostly the record after that of the key before. */
static struct sb_entry value_for(struct model *m, unsigned n)
{
    const struct sb_entry *before = &m->v[n > 0 ? n - 1 : 0];
    struct vs_rand *r = &m->rand;
    struct sb_entry e = m->v[n];

    e.sb = vs_rand_below(r, 6) == 0 ? (uint32_t)any(r) : before->sb;
    e.offset_block = vs_rand_below(r, 6) == 0
                         ? (uint32_t)any(r)
                         : before->offset_block + sb_record_blocks(before->payload_bytes);
    sb_entry_set_birth(&e, vs_rand_below(r, 6) == 0 ? any(r) : sb_entry_birth(before) + 1);
    e.payload_bytes = (uint32_t)any(r);
    e.flags = (uint8_t)vs_rand_below(r, 16);
    if (vs_rand_below(r, 4) != 0)
        e.flags &= (uint8_t)~SB_BUSY;
    return e;
}

static void check_key(const struct model *m, unsigned n)
{
    const struct frag_key key = sb_entry_key(&m->v[n]);
    const struct sb_entry none = { .chunk = key.chunk,
                                   .generation = key.generation,
                                   .fragment = key.fragment };
    struct sb_entry e;

    assert_int_equal(sb_index_find(&m->index, &key, &e), m->there[n]);
    assert_memory_equal(&e, m->there[n] ? &m->v[n] : &none, sizeof(e));
}

/* Check a page that begins at key `first`; the key before it need not be in the index. */
static uint32_t check_page(const struct model *m, unsigned first, uint32_t max)
{
    const struct frag_key after = sb_entry_key(&m->v[first > 0 ? first - 1 : 0]);
    struct sb_entry *page = malloc(max * sizeof(*page));
    uint32_t got = sb_index_page(&m->index, first > 0 ? &after : NULL, page, max), count = 0;

    for (unsigned n = first; n < KEYS && count < max; n++)
        if (m->there[n]) {
            assert_true(count < got);
            assert_memory_equal(&page[count++], &m->v[n], sizeof(*page));
        }
    assert_int_equal(got, count);
    free(page);
    return count;
}

/* Set key `n` to *e, or remove it if `e` is NULL. */
static void change(struct model *m, unsigned n, const struct sb_entry *e, bool must_succeed)
{
    const struct frag_key key = sb_entry_key(&m->v[n]);
    int r;

    failing = m->lacks_memory ? &m->rand : NULL;
    r = e != NULL ? sb_index_set(&m->index, e) : sb_index_remove(&m->index, &key);
    failing = NULL;
    if (r == -ENOMEM && m->lacks_memory && !must_succeed) {
        m->refused++;
        return;
    }
    assert_int_equal(r, 0);
    m->there[n] = e != NULL;
    if (e != NULL)
        m->v[n] = *e;
}

static void change_at_random(struct model *m, unsigned n, bool adds)
{
    const bool is_busy = m->there[n] && (m->v[n].flags & SB_BUSY) != 0;
    struct sb_entry e = value_for(m, n);

    if (m->there[n] && vs_rand_below(&m->rand, 8) == 0) {
        e = m->v[n];
        e.flags ^= SB_BAD | SB_LIVE | SB_DEAD;
        change(m, n, &e, true);
    } else if (adds) {
        change(m, n, &e, is_busy && (e.flags & SB_BUSY) == 0);
    } else {
        change(m, n, NULL, is_busy);
    }
    check_key(m, (unsigned)vs_rand_below(&m->rand, KEYS));
    check_key(m, n);
}

/* Grow and shrink the index by single keys, and by ascending and descending runs. */
static void churn(struct model *m)
{
    struct vs_rand *r = &m->rand;

    for (unsigned round = 0; round < 160; round++) {
        const bool adds = vs_rand_below(r, 10) < (round / 40 % 2 == 0 ? 9u : 2u);
        const uint64_t first = vs_rand_below(r, KEYS), count = vs_rand_below(r, 200);
        const uint64_t steps[] = { 1, KEYS - 1, vs_rand_below(r, KEYS) };

        for (uint64_t i = 0; i < count; i++)
            change_at_random(m, (unsigned)((first + i * steps[round % 3]) % KEYS), adds);
        assert_int_equal(check_page(m, 0, KEYS), m->index.count);
        check_page(m, (unsigned)first, 1 + (uint32_t)count);
    }
    m->lacks_memory = false;
    for (unsigned n = 0; n < KEYS; n++) {
        check_key(m, n);
        change(m, n, NULL, true);
    }
    assert_int_equal(check_page(m, 0, KEYS), 0);
    assert_int_equal(m->index.slots_count, 0);
}

static void it_holds_what_was_put_in_and_not_taken_out(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct model *m = model_new(seed);

        churn(m);
        model_free(m);
    }
}

static void without_memory_nothing_changes_and_busy_entries_are_completed(void **state)
{
    (void)state;
    for (uint64_t seed = 5; seed <= 12; seed++) {
        struct model *m = model_new(seed);

        m->lacks_memory = true;
        churn(m);
        assert_int_equal(m->refused > 100, OWN_MALLOC);
        model_free(m);
    }
}

static void appended_entries_must_ascend(void **state)
{
    struct model *m = model_new(13);

    (void)state;
    for (unsigned n = 0; n < KEYS; n++) {
        m->v[n] = value_for(m, n);
        m->v[n].flags &= (uint8_t)~SB_BUSY;
    }
    while (m->index.count < KEYS) {
        const uint32_t at = m->index.count, count = KEYS - at < 300 ? KEYS - at : 300;
        const struct sb_entry twice[] = { m->v[at], m->v[at] };
        int r;

        assert_int_equal(sb_index_append(&m->index, twice, 2), -EINVAL);
        if (at > 0)
            assert_int_equal(sb_index_append(&m->index, m->v + at - 1, 1), -EINVAL);
        failing = &m->rand;
        r = sb_index_append(&m->index, m->v + at, count);
        failing = NULL;
        assert_int_equal(r, m->index.count == at + count ? 0 : -ENOMEM);
        memset(m->there, true, m->index.count);
        check_page(m, 0, KEYS);
    }
    churn(m);
    model_free(m);
}

/* ---- memory ---- */

#if OWN_MALLOC
#define FRAGMENTS 60000u

/* How the fragments arrive at one disk. */
struct shape {
    const char *name;
    unsigned uploads, run;      /* so many uploads alternate, each with so many fragments */
    unsigned id_step, per_file; /* distance between ids; fragments until their number changes */
    bool is_shuffled, has_random_ids;
    double bytes_max; /* per fragment */
};

/* Put fragment `i` as the store does: busy at first, then with its place. */
static void put(struct sb_index *x, const struct shape *s, struct vs_rand *r, uint64_t i,
                struct sb_entry *last)
{
    const uint64_t upload = i / s->run % s->uploads;
    const uint64_t n = i / s->run / s->uploads * s->run + i % s->run;
    struct sb_entry e = {
        .chunk = vs_id_make(1, 1, (upload * FRAGMENTS + n) * s->id_step, VS_ID_CHUNK),
        .generation = 1,
        .fragment = (uint8_t)(n / s->per_file % 5),
        .flags = SB_BUSY,
    };

    if (s->has_random_ids)
        vs_rand_bytes(r, e.chunk.b, VS_ID_BYTES);
    assert_int_equal(sb_index_set(x, &e), 0);
    e.sb = last->sb;
    e.offset_block = last->offset_block + sb_record_blocks(last->payload_bytes);
    if (e.offset_block > (1u << 30) / SB_BLOCK_BYTES) {
        e.sb++;
        e.offset_block = 2;
    }
    e.payload_bytes = (1u << 20) + (uint32_t)vs_rand_below(r, 700000);
    e.flags = SB_LIVE;
    sb_entry_set_birth(&e, sb_entry_birth(last) + 1);
    if (s->is_shuffled) { /* anywhere on a disk of 20 TB */
        e.sb = 1 + (uint32_t)vs_rand_below(r, 20000);
        e.offset_block = (uint32_t)vs_rand_below(r, (1u << 30) / SB_BLOCK_BYTES);
        sb_entry_set_birth(&e, vs_rand_below(r, 15000000));
    }
    assert_int_equal(sb_index_set(x, &e), 0);
    *last = e;
}

/* Return the bytes per entry of an index that was empty when the heap had `before` bytes. */
static double cost(const struct sb_index *x, int64_t before)
{
    return (double)(heap_bytes - before) / x->count;
}

/* docs/internals/STORAGE.md has these numbers. */
static void the_memory_of_a_fragment_is_bounded_for_each_order_of_arrival(void **state)
{
    static const struct shape shapes[] = {
        { "one upload", 1, 1, 1, 1000, false, false, 7.5 },
        { "ten uploads in runs of 4", 10, 4, 1, 1000, false, false, 9 },
        { "ten uploads that alternate", 10, 1, 1, 1000, false, false, 12 },
        { "small files", 1, 1, 8, 1, false, false, 10 },
        { "small files in random order", 1, 1, 200, 1, true, false, 21 },
        { "random ids in random order", 1, 1, 1, 1, true, true, 36 },
    };
    struct sb_entry *all = malloc(FRAGMENTS * sizeof(*all));
    struct vs_rand r;

    (void)state;
    vs_rand_init(&r, 7);
    for (const struct shape *s = shapes; s < shapes + sizeof(shapes) / sizeof(*s); s++) {
        struct sb_index x = { 0 };
        struct sb_entry last = { .sb = 1 };
        const int64_t before = heap_bytes;
        double written, started, thinned;

        for (uint64_t i = 0; i < FRAGMENTS; i++)
            put(&x, s, &r, s->is_shuffled ? i * 7919 % FRAGMENTS : i, &last);
        written = cost(&x, before);
        assert_int_equal(sb_index_page(&x, NULL, all, FRAGMENTS), FRAGMENTS);
        for (uint32_t i = 0; i < FRAGMENTS; i++) {
            const struct frag_key key = sb_entry_key(&all[i]);

            if (vs_rand_below(&r, 4) != 0)
                assert_int_equal(sb_index_remove(&x, &key), 0);
        }
        thinned = cost(&x, before);
        sb_index_close(&x);
        assert_int_equal(sb_index_append(&x, all, FRAGMENTS), 0);
        started = cost(&x, before);
        sb_index_close(&x);
        assert_int_equal(heap_bytes, before);
        print_message(
            "%s: %.1f bytes per fragment, %.1f after a start, %.1f after random deletes\n", s->name,
            written, started, thinned);
        assert_true(started >= 5 && started <= written && written <= s->bytes_max);
        assert_true(thinned <= s->bytes_max + 7);
    }
    free(all);
}
#endif

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_holds_what_was_put_in_and_not_taken_out),
        cmocka_unit_test(without_memory_nothing_changes_and_busy_entries_are_completed),
        cmocka_unit_test(appended_entries_must_ascend),
#if OWN_MALLOC
        cmocka_unit_test(the_memory_of_a_fragment_is_bounded_for_each_order_of_arrival),
#endif
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
