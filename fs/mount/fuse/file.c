/* file: open, read, write, flush, release, fsync, fallocate, lseek.
 *
 * No thread waits for a read or an appending write. The thread that got the request answers it if
 * the bytes are in memory, or were taken. Otherwise the thread that receives the bytes answers.
 * Calls that wait for stores run on fs->ops. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/inflight.h"
#include "fs/mount/fuse/report_reader.h"
#include "fs/mount/fuse/wire.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/read_report.h"
#include "fs/mount/point/page_mark.h"
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

/* ---- handles ---- */

void fuse_file_close(struct vsfs *fs, struct file *f)
{
    if (f->control == NULL) {
        inbox_release(fs, f);
        return;
    }
    control_close(f->control);
    free(f);
}

int fuse_file_opened(struct fuse_call *c)
{
    int r = 0;

    if ((c->fi.flags & O_TRUNC) == 0)
        return 0;
    if (c->kills_privs)
        r = files_drop_privs(c->fs, c->file->inode);
    /* The file was empty already, so its times are still old. */
    if (r == 0 && !wfile_dirty(c->file->inode))
        r = files_touch(c->fs, c->file->inode);
    if (r == 0)
        return 0;
    inbox_release(c->fs, c->file);
    c->file = NULL;
    return r;
}

/* ---- open ---- */

int fuse_file_open_control(struct fuse_call *c)
{
    struct report_reader caller;
    const struct report_reader *reader = c->req != NULL ? fuse_report_reader(c, &caller) : NULL;
    struct file *f = calloc(1, sizeof(*f));
    int r = f != NULL ? control_open(c->fs, reader, c->ino, &f->control) : -ENOMEM;

    if (r < 0)
        free(f);
    else
        c->file = f;
    return r;
}

static int work_open(struct fuse_call *c)
{
    int r;

    if (snapshot_owns(c->ino))
        return fuse_snapshot_open(c);
    if (control_owns(c->ino))
        return files_found_gone(fuse_file_open_control(c));
    r = inbox_open(c->fs, &c->who, c->ino, c->fi.flags, &c->file, &c->keep_pages);
    if (r == 0)
        files_note_reader(c->fs, c->file);
    return files_found_gone(r < 0 ? r : fuse_file_opened(c));
}

static void answer_open(struct fuse_call *c)
{
    int r = fuse_handle_add_file(c, c->ino, false);

    c->fi.keep_cache = c->keep_pages;
    c->fi.direct_io = c->file->control != NULL && control_is_direct(c->file->control);
    if (r < 0) {
        fuse_file_close(c->fs, c->file);
        fuse_reply_error(c->req, r);
    } else if (fuse_reply_open(c->req, &c->fi) == -ENOENT) {
        fuse_handle_release(c->fs, c->fi.fh); /* The call was interrupted: no release follows. */
    }
}

void fuse_call_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    struct fuse_call *c = fuse_call_new(req, ino);

    if (c == NULL)
        return;
    c->fi = *fi;
    if (snapshot_owns(ino))
        fuse_call_start(c, FUSE_POOL_SNAPSHOTS, work_open, answer_open);
    else if (control_owns(ino))
        fuse_call_start(c, FUSE_POOL_STATUS, work_open, answer_open);
    else if (files_open_writes(fi->flags)) /* A truncate may take long. */
        fuse_call_start(c, FUSE_POOL_FILES, work_open, answer_open);
    else
        fuse_call_start(c, FUSE_POOL_READS, work_open, answer_open);
}

/* ---- read ---- */

struct reading {
    fuse_req_t req;
    struct inode *target; /* of the inbox node, with a reference; or NULL */
    struct read_op op;
};

/* Reply with a copy of the data, because it has more pieces than writev(2) takes: many tiny
 * chunks. */
static void read_reply_copied(fuse_req_t req, const struct read_op *op)
{
    VS_AUTO_FREE char *flat = malloc(op->got_bytes > 0 ? op->got_bytes : 1);
    size_t at = 0;

    for (int n = 0; flat != NULL && n < op->iovcnt; n++) {
        memcpy(flat + at, op->iov[n].iov_base, op->iov[n].iov_len);
        at += op->iov[n].iov_len;
    }
    if (flat == NULL)
        fuse_reply_err(req, ENOMEM);
    else
        fuse_reply_buf(req, flat, at);
}

static void read_done(struct read_op *op)
{
    struct reading *r = vs_container_of(op, struct reading, op);
    struct vsfs *fs = fuse_fs(r->req);

    if (op->status == -ENOENT && snapshot_owns(op->inode->ino))
        op->status = -EIO; /* Its content has left the trash. */
    if (op->status < 0) {
        read_report(op->fs, op->inode, op->offset, op->bytes, op->status);
        fuse_reply_error(r->req, op->status);
    } else if (op->got_bytes == 0) {
        fuse_reply_buf(r->req, NULL, 0);
    } else if (op->iovcnt >= IOV_MAX) {
        read_reply_copied(r->req, op);
    } else {
        fuse_reply_iov(r->req, op->iov, op->iovcnt);
    }
    read_op_put(op);
    inode_put(fs->inodes, r->target);
    free(r);
    fuse_end();
}

static int work_read_control(struct fuse_call *c)
{
    uint64_t answer = c->file->control_answer;

    if (c->offset >= answer) /* The answer follows the command, unless the reader has moved back. */
        c->offset -= answer;
    return control_read(c->file->control, c->offset, c->len, &c->bytes);
}

static bool inode_has_wfile(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    return i->wfile != NULL;
}

void fuse_call_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
                    struct fuse_file_info *fi)
{
    struct file *f = fuse_file(req, fi);
    struct fuse_call *c;
    struct reading *r;
    struct inode *i;
    int now;

    if (f == NULL)
        return;
    i = f->inode;
    if (f->control != NULL) {
        /* The next worker can continue this text only if it is handed over. */
        handover_set_flags(f->record, HANDOVER_LOST, HANDOVER_LOST);
        c = fuse_call_new(req, ino);
        if (c == NULL)
            return;
        c->file = f;
        c->offset = (uint64_t)off;
        c->len = size < FUSE_OPS_BYTES_MAX ? size : FUSE_OPS_BYTES_MAX;
        fuse_call_start(c, FUSE_POOL_STATUS, work_read_control, fuse_answer_bytes);
        return;
    }
    r = calloc(1, sizeof(*r));
    if (r == NULL) {
        fuse_reply_err(req, ENOMEM);
        return;
    }
    /* All handles of a node share its page cache, so they read the file that it forwards to now. */
    if (f->node != NULL && !f->changed)
        i = r->target = inode_resolve(fuse_fs(req)->inodes, f->node->ino);
    fuse_begin();
    r->req = req;
    r->op.offset = (uint64_t)off;
    r->op.bytes = (uint32_t)(size < READ_OP_BYTES_MAX ? size : READ_OP_BYTES_MAX);
    r->op.cursor = &f->cursor;
    /* Nobody watches what a backup reads. */
    if (!f->writer && (fi->flags & O_NOATIME) == 0 && !snapshot_owns(ino))
        view_report_read(fuse_fs(req)->view_report, &f->track, i->ino, r->op.offset, r->op.bytes);
    r->op.done = read_done;
    now = inode_has_wfile(i) ? wfile_read_start(fuse_fs(req), i, &r->op)
                             : read_op_start(fuse_fs(req), i, &r->op);
    if (now == 1)
        read_done(&r->op);
}

/* ---- write ---- */

/* A write whose bytes were taken, but which is answered only when the upload has room again. */
struct writing {
    fuse_req_t req;
    struct file *file;
    size_t len;
    struct upload_room room;
};

static void write_reply(fuse_req_t req, struct file *f, int r, size_t len)
{
    struct vsfs *fs = fuse_fs(req);

    if (f->control == NULL)
        fuse_handle_save(f);
    if (r >= 0 && f->node != NULL) {
        inbox_dir_active(fs->inbox, inode_state(f->node).parent);
        /* The kernel has updated the inbox node, but not the library node. */
        if (inode_is_known(fs->inodes, f->inode->ino))
            notify_attr(fs->notify, f->inode->ino);
    }
    /* The kernel keeps refused bytes in its pages, where a program that checks would find them. */
    if (r < 0 && f->control == NULL)
        files_drop_pages(fs, f->inode);
    if (r < 0)
        fuse_reply_error(req, r);
    else
        fuse_reply_write(req, len);
}

static void write_room(struct upload_room *room)
{
    struct writing *w = vs_container_of(room, struct writing, room);

    write_reply(w->req, w->file, room->status, w->len);
    free(w);
    fuse_end();
}

static int work_write(struct fuse_call *c)
{
    int r;

    c->count = (int64_t)c->len;
    if (c->file->control != NULL) {
        if (page_mark_is_on(fuse_req_ctx(c->req)->pid))
            c->file->control->is_of_page = true;
        c->count = control_write(c->fs, c->file->control, c->text, c->len);
        c->file->control_answer = c->offset + c->len;
        return c->count < 0 ? (int)c->count : 0;
    }
    r = c->kills_privs ? files_drop_privs(c->fs, c->file->inode) : 0;
    return r < 0 ? r : inbox_write(c->fs, c->file, c->offset, c->text, c->len);
}

static void answer_write(struct fuse_call *c)
{
    write_reply(c->req, c->file, 0, (size_t)c->count);
}

static void write_wait(fuse_req_t req, uint64_t ino, struct file *f, const char *buf, size_t size,
                       uint64_t offset)
{
    struct fuse_call *c = fuse_call_new(req, ino);

    if (c == NULL || !fuse_call_text(c, buf, size))
        return;
    c->file = f;
    c->offset = offset;
    fuse_call_start(c, f->control != NULL ? FUSE_POOL_COMMANDS : FUSE_POOL_FILES, work_write,
                    answer_write);
}

void fuse_call_write(fuse_req_t req, fuse_ino_t ino, const char *buf, size_t size, off_t off,
                     struct fuse_file_info *fi)
{
    struct file *f = fuse_file(req, fi);
    struct writing *w;
    struct inode *i;
    uint64_t offset;
    int r;

    if (f == NULL)
        return;
    i = f->inode;
    if (f->control != NULL) {
        fuse_handle_note_command(f);
        write_wait(req, ino, f, buf, size, (uint64_t)off);
        return;
    }
    /* A small write is stored only at the close, whose error shells and many programs ignore. */
    if (!f->wrote && meta_client_is_full(fuse_fs(req)->meta)) {
        fuse_reply_err(req, ENOSPC);
        return;
    }
    /* The current value of O_APPEND is used, because fcntl(2) may have changed it since the open. A
     * page of a mapping has a fixed offset and ignores it. */
    offset = (fi->flags & O_APPEND) && !fi->writepage ? WFILE_AT_END : (uint64_t)off;
    if (offset == WFILE_AT_END && (fuse_wire_unique() & FUSE_WIRE_RESENT) != 0) {
        wfile_refuse_append(i); /* An earlier worker may have committed these bytes. */
        fuse_reply_err(req, EIO);
        return;
    }
    if ((f->node != NULL && !f->changed) || (fuse_wire_kills_privs() && files_may_have_privs(i))) {
        write_wait(req, ino, f, buf, size, offset);
        return;
    }
    f->wrote = true;
    w = calloc(1, sizeof(*w));
    if (w == NULL) {
        fuse_reply_err(req, ENOMEM);
        return;
    }
    fuse_begin();
    w->req = req;
    w->file = f;
    w->len = size;
    w->room.done = write_room;
    r = wfile_write(fuse_fs(req), i, offset, buf, size, &w->room);
    if (r == 1) { /* write_room() answers, perhaps already. */
        fuse_inflight_write_accepted();
        return;
    }
    free(w);
    if (r == -EINPROGRESS)
        write_wait(req, ino, f, buf, size, offset);
    else
        write_reply(req, f, r, size);
    fuse_end();
}

/* ---- flush, fsync, release ---- */

static int work_flush(struct fuse_call *c)
{
    return inbox_flush(c->fs, c->file);
}

void fuse_call_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    struct file *f = fuse_file(req, fi);
    struct fuse_call *c;

    if (f == NULL)
        return;
    if (!files_flush_due(f)) {
        fuse_reply_err(req, 0);
        return;
    }
    c = fuse_call_new(req, ino);
    if (c == NULL)
        return;
    c->file = f;
    fuse_call_start(c, FUSE_POOL_FILES, work_flush, fuse_answer_done);
}

static int work_fsync(struct fuse_call *c)
{
    return files_fsync(c->fs, c->file);
}

void fuse_call_fsync(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi)
{
    struct file *f = fuse_file(req, fi);
    struct fuse_call *c = f != NULL ? fuse_call_new(req, ino) : NULL;

    (void)datasync;
    if (c == NULL)
        return;
    c->file = f;
    fuse_call_start(c, FUSE_POOL_FILES, work_fsync, fuse_answer_done);
}

static int work_release(struct fuse_call *c)
{
    fuse_handle_release(c->fs, c->fi.fh);
    return 0;
}

void fuse_call_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    struct file *f = fuse_handle_peek(fi->fh);
    struct fuse_call *c;

    if (f == NULL || (f->control == NULL && !files_release_waits(f))) {
        fuse_handle_release(fuse_fs(req), fi->fh);
        fuse_reply_err(req, 0);
        return;
    }
    c = fuse_call_new(req, ino);
    if (c == NULL)
        return; /* There is no memory to close the file, so it stays open until the mount ends. */
    c->fi = *fi;
    fuse_call_start(c, f->control != NULL ? FUSE_POOL_STATUS : FUSE_POOL_FILES, work_release,
                    fuse_answer_done);
}

/* ---- fallocate, lseek ---- */

/* For fallocate the kernel does not say whether the caller may keep suid and sgid, so only root
 * may. */
static int work_fallocate(struct fuse_call *c)
{
    struct inode *i = c->file->inode;
    int r = i != NULL && c->who.uid != 0 ? files_drop_privs(c->fs, i) : 0;

    if (r == 0)
        r = inbox_fallocate(c->fs, c->file, (int)c->mode, c->offset, c->len);
    fuse_handle_save(c->file);
    return r;
}

void fuse_call_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t offset, off_t length,
                         struct fuse_file_info *fi)
{
    struct file *f = fuse_file(req, fi);
    struct fuse_call *c = f != NULL ? fuse_call_new(req, ino) : NULL;

    if (c == NULL)
        return;
    c->file = f;
    c->mode = (uint32_t)mode;
    c->offset = (uint64_t)offset;
    c->len = (uint64_t)length;
    fuse_call_start(c, FUSE_POOL_FILES, work_fallocate, fuse_answer_done);
}

static int work_seek(struct fuse_call *c)
{
    c->count = files_seek(c->fs, c->file, c->offset, c->data);
    return c->count < 0 ? (int)c->count : 0;
}

static void answer_seek(struct fuse_call *c)
{
    fuse_reply_lseek(c->req, (off_t)c->count);
}

void fuse_call_lseek(fuse_req_t req, fuse_ino_t ino, off_t off, int whence,
                     struct fuse_file_info *fi)
{
    struct file *f = fuse_file(req, fi);
    struct inode *i = f != NULL ? f->inode : NULL;
    bool is_written = i != NULL && inode_has_wfile(i);
    struct fuse_call *c;

    if (f == NULL)
        return;
    if (whence != SEEK_DATA && whence != SEEK_HOLE) {
        fuse_reply_err(req, EINVAL);
        return;
    }
    c = fuse_call_new(req, ino);
    if (c == NULL)
        return;
    c->file = f;
    c->offset = (uint64_t)off;
    c->data = whence == SEEK_DATA;
    fuse_call_start(c, is_written ? FUSE_POOL_FILES : FUSE_POOL_READS, work_seek, answer_seek);
}
