/* renumber: see the header. docs/FORMAT.md specifies the plan. */
#include "fs/daemon/renumber.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/codec.h"
#include "common/base/crc.h"
#include "common/base/log.h"
#include "common/os/text_file.h"
#include "common/os/thread.h"
#include "fs/admin/host/machine_record.h"
#include "fs/admin/standalone/standalone.h"
#include "fs/mount/inode/vsfs.h"
#include "fs/mount/point/mount_unit.h"
#include "fs/mount/start/path.h"
#include "meta/client/renumbering.h"
#include "meta/client/root_attr.h"
#include "meta/client/trash_read.h"
#include "meta/client/tree_walk.h"
#include "meta/model/acl.h"
#include <stdatomic.h>
#include <string.h>

#define PLAN_FILE         "renumbering.plan"
#define PLAN_MAGIC        "VSRENUM1"
#define PLAN_BYTES_MAX    (2u << 30)
#define REQUEST_BYTES_MAX 65536
#define THREAD_COUNT      32 /* Concurrent changes share a sync. */
#define ACL_KINDS         2

static const uint32_t acl_flags[ACL_KINDS] = { NS_F_ACL, NS_F_DEFAULT_ACL };

/* The final state of an inode. */
struct target {
    uint64_t ino;
    uint32_t mode, uid, gid;
    bool has_counterpart; /* An inbox directory passes its changes on to the published one. */
    const uint8_t *acls[ACL_KINDS];
    size_t acl_lens[ACL_KINDS];
};

static int read_attr(struct meta_client *meta, uint64_t ino, struct ns_attr *ret)
{
    struct meta_req q = { .op = META_GETATTR, .ino = ino };
    const int r = meta_call(meta, &q);

    *ret = q.attr;
    return r;
}

/* The caller closes `ret`, which is empty if the inode has no such ACL. */
static int read_acl(struct meta_client *meta, const struct ns_attr *attr, uint32_t flag,
                    struct vs_buf *ret)
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = attr->ino,
                          .name = acl_name(flag),
                          .name_len = strlen(acl_name(flag)) };
    const int r = (attr->flags & flag) != 0 ? meta_call(meta, &q) : 0;

    *ret = q.bytes;
    return r;
}

/* ---- making the plan ---- */

struct planner {
    struct meta_client *meta;
    const struct renumbering *request;
    struct vs_wr out;
    bool changes; /* the current inode */
};

static uint32_t map_id(void *arg, enum id_kind kind, uint32_t id)
{
    struct planner *p = arg;
    const uint32_t mapped = renumbering_map(p->request, kind, id);

    p->changes = p->changes || mapped != id;
    return mapped;
}

static int write_target(struct planner *p, const struct ns_attr *attr)
{
    int r = 0;

    vs_wr_u64(&p->out, attr->ino);
    vs_wr_u32(&p->out, attr->mode);
    vs_wr_u32(&p->out, map_id(p, ID_USER, attr->uid));
    vs_wr_u32(&p->out, map_id(p, ID_GROUP, attr->gid));
    vs_wr_u8(&p->out, attr->mirror != 0);
    for (unsigned i = 0; r == 0 && i < ACL_KINDS; i++) {
        struct vs_buf acl;

        r = read_acl(p->meta, attr, acl_flags[i], &acl);
        renumbering_visit_acl(acl.data, acl.len, map_id, p);
        vs_wr_blob(&p->out, acl.data, acl.len);
        vs_buf_close(&acl);
    }
    return r < 0 ? r : p->out.err;
}

static int plan_inode(struct planner *p, const struct ns_attr *attr)
{
    const size_t start = p->out.buf->len;
    struct ns_attr published;
    int r;

    p->changes = false;
    r = write_target(p, attr);
    if (r < 0 || !p->changes) {
        p->out.buf->len = start;
        return r;
    }
    if (attr->mirror == 0)
        return 0;
    r = read_attr(p->meta, attr->mirror, &published);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    return write_target(p, &published);
}

static int plan_number(struct planner *p, uint64_t ino)
{
    struct ns_attr attr;
    const int r = read_attr(p->meta, ino, &attr);

    if (r < 0)
        return r == -ENOENT ? 0 : r; /* It was purged. */
    return plan_inode(p, &attr);
}

static int plan_name(void *arg, struct tree_walk_entry *entry)
{
    return plan_inode(arg, &entry->dirent->attr);
}

static int plan_record(struct trash_scan *s, const struct trash_record *t)
{
    if (t->kind == TRASH_REMOVED)
        return plan_number(s->arg, t->ino);
    if (t->kind == TRASH_REWRITTEN && t->version_ino != 0)
        return plan_number(s->arg, t->version_ino);
    return 0;
}

static int make_plan(struct meta_client *meta, const struct renumbering *request,
                     struct vs_buf *ret)
{
    struct planner p = { meta, request, vs_wr_init(ret, PLAN_BYTES_MAX), false };
    const struct tree_walk walk = {
        .meta = meta, .with_attr = true, .visit = plan_name, .arg = &p
    };
    struct trash_scan scan = { .to = UINT64_MAX, .arg = &p };
    VS_AUTO_FREE char *text = renumbering_print(request);
    int r;

    if (text == NULL)
        return -ENOMEM;
    vs_wr_bytes(&p.out, PLAN_MAGIC, strlen(PLAN_MAGIC));
    vs_wr_blob(&p.out, text, strlen(text));
    r = plan_number(&p, NS_INO_ROOT);
    if (r == 0)
        r = tree_walk_run(&walk, NS_INO_ROOT);
    if (r == 0)
        r = trash_log_scan(meta, &scan, plan_record);
    vs_wr_u32(&p.out, vs_crc32c(0, ret->data, ret->len));
    return r < 0 ? r : p.out.err;
}

/* ---- carrying it out ---- */

struct plan {
    struct vsfs *fs;
    struct renumbering renumbering;
    struct target *targets; /* They point into the plan's bytes. */
    size_t count, cap;
    bool is_inbox_pass;
    atomic_size_t next;
    atomic_int error;
};

static int parse_plan(const struct vs_buf *bytes, struct plan *ret)
{
    const size_t magic_len = strlen(PLAN_MAGIC), body_len = bytes->len - sizeof(uint32_t);
    struct vs_rd rd, sum;
    const uint8_t *text;
    size_t len;

    if (bytes->len < magic_len + sizeof(uint32_t) ||
        memcmp(bytes->data, PLAN_MAGIC, magic_len) != 0)
        return -VS_ECORRUPT;
    sum = vs_rd_init(bytes->data + body_len, sizeof(uint32_t));
    if (vs_rd_u32(&sum) != vs_crc32c(0, bytes->data, body_len))
        return -VS_ECORRUPT;
    rd = vs_rd_init(bytes->data + magic_len, body_len - magic_len);
    text = vs_rd_blob(&rd, REQUEST_BYTES_MAX, &len);
    if (rd.err != 0 || renumbering_parse(text, len, &ret->renumbering) < 0)
        return -VS_ECORRUPT;
    while (rd.err == 0 && vs_rd_left(&rd) > 0) {
        struct target *t;

        if (vs_array_room(ret->targets, ret->count, ret->cap) < 0)
            return -ENOMEM;
        t = &ret->targets[ret->count++];
        t->ino = vs_rd_u64(&rd);
        t->mode = vs_rd_u32(&rd);
        t->uid = vs_rd_u32(&rd);
        t->gid = vs_rd_u32(&rd);
        t->has_counterpart = vs_rd_u8(&rd) != 0;
        for (unsigned i = 0; i < ACL_KINDS; i++)
            t->acls[i] = vs_rd_blob(&rd, ACL_BYTES_MAX, &t->acl_lens[i]);
    }
    return vs_rd_done(&rd);
}

static int apply_acl(struct vsfs *fs, const struct ns_attr *attr, uint32_t flag, const uint8_t *acl,
                     size_t len)
{
    struct ns_entry e = { .kind = len > 0 ? NS_E_SETXATTR : NS_E_REMOVEXATTR,
                          .ino = attr->ino,
                          .name = acl_name(flag),
                          .name_len = strlen(acl_name(flag)),
                          .value = acl,
                          .value_len = len };
    struct vs_buf present;
    const int r = read_acl(fs->meta, attr, flag, &present);
    const bool is_same = present.len == len && (len == 0 || memcmp(present.data, acl, len) == 0);

    vs_buf_close(&present);
    return r < 0 || is_same ? r : meta_change(fs->meta, fs->clock, &e, NULL);
}

/* The owner changes last, so that all records that this adds to the trash's log have former ids. */
static int apply_target(struct vsfs *fs, const struct target *t)
{
    struct ns_entry e = { .kind = NS_E_SETATTR,
                          .ino = t->ino,
                          .set = NS_SET_MODE | NS_SET_UID | NS_SET_GID,
                          .attr = { .mode = t->mode, .uid = t->uid, .gid = t->gid } };
    struct ns_attr attr;
    int r = read_attr(fs->meta, t->ino, &attr);

    for (unsigned i = 0; r == 0 && i < ACL_KINDS; i++)
        r = apply_acl(fs, &attr, acl_flags[i], t->acls[i], t->acl_lens[i]);
    if (r == 0 && (attr.mode != t->mode || attr.uid != t->uid || attr.gid != t->gid))
        r = meta_change(fs->meta, fs->clock, &e, NULL);
    return r == -ENOENT ? 0 : r; /* It was purged meanwhile. */
}

static void *apply_targets(void *arg)
{
    struct plan *plan = arg;

    for (size_t i; plan->error == 0 && (i = atomic_fetch_add(&plan->next, 1)) < plan->count;) {
        const struct target *t = &plan->targets[i];
        const int r = t->has_counterpart == plan->is_inbox_pass ? apply_target(plan->fs, t) : 0;

        if (r < 0)
            plan->error = r;
    }
    return NULL;
}

static int apply_pass(struct plan *plan, bool is_inbox_pass)
{
    pthread_t threads[THREAD_COUNT];
    unsigned started = 0;

    plan->is_inbox_pass = is_inbox_pass;
    plan->next = 0;
    while (started < THREAD_COUNT && vs_thread_start(&threads[started], apply_targets, plan) == 0)
        started++;
    (void)apply_targets(plan);
    while (started > 0)
        pthread_join(threads[--started], NULL);
    return plan->error;
}

/* A hard link, or a file that was deleted twice, must not be changed by two threads at once. */
static int compare_targets(const void *a, const void *b)
{
    const struct target *x = a, *y = b;

    return (x->ino > y->ino) - (x->ino < y->ino);
}

static void drop_duplicates(struct plan *plan)
{
    size_t kept = 0;

    if (plan->count > 0)
        qsort(plan->targets, plan->count, sizeof(*plan->targets), compare_targets);
    for (size_t i = 0; i < plan->count; i++)
        if (kept == 0 || plan->targets[kept - 1].ino != plan->targets[i].ino)
            plan->targets[kept++] = plan->targets[i];
    plan->count = kept;
}

/* ---- the library's list ---- */

static int read_list(struct meta_client *meta, struct renumberings *ret)
{
    struct vs_buf text;
    int r = root_attr_read(meta, RENUMBERINGS_XATTR, &text);

    ret->count = 0;
    if (r == 0 && text.len > 0)
        r = renumberings_parse(text.data, text.len, ret);
    vs_buf_close(&text);
    return r;
}

static bool is_listed(const struct renumberings *all, const struct renumbering *n)
{
    for (unsigned i = 0; i < all->count; i++)
        if (memcmp(&all->v[i].recovery, &n->recovery, sizeof(n->recovery)) == 0)
            return true;
    return false;
}

static int add_to_list(struct vsfs *fs, struct renumberings *all, struct renumbering *n)
{
    VS_AUTO_FREE char *text = NULL;
    struct trash_state trash;
    const int r = trash_state_read(fs->meta, &trash);

    if (r < 0)
        return r;
    n->trash_end = trash.next_seq;
    renumberings_add(all, n);
    text = renumberings_print(all);
    if (text == NULL)
        return -ENOMEM;
    return root_attr_write(fs->meta, fs->clock, RENUMBERINGS_XATTR, text, strlen(text), 0);
}

void renumber_translate_trash(struct vsfs *fs)
{
    static struct renumberings all;
    int r;

    if (fs->metas != NULL) /* Only a single machine's library is renumbered. */
        return;
    r = read_list(fs->meta, &all);
    if (r < 0)
        vs_error("cannot read " RENUMBERINGS_XATTR ": %s -> older snapshots show former ids",
                 vs_err_text(r));
    else if (all.count > 0)
        trash_read_translate(&all);
}

/* ---- the whole ---- */

/* `ret` stays empty if the library has been renumbered as requested. */
static int load_plan(struct vsfs *fs, const struct renumberings *all, const char *request_path,
                     struct vs_buf *ret)
{
    VS_AUTO_FREE char *text = NULL;
    char path[DATA_PATH_BYTES], *saved = NULL;
    struct renumbering request;
    size_t len;
    int r;

    data_path_pinned(fs, PLAN_FILE, path);
    r = text_file_load(path, PLAN_BYTES_MAX, &saved, &len);
    if (r == 0)
        *ret = (struct vs_buf){ (uint8_t *)saved, len, len };
    if (r != -ENOENT)
        return r == 0 && len == 0 ? -VS_ECORRUPT : r;
    r = text_file_load(request_path, REQUEST_BYTES_MAX, &text, &len);
    if (r == 0)
        r = renumbering_parse(text, len, &request);
    if (r < 0 || is_listed(all, &request))
        return r;
    r = make_plan(fs->meta, &request, ret);
    return r < 0 ? r : text_file_save_bytes(path, ret->data, ret->len, 0600);
}

static int carry_out(struct vsfs *fs, struct renumberings *all, const struct vs_buf *bytes)
{
    struct plan plan = { .fs = fs };
    int r = parse_plan(bytes, &plan);

    if (r == 0 && !is_listed(all, &plan.renumbering)) {
        drop_duplicates(&plan);
        vs_info("user and group ids have changed -> renumbering %zu files", plan.count);
        r = apply_pass(&plan, true);
        if (r == 0)
            r = apply_pass(&plan, false);
        if (r == 0)
            r = add_to_list(fs, all, &plan.renumbering);
    }
    free(plan.targets);
    return r;
}

static int explain_failure(const struct vsfs *fs, int err, char why[VS_WHY_BYTES])
{
    if (err == -VS_ECORRUPT)
        return vs_explain(
            err, why,
            "%.400s/" RENUMBERING_FILE " or " PLAN_FILE
            " is damaged; remove both, mount again, and check the owners of your files",
            fs->opt.data_dir);
    return vs_explain(
        err, why,
        "cannot give the files their owners' new ids: %s; check that all disks are mounted and "
        "that the system disk has space, and mount again; -o ro mounts without this step",
        vs_err_text(err));
}

/* Whoever has a former id now would get that user's files, and setup would later give that user
 * the new ones. A mount by hand may be a drill, which must change nothing. */
static bool serves_before_setup(const struct vsfs *fs)
{
    char path[DATA_PATH_BYTES];

    data_path_pinned(fs, MACHINE_RECORD_FILE, path);
    return access(path, F_OK) == 0 && geteuid() == 0 && mount_unit_has_process(getpid());
}

int renumber_if_requested(struct vsfs *fs, char why[VS_WHY_BYTES])
{
    char request_path[DATA_PATH_BYTES], plan_path[DATA_PATH_BYTES];
    struct vs_buf bytes = { 0 };
    struct renumberings all;
    int r;

    data_path_pinned(fs, RENUMBERING_FILE, request_path);
    data_path_pinned(fs, PLAN_FILE, plan_path);
    if (fs->metas != NULL || fs->opt.read_only)
        return 0;
    if (serves_before_setup(fs) && standalone_adopt_former_accounts(fs->opt.data_dir, why) < 0)
        return -EIO;
    if (access(request_path, F_OK) < 0)
        return 0;
    r = read_list(fs->meta, &all);
    if (r == 0)
        r = load_plan(fs, &all, request_path, &bytes);
    if (r == 0 && bytes.len > 0)
        r = carry_out(fs, &all, &bytes);
    if (r == 0 && bytes.len > 0)
        r = text_file_remove(plan_path);
    vs_buf_close(&bytes);
    if (r == 0)
        r = text_file_remove(request_path);
    return r < 0 ? explain_failure(fs, r, why) : 0;
}
