/* trash: see the header. */
#include "fs/admin/copy/trash.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/mount/trash/request.h"
#include "meta/model/trash_subtree.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/xattr.h>

#define SAVED_XATTR "user.vstackfs.trash" /* "POLICY START_SECONDS" */
#define SAVED_BYTES 48

/* Return the path of the source from the root of the library. */
static const char *source_path(const struct copy *c)
{
    const char *below = c->sources->path + strlen(c->library.mount);

    return below + (*below == '/');
}

/* Returns the response, or NULL. */
static struct vs_json *request(const struct copy *c, enum trash_verb verb, int policy)
{
    VS_AUTO_FD int fd = cli_open_control(c->library.mount, TRASH_FILE_NAME, O_RDONLY);
    struct trash_request q = { .verb = verb, .days = policy };
    struct vs_json *response = NULL;

    snprintf(q.path, sizeof(q.path), "%s", verb == TRASH_POLICY ? source_path(c) : "");
    if (fd >= 0 && ioctl(fd, TRASH_IOCTL, &q) == 0)
        (void)cli_control_read(fd, c->library.mount, &response);
    return response;
}

static bool perform(const struct copy *c, enum trash_verb verb, int policy)
{
    CLI_AUTO_JSON struct vs_json *response = request(c, verb, policy);

    return response != NULL;
}

/* Return what follows the source's path in a path of a response, or NULL if it is not within. */
static const char *below_source(const struct copy *c, const char *path)
{
    CLI_AUTO_JSON struct vs_json *encoded = vs_json_object();
    size_t len;

    vs_json_set_text(encoded, "path", source_path(c));
    len = strlen(cli_text(encoded, "path"));
    return path != NULL && strncmp(path, cli_text(encoded, "path"), len) == 0 &&
                   (len == 0 || path[len] == '/' || path[len] == '\0')
               ? path + len
               : NULL;
}

/* Returns the policy, or a negative errno. */
static int read_saved(const struct copy *c, unsigned long long *ret_start_s)
{
    char text[SAVED_BYTES] = "";

    if (fgetxattr(c->sources->fd, SAVED_XATTR, text, sizeof(text) - 1) < 0)
        return -errno;
    *ret_start_s = strtoull(text + strcspn(text, " "), NULL, 10);
    return *ret_start_s > 0 ? trash_policy_parse(text, strcspn(text, " ")) : -EINVAL;
}

static bool has_files(const struct vs_json *response)
{
    const struct vs_json *trash = vs_json_get(response, "trash");

    return cli_number(trash, "files") > cli_number(trash, "held_files");
}

int copy_trash_suspend(const struct copy *c)
{
    CLI_AUTO_JSON struct vs_json *now = NULL;
    const char *rest;
    char text[SAVED_BYTES];

    if (cli_number(vs_json_get(c->library.status, "trash"), "days") == 0)
        return 0;
    now = request(c, TRASH_POLICY, -1);
    rest = below_source(c, vs_json_get_text(now, "policy_set_on"));
    /* What was deleted earlier in this second must not count as exported. */
    snprintf(text, sizeof(text), "%.16s %lld", rest != NULL ? cli_text(now, "policy") : "inherit",
             (long long)(vs_real_ns(&vs_clock_system) / VS_NS_PER_S) + has_files(now));
    if (now == NULL ||
        (fsetxattr(c->sources->fd, SAVED_XATTR, text, strlen(text), XATTR_CREATE) < 0 &&
         errno != EEXIST) ||
        !perform(c, TRASH_POLICY, TRASH_POLICY_OFF))
        return cli_fail("%s: cannot turn off its trash, which would keep the space; run this as "
                        "root, or run vstackfs trash config days=0",
                        c->sources->path);
    return 0;
}

bool copy_trash_purge(const struct copy *c)
{
    CLI_AUTO_JSON struct vs_json *state = NULL, *list = NULL;
    unsigned long long start_s = 0;
    const int policy = read_saved(c, &start_s);
    bool has_own = false, has_others = false, may_empty;

    if (policy < 0)
        return policy == -ENODATA;
    state = request(c, TRASH_POLICY, -1);
    if (state != NULL && !has_files(state))
        return true;
    list = request(c, TRASH_LIST, -1);
    for (const struct vs_json *e = vs_json_first(vs_json_get(list, "entries")); e != NULL;
         e = vs_json_next(e)) {
        if (vs_json_get(e, "hold") != NULL || strcmp(cli_text(e, "type"), "file") != 0)
            continue;
        if (cli_number(e, "time_s") >= start_s && strcmp(cli_text(e, "change"), "deleted") == 0 &&
            below_source(c, vs_json_get_text(e, "path")) != NULL)
            has_own = true;
        else
            has_others = true;
    }
    /* Outside the source, a file could reach the trash between the listing and this request. */
    may_empty = !has_others && source_path(c)[0] == '\0';
    return list != NULL && (!has_own || (may_empty && perform(c, TRASH_EMPTY, -1)));
}

int copy_trash_resume(const struct copy *c)
{
    unsigned long long start_s;
    const int policy = read_saved(c, &start_s);

    if (policy == -ENODATA)
        return 0;
    if (!copy_trash_purge(c))
        (void)cli_fail("warning: some exported files take space in the trash; vstackfs trash "
                       "empty deletes them, and all other files in it");
    if (policy < 0 || !perform(c, TRASH_POLICY, policy) ||
        fremovexattr(c->sources->fd, SAVED_XATTR) < 0)
        return cli_fail("%s: its trash may still be off; see vstackfs trash policy",
                        c->sources->path);
    return 0;
}
