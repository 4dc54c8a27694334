/* handles: a hash table of handles. */
#include "fs/mount/fuse/handles.h"
#include "common/base/cleanup.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/wire.h"
#include <errno.h>
#include <stdatomic.h>
#include <unistd.h>

struct handle {
    uint64_t fh;
    struct file *file;
    struct dir *dir;
    struct handover_record *record;
    pid_t session; /* in which a writer was opened, in a cluster; 0 when unknown */
    bool is_lost;
    UT_hash_handle hh;
};

static struct {
    pthread_mutex_t lock;
    struct handle *by_fh;
} table = { .lock = PTHREAD_MUTEX_INITIALIZER };

static int handle_add(const struct handle *fields)
{
    struct handle *h = malloc(sizeof(*h));

    if (h == NULL)
        return -ENOMEM;
    *h = *fields;
    VS_LOCK_SCOPE(&table.lock);
    if (vs_table_add(table.by_fh, fh, sizeof(h->fh), h))
        return 0;
    free(h);
    return -ENOMEM;
}

/* Give a new handle its number and record, and add it. */
static int handle_new(struct handle *h, uint64_t node, uint64_t unique)
{
    static _Atomic uint64_t last_unsupervised;
    struct handover_header *header = handover_header();
    int r;

    h->fh = atomic_fetch_add(header != NULL ? &header->last_handle : &last_unsupervised, 1) + 1;
    r = handover_new(&h->record, h->dir != NULL ? HANDOVER_DIR : HANDOVER_FILE, h->fh);
    if (h->record != NULL) {
        h->record->count = unique & ~FUSE_WIRE_RESENT;
        h->record->parent = node;
    }
    if (r == 0)
        r = handle_add(h);
    if (r < 0)
        handover_free(h->record);
    return r;
}

void fuse_handle_save(const struct file *f)
{
    const struct inode *i = f->inode;

    if (f->record == NULL)
        return;
    f->record->target = i != NULL ? i->ino : 0;
    handover_set_flags(f->record, HANDOVER_WRITER | HANDOVER_WROTE | HANDOVER_CHANGED,
                       (f->writer ? HANDOVER_WRITER : 0) | (f->wrote ? HANDOVER_WROTE : 0) |
                           (f->changed ? HANDOVER_CHANGED : 0));
}

void fuse_handle_note_command(const struct file *f)
{
    handover_set_flags(f->record, HANDOVER_LOST | HANDOVER_WROTE, HANDOVER_LOST | HANDOVER_WROTE);
}

int fuse_handle_add_file(struct fuse_call *c, uint64_t node, bool is_created)
{
    struct file *f = c->file;
    struct handle h = { .file = f };
    int r;

    if (f->writer && c->fs->lease != NULL)
        h.session = fuse_caller_session(c->req);
    r = handle_new(&h, node, c->unique);
    c->fi.fh = h.fh;
    if (r < 0 || h.record == NULL)
        return r;
    f->record = h.record;
    f->record->uid = f->opener.uid;
    f->record->gid = f->opener.gid;
    handover_set_flags(f->record, HANDOVER_CREATED, is_created ? HANDOVER_CREATED : 0);
    fuse_handle_save(f);
    return 0;
}

int fuse_handle_add_dir(struct dir *d, uint64_t node, struct fuse_file_info *fi)
{
    struct handle h = { .dir = d };
    int r = handle_new(&h, node, fuse_wire_unique());

    fi->fh = h.fh;
    return r;
}

int fuse_handle_restore(struct handover_record *record, struct file *f, struct dir *d)
{
    struct handle h = { .fh = record->id, .file = f, .dir = d, .record = record };

    h.is_lost = handover_has(record, HANDOVER_LOST) || (f == NULL && d == NULL);
    if (f != NULL)
        f->record = record;
    return handle_add(&h);
}

/* Return a copy of a handle. An unknown one is lost. */
static struct handle handle_find(uint64_t fh)
{
    struct handle *h;

    VS_LOCK_SCOPE(&table.lock);
    HASH_FIND(hh, table.by_fh, &fh, sizeof(fh), h);
    return h != NULL ? *h : (struct handle){ .is_lost = true };
}

struct file *fuse_file(fuse_req_t req, const struct fuse_file_info *fi)
{
    struct handle h = handle_find(fi->fh);

    if (!h.is_lost && h.file != NULL)
        return h.file;
    fuse_reply_err(req, EIO);
    return NULL;
}

struct dir *fuse_dir(fuse_req_t req, const struct fuse_file_info *fi)
{
    struct handle h = handle_find(fi->fh);

    if (h.dir == NULL)
        fuse_reply_err(req, EIO);
    return h.dir;
}

struct file *fuse_handle_peek(uint64_t fh)
{
    return handle_find(fh).file;
}

void fuse_handle_release(struct vsfs *fs, uint64_t fh)
{
    struct handle *h;

    pthread_mutex_lock(&table.lock);
    HASH_FIND(hh, table.by_fh, &fh, sizeof(fh), h);
    if (h != NULL)
        HASH_DEL(table.by_fh, h);
    pthread_mutex_unlock(&table.lock);
    if (h == NULL)
        return;
    if (h->file != NULL)
        fuse_file_close(fs, h->file);
    fuse_dir_free(h->dir);
    handover_free(h->record); /* last, so that after a crash the resent release finds it */
    free(h);
}

void fuse_handle_release_unanswered(struct vsfs *fs, uint64_t unique)
{
    struct handle *h, *next;
    uint64_t fh = 0;

    pthread_mutex_lock(&table.lock);
    HASH_ITER (hh, table.by_fh, h, next) {
        if (h->record != NULL && h->record->count == (unique & ~FUSE_WIRE_RESENT))
            fh = h->fh;
    }
    pthread_mutex_unlock(&table.lock);
    fuse_handle_release(fs, fh);
}

void fuse_handles_redirect(uint64_t from, uint64_t to)
{
    struct handle *h, *next;

    VS_LOCK_SCOPE(&table.lock);
    HASH_ITER (hh, table.by_fh, h, next) {
        if (h->record != NULL && h->record->target == from)
            h->record->target = to;
    }
}

pid_t fuse_caller_session(fuse_req_t req)
{
    const pid_t pid = fuse_req_ctx(req)->pid; /* 0 for a process outside our pid namespace */
    const pid_t session = pid != 0 ? getsid(pid) : 0;

    return session > 0 ? session : 0;
}

int64_t fuse_handles_list_written(pid_t session, uint64_t **ret)
{
    struct handle *h, *next;
    int64_t count = 0;
    uint64_t *inos;

    VS_LOCK_SCOPE(&table.lock);
    inos = calloc(HASH_COUNT(table.by_fh) + 1, sizeof(*inos));
    if (inos == NULL)
        return -ENOMEM;
    HASH_ITER (hh, table.by_fh, h, next) {
        const bool is_of_session = session == 0 || h->session == 0 || h->session == session;
        const struct inode *i = h->file != NULL && h->file->writer ? h->file->inode : NULL;

        if (i != NULL && is_of_session)
            inos[count++] = i->ino;
    }
    *ret = inos;
    return count;
}

bool fuse_handles_have_command(void)
{
    struct handle *h, *next;

    VS_LOCK_SCOPE(&table.lock);
    HASH_ITER (hh, table.by_fh, h, next) {
        if (!h->is_lost && h->file != NULL && h->file->control != NULL &&
            handover_has(h->record, HANDOVER_WROTE))
            return true;
    }
    return false;
}

void fuse_handles_drop_all(void)
{
    struct handle *h, *next;

    VS_LOCK_SCOPE(&table.lock);
    HASH_ITER (hh, table.by_fh, h, next) {
        HASH_DEL(table.by_fh, h);
        if (h->file != NULL)
            control_close(h->file->control);
        free(h->file);
        fuse_dir_free(h->dir);
        free(h);
    }
}
