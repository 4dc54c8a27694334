/* trash_snapshot_rig: the snapshots of a mount without a kernel. Files are named by their paths. */
#ifndef VS_TESTS_SUPPORT_TRASH_SNAPSHOT_RIG_H
#define VS_TESTS_SUPPORT_TRASH_SNAPSHOT_RIG_H

#include "fs/mount/trash/snapshot/snapshot.h"
#include "meta/client/trash_read.h"
#include "meta/model/trash_op.h"
#include "tests/support/trash_rig.h"

#include <stdlib.h>

#define SRIG_NAMES_MAX  64
#define SRIG_TEXT_BYTES 4096

static struct snapshot_env srig;

/* Turn the trash on. */
static inline struct names_rig *srig_start(void **state)
{
    struct names_rig *r = trig_start(state);

    srig = (struct snapshot_env){ .fs = r->fs, .index = trash_index_new(r->fs->meta) };
    return r;
}

static inline int srig_teardown(void **state)
{
    trash_index_free(srig.index);
    srig.index = NULL;
    return names_rig_teardown(state);
}

#define SNAPSHOT_TEST(f) cmocka_unit_test_setup_teardown(f, names_rig_setup, srig_teardown)

static inline int srig_find(uint64_t node, const char *path, struct snapshot_file *ret)
{
    char copy[SRIG_TEXT_BYTES], *rest = copy;
    int r = 0;

    snprintf(copy, sizeof(copy), "%s", path);
    for (const char *name; r == 0 && (name = strsep(&rest, "/")) != NULL; node = ret->attr.ino)
        r = snapshot_lookup(&srig, node, name, ret);
    return r;
}

static inline uint64_t srig_node(uint64_t node, const char *path)
{
    struct snapshot_file f = { .ino = 0 };

    assert_int_equal(srig_find(node, path, &f), 0);
    return f.attr.ino;
}

/* Return the root of a snapshot of this moment. */
static inline uint64_t srig_now(void)
{
    char name[SRIG_TEXT_BYTES];
    struct vs_buf target = { 0 };

    assert_int_equal(snapshot_readlink(&srig, srig_node(SNAPSHOT_NODE_TOP, "now"), &target), 0);
    snprintf(name, sizeof(name), "%.*s", (int)target.len, (const char *)target.data);
    vs_buf_close(&target);
    return srig_node(SNAPSHOT_NODE_TOP, name);
}

/* Return the names, each followed by a blank, or else the error. Valid until the next call. */
static inline const char *srig_list(uint64_t dir)
{
    static struct ns_dirent entries[SRIG_NAMES_MAX];
    static char text[SRIG_TEXT_BYTES];
    struct snapshot_listing *listing = NULL;
    const int count = snapshot_readdir(&srig, dir, &listing, 0, entries, SRIG_NAMES_MAX);

    snapshot_listing_free(listing);
    text[0] = '\0';
    for (int n = 0; n < count; n++)
        snprintf(text + strlen(text), sizeof(text) - strlen(text), "%.*s ", entries[n].name_len,
                 entries[n].name);
    return count < 0 ? strerrorname_np(-count) : text;
}

static inline void srig_check(struct names_rig *r, uint64_t root, const char *path,
                              const char *text)
{
    struct file *f;

    assert_int_equal(snapshot_open(&srig, srig_node(root, path), &f), 0);
    names_rig_check_file(r, f, text);
    files_release(r->fs, f);
}

/* Purge the oldest file in the trash. */
static inline void srig_yield(struct names_rig *r)
{
    struct trash_queued oldest = { .count = 0 };
    struct trash_marks marks = { .count = 0 };
    struct ns_entry e;

    assert_int_equal(trash_queue_read(r->fs->meta, TRASH_QUEUE_UNEXAMINED, 1, &oldest), 0);
    assert_int_equal(oldest.count, 1);
    trash_marks_add(&marks, (struct trash_mark){ .seq = oldest.v[0].seq });
    trash_queued_close(&oldest);
    e = trash_op_mark(TRASH_OP_DELETE, &marks);
    assert_int_equal(vsfs_change(r->fs, &e, NULL), 0);
}

#endif
