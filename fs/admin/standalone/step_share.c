/* step_share: a writable Samba share without guests, in a file that Samba's own includes. */
#include "common/base/cleanup.h"
#include "fs/admin/standalone/impl.h"
#include "fs/admin/standalone/own_file.h"
#include <stdio.h>
#include <string.h>

#define SHARE_NAMES_MAX 100

/* mount-examples/smb.conf explains these settings. */
#define SHARE_TEXT                                                                                 \
    "[%s]\n"                                                                                       \
    "    path = %s\n"                                                                              \
    "    read only = no\n"                                                                         \
    "    guest ok = no\n"                                                                          \
    "    valid users = @" STANDALONE_GROUP "\n"                                                    \
    "    create mask = 0664\n"                                                                     \
    "    directory mask = 0775\n"                                                                  \
    "    root preexec = mountpoint -q %s\n"                                                        \
    "    root preexec close = yes\n"
#define MODULES_TEXT                                                                               \
    "    vfs objects = catia fruit streams_xattr shadow_copy2\n"                                   \
    "    fruit:metadata = stream\n"                                                                \
    "    fruit:veto_appledouble = no\n"                                                            \
    "    fruit:encoding = native\n"                                                                \
    "    shadow:mountpoint = %s\n"                                                                 \
    "    shadow:snapdir = .vstack/snapshots\n"                                                     \
    "    shadow:sort = desc\n"

bool share_is_wanted(const struct standalone *s)
{
    return s->answers.share[0] != '\0' && samba_is_installed();
}

static struct own_file share_file(const struct standalone *s)
{
    const char *path = s->mountpoint;

    if (!samba_has_modules())
        return own_file_make(SHARE_FILE, SHARE_TEXT, s->answers.share, path, path);
    return own_file_make(SHARE_FILE, SHARE_TEXT MODULES_TEXT, s->answers.share, path, path, path);
}

/* Samba silently merges shares that have the same name. The name that a former system disk had is
 * therefore only the first choice. */
int share_choose_name(struct standalone *s)
{
    char heading[2 * STANDALONE_WORD_BYTES], *name = s->answers.share;
    const struct own_file share = share_file(s);
    const bool is_settled = name[0] != '\0' && samba_includes(share.path);
    VS_AUTO_FREE char *shares = NULL;

    if (is_settled || s->answers.user[0] == '\0' || !samba_is_installed())
        return 0;
    if (program_run(PROGRAM_ARGV("testparm", "-s", SAMBA_CONF), NULL, &shares, s->why) < 0)
        return -EINVAL;
    if (name[0] == '\0')
        snprintf(name, STANDALONE_WORD_BYTES, "videos");
    for (unsigned next = 2; next <= SHARE_NAMES_MAX; next++) {
        snprintf(heading, sizeof(heading), "\n[%s]", name);
        if (strcasestr(shares, heading) == NULL)
            return 0;
        snprintf(name, STANDALONE_WORD_BYTES, "videos%u", next);
    }
    return standalone_fail(s, "cannot find an unused name for the share in " SAMBA_CONF);
}

bool share_needs_password(const struct standalone *s)
{
    return share_is_wanted(s) && s->answers.user[0] != '\0' && !samba_has_account(s->answers.user);
}

static bool share_differs(const struct standalone *s)
{
    const struct own_file share = share_file(s);

    if (!share_is_wanted(s))
        return false;
    return own_file_is_due(&share) || !samba_includes(share.path) || share_needs_password(s);
}

static void share_print_plan(const struct standalone *s)
{
    const struct own_file share = share_file(s);

    standalone_print_line("share", "\\\\%s\\%s, for the group " STANDALONE_GROUP "%s", s->host,
                          s->answers.share,
                          samba_includes(share.path) ? "" : "; adds a line to smb.conf");
    if (s->answers.user[0] != '\0' && !share_needs_password(s))
        standalone_print_line("", "%s keeps the present Samba password", s->answers.user);
}

static void share_print_kept(const struct standalone *s)
{
    const struct own_file share = share_file(s);

    own_file_print_kept(&share);
}

static int add_account(struct standalone *s)
{
    if (s->secrets.password[0] == '\0')
        return standalone_fail(s, "the Samba account of %s was removed meanwhile", s->answers.user);
    return samba_set_password(s->answers.user, s->secrets.password, s->why);
}

static int share_apply(struct standalone *s)
{
    const struct own_file share = share_file(s);
    int r;

    if (!share_is_wanted(s))
        return 0;
    r = samba_include(s, &share);
    if (r == 0 && share_needs_password(s))
        r = add_account(s);
    if (r == 0)
        r = unit_start("smbd", s->why);
    if (r == 0)
        r = unit_control("reload", NULL, "smbd", s->why);
    s->outcome = "ready";
    return r;
}

const struct step step_share = { .name = "share",
                                 .differs = share_differs,
                                 .print_plan = share_print_plan,
                                 .print_kept = share_print_kept,
                                 .apply = share_apply };
