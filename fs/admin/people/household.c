/* household: reads the grants of this machine's library, and derives the rest from them. */
#include "fs/admin/host/machine_record.h"
#include "fs/admin/host/unit_options.h"
#include "fs/admin/people/impl.h"
#include "fs/mount/point/mount_unit.h"
#include <string.h>
#include <unistd.h>

#define PATH_LETTERS CLUSTER_ID_LETTERS "/._+-"

int household_open(struct household *ret)
{
    char conf[MACHINE_PATH_BYTES], mountpoint[UNIT_VALUE_BYTES];
    size_t len;

    *ret = (struct household){ .grants.count = 0 };
    if (access(machine_config_path(conf, "setup.conf"), F_OK) < 0)
        return vs_explain(-ENODEV, ret->why,
                          "people need a machine from 'vstackfs setup'; for an account of the web "
                          "interface alone, use 'vstackfs web-user'");
    if (geteuid() != 0)
        return vs_explain(-EPERM, ret->why, "only root manages people; run this with sudo");
    (void)unit_setting(machine_config_path(conf, "mount.conf"), "MOUNTPOINT", mountpoint);
    len = strspn(mountpoint, PATH_LETTERS);
    if (mountpoint[0] != '/' || mountpoint[len] != '\0' || len >= sizeof(ret->mountpoint))
        return household_fail(ret,
                              "MOUNTPOINT in %.300s must be a path of letters, digits and "
                              ". _ + -",
                              conf);
    while (len > 1 && mountpoint[len - 1] == '/')
        len--;
    memcpy(ret->mountpoint, mountpoint, len);
    if (!mount_unit_has_mount(ret->mountpoint))
        return household_fail(ret, "%.300s is not mounted; run: systemctl start vstackfs",
                              ret->mountpoint);
    if (!unit_has_option("web-users", ret->users_file, sizeof(ret->users_file)))
        users_default_path(ret->users_file);
    return household_reload(ret);
}

void household_close(struct household *h)
{
    grants_close(&h->grants);
}

int household_reload(struct household *h)
{
    grants_close(&h->grants);
    return grants_list(h->mountpoint, &h->grants, h->why);
}

bool household_has_grants_for(const struct household *h, const char *name)
{
    FOR_EACH_GRANT (g, h)
        if (strcmp(g->grant.name, name) == 0)
            return true;
    return false;
}

int household_find_web_user(struct household *h, const char *name, struct user *ret)
{
    struct users users;
    const int r = users_load(h->users_file, &users, h->why);
    const struct user *found = r == 0 ? users_find(&users, name) : NULL;

    *ret = (struct user){ .is_person = false };
    if (found != NULL)
        *ret = *found;
    users_close(&users);
    return r == -ENOENT ? 0 : r;
}

/* ---- after a restore, the grants have the ids of another machine ---- */

struct grant grant_with_present_ids(const struct grant *grant)
{
    const struct account a = account_find(grant->name);
    struct grant present = *grant;

    present.uid = a.is_person ? a.uid : ACCOUNT_ID_NONE;
    present.gid = a.is_person ? a.gid : ACCOUNT_ID_NONE;
    return present;
}

bool account_is_due(const char *name)
{
    const struct account a = account_find(name);

    return !a.exists || (a.is_ours && !a.is_person);
}

static int enrol_granted(struct household *h, bool only_with_former_id)
{
    FOR_EACH_GRANT (g, h) {
        if (only_with_former_id && !account_id_is_free(g->grant.uid))
            continue;
        if (account_is_due(g->grant.name) && account_enrol(g->grant.name, g->grant.uid, h->why) < 0)
            return -EIO;
    }
    return 0;
}

static int update_ids(struct household *h)
{
    bool has_changed = false;

    FOR_EACH_GRANT (g, h) {
        const struct grant present = grant_with_present_ids(&g->grant);

        if (present.uid == g->grant.uid && present.gid == g->grant.gid)
            continue;
        if (grants_set(h->mountpoint, g->folder, &present, h->why) < 0)
            return -EIO;
        has_changed = true;
    }
    return has_changed ? household_reload(h) : 0;
}

/* Accounts that keep their ids come first, so that no new id takes one of those. */
int household_apply_grants(struct household *h)
{
    if (enrol_granted(h, true) < 0 || enrol_granted(h, false) < 0 || update_ids(h) < 0)
        return -EIO;
    return shares_save(h);
}
