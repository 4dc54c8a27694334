/* step_accounts: gives the users and groups of the former machine their files again.
 *
 * A name is the identity. An account that is missing is created, with its former id if that is
 * free, so that no later account can take the id. Where a name has another id now, the mount
 * renumbers the files before it serves (fs/daemon/renumber.h).
 *
 * The record comes from the disks. So no account gets a login, nothing is given to root, and nobody
 * joins a group of the system. */
#include "common/base/cleanup.h"
#include "fs/admin/host/machine_record.h"
#include "fs/admin/standalone/impl.h"
#include "meta/client/renumbering.h"
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>

#define ID_NONE          UINT32_MAX
#define ORDINARY_ID_MIN  1000
#define NO_GROUP_ID_TEXT "65534"
#define ARGUMENTS_MAX    16

#define FOR_EACH(item, parent, list)                                                               \
    for (const struct vs_json *(item) = vs_json_first(vs_json_get(parent, list)); (item) != NULL;  \
         (item) = vs_json_next(item))

static const char *const kind_names[ID_KINDS] = { "user", "group" };

/* ---- this machine ---- */

static uint32_t present_id(enum id_kind kind, const char *name)
{
    const struct passwd *user = kind == ID_USER ? getpwnam(name) : NULL;
    const struct group *group = kind == ID_GROUP ? getgrnam(name) : NULL;

    if (user != NULL)
        return user->pw_uid;
    return group != NULL ? group->gr_gid : ID_NONE;
}

/* NULL: the id is free. The result is valid until the next lookup. */
static const char *holder_of(enum id_kind kind, uint32_t id)
{
    const struct passwd *user = kind == ID_USER ? getpwuid(id) : NULL;
    const struct group *group = kind == ID_GROUP ? getgrgid(id) : NULL;

    if (user != NULL)
        return user->pw_name;
    return group != NULL ? group->gr_name : NULL;
}

/* ---- the record ---- */

static const char *name_of(const struct vs_json *account)
{
    return former_word(account, "name");
}

static uint32_t former_id(const struct vs_json *account)
{
    uint64_t id;

    if (vs_json_get_u64(account, "id", &id) < 0 || id == 0 || id >= ID_NONE)
        return ID_NONE;
    return (uint32_t)id;
}

static bool is_valid(enum id_kind kind, const struct vs_json *account)
{
    const char *name = name_of(account);
    const bool is_number = name[strspn(name, "0123456789")] == '\0'; /* or empty */

    return !is_number && former_id(account) != ID_NONE && present_id(kind, name) != 0;
}

static bool is_library_group(const struct vs_json *group)
{
    return strcmp(name_of(group), STANDALONE_GROUP) == 0;
}

static bool is_people_group(const struct vs_json *group)
{
    return strcmp(name_of(group), MACHINE_PEOPLE_GROUP) == 0;
}

static bool is_own_group(const struct vs_json *group)
{
    return is_library_group(group) || is_people_group(group);
}

static bool is_group_of_files(const struct vs_json *group)
{
    return is_valid(ID_GROUP, group) &&
           (is_own_group(group) || vs_json_get(group, "has_files") != NULL);
}

/* Return whether former members may join it. */
static bool is_joinable(const struct vs_json *group)
{
    uint32_t id = present_id(ID_GROUP, name_of(group));

    if (id == ID_NONE)
        id = former_id(group);
    return is_group_of_files(group) && (is_own_group(group) || id >= ORDINARY_ID_MIN);
}

static bool was_member(const struct vs_json *group, const struct vs_json *user)
{
    FOR_EACH (member, group, "members")
        if (vs_json_text(member) != NULL && strcmp(vs_json_text(member), name_of(user)) == 0)
            return true;
    /* A person who was removed keeps the primary group. */
    return !is_people_group(group) && strcmp(former_word(user, "group"), name_of(group)) == 0;
}

static bool is_user_wanted(const struct standalone *s, const struct vs_json *user)
{
    if (!is_valid(ID_USER, user))
        return false;
    FOR_EACH (group, s->former, "groups")
        if (is_joinable(group) && was_member(group, user))
            return true;
    FOR_EACH (web_user, s->former, "web_users")
        if (strcmp(former_word(web_user, "unix_user"), name_of(user)) == 0)
            return true;
    return vs_json_get(user, "has_files") != NULL;
}

bool accounts_restore_user(const struct standalone *s, const char *name)
{
    FOR_EACH (user, s->former, "users")
        if (strcmp(name_of(user), name) == 0)
            return is_user_wanted(s, user);
    return false;
}

/* A user who is created also gets the private group of that name. */
static bool is_wanted(const struct standalone *s, enum id_kind kind, const struct vs_json *account)
{
    const char *name = name_of(account);

    if (kind == ID_USER)
        return is_user_wanted(s, account);
    if (is_group_of_files(account))
        return true;
    return is_valid(kind, account) && accounts_restore_user(s, name) &&
           present_id(ID_USER, name) == ID_NONE;
}

static bool needs_other_id(enum id_kind kind, const struct vs_json *account)
{
    const uint32_t id = present_id(kind, name_of(account));

    if (id == ID_NONE)
        return holder_of(kind, former_id(account)) != NULL;
    return id != former_id(account);
}

static bool is_renumbered(enum id_kind kind, const struct vs_json *account)
{
    return is_valid(kind, account) && vs_json_get(account, "has_files") != NULL &&
           needs_other_id(kind, account);
}

bool accounts_need_renumbering(const struct standalone *s)
{
    for (enum id_kind kind = 0; kind < ID_KINDS; kind++)
        FOR_EACH (account, s->former, id_kind_key(kind))
            if (is_renumbered(kind, account))
                return true;
    return false;
}

bool accounts_await_renumbering(const struct standalone *s)
{
    return standalone_data_has(s, RENUMBERING_FILE);
}

static bool has_to_join(const struct vs_json *group, const struct vs_json *user)
{
    const bool is_private = strcmp(name_of(group), name_of(user)) == 0;

    return was_member(group, user) && !is_private && is_joinable(group) &&
           is_valid(ID_USER, user) && !group_has_member(name_of(group), name_of(user));
}

/* ---- the plan ---- */

static bool accounts_differ(const struct standalone *s)
{
    return vs_json_get(s->former, "groups") != NULL;
}

static void print_account(enum id_kind kind, const struct vs_json *account)
{
    const char *name = name_of(account), *noun = kind_names[kind], *holder;

    if (kind == ID_USER && present_id(kind, name) == ID_NONE)
        standalone_print_line("accounts", "user %s is created, without a login or a password",
                              name);
    else if (present_id(kind, name) == ID_NONE && is_group_of_files(account))
        standalone_print_line("accounts", "group %s is created", name);
    if (!is_renumbered(kind, account))
        return;
    holder = holder_of(kind, former_id(account));
    standalone_print_line("accounts", "the files of %s %s get its new id; %u is %s%s now", noun,
                          name, former_id(account), holder != NULL ? "taken by " : "unused",
                          holder != NULL ? holder : "");
}

static void print_member(const struct standalone *s, const struct vs_json *group, const char *user)
{
    if (is_library_group(group) && share_is_wanted(s) && strcmp(user, s->answers.user) != 0)
        standalone_print_line("accounts", "%s joins %s; for the share, run: smbpasswd -a %s", user,
                              name_of(group), user);
    else if (is_people_group(group) && present_id(ID_USER, user) != ID_NONE)
        standalone_print_line("accounts", "%s, who exists here, gets the folders of the former %s",
                              user, user);
    else if (is_people_group(group))
        standalone_print_line("accounts", "%s gets the former folders", user);
    else
        standalone_print_line("accounts", "%s joins %s", user, name_of(group));
}

static void accounts_print_plan(const struct standalone *s)
{
    for (enum id_kind kind = 0; kind < ID_KINDS; kind++)
        FOR_EACH (account, s->former, id_kind_key(kind))
            if (is_wanted(s, kind, account))
                print_account(kind, account);
    FOR_EACH (group, s->former, "groups")
        FOR_EACH (user, s->former, "users")
            if (has_to_join(group, user))
                print_member(s, group, name_of(user));
}

/* ---- carrying it out ---- */

static int create_account(struct standalone *s, enum id_kind kind, const struct vs_json *account)
{
    const char *argv[ARGUMENTS_MAX] = { kind == ID_USER ? "useradd" : "groupadd" };
    const char *name = name_of(account);
    char id[STANDALONE_WORD_BYTES];
    unsigned count = 1;

    snprintf(id, sizeof(id), "%u", former_id(account));
    if (former_id(account) < ORDINARY_ID_MIN)
        argv[count++] = "--system";
    if (!needs_other_id(kind, account)) {
        argv[count++] = kind == ID_USER ? "--uid" : "--gid";
        argv[count++] = id;
    }
    if (kind == ID_USER) {
        const bool was_person = strcmp(former_word(account, "group"), MACHINE_PEOPLE_GROUP) == 0;
        const uint32_t own_group = present_id(ID_GROUP, name);
        const bool has_own_group =
            own_group != ID_NONE && own_group != 0 &&
            (own_group >= ORDINARY_ID_MIN || former_id(account) < ORDINARY_ID_MIN);

        argv[count++] = "--no-create-home";
        argv[count++] = "--shell=/usr/sbin/nologin";
        argv[count++] = "--gid";
        if (was_person && present_id(ID_GROUP, MACHINE_PEOPLE_GROUP) != ID_NONE) {
            argv[count++] = MACHINE_PEOPLE_GROUP;
            argv[count++] = "--home-dir=/nonexistent";
        } else {
            argv[count++] = has_own_group ? name : NO_GROUP_ID_TEXT;
        }
    }
    argv[count] = name;
    return program_run(argv, NULL, NULL, s->why);
}

static int create_accounts(struct standalone *s, enum id_kind kind, bool with_other_id)
{
    FOR_EACH (account, s->former, id_kind_key(kind)) {
        const bool is_missing =
            is_wanted(s, kind, account) && present_id(kind, name_of(account)) == ID_NONE;

        if (is_missing && needs_other_id(kind, account) == with_other_id &&
            create_account(s, kind, account) < 0)
            return -EIO;
    }
    return 0;
}

static int add_members(struct standalone *s)
{
    FOR_EACH (group, s->former, "groups")
        FOR_EACH (user, s->former, "users") {
            if (!has_to_join(group, user))
                continue;
            s->has_joined_group |= strcmp(name_of(user), s->answers.user) == 0;
            if (standalone_run(s, "usermod", "--append", "--groups", name_of(group),
                               name_of(user)) < 0)
                return -EIO;
        }
    return 0;
}

static int map_ids(struct standalone *s, struct renumbering *ret)
{
    for (enum id_kind kind = 0; kind < ID_KINDS; kind++) {
        struct id_map *map = &ret->maps[kind];

        FOR_EACH (account, s->former, id_kind_key(kind)) {
            if (!is_renumbered(kind, account))
                continue;
            if (map->count == ID_MAP_MAX)
                return standalone_fail(
                    s, "more than %d %ss have other ids than before; give them their former ones",
                    ID_MAP_MAX, kind_names[kind]);
            map->pairs[map->count++] =
                (struct id_pair){ former_id(account), present_id(kind, name_of(account)) };
        }
    }
    return 0;
}

/* The mount ignores a repeated request, which it knows by the recovery's id. */
static int request_renumbering(struct standalone *s)
{
    struct renumbering n = { .trash_end = 0 };
    VS_AUTO_FREE char *text = NULL;
    char path[MACHINE_PATH_BYTES];

    if (vs_id_from_text(former_word(s->former, "recovery"), &n.recovery) < 0)
        return standalone_fail(s, "%s/" MACHINE_RECORD_FILE " is damaged", s->data);
    if (map_ids(s, &n) < 0)
        return -EINVAL;
    text = renumbering_print(&n);
    if (text == NULL)
        return standalone_fail(s, "out of memory");
    snprintf(path, sizeof(path), "%s/" RENUMBERING_FILE, s->data);
    return machine_save_text(path, text, 0600, s->why);
}

/* Accounts that keep their ids come first, so that no new id takes one of those. */
static int create_all_accounts(struct standalone *s)
{
    if (create_accounts(s, ID_GROUP, false) < 0 || create_accounts(s, ID_GROUP, true) < 0)
        return -EIO;
    if (create_accounts(s, ID_USER, false) < 0 || create_accounts(s, ID_USER, true) < 0)
        return -EIO;
    return 0;
}

static int accounts_prepare(struct standalone *s)
{
    if (create_all_accounts(s) < 0 || add_members(s) < 0)
        return -EIO;
    return accounts_need_renumbering(s) ? request_renumbering(s) : 0;
}

static int accounts_apply(struct standalone *s)
{
    if (accounts_await_renumbering(s))
        return standalone_fail(s, "the files still have their former ids; the library must be "
                                  "mounted writable");
    s->outcome = "have their former files and groups";
    return 0;
}

const struct step step_accounts = { .name = "accounts",
                                    .is_essential = true,
                                    .differs = accounts_differ,
                                    .print_plan = accounts_print_plan,
                                    .prepare = accounts_prepare,
                                    .apply = accounts_apply };

/* ---- a mount before setup ---- */

int standalone_adopt_former_accounts(const char *data, char why[VS_WHY_BYTES])
{
    const struct cli_args args = { .data = data };
    struct standalone *s = standalone_new(&args);
    int r;

    if (s == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    r = create_all_accounts(s);
    if (r == 0 && accounts_need_renumbering(s))
        r = request_renumbering(s);
    if (r < 0)
        vs_why_printf(why, "cannot restore the owners of the files (%.800s); run: vstackfs setup",
                      s->why);
    standalone_free(s);
    return r;
}

/* ---- the owners of a mirror's files ---- */

static void print_owner(enum id_kind kind, const struct vs_json *account)
{
    const char *name = name_of(account), *noun = kind_names[kind];

    if (present_id(kind, name) == ID_NONE)
        fprintf(stderr, "The %s %s is created%s.\n", noun, name,
                kind == ID_USER ? ", without a login or a password" : "");
    if (is_renumbered(kind, account))
        fprintf(stderr, "The files of the %s %s get its id on this machine, not %u.\n", noun, name,
                former_id(account));
}

/* Who was removed from a group since the mirror's last run must not join it again. */
int standalone_restore_owners(struct vs_json *record, bool is_dry_run, struct renumbering *ret,
                              char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct standalone *s = calloc(1, sizeof(*s));
    VS_AUTO_FD int lock = machine_lock(why);

    if (lock < 0)
        return lock;
    if (s == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    for (size_t i = 0; i < vs_json_count(vs_json_get(record, "groups")); i++)
        vs_json_set(vs_json_edit(record, "groups", i), "members", vs_json_array());
    s->former = record;
    for (enum id_kind kind = 0; kind < ID_KINDS; kind++)
        FOR_EACH (account, record, id_kind_key(kind))
            if (is_wanted(s, kind, account))
                print_owner(kind, account);
    if (is_dry_run || (create_all_accounts(s) == 0 && map_ids(s, ret) == 0))
        return 0;
    return vs_explain(-EIO, why, "%s", s->why);
}
