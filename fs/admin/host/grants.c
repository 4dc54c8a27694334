/* grants: sends the commands of fs/mount/report/control_folder.h. */
#include "fs/admin/host/grants.h"
#include "common/base/array.h"
#include "common/base/buf.h"
#include "common/base/cleanup.h"
#include "fs/admin/support/command.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define BLOCK_BYTES        65536u
#define RESPONSE_BYTES_MAX (64u << 20)

static int read_all(int fd, struct vs_buf *ret)
{
    ssize_t n;

    do {
        const int r = vs_buf_reserve(ret, BLOCK_BYTES, RESPONSE_BYTES_MAX);

        if (r < 0)
            return r;
        n = read(fd, ret->data + ret->len, BLOCK_BYTES);
        ret->len += n > 0 ? (size_t)n : 0;
    } while (n > 0);
    return n < 0 ? -errno : 0;
}

/* Frees `command`. Unlike cli_command_ask() it prints nothing. The caller frees *ret in any case.
 */
static int ask(const char *mountpoint, struct vs_json *command, struct vs_json **ret, char *why)
{
    VS_AUTO_FREE char *text = vs_json_print(command, false);
    struct vs_buf response = { 0 };
    VS_AUTO_FD int fd = -1;
    char path[PATH_MAX];
    const char *error;
    bool is_ok = false;

    vs_json_free(command);
    if (text == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    snprintf(path, sizeof(path), "%s/.vstack/control", mountpoint);
    fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0 || write(fd, text, strlen(text)) < 0) {
        const int r = -errno;

        return vs_explain(r, why, "%.300s: %s; see vstackfs status", path, vs_err_text(r));
    }
    if (read_all(fd, &response) == 0 &&
        vs_json_parse_report((const char *)response.data, response.len, ret) == 0)
        (void)vs_json_get_bool(*ret, "ok", &is_ok);
    vs_buf_close(&response);
    if (is_ok)
        return 0;
    error = vs_json_get_text(*ret, "error");
    return vs_explain(-EINVAL, why, "%s",
                      error != NULL ? error : "the mount does not respond; see vstackfs status");
}

static struct vs_json *folder_command(uint64_t folder)
{
    struct vs_json *command = cli_request("folder", NULL);

    vs_json_set_u64(command, "inode", folder);
    return command;
}

static const char *path_of(const struct vs_json *folder)
{
    const char *path = vs_json_get_text(folder, "path");

    return path != NULL && path[0] != '\0' ? path : ".";
}

static const char *grants_of(const struct vs_json *folder)
{
    const char *text = vs_json_get_text(folder, GRANTS_SETTING);

    return text != NULL ? text : "";
}

static int add_grants(const struct vs_json *folder, struct folder_grants *to)
{
    const char *pos = grants_of(folder);
    struct folder_grant g;

    if (vs_json_get_u64(folder, "inode", &g.folder) < 0)
        return -EPROTO;
    while (grants_next(&pos, &g.grant)) {
        if (vs_array_room(to->v, to->count, to->cap) < 0)
            return -ENOMEM;
        g.path = strdup(path_of(folder));
        if (g.path == NULL)
            return -ENOMEM;
        to->v[to->count++] = g;
    }
    return 0;
}

int grants_list(const char *mountpoint, struct folder_grants *ret, char why[VS_WHY_BYTES])
{
    CLI_AUTO_JSON struct vs_json *response = NULL;
    int r = ask(mountpoint, cli_request("folders", NULL), &response, why);

    *ret = (struct folder_grants){ 0 };
    if (r < 0)
        return r;
    for (const struct vs_json *folder = vs_json_first(vs_json_get(response, "folders"));
         r == 0 && folder != NULL; folder = vs_json_next(folder))
        r = add_grants(folder, ret);
    return r < 0 ? vs_explain(r, why, "cannot list the grants: %s", vs_err_text(r)) : 0;
}

void grants_close(struct folder_grants *all)
{
    for (size_t n = 0; n < all->count; n++)
        free(all->v[n].path);
    free(all->v);
    *all = (struct folder_grants){ 0 };
}

int grants_set(const char *mountpoint, uint64_t folder, const struct grant *g,
               char why[VS_WHY_BYTES])
{
    CLI_AUTO_JSON struct vs_json *before = NULL, *after = NULL;
    struct vs_json *command, *set;
    char text[GRANTS_TEXT_BYTES];
    int r = ask(mountpoint, folder_command(folder), &before, why);

    if (r < 0)
        return r;
    r = grants_replace(grants_of(vs_json_get(before, "folder")), g, text);
    if (r == -E2BIG)
        return vs_explain(r, why, "%.300s has no space for another grant",
                          path_of(vs_json_get(before, "folder")));
    if (r < 0)
        return vs_explain(r, why, "%.32s: this name or its ids cannot have a grant", g->name);
    command = folder_command(folder);
    set = vs_json_object();
    vs_json_set_text(set, GRANTS_SETTING, text);
    vs_json_set(command, "set", set);
    return ask(mountpoint, command, &after, why);
}

int grants_folder_path(const char *mountpoint, uint64_t folder, char ret[PATH_MAX],
                       char why[VS_WHY_BYTES])
{
    CLI_AUTO_JSON struct vs_json *response = NULL;
    const int r = ask(mountpoint, folder_command(folder), &response, why);

    if (r == 0)
        snprintf(ret, PATH_MAX, "%s", path_of(vs_json_get(response, "folder")));
    return r;
}
