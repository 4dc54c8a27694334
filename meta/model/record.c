/* Encodes and decodes the values of the namespace.
 *
 * Happy path: a format byte, then the fields, little-endian, by the list that each record has here.
 * Failure modes: a newer format, incomplete bytes, an invalid name, type or time. */
#include "meta/model/record.h"

#include "common/base/assert.h"
#include "common/base/codec.h"
#include "common/base/err.h"
#include "meta/model/trash_age.h"
#include "meta/model/trash_guard.h"
#include "meta/model/trash_subtree.h"
#include "meta/model/views.h"

#include <string.h>
#include <sys/stat.h>

#define NS_RECORD_FORMAT    1
#define NS_RECORD_FORMAT_2  2 /* format of records that have further fields */
#define NS_RECORD_FORMAT_3  3
#define NS_RECORD_BYTES_MAX (16u << 20)
#define NS_NSEC_MAX         999999999u

void ns_time_fields(struct vs_fields *f, struct ns_time *t)
{
    uint64_t s = (uint64_t)t->s;

    if (f->w != NULL && t->ns > NS_NSEC_MAX)
        field_fail(f, -EINVAL);
    vs_field_u64(f, &s);
    vs_field_u32(f, &t->ns);
    if (f->w != NULL)
        return;
    t->s = (int64_t)s;
    if (t->ns > NS_NSEC_MAX)
        field_fail(f, -VS_ECORRUPT);
}

static void name_fields(struct vs_fields *f, char name[NS_NAME_BYTES_MAX], uint8_t *len)
{
    vs_field_u8(f, len);
    vs_field_bytes(f, name, *len);
}

/* ---- state of the namespace ---- */

static void state_fields(struct vs_fields *f, void *record)
{
    struct ns_state *s = record;

    field_id(f, &s->cluster);
    vs_field_u64(f, &s->slot);
    vs_field_u64(f, &s->next_ino);
    vs_field_u64(f, &s->next_cookie);
    vs_field_u64(f, &s->next_session);
    vs_field_u64(f, &s->next_seq);
    vs_field_u64(f, &s->files);
    vs_field_u64(f, &s->directories);
    vs_field_u64(f, &s->symlinks);
    vs_field_u64(f, &s->logical_bytes);
    vs_field_u64(f, &s->stored_bytes);
    vs_field_u64(f, &s->chunks);
    vs_field_u64(f, &s->released);
}

static void state_more_fields(struct vs_fields *f, void *record)
{
    struct ns_state *s = record;

    field_bool(f, &s->encrypted);
}

static void state_run_fields(struct vs_fields *f, void *record)
{
    struct ns_state *s = record;

    field_bool(f, &s->has_acls);
    vs_field_u64(f, &s->first_run);
    vs_field_u64(f, &s->run);
    vs_field_u64(f, &s->run_slot);
}

static void run_fields(struct vs_fields *f, void *record)
{
    struct ns_run *run = record;

    vs_field_u64(f, &run->first_slot);
    vs_field_u64(f, &run->last_slot);
}

/* ---- inodes ---- */

/* An older version ignores unknown flags, and would grant the mask of an ACL to the group. It does
 * refuse an unknown kind of content, so that field marks an inode with ACLs. */
static void content_kind_fields(struct vs_fields *f, struct ns_attr *a)
{
    const uint8_t mark = (a->flags & NS_F_ACLS) != 0 ? 0x80 : 0;
    uint8_t marked = a->content | mark;

    vs_field_u8(f, &marked);
    if (f->w != NULL)
        return;
    a->content = marked ^ mark;
    if (a->content > NS_CONTENT_CHUNKS)
        field_fail(f, -VS_ECORRUPT);
}

void ns_attr_fields(struct vs_fields *f, struct ns_attr *a)
{
    if (f->w == NULL)
        /* The padding is zeroed, too, because answers are compared as bytes. */
        memset(a, 0, sizeof(*a));
    vs_field_u64(f, &a->ino);
    vs_field_u32(f, &a->generation);
    vs_field_u32(f, &a->mode);
    vs_field_u32(f, &a->uid);
    vs_field_u32(f, &a->gid);
    vs_field_u32(f, &a->nlink);
    vs_field_u32(f, &a->rdev);
    vs_field_u64(f, &a->size);
    vs_field_u64(f, &a->data_bytes);
    vs_field_u64(f, &a->stored_bytes);
    ns_time_fields(f, &a->atime);
    ns_time_fields(f, &a->mtime);
    ns_time_fields(f, &a->ctime);
    ns_time_fields(f, &a->btime);
    vs_field_u64(f, &a->version);
    vs_field_u64(f, &a->mirror);
    vs_field_u64(f, &a->parent);
    vs_field_u32(f, &a->flags);
    content_kind_fields(f, a);
}

static void inode_fields(struct vs_fields *f, void *record)
{
    struct ns_inode *i = record;
    struct ns_attr attr = i->attr;

    attr.flags &= ~(uint32_t)NS_F_XATTRS; /* This flag is only for answers and never stored. */
    ns_attr_fields(f, &attr);
    vs_field_u64(f, &i->cookie);
    vs_field_u64(f, &i->chunks);
    vs_field_u32(f, &i->xattr_list_bytes);
    vs_field_u32(f, &i->xattr_bytes);
    if (f->w != NULL)
        return;
    if ((attr.flags & NS_F_XATTRS) != 0)
        field_fail(f, -VS_ECORRUPT);
    i->attr = attr;
    if (i->xattr_list_bytes > 0)
        i->attr.flags |= NS_F_XATTRS;
}

static void inode_stamp_fields(struct vs_fields *f, void *record)
{
    struct ns_inode *i = record;

    vs_field_u64(f, &i->stamp.run);
    vs_field_u64(f, &i->stamp.slot);
}

/* ---- names and directory entries ---- */

static void link_fields(struct vs_fields *f, void *record)
{
    struct ns_link *l = record;

    vs_field_u64(f, &l->ino);
    vs_field_u64(f, &l->cookie);
}

static void item_fields(struct vs_fields *f, void *record)
{
    struct ns_item *i = record;

    vs_field_u64(f, &i->ino);
    vs_field_u32(f, &i->type);
    name_fields(f, i->name, &i->name_len);
    if (f->w == NULL && (i->name_len == 0 || (i->type & ~(uint32_t)S_IFMT) != 0))
        field_fail(f, -VS_ECORRUPT);
}

/* ---- upload sessions, mounts, nodes, retries ---- */

static void session_fields(struct vs_fields *f, void *record)
{
    struct ns_session *s = record;

    vs_field_u16(f, &s->pid);
    vs_field_u32(f, &s->inc);
    ns_time_fields(f, &s->opened);
    ns_time_fields(f, &s->extended);
    vs_field_u64(f, &s->last_first);
    vs_field_u64(f, &s->last_count);
    vs_field_u32(f, &s->range_count);
}

static void session_more_fields(struct vs_fields *f, void *record)
{
    struct ns_session *s = record;

    vs_field_u64(f, &s->mount);
    vs_field_u64(f, &s->keepalives);
}

static void mount_fields(struct vs_fields *f, void *record)
{
    struct ns_mount *m = record;

    vs_field_u64(f, &m->keepalives);
}

static void mount_more_fields(struct vs_fields *f, void *record)
{
    struct ns_mount *m = record;

    vs_field_u64(f, &m->caught_up_slot);
    field_blob(f, &m->pins, &m->pins_len, NS_MOUNT_PINS_MAX * sizeof(uint64_t));
    if (f->w == NULL && m->pins_len % sizeof(uint64_t) != 0)
        field_fail(f, -VS_ECORRUPT);
}

static void released_fields(struct vs_fields *f, void *record)
{
    struct ns_released *r = record;

    vs_field_u64(f, &r->slot);
    vs_field_u64(f, &r->ino);
}

/* `text` has room for `cap` bytes and is zeroed before it is read. */
static void text_fields(struct vs_fields *f, char *text, size_t cap)
{
    size_t len = f->w != NULL ? strnlen(text, cap) : 0;
    const void *bytes = text;

    if (len == cap)
        field_fail(f, -EINVAL);
    field_blob(f, &bytes, &len, cap - 1);
    if (f->w != NULL || len == 0)
        return;
    if (memchr(bytes, '\0', len) != NULL)
        field_fail(f, -VS_ECORRUPT);
    else
        memcpy(text, bytes, len);
}

void ns_node_fields(struct vs_fields *f, void *record)
{
    struct ns_node *n = record;

    vs_field_u32(f, &n->node);
    field_id(f, &n->uuid);
    text_fields(f, n->name, sizeof(n->name));
    text_fields(f, n->domain, sizeof(n->domain));
    text_fields(f, n->path, sizeof(n->path));
}

static void node_more_fields(struct vs_fields *f, void *record)
{
    struct ns_node *n = record;

    vs_field_u8(f, &n->state);
    vs_field_u64(f, &n->capacity_bytes);
    if (f->w == NULL && n->state > NS_NODE_GONE)
        field_fail(f, -VS_ECORRUPT);
}

static void retry_fields(struct vs_fields *f, void *record)
{
    struct ns_retry *retry = record;
    struct ns_answer *a = &retry->answer;
    uint32_t status = (uint32_t)-a->status;

    vs_field_u64(f, &retry->request);
    vs_field_u32(f, &status);
    if (f->w == NULL && status >= VS_ERR_LAST)
        field_fail(f, -VS_ECORRUPT);
    else if (f->w == NULL)
        a->status = -(int)status;
    ns_attr_fields(f, &a->attr);
    ns_attr_fields(f, &a->replaced);
    vs_field_u64(f, &a->first);
    vs_field_u64(f, &a->session);
    vs_field_u8(f, &a->published);
    vs_field_u64(f, &a->dir);
    name_fields(f, a->name, &a->name_len);
}

static void retry_more_fields(struct vs_fields *f, void *record)
{
    struct ns_retry *retry = record;

    vs_field_u64(f, &retry->slot);
    vs_field_u64(f, &retry->time_s);
}

/* ---- single numbers, and the set of metadata replicas ---- */

static void number_fields(struct vs_fields *f, void *record)
{
    vs_field_u64(f, record);
}

static void members_fields(struct vs_fields *f, void *record)
{
    struct ns_members *m = record;
    size_t left;

    field_bool(f, &m->is_open);
    if (!field_is_fine(f))
        return;
    if (f->w != NULL) {
        field_fail(f, member_set_encode(&m->set, f->w->buf));
        return;
    }
    left = vs_rd_left(f->r);
    field_fail(f, member_set_decode(vs_rd_view(f->r, left), left, &m->set));
}

/* ---- encode and decode a record of any table ---- */

static const struct record_kind {
    vs_fields_fn *fields;
    size_t size; /* size of the record's struct */
    /* fields that the second format adds; NULL if the record has only one format */
    vs_fields_fn *more;
    vs_fields_fn *third; /* likewise for the third format, except that of the state */
} kinds[] = {
    [NS_T_STATE] = { state_fields, sizeof(struct ns_state), state_more_fields },
    [NS_T_INODE] = { inode_fields, sizeof(struct ns_inode), inode_stamp_fields },
    [NS_T_NAME] = { link_fields, sizeof(struct ns_link) },
    [NS_T_COOKIE] = { item_fields, sizeof(struct ns_item) },
    [NS_T_SESSION] = { session_fields, sizeof(struct ns_session), session_more_fields },
    [NS_T_MOUNT] = { mount_fields, sizeof(struct ns_mount), mount_more_fields },
    [NS_T_NODE] = { ns_node_fields, sizeof(struct ns_node), node_more_fields },
    [NS_T_RETRY] = { retry_fields, sizeof(struct ns_retry), retry_more_fields },
    [NS_T_MEMBERS] = { members_fields, sizeof(struct ns_members) },
    [NS_T_VIEWS] = { views_fields, sizeof(struct views) },
    [NS_T_RELEASED] = { released_fields, sizeof(struct ns_released) },
    [NS_T_RELEASED_WHOLE] = { released_fields, sizeof(struct ns_released) },
    [NS_T_BASE] = { number_fields, sizeof(uint64_t) },
    [NS_T_NUMBERS] = { number_fields, sizeof(uint64_t) },
    [NS_T_SESSION_IDS] = { number_fields, sizeof(uint64_t) },
    [NS_T_ABORTED_IDS] = { number_fields, sizeof(uint64_t) },
    [NS_T_WRITER] = { number_fields, sizeof(uint64_t) },
    [NS_T_TRASH] = { trash_state_fields, sizeof(struct trash_state), trash_state_seal_fields,
                     trash_classes_fields },
    [NS_T_TRASH_LOG] = { trash_record_fields, sizeof(struct trash_record),
                         trash_record_cookie_fields, trash_standing_fields },
    [NS_T_TRASH_INODE] = { trash_inode_fields, sizeof(struct trash_inode) },
    [NS_T_TRASH_RETIRED] = { number_fields, sizeof(uint64_t) },
    [NS_T_TRASH_PENDING] = { trash_watch_fields, sizeof(struct trash_watch) },
    [NS_T_TRASH_LIBRARY] = { trash_library_fields, sizeof(struct trash_library) },
    [NS_T_TRASH_SUBTREE] = { trash_subtree_fields, sizeof(struct trash_subtree) },
    [NS_T_TRASH_ORIGIN] = { trash_origin_fields, sizeof(struct trash_origin) },
    [NS_T_TRASH_VACATED] = { number_fields, sizeof(uint64_t) },
    [NS_T_TRASH_SUCCESSOR] = { trash_successor_fields, sizeof(struct trash_successor) },
    [NS_T_TRASH_RETAINED] = { number_fields, sizeof(uint64_t) },
    [NS_T_TRASH_CLOCK] = { trash_clock_fields, sizeof(struct trash_clock) },
    [NS_T_TRASH_AGE] = { trash_age_fields, sizeof(struct trash_age) },
    [NS_T_TRASH_WITNESS] = { trash_witness_fields, sizeof(struct clock_witness) },
    [NS_T_RUN] = { run_fields, sizeof(struct ns_run) },
    [NS_T_OWNER] = { number_fields, sizeof(uint64_t) },
};

static const struct record_kind *kind_of(unsigned table)
{
    VS_ASSERT(table < sizeof(kinds) / sizeof(kinds[0]) && kinds[table].fields != NULL);
    return &kinds[table];
}

#define STATE_FORMAT_ACLS 3 /* has the fields of the second format */
#define STATE_FORMAT_RUNS 4 /* has those, and then state_run_fields() */
#define STATE_FORMAT_12   5 /* has the same */
#define STATE_FORMAT_13   6 /* has the same */

#define TRASH_FORMAT_DIR_TIMES 4 /* has the fields of the third format */
#define TRASH_FORMAT_INDEXED   5 /* has those, and then trash_state_index_fields() */

/* Return the format of a record. The second format is used only if one of the added fields is not
 * 0, so that each record has only one encoding. */
static uint8_t format_of(unsigned table, const void *record)
{
    const struct ns_state *state = record;
    const struct ns_inode *inode = record;
    const struct ns_session *s = record;
    const struct ns_mount *m = record;
    const struct ns_node *n = record;
    const struct ns_retry *retry = record;
    const struct trash_state *trash = record;
    bool says_more = table == NS_T_STATE     ? state->encrypted
                     : table == NS_T_SESSION ? s->mount != 0 || s->keepalives != 0
                     : table == NS_T_MOUNT   ? m->caught_up_slot != 0 || m->pins_len != 0
                     : table == NS_T_RETRY   ? retry->slot != 0 || retry->time_s != 0
                     : table == NS_T_NODE    ? n->state != NS_NODE_IN || n->capacity_bytes != 0
                                             : false;

    if (table == NS_T_TRASH && trash->indexed.end != 0)
        return TRASH_FORMAT_INDEXED;
    if (table == NS_T_TRASH && trash->classes.is_on)
        return trash->classes.logs_dir_times ? TRASH_FORMAT_DIR_TIMES : NS_RECORD_FORMAT_3;
    if (table == NS_T_TRASH_LOG && ((const struct trash_record *)record)->standing.since_s != 0)
        return NS_RECORD_FORMAT_3;
    if (table == NS_T_INODE)
        says_more = inode->stamp.run != 0 || inode->stamp.slot != 0;
    if (table == NS_T_TRASH)
        says_more = trash->seal.seq != 0;
    if (table == NS_T_TRASH_LOG)
        says_more = ((const struct trash_record *)record)->cookie != 0;
    if (table == NS_T_STATE && state->has_format_13)
        return STATE_FORMAT_13;
    if (table == NS_T_STATE && state->has_format_12)
        return STATE_FORMAT_12;
    if (table == NS_T_STATE && state->first_run != 0)
        return STATE_FORMAT_RUNS;
    if (table == NS_T_STATE && state->has_acls)
        return STATE_FORMAT_ACLS;
    return says_more ? NS_RECORD_FORMAT_2 : NS_RECORD_FORMAT;
}

int ns_record_encode(unsigned table, const void *record, struct vs_buf *ret)
{
    const struct record_kind *kind = kind_of(table);
    struct vs_wr w = vs_wr_init(ret, NS_RECORD_BYTES_MAX);
    uint8_t format = format_of(table, record);

    vs_wr_u8(&w, format);
    (void)vs_fields_write(&w, kind->fields, record);
    if (format >= NS_RECORD_FORMAT_2)
        (void)vs_fields_write(&w, kind->more, record);
    if (format >= NS_RECORD_FORMAT_3 && kind->third != NULL)
        (void)vs_fields_write(&w, kind->third, record);
    if (table == NS_T_STATE && format >= STATE_FORMAT_RUNS)
        (void)vs_fields_write(&w, state_run_fields, record);
    if (table == NS_T_TRASH && format == TRASH_FORMAT_INDEXED)
        (void)vs_fields_write(&w, trash_state_index_fields, record);
    return w.err;
}

int ns_record_decode(unsigned table, const void *bytes, size_t len, void *record)
{
    const struct record_kind *kind = kind_of(table);
    struct vs_rd r = vs_rd_init(bytes, len);
    uint8_t format = vs_rd_u8(&r);
    const bool has_runs =
        table == NS_T_STATE && format >= STATE_FORMAT_RUNS && format <= STATE_FORMAT_13;
    const bool has_index = table == NS_T_TRASH && format == TRASH_FORMAT_INDEXED;

    memset(record, 0, kind->size);
    if (len == 0 && kind->fields == released_fields)
        return 0;
    if (r.err < 0 || format == 0)
        return -VS_ECORRUPT;
    if (table == NS_T_STATE && format == STATE_FORMAT_ACLS)
        ((struct ns_state *)record)->has_acls = true;
    else if (has_index || (table == NS_T_TRASH && format == TRASH_FORMAT_DIR_TIMES))
        ((struct trash_state *)record)->classes.logs_dir_times = true;
    else if (!has_runs && format > NS_RECORD_FORMAT + (kind->more != NULL) + (kind->third != NULL))
        return -VS_ENEWER;
    (void)vs_fields_read(&r, kind->fields, record);
    if (format >= NS_RECORD_FORMAT_2)
        (void)vs_fields_read(&r, kind->more, record);
    if (format >= NS_RECORD_FORMAT_3 && kind->third != NULL)
        (void)vs_fields_read(&r, kind->third, record);
    if (has_runs) {
        (void)vs_fields_read(&r, state_run_fields, record);
        ((struct ns_state *)record)->has_format_12 = format >= STATE_FORMAT_12;
        ((struct ns_state *)record)->has_format_13 = format >= STATE_FORMAT_13;
    }
    if (has_index)
        (void)vs_fields_read(&r, trash_state_index_fields, record);
    if (r.err == 0 && format != format_of(table, record))
        r.err = -VS_ECORRUPT;
    return r.err < 0 ? r.err : vs_rd_done(&r);
}

int ns_versioned_encode(const void *bytes, size_t len, uint64_t version, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, NS_RECORD_BYTES_MAX);

    vs_wr_bytes(&w, bytes, len);
    vs_wr_u64(&w, version);
    return w.err;
}

int64_t ns_versioned_decode(const void *bytes, size_t len, uint64_t *ret_version)
{
    struct vs_rd r;

    if (len < sizeof(uint64_t))
        return -VS_ECORRUPT;
    r = vs_rd_init((const uint8_t *)bytes + len - sizeof(uint64_t), sizeof(uint64_t));
    *ret_version = vs_rd_u64(&r);
    return (int64_t)(len - sizeof(uint64_t));
}
