/* trash: see the header. */
#include "fs/admin/copy/trash.h"
#include "common/base/cleanup.h"
#include "fs/mount/trash/request.h"
#include "meta/model/trash_subtree.h"
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/xattr.h>

#define SAVED_XATTR "user.vstackfs.trash" /* "POLICY START_SECONDS" */
#define SAVED_BYTES 48

/* Send a request about `path` below the source. `fd` is the control file, which then has the
 * response. Returns 0 or a negative errno. */
static int request(const struct copy *c, int fd, const char *path, struct trash_request *q)
{
    const char *top = c->sources->path + strlen(c->library.mount);
    const char *slash = *top != '\0' && *path != '\0' ? "/" : "";

    top += *top == '/';
    if ((size_t)snprintf(q->path, sizeof(q->path), "%s%s%s", top, slash, path) >= sizeof(q->path))
        return -ENAMETOOLONG;
    return fd < 0 || ioctl(fd, TRASH_IOCTL, q) < 0 ? -EIO : 0;
}

static uint64_t trash_number(const struct vs_json *status, const char *key)
{
    return cli_number(vs_json_get(status, "trash"), key);
}

int copy_trash_bypass(struct copy *c, int dir, const char *path, uint64_t inode)
{
    const char *name = basename(path);
    const bool has_trash = trash_number(c->library.status, "days") > 0;
    struct trash_request q = { .verb = TRASH_DISCARD, .inode = inode };
    VS_AUTO_FD int control = cli_open_control(c->library.mount, TRASH_FILE_NAME, O_RDONLY);
    struct stat st;

    if (has_trash)
        (void)request(c, control, path, &q);
    /* A refusal is in the text of the response, so the name itself shows the result. */
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return errno == ENOENT ? 0 : -errno;
    if (st.st_ino != inode)
        return -ESTALE;
    c->trashed += has_trash;
    return unlinkat(dir, name, 0) < 0 ? -errno : 0;
}

void copy_trash_report(const struct copy *c)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(c->library.mount);

    if (c->trashed > 0)
        (void)cli_fail("warning: %" PRIu64 " exported files take space in the trash; bypassing it "
                       "needs root or the owner of the mount",
                       (uint64_t)c->trashed);
    if (trash_number(status, "held_files") > trash_number(c->library.status, "held_files"))
        (void)cli_fail("warning: the trash holds some exported files; see vstackfs trash ls");
}

int copy_trash_resume(const struct copy *c)
{
    struct trash_request q = { .verb = TRASH_POLICY };
    CLI_AUTO_JSON struct vs_json *response = NULL;
    char text[SAVED_BYTES] = "";
    VS_AUTO_FD int control = -1;

    if (fgetxattr(c->sources->fd, SAVED_XATTR, text, sizeof(text) - 1) < 0)
        return 0;
    q.days = trash_policy_parse(text, strcspn(text, " "));
    control = cli_open_control(c->library.mount, TRASH_FILE_NAME, O_RDONLY);
    if (q.days >= 0 && request(c, control, "", &q) == 0)
        (void)cli_control_read(control, c->library.mount, &response);
    if (response == NULL || fremovexattr(c->sources->fd, SAVED_XATTR) < 0)
        return cli_fail("%s: its trash may still be off; see vstackfs trash policy",
                        c->sources->path);
    return 0;
}

struct vs_json *copy_trash_ask(const char *mount, const struct trash_request *q)
{
    VS_AUTO_FD int fd = cli_open_control(mount, TRASH_FILE_NAME, O_RDONLY);
    struct vs_json *response = NULL;

    if (fd >= 0 && ioctl(fd, TRASH_IOCTL, q) == 0)
        (void)cli_control_read(fd, mount, &response);
    return response;
}
