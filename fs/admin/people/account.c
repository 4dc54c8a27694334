/* account: see the header. */
#include "fs/admin/people/account.h"
#include "common/base/assert.h"
#include "fs/admin/host/machine_record.h"
#include "fs/admin/host/program.h"
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>

#define ORDINARY_ID_MIN 1000 /* UID_MIN and UID_MAX of login.defs(5) */
#define ORDINARY_ID_MAX 60000
#define NOBODY_ID       65534
#define ENTRY_BYTES     65536

/* The web helper has other threads that look up users, so only reentrant calls are used. */
struct group_entry {
    struct group group;
    char texts[ENTRY_BYTES];
};

static const struct group *find_group(const char *name, struct group_entry *space)
{
    struct group *found = NULL;

    (void)getgrnam_r(name, &space->group, space->texts, sizeof(space->texts), &found);
    return found;
}

static bool lists_member(const struct group *group, const char *name)
{
    for (size_t i = 0; group != NULL && group->gr_mem[i] != NULL; i++)
        if (strcmp(group->gr_mem[i], name) == 0)
            return true;
    return false;
}

struct account account_find(const char *name)
{
    struct account a = { .uid = ACCOUNT_ID_NONE, .gid = ACCOUNT_ID_NONE };
    struct passwd user, *found = NULL;
    const struct group *group;
    struct group_entry space;

    (void)getpwnam_r(name, &user, space.texts, sizeof(space.texts), &found);
    if (found == NULL)
        return a;
    a = (struct account){ .exists = true, .uid = user.pw_uid, .gid = user.pw_gid };
    a.is_service = a.uid < ORDINARY_ID_MIN || a.uid == NOBODY_ID;
    group = find_group(MACHINE_GROUP, &space);
    a.has_library = lists_member(group, name) || (group != NULL && group->gr_gid == a.gid);
    group = find_group(MACHINE_PEOPLE_GROUP, &space);
    if (group == NULL || a.is_service)
        return a;
    a.is_ours = group->gr_gid == a.gid;
    a.is_person = lists_member(group, name);
    return a;
}

struct vs_json *account_list_people(void)
{
    struct vs_json *names = vs_json_array();
    struct group_entry space;
    const struct group *group = find_group(MACHINE_PEOPLE_GROUP, &space);

    for (size_t i = 0; group != NULL && group->gr_mem[i] != NULL; i++)
        if (account_find(group->gr_mem[i]).is_person)
            vs_json_add_text(names, group->gr_mem[i]);
    return names;
}

bool account_id_is_free(uint32_t uid)
{
    struct passwd user, *found = NULL;
    char texts[ENTRY_BYTES];

    if (uid < ORDINARY_ID_MIN || uid > ORDINARY_ID_MAX)
        return false;
    return getpwuid_r(uid, &user, texts, sizeof(texts), &found) == 0 && found == NULL;
}

uint32_t account_library_gid(void)
{
    struct group_entry space;
    const struct group *group = find_group(MACHINE_GROUP, &space);

    return group != NULL ? group->gr_gid : ACCOUNT_ID_NONE;
}

static int create_account(const char *name, uint32_t uid, char *why)
{
    enum { FIXED_ARGUMENTS = 7 };
    const char *argv[FIXED_ARGUMENTS + 3] = { "useradd",
                                              "--no-create-home",
                                              "--home-dir=/nonexistent",
                                              "--shell=/usr/sbin/nologin",
                                              "--no-user-group",
                                              "--gid",
                                              MACHINE_PEOPLE_GROUP };
    const char **next = argv + FIXED_ARGUMENTS;
    char id[sizeof("--uid=4294967295")];

    snprintf(id, sizeof(id), "--uid=%u", uid);
    if (account_id_is_free(uid))
        *next++ = id;
    *next = name;
    return program_run(argv, NULL, NULL, why);
}

int account_enrol(const char *name, uint32_t uid, char why[VS_WHY_BYTES])
{
    const struct account a = account_find(name);
    struct group_entry space;
    int r = 0;

    VS_ASSERT(name[0] != '-' && !a.is_service);
    if (find_group(MACHINE_PEOPLE_GROUP, &space) == NULL)
        r = program_run(PROGRAM_ARGV("groupadd", "--system", MACHINE_PEOPLE_GROUP), NULL, NULL,
                        why);
    if (r == 0 && !a.exists)
        r = create_account(name, uid, why);
    if (r < 0 || a.is_person)
        return r;
    return program_run(PROGRAM_ARGV("gpasswd", "--add", name, MACHINE_PEOPLE_GROUP), NULL, NULL,
                       why);
}

int account_retire(const char *name, char why[VS_WHY_BYTES])
{
    if (!account_find(name).is_person)
        return 0;
    return program_run(PROGRAM_ARGV("gpasswd", "--delete", name, MACHINE_PEOPLE_GROUP), NULL, NULL,
                       why);
}
