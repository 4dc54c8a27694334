/* step_access: the group whose members may write, and the defaults of a new library. The files of
 * an existing library keep their owners and permissions. */
#include "fs/admin/standalone/impl.h"
#include <grp.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

/* ---- the group ---- */

bool group_has_member(const char *group_name, const char *user)
{
    const struct group *group = getgrnam(group_name);

    for (size_t i = 0; group != NULL && group->gr_mem[i] != NULL; i++)
        if (strcmp(group->gr_mem[i], user) == 0)
            return true;
    return false;
}

static bool lacks_membership(const char *user)
{
    return user[0] != '\0' && !group_has_member(STANDALONE_GROUP, user);
}

static bool group_differs(const struct standalone *s)
{
    return getgrnam(STANDALONE_GROUP) == NULL || lacks_membership(s->answers.user);
}

static void group_print_plan(const struct standalone *s)
{
    standalone_print_line("group", STANDALONE_GROUP "%s%s",
                          s->answers.user[0] != '\0' ? ", with " : "", s->answers.user);
}

/* A library without a record of its accounts belongs to a former group, whose id is reused. */
static int create_group(struct standalone *s)
{
    char id[STANDALONE_WORD_BYTES];
    struct stat st;

    if (stat(s->mountpoint, &st) < 0 || getgrgid(st.st_gid) != NULL)
        return standalone_run(s, "groupadd", STANDALONE_GROUP);
    snprintf(id, sizeof(id), "%u", (unsigned)st.st_gid);
    return standalone_run(s, "groupadd", "--gid", id, STANDALONE_GROUP);
}

static int group_apply(struct standalone *s)
{
    if (getgrnam(STANDALONE_GROUP) == NULL && create_group(s) < 0)
        return -EIO;
    if (!lacks_membership(s->answers.user))
        return 0;
    s->has_joined_group = true;
    return standalone_run(s, "usermod", "--append", "--groups", STANDALONE_GROUP, s->answers.user);
}

const struct step step_group = { .name = "group",
                                 .is_essential = true,
                                 .differs = group_differs,
                                 .print_plan = group_print_plan,
                                 .apply = group_apply };

bool access_is_granted(const struct standalone *s)
{
    const struct group *group = getgrnam(STANDALONE_GROUP);
    struct stat st;

    if (group == NULL || stat(s->mountpoint, &st) < 0)
        return false;
    return st.st_gid == group->gr_gid && (st.st_mode & S_IWGRP) != 0;
}

/* ---- a new library ---- */

static struct posix_acl_xattr_entry acl_entry(uint16_t tag, uint16_t permissions)
{
    return (struct posix_acl_xattr_entry){ htole16(tag), htole16(permissions),
                                           htole32((uint32_t)ACL_UNDEFINED_ID) };
}

/* With a default ACL, the group can write to new files whatever their creator's umask is. */
static int share_directory(struct standalone *s, const char *name)
{
    const struct group *group = getgrnam(STANDALONE_GROUP);
    const uint16_t read_only = ACL_READ | ACL_EXECUTE, all = read_only | ACL_WRITE;
    const struct {
        struct posix_acl_xattr_header header;
        struct posix_acl_xattr_entry entries[3];
    } acl = { { htole32(POSIX_ACL_XATTR_VERSION) },
              { acl_entry(ACL_USER_OBJ, all), acl_entry(ACL_GROUP_OBJ, all),
                acl_entry(ACL_OTHER, read_only) } };
    char path[MACHINE_PATH_BYTES];

    snprintf(path, sizeof(path), "%s%s", s->mountpoint, name);
    if (group == NULL)
        return standalone_fail(s, "the group " STANDALONE_GROUP " does not exist");
    if (chown(path, 0, group->gr_gid) < 0 || chmod(path, MACHINE_SHARED_MODE) < 0 ||
        setxattr(path, "system.posix_acl_default", &acl, sizeof(acl), 0) < 0)
        return standalone_fail(s, "cannot give %s to the group: %s", path, strerror(errno));
    return 0;
}

static bool defaults_differ(const struct standalone *s)
{
    return !s->has_library;
}

/* The inbox comes first: it exists only while the library is mounted. */
static int defaults_apply(struct standalone *s)
{
    char setting[2 * STANDALONE_WORD_BYTES];

    if (share_directory(s, "/inbox") < 0 || share_directory(s, "") < 0)
        return -EIO;
    if (s->answers.scheme[0] == '\0')
        return 0;
    snprintf(setting, sizeof(setting), "cold=%s", s->answers.scheme);
    return standalone_run(s, "vstackfs", "redundancy", "config", setting, "--mount", s->mountpoint);
}

const struct step step_defaults = {
    .name = "defaults", .is_essential = true, .differs = defaults_differ, .apply = defaults_apply
};
