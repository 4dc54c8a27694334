/* view_wire: translates the requests for directories of views, and their replies.
 *
 * A directory of the frame becomes `.vstack`, so that whatever fs/mount/fuse/view_frame.c does not
 * answer is refused as it is there. */
#include "common/base/cleanup.h"
#include "common/base/table.h"
#include "common/os/thread.h"
#include "fs/mount/folders/granted.h"
#include "fs/mount/fuse/view.h"
#include "fs/mount/fuse/wire.h"
#include "fs/mount/inode/announce.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/report/xattrs.h"
#include <linux/fuse.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/* An invalidation needs the lock of the library's directory. Its holder may be waiting for a file
 * that this request has locked, so the reply cannot wait for ever. */
#define INVALIDATION_WAIT_NS VS_NS_PER_S

struct changed_name {
    uint64_t dir; /* 0: there is none */
    char text[NS_NAME_BYTES_MAX + 1];
};

/* A request from its translation to its reply. */
struct view_request {
    uint64_t unique, node;
    uint64_t past_folder;
    uint32_t opcode;
    struct changed_name name, new_name;
    uint64_t created; /* node id of the file that FUSE_CREATE has made */
    UT_hash_handle hh;
};

static struct {
    struct vsfs *fs;
    pthread_mutex_t lock; /* guards both tables */
    struct view_request *by_unique;
    struct view_request *by_created; /* answered creations, until their file is closed */
    _Atomic unsigned count;          /* of both; without views in use, no request takes the lock */
} table = { .lock = PTHREAD_MUTEX_INITIALIZER };

void fuse_views_start(struct vsfs *fs)
{
    const struct handover_header *header = handover_header();

    table.fs = fs;
    granted_note_change();
    view_slots_reset(header != NULL ? header->worker_number : 0);
}

/* Only the owner of an unanswered request may use the result. */
static struct view_request *request_find(uint64_t unique)
{
    struct view_request *v;

    if (table.count == 0)
        return NULL;
    VS_LOCK_SCOPE(&table.lock);
    HASH_FIND(hh, table.by_unique, &unique, sizeof(unique), v);
    return v;
}

uint64_t fuse_view_node(uint64_t unique)
{
    const struct view_request *v = request_find(unique);

    return v != NULL ? v->node : 0;
}

uint64_t fuse_view_past_folder(uint64_t unique)
{
    const struct view_request *v = request_find(unique);

    return v != NULL ? v->past_folder : 0;
}

/* ---- requests ---- */

static bool is_rename(uint32_t opcode)
{
    return opcode == FUSE_RENAME || opcode == FUSE_RENAME2;
}

/* Return the size of the arguments before the name that a request changes, or -1. */
static int changed_name_offset(uint32_t opcode)
{
    switch (opcode) {
    case FUSE_UNLINK:
    case FUSE_RMDIR:
    case FUSE_SYMLINK:
        return 0;
    case FUSE_MKNOD:
        return sizeof(struct fuse_mknod_in);
    case FUSE_MKDIR:
        return sizeof(struct fuse_mkdir_in);
    case FUSE_CREATE:
        return sizeof(struct fuse_create_in);
    case FUSE_LINK:
        return sizeof(struct fuse_link_in);
    case FUSE_RENAME:
        return sizeof(struct fuse_rename_in);
    case FUSE_RENAME2:
        return sizeof(struct fuse_rename2_in);
    default:
        return -1;
    }
}

static bool is_change(uint32_t opcode)
{
    return changed_name_offset(opcode) >= 0 || opcode == FUSE_SETATTR || opcode == FUSE_SETXATTR ||
           opcode == FUSE_REMOVEXATTR;
}

/* Return the text at `offset` of the arguments; "" if there is none. */
static const char *text_at(const uint8_t *request, size_t len, size_t offset)
{
    offset += sizeof(struct fuse_in_header);
    if (offset >= len || memchr(request + offset, '\0', len - offset) == NULL)
        return "";
    return (const char *)request + offset;
}

/* The settings of a folder are not for those who have a grant of it. */
static bool changes_setting(uint32_t opcode, const uint8_t *request, size_t len)
{
    const size_t offset = opcode == FUSE_SETXATTR ? FUSE_COMPAT_SETXATTR_IN_SIZE : 0;

    if (opcode != FUSE_SETXATTR && opcode != FUSE_REMOVEXATTR)
        return false;
    return strncmp(text_at(request, len, offset), XATTRS_PREFIX, strlen(XATTRS_PREFIX)) == 0;
}

static bool is_writable_view(uint64_t node)
{
    return view_owns(node) && view_node_kind(node) == VIEW_WRITE;
}

static int check_request(const struct fuse_in_header *in, uint64_t new_dir, const uint8_t *request,
                         size_t len)
{
    if (!is_change(in->opcode))
        return 0;
    if (view_owns(in->nodeid) && !is_writable_view(in->nodeid))
        return -EROFS;
    if (view_owns(new_dir) && !is_writable_view(new_dir))
        return -EROFS;
    /* The kernel would move the dentry, with its node id and the time for which it is cached. */
    if (is_rename(in->opcode) && view_owns(in->nodeid) != view_owns(new_dir))
        return -EXDEV;
    return changes_setting(in->opcode, request, len) ? -EPERM : 0;
}

/* Find the node id by which the callbacks know a directory. */
static int find_target(struct view_request *v, uint64_t *ret)
{
    struct view_past past;

    *ret = view_node_is_live(v->node) ? view_node_number(v->node) : CONTROL_INO_DIR;
    if (view_node_kind(v->node) != VIEW_PAST || v->opcode == FUSE_RELEASEDIR)
        return 0;
    if (!view_slot_find(view_node_tag(v->node), &past))
        return -ESTALE;
    v->past_folder = past.folder;
    *ret = past.point | view_node_number(v->node);
    return 0;
}

static void note_names(struct view_request *v, uint64_t new_dir, const uint8_t *request, size_t len)
{
    const int offset = changed_name_offset(v->opcode);
    const char *name;

    if (offset < 0)
        return;
    name = text_at(request, len, (size_t)offset);
    v->name.dir = view_node_number(v->node);
    snprintf(v->name.text, sizeof(v->name.text), "%s", name);
    if (!is_rename(v->opcode))
        return;
    v->new_name.dir = view_node_number(new_dir);
    snprintf(v->new_name.text, sizeof(v->new_name.text), "%s",
             text_at(request, len, (size_t)offset + strlen(name) + 1));
}

static int request_add(const struct view_request *fields)
{
    struct view_request *v = malloc(sizeof(*v));

    if (v == NULL)
        return -ENOMEM;
    *v = *fields;
    VS_LOCK_SCOPE(&table.lock);
    if (!vs_table_add(table.by_unique, unique, sizeof(v->unique), v)) {
        free(v);
        return -ENOMEM;
    }
    table.count++;
    return 0;
}

static int translate(struct fuse_in_header *in, uint64_t new_dir, uint8_t *request, size_t len)
{
    struct view_request v = { .unique = in->unique, .node = in->nodeid, .opcode = in->opcode };
    uint64_t target;
    int r = check_request(in, new_dir, request, len);

    if (r == 0)
        r = find_target(&v, &target);
    if (r < 0)
        return r;
    note_names(&v, new_dir, request, len);
    in->nodeid = target;
    memcpy(request, in, sizeof(*in));
    if (is_rename(in->opcode)) /* Both kinds of arguments begin with the new directory. */
        memcpy(request + sizeof(*in), &v.new_name.dir, sizeof(v.new_name.dir));
    return request_add(&v);
}

static void announce_created(uint64_t file);

int fuse_view_translate(void *request, size_t len)
{
    struct fuse_rename_in rename = { 0 };
    struct fuse_in_header in;

    memcpy(&in, request, sizeof(in));
    if (in.opcode == FUSE_RELEASE && table.count > 0)
        announce_created(in.nodeid);
    if (is_rename(in.opcode))
        fuse_wire_arg(request, len, &rename, sizeof(rename));
    if (!fuse_wire_has_reply(in.opcode) || !(view_owns(in.nodeid) || view_owns(rename.newdir)))
        return 0;
    return translate(&in, rename.newdir, request, len);
}

/* ---- the library's side of a change ---- */

struct fence {
    struct vs_job job;
    pthread_mutex_t lock;
    pthread_cond_t passed;
    unsigned refs; /* under `lock`: of the job and of its waiter */
};

static void fence_put(struct fence *f)
{
    bool is_last;

    pthread_mutex_lock(&f->lock);
    is_last = --f->refs == 0;
    pthread_cond_signal(&f->passed);
    pthread_mutex_unlock(&f->lock);
    if (!is_last)
        return;
    pthread_cond_destroy(&f->passed);
    pthread_mutex_destroy(&f->lock);
    free(f);
}

static void fence_pass(struct vs_job *job)
{
    fence_put(vs_container_of(job, struct fence, job));
}

static void await_invalidations(struct vsfs *fs)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + INVALIDATION_WAIT_NS;
    struct fence *f = fs->notify != NULL ? malloc(sizeof(*f)) : NULL;

    if (f == NULL)
        return;
    *f = (struct fence){ .job.fn = fence_pass, .lock = PTHREAD_MUTEX_INITIALIZER, .refs = 2 };
    vs_cond_init(&f->passed);
    notify_fence(fs->notify, &f->job);
    pthread_mutex_lock(&f->lock);
    while (f->refs > 1 && vs_cond_wait_until(&f->passed, &f->lock, until_ns))
        continue;
    pthread_mutex_unlock(&f->lock);
    fence_put(f);
}

static void invalidate_name(struct vsfs *fs, const struct changed_name *name)
{
    if (name->dir == 0)
        return;
    (void)notify_attr(fs->notify, name->dir);
    notify_entry(fs->notify, name->dir, name->text, strlen(name->text));
}

/* Media servers watch the library's directories, for which the kernel has sent no event. */
static void announce_names(struct vsfs *fs, const struct view_request *v)
{
    const bool is_gone =
        v->opcode == FUSE_UNLINK || v->opcode == FUSE_RMDIR || v->new_name.dir != 0;

    announce_name(fs->announce, v->name.dir, v->name.text, strlen(v->name.text), !is_gone);
    if (v->new_name.dir != 0)
        announce_name(fs->announce, v->new_name.dir, v->new_name.text, strlen(v->new_name.text),
                      true);
}

/* Only a committed name can be announced, so a new file waits until it is closed. Takes *v. */
static void announce_later(struct view_request **v, uint64_t file)
{
    (*v)->created = file;
    VS_LOCK_SCOPE(&table.lock);
    if (!vs_table_add(table.by_created, created, sizeof(file), *v))
        return;
    table.count++;
    *v = NULL;
}

static void announce_created(uint64_t file)
{
    VS_AUTO_FREE struct view_request *v = NULL;

    pthread_mutex_lock(&table.lock);
    HASH_FIND(hh, table.by_created, &file, sizeof(file), v);
    if (v != NULL) {
        HASH_DEL(table.by_created, v);
        table.count--;
    }
    pthread_mutex_unlock(&table.lock);
    if (v != NULL)
        announce_names(table.fs, v);
}

static void show_change_in_library(struct vsfs *fs, const struct view_request *v)
{
    if (v->name.dir == 0) {
        (void)notify_attr(fs->notify, view_node_number(v->node));
        return;
    }
    listing_cache_note_change(fs->listings);
    invalidate_name(fs, &v->name);
    invalidate_name(fs, &v->new_name);
    await_invalidations(fs);
    if (v->opcode != FUSE_CREATE)
        announce_names(fs, v);
}

/* ---- replies ---- */

static void translate_entry(const struct view_request *v, struct fuse_entry_out *e)
{
    const uint64_t ino = snapshot_ino(e->nodeid);

    e->entry_valid = e->entry_valid_nsec = 0;
    if (!S_ISDIR(e->attr.mode) || e->nodeid == 0)
        return;
    e->attr_valid = e->attr_valid_nsec = 0;
    /* The frame makes its own ids. The kernel fails a lookup with the id 0. */
    if (view_node_kind(v->node) != VIEW_FRAME)
        e->nodeid = view_number_fits(ino) ? view_node_beside(v->node, ino) : 0;
}

static void translate_listing(const struct view_request *v, const struct iovec *body)
{
    for (size_t at = 0; at < body->iov_len;) {
        struct fuse_direntplus *e = (void *)((uint8_t *)body->iov_base + at);

        translate_entry(v, &e->entry_out);
        at += FUSE_DIRENTPLUS_SIZE(e);
    }
}

static void translate_body(const struct view_request *v, const struct iovec *body)
{
    struct fuse_attr_out *attr = body->iov_base;

    switch (v->opcode) {
    case FUSE_LOOKUP:
    case FUSE_MKNOD:
    case FUSE_MKDIR:
    case FUSE_SYMLINK:
    case FUSE_LINK:
    case FUSE_CREATE:
        translate_entry(v, body->iov_base);
        break;
    case FUSE_GETATTR:
    case FUSE_SETATTR:
        attr->attr_valid = attr->attr_valid_nsec = 0;
        break;
    case FUSE_READDIRPLUS:
        translate_listing(v, body);
        break;
    default:
        break;
    }
}

void fuse_view_translate_reply(uint64_t unique, int error, const struct iovec *body)
{
    VS_AUTO_FREE struct view_request *v = request_find(unique);

    if (v == NULL)
        return;
    pthread_mutex_lock(&table.lock);
    HASH_DEL(table.by_unique, v);
    table.count--;
    pthread_mutex_unlock(&table.lock);
    if (error == 0 && body != NULL)
        translate_body(v, body);
    if (error == 0 && is_change(v->opcode))
        show_change_in_library(table.fs, v);
    if (error == 0 && body != NULL && v->opcode == FUSE_CREATE)
        announce_later(&v, ((const struct fuse_entry_out *)body->iov_base)->nodeid);
}
