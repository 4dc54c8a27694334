/* tree_walk: the order of a walk, its paths, and what errors do to it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/client/tree_walk.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

enum { TOP = 1, A, B, C, FILE_INO, CYCLE };

static const struct name {
    uint64_t dir;
    const char *text;
    uint64_t ino;
} names[] = { { TOP, "a", A },      { TOP, "x", FILE_INO },   { TOP, "c", C },
              { A, "b", B },        { A, "y", FILE_INO },     { B, "z", FILE_INO },
              { C, "w", FILE_INO }, { CYCLE, "again", CYCLE } };

static struct fixture {
    uint64_t failing_dir, pruned_dir, last_ino;
    int failure, seen_error;
    unsigned depth;
    char visited[256];
} f;

/* Pages are short, as those of a cluster may be, so that each directory needs several. */
static void submit(struct meta_client *meta, struct meta_req *req)
{
    (void)meta;
    req->status = req->ino == f.failing_dir ? f.failure : 0;
    req->dirents_count = 0;
    for (size_t n = req->cookie; n < sizeof(names) / sizeof(names[0]); n++) {
        struct ns_dirent *e = &req->dirents[req->dirents_count];

        if (names[n].dir != req->ino || req->dirents_count == 2)
            continue;
        *e = (struct ns_dirent){ .cookie = n + 1, .name_len = (uint8_t)strlen(names[n].text) };
        e->attr.ino = names[n].ino;
        e->attr.mode = names[n].ino == FILE_INO ? S_IFREG : S_IFDIR;
        memcpy(e->name, names[n].text, e->name_len);
        req->dirents_count++;
    }
    req->done(req);
}

static int visit(void *arg, struct tree_walk_entry *entry)
{
    const size_t used = strlen(f.visited);

    (void)arg;
    f.depth = entry->depth;
    entry->is_pruned = entry->dirent->attr.ino == f.pruned_dir;
    if (entry->path != NULL && entry->dir != CYCLE) {
        assert_int_equal(entry->path_len, strlen(entry->path));
        snprintf(f.visited + used, sizeof(f.visited) - used, "%.20s ", entry->path);
    }
    return entry->dirent->attr.ino == f.last_ino ? 7 : 0;
}

static int note_error(void *arg, int err)
{
    (void)arg;
    f.seen_error = err;
    return 0;
}

static const struct meta_client_ops ops = { .submit = submit };
static struct meta_client meta = { .ops = &ops };
static const struct tree_walk strict = { .meta = &meta, .visit = visit };
static const struct tree_walk tolerant = { .meta = &meta, .visit = visit, .on_error = note_error };

static void a_directory_comes_before_its_contents(void **state)
{
    (void)state;
    f = (struct fixture){ 0 };
    assert_int_equal(tree_walk_run(&strict, TOP), 0);
    assert_string_equal(f.visited, "a a/b a/b/z a/y x c c/w ");
}

static void the_visitor_prunes_and_stops(void **state)
{
    (void)state;
    f = (struct fixture){ .pruned_dir = B, .last_ino = C };
    assert_int_equal(tree_walk_run(&strict, TOP), 7);
    assert_string_equal(f.visited, "a a/b a/y x c ");
}

static void a_removed_directory_is_empty_for_a_walk_and_an_error_for_a_list(void **state)
{
    (void)state;
    f = (struct fixture){ .failing_dir = A, .failure = -ENOENT };
    assert_int_equal(tree_walk_run(&strict, TOP), 0);
    assert_string_equal(f.visited, "a x c c/w ");
    assert_int_equal(tree_walk_list(&strict, A), -ENOENT);
}

static void no_other_error_is_silent(void **state)
{
    (void)state;
    f = (struct fixture){ .failing_dir = B, .failure = -EIO };
    assert_int_equal(tree_walk_run(&strict, TOP), -EIO);
    f.visited[0] = '\0';
    assert_int_equal(tree_walk_run(&tolerant, TOP), 0);
    assert_int_equal(f.seen_error, -EIO);
    assert_string_equal(f.visited, "a a/b a/y x c c/w ");
}

static void a_cycle_ends_with_an_error(void **state)
{
    (void)state;
    f = (struct fixture){ 0 };
    assert_int_equal(tree_walk_run(&strict, CYCLE), -ELOOP);
    assert_int_equal(f.depth, TREE_WALK_DEPTH_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_directory_comes_before_its_contents),
        cmocka_unit_test(the_visitor_prunes_and_stops),
        cmocka_unit_test(a_removed_directory_is_empty_for_a_walk_and_an_error_for_a_list),
        cmocka_unit_test(no_other_error_is_silent),
        cmocka_unit_test(a_cycle_ends_with_an_error),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
