/* fuse_lookup: what a name stands for, from whichever of the four places knows it, and counting
 * what the kernel knows. */
#include "common/base/err.h"
#include "fs/mount/fuse/reply.h"
#include "fs/mount/inode/dir_view.h"
#include "fs/mount/report/control.h"
#include "fs/mount/write/orphan.h"
#include "tests/support/fuse_rig.h"
#include "tests/support/meta_twist.h"
#include "tests/support/timing.h"
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#define ROOT  NS_INO_ROOT
#define INBOX NS_INO_INBOX

static struct fuse_entry_out found(struct fuse_rig *k, uint64_t parent, const char *name)
{
    struct fuse_entry_out e;

    assert_int_equal(fuse_rig_lookup(k, parent, name, &e), 0);
    return e;
}

static int missing(struct fuse_rig *k, uint64_t parent, const char *name)
{
    struct fuse_entry_out e;

    return fuse_rig_lookup(k, parent, name, &e);
}

static void stored_and_provisional_and_control_names_are_found(void **state)
{
    struct fuse_rig *k = *state;
    uint64_t node = fuse_rig_put(k, ROOT, "film", "bytes"), fh;
    struct fuse_entry_out e, n;

    e = found(k, ROOT, "film");
    assert_int_equal(e.nodeid, node);
    assert_int_equal(e.attr.size, 5);
    assert_true(e.entry_valid >= 60);
    assert_int_equal(fuse_rig_create(k, ROOT, "new", O_WRONLY | O_CREAT, 0600, &n, &fh), 0);
    assert_int_equal(fuse_rig_write(k, n.nodeid, fh, 0, "abc", 3, 0), 3);
    e = found(k, ROOT, "new");
    assert_int_equal(e.nodeid, n.nodeid);
    assert_int_equal(e.attr.size, 3);
    assert_int_equal(e.entry_valid, 0);
    assert_int_equal(fuse_rig_flush(k, n.nodeid, fh), 0);
    assert_int_equal(fuse_rig_release(k, n.nodeid, fh), 0);
    assert_int_equal(found(k, ROOT, ".vstack").nodeid, CONTROL_INO_DIR);
    assert_int_equal(found(k, ROOT, ".vstack").entry_valid, 1);
    assert_int_equal(found(k, ROOT, ".vstack").attr_valid, 1);
    assert_int_equal(found(k, CONTROL_INO_DIR, "status").entry_valid, 0);
    assert_int_equal(found(k, INBOX, ".ignore").attr.mode, S_IFREG | 0644);
    assert_int_equal(missing(k, ROOT, "none"), -ENOENT);
    assert_int_equal(missing(k, node, "below a file"), -ENOTDIR);
    assert_int_equal(missing(k, 999, "below nothing"), -ENOENT);
}

/* A published film is found under the name it had in the inbox, by a number of its own. */
static void an_alias_is_found_with_a_number_of_its_own(void **state)
{
    struct fuse_rig *k = *state;
    struct fuse_entry_out film, alias;
    struct fuse_attr_out a;

    fuse_rig_put(k, INBOX, "film.mkv", "bytes");
    names_rig_settle(&k->names);
    film = found(k, ROOT, "film.mkv");
    alias = found(k, INBOX, "film.mkv");
    assert_int_not_equal(alias.nodeid, film.nodeid);
    assert_int_equal(alias.attr.size, 5);
    assert_int_equal(alias.entry_valid, 0);
    assert_int_equal(alias.attr_valid, 0);
    assert_int_equal(fuse_rig_getattr(k, alias.nodeid, &a), 0);
    assert_int_equal(a.attr.size, 5);
    names_rig_advance(&k->names, 11);
    assert_int_equal(missing(k, INBOX, "film.mkv"), -ENOENT);
    assert_int_equal(found(k, ROOT, "film.mkv").nodeid, film.nodeid);
}

static void an_alias_whose_film_is_gone_is_gone_too(void **state)
{
    struct fuse_rig *k = *state;

    fuse_rig_put(k, INBOX, "film.mkv", "bytes");
    names_rig_settle(&k->names);
    found(k, INBOX, "film.mkv");
    assert_int_equal(fuse_rig_ask(k, FUSE_UNLINK, ROOT, "film.mkv", 9, NULL, 0), 0);
    orphan_wait();
    assert_int_equal(missing(k, INBOX, "film.mkv"), -ENOENT);
}

/* cp x inbox/ && mpv x: close() has returned, the release is still on its way. */
static void a_film_that_was_flushed_is_waited_for(void **state)
{
    struct fuse_rig *k = *state;
    struct fuse_entry_out e;
    uint64_t fh, asked;

    assert_int_equal(fuse_rig_create(k, INBOX, "film.mkv", O_WRONLY | O_CREAT, 0600, &e, &fh), 0);
    assert_int_equal(fuse_rig_write(k, e.nodeid, fh, 0, "bytes", 5, 0), 5);
    assert_int_equal(missing(k, ROOT, "film.mkv"), -ENOENT); /* nobody has promised it yet */
    assert_int_equal(fuse_rig_flush(k, e.nodeid, fh), 0);
    asked = fuse_rig_send(k, FUSE_LOOKUP, ROOT, "film.mkv", 9, NULL, 0);
    assert_int_equal(fuse_rig_release(k, e.nodeid, fh), 0);
    assert_int_equal(fuse_rig_wait(k, asked), 0);
    memcpy(&e, k->body, sizeof(e));
    assert_int_equal(e.attr.size, 5);
}

/* ... but not for ever: one second, by its own clock. */
static void a_film_that_is_not_published_is_not_waited_for_for_ever(void **state)
{
    struct fuse_rig *k = *state;
    struct fuse_entry_out e;
    uint64_t fh;

    assert_int_equal(fuse_rig_create(k, INBOX, "film.mkv", O_WRONLY | O_CREAT, 0600, &e, &fh), 0);
    assert_int_equal(fuse_rig_write(k, e.nodeid, fh, 0, "bytes", 5, 0), 5);
    assert_int_equal(fuse_rig_flush(k, e.nodeid, fh), 0);
    rig_start_clock(&k->names.rig);
    assert_int_equal(missing(k, ROOT, "film.mkv"), -ENOENT);
    assert_int_equal(fuse_rig_release(k, e.nodeid, fh), 0);
    names_rig_settle(&k->names);
    assert_int_equal(found(k, ROOT, "film.mkv").attr.size, 5);
}

static bool is_known(struct fuse_rig *k, uint64_t ino)
{
    struct inode *i = inode_find(k->fs->inodes, ino);

    inode_put(k->fs->inodes, i);
    return i != NULL;
}

static void what_the_kernel_forgets_is_let_go_when_all_lookups_are_counted(void **state)
{
    struct fuse_rig *k = *state;
    struct {
        struct fuse_batch_forget_in in;
        struct fuse_forget_one one[2];
    } batch = { .in.count = 2 };
    uint64_t a = fuse_rig_put(k, ROOT, "a", "bytes"), b = fuse_rig_put(k, ROOT, "b", "bytes");

    for (unsigned n = 0; n < 3; n++)
        assert_int_equal(found(k, ROOT, "a").nodeid, a);
    fuse_rig_forget(k, a, 3);
    assert_int_equal(missing(k, ROOT, "none"), -ENOENT); /* behind the forget */
    assert_true(is_known(k, a));
    batch.one[0] = (struct fuse_forget_one){ .nodeid = a, .nlookup = 1 };
    batch.one[1] = (struct fuse_forget_one){ .nodeid = b, .nlookup = 1 };
    fuse_rig_send(k, FUSE_BATCH_FORGET, 0, &batch, sizeof(batch), NULL, 0);
    for (unsigned n = 0; n < HANG_MS && (is_known(k, a) || is_known(k, b)); n++)
        assert_int_equal(missing(k, ROOT, "none"), -ENOENT);
    assert_false(is_known(k, a));
    assert_false(is_known(k, b));
    assert_int_equal(found(k, ROOT, "a").nodeid, a); /* and can be found again */
}

static void only_links_are_read_as_links(void **state)
{
    struct fuse_rig *k = *state;
    uint64_t node = fuse_rig_put(k, ROOT, "film", "bytes");

    assert_int_equal(fuse_rig_ask(k, FUSE_READLINK, node, NULL, 0, NULL, 0), -EINVAL);
    assert_int_equal(fuse_rig_ask(k, FUSE_READLINK, 999, NULL, 0, NULL, 0), -ENOENT);
}

/* What the kernel asks for a file handle that it does not know the inode of. */
static void an_inode_is_found_by_its_number(void **state)
{
    struct fuse_rig *k = *state;
    struct fuse_entry_out dir, below, e;
    uint64_t film, fh;

    assert_int_equal(fuse_rig_mkdir(k, ROOT, "dir", 0755, &dir), 0);
    assert_int_equal(fuse_rig_mkdir(k, dir.nodeid, "below", 0755, &below), 0);
    film = fuse_rig_put(k, dir.nodeid, "film", "bytes");
    e = found(k, film, ".");
    assert_int_equal(e.nodeid, film);
    assert_int_equal(e.attr.size, 5);
    assert_int_equal(found(k, below.nodeid, ".").nodeid, below.nodeid);
    assert_int_equal(found(k, below.nodeid, "..").nodeid, dir.nodeid);
    assert_int_equal(found(k, dir.nodeid, "..").nodeid, ROOT);
    assert_int_equal(fuse_rig_create(k, ROOT, "new", O_WRONLY | O_CREAT, 0600, &e, &fh), 0);
    assert_int_equal(found(k, e.nodeid, ".").nodeid, e.nodeid);
    assert_int_equal(missing(k, 999, "."), -ESTALE);
    assert_int_equal(missing(k, INODE_INBOX_FIRST, "."), -ESTALE);
}

/* An NFS client keeps the handle of its upload although the kernel forgets the node. */
static void an_inbox_node_is_found_by_its_number_until_the_publish(void **state)
{
    struct fuse_rig *k = *state;
    struct ns_entry publish = {
        .kind = NS_E_PUBLISH, .parent = INBOX, .name = "a.part", .name_len = 6
    };
    uint64_t node = fuse_rig_put(k, INBOX, "a.part", "bytes");

    assert_true(inode_is_inbox_node(node));
    inode_forget(k->fs->inodes, node, UINT64_MAX);
    assert_int_equal(found(k, node, ".").nodeid, node);
    assert_int_equal(found(k, node, ".").attr.size, 5);
    inode_forget(k->fs->inodes, node, UINT64_MAX);
    assert_int_equal(vsfs_change(k->fs, &publish, NULL), 0);
    assert_int_equal(missing(k, node, "."), -ESTALE);
    assert_int_equal(found(k, ROOT, "a.part").nodeid, node - INODE_INBOX_FIRST);
}

static void answer_down(void *arg, struct meta_req *r)
{
    (void)arg;
    if (r->op == META_LOOKUP)
        r->status = -VS_EDOWN;
}

/* Never -ENOENT: whoever asks would believe that it is gone. */
static void metadata_out_of_reach_is_not_a_missing_name(void **state)
{
    struct fuse_rig *k = *state;

    fuse_rig_put(k, ROOT, "film", "bytes");
    k->fs->meta = meta_twist_new(k->fs->meta);
    meta_twist_set(k->fs->meta, answer_down, NULL);
    assert_int_equal(missing(k, ROOT, "film"), -EHOSTDOWN);
    meta_twist_set(k->fs->meta, NULL, NULL);
    assert_int_equal(found(k, ROOT, "film").attr.size, 5);
}

/* ---- prefetched entries, on a mount whose change feed is always live and reports nothing ---- */

#define SCAN_FILES 40

static struct {
    uint64_t dir, inos[SCAN_FILES];
    _Atomic unsigned lookups, pages; /* requests to the metadata */
} scan;

static int64_t time_zero(const struct vs_clock *c)
{
    (void)c;
    return 0;
}

static void count_requests(void *arg, struct meta_req *r)
{
    (void)arg;
    scan.lookups += r->op == META_LOOKUP && r->ino == scan.dir;
    scan.pages += r->op == META_READDIR && r->ino == scan.dir;
}

/* A change by another mount. Returns the inode. */
static uint64_t foreign_change(struct fuse_rig *k, struct ns_entry e)
{
    struct ns_answer a;

    assert_int_equal(meta_change(k->fs->meta, &vs_clock_system, &e, &a), 0);
    return a.attr.ino;
}

static uint64_t foreign_create(struct fuse_rig *k, uint64_t dir, const char *name, uint32_t mode)
{
    return foreign_change(k, (struct ns_entry){ .kind = NS_E_CREATE,
                                                .parent = dir,
                                                .name = name,
                                                .name_len = strlen(name),
                                                .attr = { .mode = mode } });
}

static void foreign_chmod(struct fuse_rig *k, unsigned file, uint32_t mode)
{
    (void)foreign_change(k, (struct ns_entry){ .kind = NS_E_SETATTR,
                                               .ino = scan.inos[file],
                                               .set = NS_SET_MODE,
                                               .attr = { .mode = mode } });
}

static int scan_setup(void **state)
{
    static const struct vs_clock stopped = { time_zero, time_zero };
    int r = fuse_rig_setup(state);
    struct fuse_rig *k = *state;
    char name[16];

    assert_int_equal(r, 0);
    assert_int_equal(cache_guard_new(&k->fs->guard, &stopped), 0);
    cache_guard_renew(k->fs->guard, 1);
    assert_int_equal(dir_view_new(&k->fs->dirs, k->fs->guard, &stopped), 0);
    scan.dir = foreign_create(k, ROOT, "dir", S_IFDIR | 0755);
    for (unsigned n = 0; n < SCAN_FILES; n++) {
        snprintf(name, sizeof(name), "%u", n);
        scan.inos[n] = foreign_create(k, scan.dir, name, S_IFREG | 0644);
    }
    scan.lookups = scan.pages = 0;
    k->fs->meta = meta_twist_new(k->fs->meta);
    meta_twist_set(k->fs->meta, count_requests, NULL);
    return 0;
}

static int scan_teardown(void **state)
{
    struct fuse_rig *k = *state;
    struct cache_guard *guard = k->fs->guard;
    struct dir_view *dirs = k->fs->dirs;
    int r = fuse_rig_teardown(state);

    dir_view_free(dirs);
    cache_guard_free(guard);
    return r;
}

/* Look up a file, and wait for the page that this may prefetch. */
static struct fuse_entry_out scan_file(struct fuse_rig *k, unsigned n)
{
    struct fuse_entry_out e;
    char name[16];

    snprintf(name, sizeof(name), "%u", n);
    e = found(k, scan.dir, name);
    assert_int_equal(e.nodeid, scan.inos[n]);
    fuse_wait_all();
    return e;
}

static void scan_first(struct fuse_rig *k, unsigned count)
{
    for (unsigned n = 0; n < count; n++)
        assert_true(scan_file(k, n).attr_valid >= 60);
}

/* The second pass is what a kernel sends whose cached names have expired. */
static void each_scan_of_a_directory_takes_few_requests(void **state)
{
    struct fuse_rig *k = *state;

    for (unsigned pass = 1; pass <= 2; pass++) {
        for (unsigned n = 0; n < SCAN_FILES; n++)
            assert_true(scan_file(k, n).entry_valid >= 60);
        assert_in_range(scan.lookups, DIR_VIEW_MISSES, pass * DIR_VIEW_MISSES);
        assert_in_range(scan.pages, 1, pass);
        names_rig_advance(&k->names, (int64_t)FUSE_TREE_TIMEOUT_S + 1);
    }
}

static void a_revalidation_of_a_cached_name_asks_the_metadata(void **state)
{
    struct fuse_rig *k = *state;
    struct ns_entry unlink = {
        .kind = NS_E_UNLINK, .parent = scan.dir, .name = "0", .name_len = 1
    };

    scan_first(k, DIR_VIEW_MISSES);
    (void)foreign_change(k, unlink);
    assert_int_equal(missing(k, scan.dir, "0"), -ENOENT);
}

static void a_name_created_after_the_prefetch_is_found(void **state)
{
    struct fuse_rig *k = *state;
    uint64_t ino;

    scan_first(k, DIR_VIEW_MISSES);
    ino = foreign_create(k, scan.dir, "new", S_IFREG | 0644);
    assert_int_equal(found(k, scan.dir, "new").nodeid, ino);
}

static void attributes_never_go_back_to_prefetched_ones(void **state)
{
    struct fuse_rig *k = *state;

    scan_first(k, DIR_VIEW_MISSES);
    foreign_chmod(k, 20, 0600);
    assert_int_equal(found(k, scan.inos[20], ".").attr.mode, S_IFREG | 0600);
    names_rig_advance(&k->names, (int64_t)FUSE_TREE_TIMEOUT_S + 1);
    assert_int_equal(scan_file(k, 20).attr.mode, S_IFREG | 0600);
}

static void a_name_that_this_mount_has_removed_is_missing(void **state)
{
    struct fuse_rig *k = *state;

    scan_first(k, DIR_VIEW_MISSES);
    assert_int_equal(fuse_rig_ask(k, FUSE_UNLINK, scan.dir, "20", 3, NULL, 0), 0);
    assert_int_equal(missing(k, scan.dir, "20"), -ENOENT);
}

static void fail_pages(void *arg, struct meta_req *r)
{
    count_requests(arg, r);
    if (r->op == META_READDIR)
        r->status = -VS_EDOWN;
}

static void a_failed_prefetch_fails_no_lookup(void **state)
{
    struct fuse_rig *k = *state;

    meta_twist_set(k->fs->meta, fail_pages, NULL);
    scan_first(k, SCAN_FILES);
    assert_int_equal(scan.lookups, SCAN_FILES);
    assert_int_equal(scan.pages, SCAN_FILES / DIR_VIEW_MISSES);
}

#define SCAN_TEST(f) cmocka_unit_test_setup_teardown(f, scan_setup, scan_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        FUSE_TEST(stored_and_provisional_and_control_names_are_found),
        FUSE_TEST(an_alias_is_found_with_a_number_of_its_own),
        FUSE_TEST(an_alias_whose_film_is_gone_is_gone_too),
        FUSE_TEST(a_film_that_was_flushed_is_waited_for),
        FUSE_TEST(a_film_that_is_not_published_is_not_waited_for_for_ever),
        FUSE_TEST(what_the_kernel_forgets_is_let_go_when_all_lookups_are_counted),
        FUSE_TEST(only_links_are_read_as_links),
        FUSE_TEST(an_inode_is_found_by_its_number),
        FUSE_TEST(an_inbox_node_is_found_by_its_number_until_the_publish),
        FUSE_TEST(metadata_out_of_reach_is_not_a_missing_name),
        SCAN_TEST(each_scan_of_a_directory_takes_few_requests),
        SCAN_TEST(a_revalidation_of_a_cached_name_asks_the_metadata),
        SCAN_TEST(a_name_created_after_the_prefetch_is_found),
        SCAN_TEST(attributes_never_go_back_to_prefetched_ones),
        SCAN_TEST(a_name_that_this_mount_has_removed_is_missing),
        SCAN_TEST(a_failed_prefetch_fails_no_lookup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
