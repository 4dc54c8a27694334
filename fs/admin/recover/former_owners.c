/* former_owners: the table of inodes also has those in the trash. */
#include "fs/admin/recover/former_owners.h"
#include "common/base/cleanup.h"
#include "common/base/rand.h"
#include "fs/admin/host/machine_record.h"
#include "meta/client/renumbering.h"
#include "meta/model/acl.h"
#include "meta/model/record.h"
#include "meta/model/schema.h"
#include <string.h>
#include <sys/stat.h>

struct survey {
    struct kv *ns;
    struct vs_json *record;
    bool has_accounts;          /* Records of version 1.2 have none. */
    uint32_t last_id[ID_KINDS]; /* Most inodes repeat it. */
};

static uint32_t mark_id(void *arg, enum id_kind kind, uint32_t id)
{
    struct survey *s = arg;

    if (id == s->last_id[kind])
        return id;
    s->last_id[kind] = id;
    account_list_mark(s->record, kind, id);
    return id;
}

static int mark_acl(struct survey *s, const struct ns_attr *attr, uint32_t flag)
{
    struct vs_buf acl = { 0 };
    struct ns_key key;
    int r;

    if ((attr->flags & flag) == 0)
        return 0;
    key = ns_key_named(NS_T_XATTR, attr->ino, acl_name(flag), strlen(acl_name(flag)));
    r = kv_get(s->ns, key.b, key.len, &acl);
    renumbering_visit_acl(acl.data, acl.len, mark_id, s);
    vs_buf_close(&acl);
    return r == -ENOENT ? 0 : r;
}

/* Setup has given the top of a new library to its group, so that id is known without a record. */
static void infer_group(struct survey *s, const struct ns_attr *root)
{
    const bool is_from_setup = vs_json_get(s->record, "user") != NULL && root->uid == 0 &&
                               (root->mode & ALLPERMS) == MACHINE_SHARED_MODE;
    struct vs_json *groups, *group;

    if (!is_from_setup || root->gid == 0)
        return;
    groups = vs_json_array();
    group = vs_json_object();
    vs_json_set_text(group, "name", MACHINE_GROUP);
    vs_json_set_u64(group, "id", root->gid);
    vs_json_add(groups, group);
    vs_json_set(s->record, id_kind_key(ID_GROUP), groups);
}

static int mark_inode(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    struct survey *s = arg;
    struct ns_inode i;
    int r = ns_record_decode(NS_T_INODE, value, value_len, &i);

    (void)key;
    (void)key_len;
    if (r < 0)
        return r;
    if (i.attr.ino == NS_INO_ROOT && !s->has_accounts)
        infer_group(s, &i.attr);
    (void)mark_id(s, ID_USER, i.attr.uid);
    (void)mark_id(s, ID_GROUP, i.attr.gid);
    r = mark_acl(s, &i.attr, NS_F_ACL);
    return r < 0 ? r : mark_acl(s, &i.attr, NS_F_DEFAULT_ACL);
}

int former_owners_mark(struct kv *ns, struct vs_buf *record)
{
    const struct ns_key first = ns_key(NS_T_INODE), end = ns_key_end(&first);
    struct survey s = { .ns = ns };
    VS_AUTO_FREE char *text = NULL;
    struct vs_id recovery;
    int r;

    if (record->len == 0 || vs_json_parse((const char *)record->data, record->len, &s.record) < 0)
        return 0;
    s.has_accounts = vs_json_get(s.record, id_kind_key(ID_GROUP)) != NULL;
    r = kv_scan(ns, first.b, first.len, end.b, end.len, mark_inode, &s);
    vs_rand_system(&recovery, sizeof(recovery));
    vs_json_set_id(s.record, "recovery", &recovery);
    text = vs_json_print(s.record, false);
    vs_json_free(s.record);
    if (r < 0 || text == NULL)
        return r < 0 ? r : -ENOMEM;
    record->len = 0;
    return vs_buf_append(record, text, strlen(text), MACHINE_RECORD_BYTES_MAX);
}
