/* restore_target: compares the target of a restore with the directory that was mirrored. */
#include "common/base/cleanup.h"
#include "fs/admin/copy/mirror_owners.h"
#include "fs/admin/copy/mirror_rules.h"
#include "fs/admin/copy/mirror_settings.h"
#include "fs/admin/copy/restore.h"
#include "meta/model/attr.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

const char *restore_folder(const struct copy *c)
{
    const char *below = c->destinations->path + strlen(c->library.mount);

    return below + (*below == '/');
}

static bool is_same_library(const char *identity, const char *other)
{
    return strncmp(identity, other, strcspn(identity, "-") + 1) == 0;
}

/* `folder` is the path of what was mirrored, or NULL if it is an unknown folder. */
static bool is_mirrored_directory(const struct copy *c, const char *folder)
{
    CLI_AUTO_JSON struct vs_json *encoded = vs_json_object();
    char identity[MIRRORS_IDENTITY_BYTES];

    (void)mirror_identity(c->destinations->fd, identity);
    if (strcmp(identity, c->sources->mark.source) == 0)
        return true;
    if (folder == NULL)
        return restore_folder(c)[0] != '\0' && !is_same_library(identity, c->sources->mark.source);
    vs_json_set_text(encoded, "folder", restore_folder(c));
    return strcmp(cli_text(encoded, "folder"), folder) == 0;
}

/* Returns 1 if the target admits somebody whom the mirror keeps out, or a negative errno. */
static int find_narrowed_mode(const struct copy *c, mode_t *ret)
{
    VS_AUTO_FD int mirror = mirror_settings_open_top(c->sources->fd);
    const int target = c->destinations->fd;
    const bool has_same_acl =
        !copy_acl_is_missing(mirror, target) && !copy_acl_is_missing(target, mirror);
    struct stat theirs, ours;

    if (mirror_owners_stat(mirror, &theirs) < 0 || fstat(target, &ours) < 0)
        return -errno;
    *ret = mirror_narrowed_mode(&theirs, &ours, has_same_acl);
    return *ret != ours.st_mode;
}

int restore_check_target(struct copy *c, bool is_confirmed)
{
    CLI_AUTO_JSON struct vs_json *settings =
        mirror_settings_load(c->sources->fd, SETTINGS_OF_MIRROR);
    const bool is_whole = mirror_version_parse(c->sources->mark.source).inode == NS_INO_ROOT;
    const char *folder = is_whole ? "" : vs_json_get_text(settings, "folder");
    const char *mirror = c->sources->path, *target = c->destinations->path;
    mode_t mode;

    c->target.is_empty = copy_directory_is_empty(c->destinations->fd);
    c->target.was_mirrored = is_mirrored_directory(c, folder);
    if (c->target.was_mirrored)
        return 0;
    if (is_whole)
        (void)cli_fail(
            "warning: %s is the mirror of a whole library, and will not continue as that of %s",
            mirror, target);
    else
        (void)cli_fail(
            "warning: %s is the mirror of the folder %s, and will not continue as that of %s",
            mirror, folder != NULL ? folder : "(unknown)", target);
    if (c->target.is_empty)
        return 0;
    if (find_narrowed_mode(c, &mode) != 0)
        return cli_fail("%s: it admits users whom the mirrored directory kept out; restore into a "
                        "new, empty directory",
                        target);
    return cli_require_consent(is_confirmed);
}

int restore_top_permissions(const struct copy *c)
{
    const struct copy_root *from = c->sources, *to = c->destinations;
    /* The permissions of one folder must not become those of a whole library. */
    const bool stands_for_mirror = c->target.was_mirrored || restore_folder(c)[0] != '\0';
    VS_AUTO_FD int top = mirror_settings_open_top(from->fd);
    char why[VS_WHY_BYTES];
    struct stat theirs;
    mode_t mode = 0;
    int r;

    if (c->target.is_empty && stands_for_mirror) {
        if (mirror_owners_stat(top, &theirs) < 0)
            return cli_fail("%s: %s", from->path, strerror(errno));
        if (copy_attributes(top, &theirs, to->fd, why) < 0)
            return cli_fail("%s: %s; run this as root", from->path, why);
    }
    r = find_narrowed_mode(c, &mode);
    if (r < 0 || (r > 0 && fchmod(to->fd, mode & ALLPERMS) < 0) || fsync(to->fd) < 0)
        return cli_fail("%s: %s", to->path, strerror(errno));
    if (r > 0)
        (void)cli_fail("warning: %s admitted users whom the mirrored directory kept out, and now "
                       "has the mode %o; compare getfacl of both",
                       to->path, mode & ALLPERMS);
    return 0;
}
