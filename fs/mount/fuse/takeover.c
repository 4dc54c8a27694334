/* takeover: restores inodes and handles, and prepares a worker for its exit. */
#include "fs/mount/fuse/takeover.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/min_timeout.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/deleted.h"
#include "fs/mount/fuse/lock.h"
#include "fs/mount/fuse/loop.h"
#include "fs/mount/fuse/resent.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/read_report.h"
#include "fs/mount/report/control_text.h"
#include "fs/mount/start/disk.h"
#include "fs/mount/write/orphan.h"

#define OBSTACLE_WAIT_MS 3000 /* for a command or a deleted file to be closed */
#define OBSTACLE_STEP_MS 50
#define PAUSE_WAIT_MS    2000 /* for the requests in progress, while new ones wait */

/* ---- the next worker ---- */

/* Open a file again for writing. Closing it must complete what the handle has begun. */
static int reopen_writer(struct vsfs *fs, const struct handover_record *h, struct inode *i,
                         struct file **ret)
{
    bool keep_pages;
    int r = files_open(fs, i, true, ret);

    if (r == 0)
        r = files_load(fs, *ret, false, &keep_pages);
    if (r < 0)
        return r;
    (*ret)->wrote = handover_has(h, HANDOVER_WROTE);
    (*ret)->changed = handover_has(h, HANDOVER_CHANGED);
    if (handover_has(h, HANDOVER_WROTE | HANDOVER_CREATED))
        wfile_continue(i);
    return 0;
}

static int restore_file(struct vsfs *fs, struct handover_record *h)
{
    struct inode *i = inode_get(fs->inodes, h->target);
    bool is_writer = handover_has(h, HANDOVER_WRITER) && !handover_has(h, HANDOVER_LOST);
    char path[READ_REPORT_PATH_BYTES];
    struct file *f = NULL;
    int r = 0;

    if (i == NULL)
        return -ENOMEM;
    /* After a write that is refused unseen, a close would mark the file as complete. */
    if (is_writer && (handover_has(i->record, HANDOVER_UNCOMMITTED) ||
                      handover_header()->fails_resent || reopen_writer(fs, h, i, &f) < 0)) {
        handover_set_flags(h, HANDOVER_LOST, HANDOVER_LOST);
        is_writer = false;
        read_report_path(fs, i, path);
        vs_warn("%s: uncommitted writes were lost with the worker -> its writer gets EIO; write "
                "the file again",
                path);
    }
    if (!is_writer)
        r = files_open(fs, i, false, &f);
    inode_put(fs->inodes, i);
    if (r < 0)
        return r;
    files_note_reader(fs, f);
    inbox_attach(fs, &(struct names_caller){ .uid = h->uid, .gid = h->gid }, h->parent, f);
    if (fs->shared) /* Another mount may have changed it meanwhile. */
        notify_pages(fs->notify, h->parent);
    return fuse_handle_restore(h, f, NULL);
}

static void reopen_control(struct handover_record *h, struct fuse_call *c)
{
    if (control_text_is_inherited(c->ino))
        handover_set_flags(h, HANDOVER_LOST, 0);
    if (!handover_has(h, HANDOVER_LOST))
        (void)fuse_file_open_control(c); /* After an error the handle is lost. */
}

static int restore_handle(struct vsfs *fs, struct handover_record *h)
{
    struct fuse_call c = { .fs = fs, .ino = h->parent };

    if (h->kind == HANDOVER_DIR)
        return fuse_handle_restore(h, NULL, fuse_dir_restore(fs, h->parent));
    if (snapshot_owns(c.ino))
        (void)fuse_snapshot_open(&c); /* After an error the handle is lost. */
    else if (h->target != 0)
        return restore_file(fs, h);
    else if (control_owns(c.ino))
        reopen_control(h, &c);
    return fuse_handle_restore(h, c.file, NULL);
}

/* Invalidate what the previous worker may not have: the attributes of every inode, and the pages
 * that have lost bytes. */
static void invalidate(struct vsfs *fs, const struct inode *node)
{
    struct inode *i = inode_resolve(fs->inodes, node->ino);

    (void)notify_attr(fs->notify, node->ino);
    if (i != NULL && (inode_state(i).write_failed || inode_state(i).writers > 0))
        notify_pages(fs->notify, node->ino);
    inode_put(fs->inodes, i);
}

/* A lookup in the library waits for an upload whose close() has returned. */
static void expect_if_complete(struct vsfs *fs, uint64_t fh)
{
    struct file *f = fuse_handle_peek(fh);

    if (f != NULL && f->writer && f->wrote && wfile_is_complete(f->inode))
        (void)inbox_flush(fs, f); /* There is nothing to commit. */
}

static bool is_handle(const struct handover_record *r)
{
    return r != NULL && (r->kind == HANDOVER_FILE || r->kind == HANDOVER_DIR);
}

int fuse_takeover_restore(struct vsfs *fs)
{
    size_t count, inode_count = 0;
    struct handover_record **records = handover_inherited(&count);
    VS_AUTO_FREE struct inode **inodes = calloc(count + 1, sizeof(struct inode *));
    int r = inodes != NULL ? 0 : -ENOMEM;

    for (size_t n = 0; r == 0 && n < count; n++) {
        if (records[n]->kind == HANDOVER_INODE)
            r = inode_restore(fs->inodes, vs_take(&records[n]), &inodes[inode_count++]);
        else if (records[n]->kind == HANDOVER_CHANGE)
            fuse_resent_restore(vs_take(&records[n]));
        else if (records[n]->kind == HANDOVER_LOCK)
            r = fuse_locks_restore(vs_take(&records[n]));
    }
    if (r == 0)
        r = control_texts_inherit(fs, records, count);
    for (size_t n = 0; r == 0 && n < count; n++)
        r = is_handle(records[n]) ? restore_handle(fs, records[n]) : 0;
    control_texts_release_inherited();
    if (r < 0)
        return r;
    /* The writers are known now, so that the inbox does not publish their files. */
    r = inbox_resume(fs, records, count);
    if (r < 0)
        vs_error("inbox: its files cannot be published after the restart: %s -> the next start "
                 "tries again",
                 vs_err_text(r));
    for (size_t n = 0; n < count; n++)
        if (is_handle(records[n]))
            expect_if_complete(fs, records[n]->id);
    for (size_t n = 0; n < inode_count; n++) {
        invalidate(fs, inodes[n]);
        /* An incomplete file is remembered, or a rename in the inbox would declare it complete. */
        if (!inode_state(inodes[n]).write_failed)
            inode_put(fs->inodes, inodes[n]);
    }
    handover_restored();
    if (!fs->is_viewer)
        orphan_forget_unopened(fs);
    return 0;
}

/* ---- the previous worker ---- */

/* Commit each file that has uncommitted changes. False: out of memory. */
static bool commit_all(struct vsfs *fs, enum wfile_flush how)
{
    VS_AUTO_FREE uint64_t *inos = NULL;
    int64_t count = inode_list(fs->inodes, &inos);

    for (int64_t n = 0; n < count; n++) {
        struct inode *i = inode_find(fs->inodes, inos[n]);

        if (i != NULL && handover_has(i->record, HANDOVER_UNCOMMITTED)) {
            (void)files_commit(fs, i, how); /* The writer gets the error. */
            wfile_save(i);
        }
        inode_put(fs->inodes, i);
    }
    return count >= 0;
}

static const char *find_obstacle(struct vsfs *fs)
{
    if (fuse_handles_have_command())
        return "another vstackfs command is using the mount; try again when it has finished";
    if (fuse_locks_have_waiter())
        return "a program is waiting for a file lock; try again when it has got it";
    if (!fuse_deleted_can_carry(fs))
        return "a program is writing a large deleted file (lsof +L1 shows it); try again when that "
               "file is closed";
    return NULL;
}

const char *fuse_takeover_prepare(struct vsfs *fs)
{
    struct meta_req root = { .op = META_GETATTR, .ino = NS_INO_ROOT };
    const char *obstacle;
    bool is_paused;

    for (unsigned ms = 0; (obstacle = find_obstacle(fs)) != NULL; ms += OBSTACLE_STEP_MS) {
        if (ms >= OBSTACLE_WAIT_MS)
            return obstacle;
        usleep(OBSTACLE_STEP_MS * 1000);
    }
    if (meta_call(fs->meta, &root) < 0)
        return "the metadata does not respond, so a new worker could not start; see vstackfs "
               "status";
    (void)commit_all(fs, WFILE_CHECKPOINT); /* This shortens the pause. */
    is_paused = fuse_loop_pause(vs_timeout_ms(PAUSE_WAIT_MS) + data_disks_spin_up_ms(fs));
    obstacle = find_obstacle(fs);
    if (obstacle == NULL && !is_paused)
        obstacle = "requests are waiting for a slow disk or node; see vstackfs status";
    if (obstacle == NULL && (!commit_all(fs, WFILE_FSYNC) || fuse_deleted_carry(fs) < 0))
        obstacle = "the files that are being written cannot be stored; see vstackfs status";
    if (obstacle != NULL)
        fuse_loop_resume();
    else
        (void)control_texts_hand_over(); /* After an error their readers get EIO. */
    return obstacle;
}
