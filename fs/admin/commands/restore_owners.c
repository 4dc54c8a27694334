/* Before `mirror --restore` copies anything: the owners of the mirror's files get accounts, and
 * their ids are translated (fs/admin/copy/mirror_owners.h). */
#include "fs/admin/commands/restore_owners.h"
#include "common/base/cleanup.h"
#include "fs/admin/copy/file.h"
#include "fs/admin/copy/mirror_owners.h"
#include "fs/admin/standalone/standalone.h"
#include "fs/admin/support/account_list.h"
#include "fs/mount/point/mount_unit.h"
#include "meta/model/acl.h"
#include <string.h>
#include <sys/xattr.h>

struct survey {
    struct vs_json *record;
    uint32_t last_id[ID_KINDS]; /* Most files repeat it. */
};

static uint32_t mark_id(void *arg, enum id_kind kind, uint32_t id)
{
    struct survey *s = arg;

    if (id != s->last_id[kind])
        account_list_mark(s->record, kind, id);
    s->last_id[kind] = id;
    return id;
}

static void mark_acl(struct survey *s, int fd, uint32_t flag)
{
    uint8_t acl[ACL_BYTES_MAX];
    const ssize_t len = fgetxattr(fd, acl_name(flag), acl, sizeof(acl));

    if (len > 0)
        renumbering_visit_acl(acl, (size_t)len, mark_id, s);
}

/* The copy reports a file that cannot be opened. */
static void mark_owners(const struct copy *c, struct vs_json *record)
{
    struct survey s = { .record = record };

    for (const struct copy_entry *e = c->first; e != NULL && !*c->is_stopped; e = e->next) {
        struct stat st;
        VS_AUTO_FD int fd =
            e->parent != NULL ? copy_open_source(c, e, &st) : copy_open(c->sources->fd, ".", &st);

        if (fd < 0)
            continue;
        (void)mark_id(&s, ID_USER, st.st_uid);
        (void)mark_id(&s, ID_GROUP, st.st_gid);
        mark_acl(&s, fd, NS_F_ACL);
        mark_acl(&s, fd, NS_F_DEFAULT_ACL);
    }
}

int restore_owners_from(const struct copy *c, struct vs_json *record, bool is_dry_run)
{
    struct renumbering ids = { .trash_end = 0 };
    char why[VS_WHY_BYTES];

    mark_owners(c, record);
    if (*c->is_stopped)
        return cli_fail("interrupted; nothing was restored");
    if (standalone_restore_owners(record, is_dry_run, &ids, why) < 0)
        return cli_fail("%s", why);
    mirror_owners_translate(&ids, c->library.device);
    return 0;
}

int restore_owners(const struct copy *c, bool is_dry_run)
{
    CLI_AUTO_JSON struct vs_json *record = NULL;
    int r;

    if (!mirror_owners_apply() || !mount_unit_has_mount(c->library.mount))
        return 0;
    r = mirror_owners_load(c->sources->fd, &record);
    if (r == -ENOENT)
        return 0;
    if (r < 0)
        return cli_fail("%s/" COPY_MIRROR_DIRECTORY "/" MIRROR_OWNERS_NAME
                        ": %s; remove it to restore the owners by number",
                        c->sources->path, vs_err_text(r));
    return restore_owners_from(c, record, is_dry_run);
}
