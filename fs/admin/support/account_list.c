/* account_list: see the header. */
#include "fs/admin/support/account_list.h"
#include "common/cluster/json.h"
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>

#define NAME_LETTERS CLUSTER_ID_LETTERS "._+-@"
#define ENTRY_BYTES  65536
#define ACCOUNTS_MAX 200 /* of each kind; the record has to fit into an attribute */
#define MEMBERS_MAX  800 /* of all groups */
#define NOBODY_ID    65534

static struct vs_json *account_make(const char *name, uint32_t id)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_text(j, "name", name);
    vs_json_set_u64(j, "id", id);
    return j;
}

static bool is_recorded(const struct vs_json *list, const char *name, uint32_t id)
{
    const bool has_space = vs_json_count(list) < ACCOUNTS_MAX || strcmp(name, MACHINE_GROUP) == 0;
    const bool is_plain = name[strspn(name, NAME_LETTERS)] == '\0';

    return id != 0 && id != NOBODY_ID && has_space && is_plain;
}

static struct vs_json *unix_groups_list(void)
{
    FILE *file = fopen("/etc/group", "re");
    struct vs_json *list = vs_json_array();
    char texts[ENTRY_BYTES];
    struct group group, *found;
    unsigned member_count = 0;

    while (file != NULL && fgetgrent_r(file, &group, texts, sizeof(texts), &found) == 0) {
        struct vs_json *j, *members;

        if (!is_recorded(list, group.gr_name, group.gr_gid))
            continue;
        j = account_make(group.gr_name, group.gr_gid);
        members = vs_json_array();
        for (char **name = group.gr_mem; *name != NULL && member_count++ < MEMBERS_MAX; name++)
            vs_json_add_text(members, *name);
        vs_json_set(j, "members", members);
        vs_json_add(list, j);
    }
    if (file != NULL)
        fclose(file);
    return list;
}

static void primary_group_add(struct vs_json *user, const struct vs_json *groups, uint32_t gid)
{
    for (const struct vs_json *g = vs_json_first(groups); g != NULL; g = vs_json_next(g)) {
        uint64_t id;

        if (vs_json_get_u64(g, "id", &id) == 0 && id == gid)
            vs_json_set_text(user, "group", vs_json_get_text(g, "name"));
    }
}

static struct vs_json *unix_users_list(const struct vs_json *groups)
{
    FILE *file = fopen("/etc/passwd", "re");
    struct vs_json *list = vs_json_array();
    char texts[ENTRY_BYTES];
    struct passwd user, *found;

    while (file != NULL && fgetpwent_r(file, &user, texts, sizeof(texts), &found) == 0) {
        struct vs_json *j;

        if (!is_recorded(list, user.pw_name, user.pw_uid))
            continue;
        j = account_make(user.pw_name, user.pw_uid);
        primary_group_add(j, groups, user.pw_gid);
        vs_json_add(list, j);
    }
    if (file != NULL)
        fclose(file);
    return list;
}

void account_list_add(struct vs_json *record)
{
    struct vs_json *groups = unix_groups_list();

    vs_json_set(record, "users", unix_users_list(groups));
    vs_json_set(record, "groups", groups);
}

void account_list_mark(struct vs_json *record, enum id_kind kind, uint32_t id)
{
    size_t i = 0;

    for (const struct vs_json *account = vs_json_first(vs_json_get(record, id_kind_key(kind)));
         account != NULL; account = vs_json_next(account), i++) {
        uint64_t recorded;

        if (vs_json_get_u64(account, "id", &recorded) == 0 && recorded == id &&
            vs_json_get(account, "has_files") == NULL)
            vs_json_set_bool(vs_json_edit(record, id_kind_key(kind), i), "has_files", true);
    }
}
