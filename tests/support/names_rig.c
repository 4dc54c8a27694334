/* names_rig: see the header. */
#include "tests/support/names_rig.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/trash/keeper/trash_alarms.h"
#include "fs/mount/write/orphan.h"
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct names_caller nobody = { .uid = 1000, .gid = 1000 };

void names_rig_open(struct names_rig *r)
{
    rig_open(&r->rig);
    r->fs = &r->rig.fs;
    r->fs->opt.alias_s = 10;
    assert_int_equal(provisional_new(&r->fs->provisional, r->fs->inodes), 0);
    assert_int_equal(trash_alarms_new(&r->fs->trash_alarms, r->fs), 0);
    assert_int_equal(inbox_start(&r->fs->inbox, r->fs), 0);
}

void names_rig_close(struct names_rig *r)
{
    inbox_stop(r->fs->inbox);
    orphan_wait();
    trash_alarms_free(r->fs->trash_alarms);
    provisional_free(r->fs->provisional);
    rig_close(&r->rig);
}

int names_rig_setup(void **state)
{
    struct names_rig *r = malloc(sizeof(*r));

    assert_non_null(r);
    names_rig_open(r);
    *state = r;
    return 0;
}

int names_rig_teardown(void **state)
{
    names_rig_close(*state);
    free(*state);
    return 0;
}

/* ---- files ---- */

struct file *names_rig_create(struct names_rig *r, uint64_t parent, const char *name)
{
    struct inode *i, *node;
    struct file *f;

    assert_int_equal(inbox_create(r->fs, &nobody, parent, name, strlen(name), 0644, &i), 0);
    assert_int_equal(files_open(r->fs, i, true, &f), 0);
    node = inbox_node(r->fs, parent, name, strlen(name), i->ino);
    inbox_attach(r->fs, &nobody, node->ino, f);
    inode_put(r->fs->inodes, node);
    inode_put(r->fs->inodes, i);
    return f;
}

uint64_t names_rig_lookup(struct names_rig *r, uint64_t parent, const char *name)
{
    uint64_t ino = names_rig_ino(r, parent, name), id;
    struct inode *node, *i;

    if (ino == 0)
        return 0;
    node = inbox_node(r->fs, parent, name, strlen(name), ino);
    i = inode_get(r->fs->inodes, ino);
    if (names_rig_kind(r, parent, name) == NAMES_STORED)
        inode_set_name(i, parent, name, strlen(name));
    inode_looked_up(r->fs->inodes, node);
    id = node->ino;
    inode_put(r->fs->inodes, i);
    inode_put(r->fs->inodes, node);
    return id;
}

int names_rig_open_name(struct names_rig *r, uint64_t parent, const char *name, int flags,
                        struct file **ret)
{
    uint64_t node = names_rig_lookup(r, parent, name);
    bool keep;
    int e = node != 0 ? inbox_open(r->fs, &nobody, node, flags, ret, &keep) : -ENOENT;

    inode_forget(r->fs->inodes, node, 1);
    return e;
}

struct file *names_rig_open_file(struct names_rig *r, uint64_t parent, const char *name, int flags)
{
    struct file *f;
    int e = names_rig_open_name(r, parent, name, flags, &f);

    if (e == -ESTALE) /* The kernel looks the name up once more. */
        e = names_rig_open_name(r, parent, name, flags, &f);
    assert_int_equal(e, 0);
    return f;
}

void names_rig_write(struct names_rig *r, struct file *f, uint64_t offset, const char *text)
{
    assert_int_equal(inbox_write(r->fs, f, offset, text, strlen(text)), 0);
}

int names_rig_close_file(struct names_rig *r, struct file *f)
{
    int e = inbox_flush(r->fs, f);

    inbox_release(r->fs, f);
    return e;
}

void names_rig_put(struct names_rig *r, uint64_t parent, const char *name, const char *text)
{
    struct file *f = names_rig_create(r, parent, name);

    names_rig_write(r, f, 0, text);
    assert_int_equal(names_rig_close_file(r, f), 0);
}

void names_rig_check_file(struct names_rig *r, struct file *f, const char *text)
{
    char got[NAMES_TEXT_MAX] = { 0 };

    assert_true(rig_read(&r->rig, f->inode, 0, got, sizeof(got) - 1) >= 0);
    assert_string_equal(got, text);
}

void names_rig_check(struct names_rig *r, uint64_t parent, const char *name, const char *text)
{
    struct file *f = names_rig_open_file(r, parent, name, O_RDONLY);

    names_rig_check_file(r, f, text);
    inbox_release(r->fs, f);
}

/* ---- names ---- */

uint64_t names_rig_mkdir(struct names_rig *r, uint64_t parent, const char *name)
{
    struct ns_attr attr;

    assert_int_equal(
        inbox_make(r->fs, &nobody, parent, name, strlen(name), S_IFDIR | 0755, 0, NULL, &attr), 0);
    return attr.ino;
}

enum names_kind names_rig_kind(struct names_rig *r, uint64_t parent, const char *name)
{
    struct names_found found;

    assert_int_equal(inbox_find(r->fs, parent, name, strlen(name), &found), 0);
    names_found_close(r->fs, &found);
    return found.kind;
}

uint64_t names_rig_ino(struct names_rig *r, uint64_t parent, const char *name)
{
    struct names_found found;
    uint64_t ino;

    assert_int_equal(inbox_find(r->fs, parent, name, strlen(name), &found), 0);
    ino = found.inode != NULL ? found.inode->ino : found.attr.ino;
    names_found_close(r->fs, &found);
    return ino;
}

int names_rig_unlink(struct names_rig *r, uint64_t parent, const char *name)
{
    return inbox_unlink(r->fs, parent, name, strlen(name));
}

int names_rig_rename(struct names_rig *r, uint64_t parent, const char *name, uint64_t new_parent,
                     const char *new_name, unsigned flags)
{
    return inbox_rename(r->fs, parent, name, strlen(name), new_parent, new_name, strlen(new_name),
                        flags);
}

void names_rig_setattr(struct names_rig *r, uint64_t ino, struct file *f, uint32_t set,
                       const struct ns_attr *attr, const uint64_t *size, int expect)
{
    struct ns_attr now;

    assert_int_equal(inbox_setattr(r->fs, &nobody, ino, f, set, attr, size, &now), expect);
}

int names_rig_nlink(struct names_rig *r, uint64_t ino)
{
    struct meta_req req = { .op = META_GETATTR, .ino = ino };

    orphan_wait();
    return meta_call(r->fs->meta, &req) == 0 ? (int)req.attr.nlink : -1;
}

bool names_rig_is_orphan(struct names_rig *r, uint64_t ino)
{
    uint64_t orphans[64];
    struct meta_req req = {
        .op = META_SCAN, .scan = META_SCAN_ORPHANS, .scan_u64 = orphans, .scan_max = 64
    };

    orphan_wait();
    assert_int_equal(meta_call(r->fs->meta, &req), 0);
    for (uint32_t n = 0; n < req.scan_count; n++)
        if (orphans[n] == ino)
            return true;
    return false;
}

/* ---- the inbox's own work ---- */

/* Say whether the wait of a task has ended by the rig's clock. The caller holds b->lock. */
static bool has_due_task(struct inbox *b)
{
    struct inbox_task *t;

    vs_list_each (t, &b->waiting, link) {
        if (t->due_ns <= vs_now_ns(b->fs->clock))
            return true;
    }
    return false;
}

void names_rig_settle(struct names_rig *r)
{
    struct inbox *b = r->fs->inbox;

    pthread_mutex_lock(&b->lock);
    while (b->tasks > b->waiting_count || has_due_task(b))
        pthread_cond_wait(&b->changed, &b->lock);
    pthread_mutex_unlock(&b->lock);
}

void names_rig_advance(struct names_rig *r, int64_t s)
{
    struct inbox *b = r->fs->inbox;
    struct inbox_task *t;

    names_rig_settle(r);
    pthread_mutex_lock(&b->lock);
    r->rig.clock.ahead_ns += s * VS_NS_PER_S;
    /* The executor's timers follow the system clock, so they are set again. */
    vs_list_each (t, &b->waiting, link) {
        int64_t left_ns = t->due_ns - vs_now_ns(r->fs->clock);

        if (vs_exec_cancel_after(r->fs->ops, &t->job) == 1)
            vs_exec_after(r->fs->ops, &t->job, left_ns > 0 ? left_ns : 0);
    }
    pthread_mutex_unlock(&b->lock);
    names_rig_settle(r);
}
