/* A hash table that gets no memory costs one request: each allocation of each table fails in turn
 * while it is filled; what was refused is not in it, and everything else is. */
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/tree/files.h"
#include "meta/replica/reg_fresh.h"
#include "sched/fetch/place_cache.h"
#include "sched/plan/chunk_cache.h"
#include "tests/support/chunk_rig.h"
#include "tests/support/names_rig.h"
#include "tests/support/store_mem.h"
#include "tests/support/table_fail.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#define ITEMS 400 /* a table grows several times until it holds them */

/* Fill with the n-th allocation failing, for every n there is. `fill` returns how many were
 * refused. */
static void sweep(unsigned (*fill)(void *arg), void *arg)
{
    for (unsigned n = 0;; n++) {
        unsigned refused;

        assert_true(n < 64);
        table_fail_at(n);
        refused = fill(arg);
        if (!table_fail_end()) {
            assert_int_equal(refused, 0);
            assert_true(n >= 4);
            return;
        }
        assert_int_equal(refused, 1);
    }
}

static struct vs_id id_of(unsigned n)
{
    return vs_id_make(1, 1, n + 1, VS_ID_CHUNK);
}

/* ---- caches ---- */

static unsigned fill_chunk_cache(void *arg)
{
    static struct chunk_cache_entry entries[ITEMS];
    struct vs_list evicted = VS_LIST_INIT(evicted);
    struct chunk_cache c;
    unsigned refused = 0;

    (void)arg;
    chunk_cache_init(&c, ITEMS);
    for (unsigned i = 0; i < ITEMS; i++) {
        struct vs_id id = id_of(i);

        entries[i] = (struct chunk_cache_entry){ .id = id, .bytes = 1 };
        chunk_cache_add(&c, &entries[i], 0, &evicted);
        if (!vs_list_empty(&evicted)) { /* handed back, as one that is too large */
            assert_ptr_equal(vs_list_first(&evicted, struct chunk_cache_entry, lru), &entries[i]);
            vs_list_del(&entries[i].lru);
            assert_null(chunk_cache_find(&c, &id));
            refused++;
        } else {
            assert_ptr_equal(chunk_cache_find(&c, &id), &entries[i]);
        }
    }
    assert_int_equal(c.used_bytes, ITEMS - refused);
    chunk_cache_clear(&c, &evicted);
    return refused;
}

static unsigned fill_place_cache(void *arg)
{
    struct place_cache c;
    struct place_value v = { 0 };
    unsigned refused = 0;

    (void)arg;
    place_cache_init(&c);
    for (unsigned i = 0; i < ITEMS; i++) {
        struct vs_id id = id_of(i);

        place_cache_put(&c, &id, &v);
    }
    for (unsigned i = 0; i < ITEMS; i++) {
        struct vs_id id = id_of(i);

        refused += !place_cache_get(&c, &id, &v);
    }
    assert_int_equal(c.count, ITEMS - refused);
    place_cache_close(&c);
    return refused;
}

static unsigned fill_fresh(void *arg)
{
    struct reg_fresh f = { .pid = 1, .inc = 1 };
    unsigned refused = 0;

    (void)arg;
    for (unsigned i = 0; i < ITEMS; i++) {
        struct vs_id id = id_of(i * REG_FRESH_BLOCK_IDS);

        if (!reg_fresh_take(&f, &id)) {
            assert_true(reg_fresh_take(&f, &id)); /* not fresh then; nothing was remembered */
            refused++;
        }
        assert_false(reg_fresh_take(&f, &id));
    }
    reg_fresh_close(&f);
    return refused;
}

static void caches_go_without_what_has_no_place(void **state)
{
    (void)state;
    sweep(fill_chunk_cache, NULL);
    sweep(fill_place_cache, NULL);
    sweep(fill_fresh, NULL);
}

/* ---- fragments in memory ---- */

struct put_wait {
    struct store_put put;
    struct waiter waiter;
};

static void put_done(struct store_put *p)
{
    waiter_wake(&vs_container_of(p, struct put_wait, put)->waiter);
}

static unsigned fill_store(void *arg)
{
    const struct frag_note note = { 0 };
    struct chunk_store *s;
    unsigned refused = 0;

    assert_int_equal(store_mem_new(&s, arg), 0);
    for (unsigned i = 0; i < ITEMS; i++) {
        struct put_wait w = { .put = { .key = { .chunk = id_of(i), .generation = 1 },
                                       .note = &note,
                                       .data = "x",
                                       .bytes = 1,
                                       .done = put_done },
                              .waiter = WAITER_INIT };

        vs_sha256("x", 1, w.put.sha256);
        chunk_store_put(s, &w.put);
        waiter_wait(&w.waiter);
        if (w.put.status != 0) {
            assert_int_equal(w.put.status, -ENOMEM);
            refused++;
        }
    }
    chunk_store_stop(s);
    return refused;
}

static void a_store_in_memory_refuses_a_fragment(void **state)
{
    struct vs_exec *exec;

    (void)state;
    assert_int_equal(vs_exec_start(&exec, "test", 1), 0);
    sweep(fill_store, exec);
    vs_exec_stop(exec);
}

/* ---- inodes and names ---- */

/* Both tables of names, and that of inodes. */
static unsigned fill_names(void *arg)
{
    struct vsfs fs = { .clock = &vs_clock_system };
    struct inode_table *table;
    struct provisional *p;
    unsigned refused = 0;

    (void)arg;
    if (inode_table_new(&table, &fs, files_drop_state) ==
        -ENOMEM) /* it holds the root from the start */
        return 1;
    assert_int_equal(provisional_new(&p, table), 0);
    for (unsigned i = 0; i < ITEMS; i++) {
        struct inode *inode = inode_get(table, 100 + i), *found;
        char name[16];
        int len = snprintf(name, sizeof(name), "film%u", i), r;

        if (inode == NULL) {
            refused++;
            continue;
        }
        inode->provisional = true;
        inode->parent = 2 * i;
        inode->name_len = (uint8_t)len;
        memcpy(inode->name, name, (size_t)len);
        r = provisional_put(p, inode);
        if (r == 0) { /* a move that is refused leaves the old name */
            r = provisional_move(p, inode, 2 * i + 1, "moved", 5, (struct ns_time){ 0 });
            found = r == 0 ? provisional_find(p, 2 * i + 1, "moved", 5)
                           : provisional_find(p, 2 * i, name, (size_t)len);
            assert_ptr_equal(found, inode);
            inode_put(table, found);
        } else {
            assert_false(provisional_any(p, 2 * i));
        }
        if (r != 0) {
            assert_int_equal(r, -ENOMEM);
            refused++;
        }
        inode_put(table, inode);
    }
    provisional_free(p);
    inode_table_free(table);
    return refused;
}

static void a_name_or_inode_is_refused_alone(void **state)
{
    (void)state;
    sweep(fill_names, NULL);
}

/* ---- the inbox ---- */

static unsigned fill_inbox(void *arg)
{
    struct names_rig *r = arg;
    struct inbox *b = r->fs->inbox;
    static uint64_t next = UINT64_C(1) << 40;
    uint64_t first = next;
    unsigned refused = 0, aliases = 0;
    char name[16];

    next += ITEMS;
    for (unsigned i = 0; i < ITEMS; i++) {
        struct ns_attr dir = { .ino = first + i, .mode = S_IFDIR | 0755 };

        assert_true(inbox_dir_seen(b, NS_INO_INBOX, "series", 6, &dir));
        refused += !inbox_has_dir(b, dir.ino);
    }
    for (unsigned i = 0; i < ITEMS; i++)
        inbox_dir_gone(b, first + i);
    for (unsigned i = 0; i < ITEMS; i++) {
        int len = snprintf(name, sizeof(name), "film%u", i);

        refused += inbox_alias_add(b, inbox_name(NS_INO_INBOX, name, (size_t)len), 1000 + i) != 0;
    }
    for (unsigned i = 0; i < ITEMS; i++) {
        int len = snprintf(name, sizeof(name), "film%u", i);

        aliases += (unsigned)inbox_alias_drop(r->fs, NS_INO_INBOX, name, (size_t)len);
    }
    assert_in_range(aliases, ITEMS - refused, ITEMS);
    return refused;
}

static void the_inbox_does_without_an_alias_or_a_directory(void **state)
{
    sweep(fill_inbox, *state);
}

/* ---- reading ---- */

struct read_wait {
    struct chunk_read read;
    struct waiter waiter;
};

static void read_done(struct chunk_read *r)
{
    waiter_wake(&vs_container_of(r, struct read_wait, read)->waiter);
}

static void a_read_does_without_a_place_in_the_cache(void **state)
{
    struct chunk_rig *f = *state;
    unsigned c = chunk_rig_write(f, 100000, rs32), n;

    for (n = 0;; n++) {
        struct read_wait w = { .waiter = WAITER_INIT };

        w.read = (struct chunk_read){
            .chunk = f->at[c].chunk, .bytes = 1000, .fetch_bytes = 100000, .done = read_done
        };
        chunk_rig_fresh_reader(f);
        table_fail_at(n);
        if (chunk_read_start(f->reader, &w.read) == 0)
            waiter_wait(&w.waiter);
        assert_int_equal(w.read.status, 0);
        assert_memory_equal(w.read.data, f->at[c].bytes, 1000);
        chunk_read_put(&w.read);
        if (!table_fail_end())
            break;
    }
    assert_true(n > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(caches_go_without_what_has_no_place),
        cmocka_unit_test(a_store_in_memory_refuses_a_fragment),
        cmocka_unit_test(a_name_or_inode_is_refused_alone),
        NAMES_TEST(the_inbox_does_without_an_alias_or_a_directory),
        CHUNK_TEST(a_read_does_without_a_place_in_the_cache),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
