/* The files that V-Stack has found under its own names, and kept (common/foreign/foreign_file.h).
 * A directory that cannot be read, or whose disk is in standby, is left out. */
#include "common/base/cleanup.h"
#include "common/cluster/file.h"
#include "common/foreign/foreign_file.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/commands/doctor_impl.h"
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* A new access time would be written later, and wake the disk. Only the owner may avoid that. */
static DIR *open_directory(const char *path)
{
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOATIME | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(fd) : opendir(path);

    if (fd >= 0 && dir == NULL)
        close(fd);
    return dir;
}

static void check_directory(struct doctor *d, const char *path)
{
    DIR *dir = path[0] == '/' ? open_directory(path) : NULL;
    const struct dirent *e;

    if (dir == NULL)
        return;
    while ((e = readdir(dir)) != NULL)
        if (foreign_file_is_kept_name(e->d_name))
            doctor_found(d, "foreign", "move it elsewhere if it is yours; otherwise delete it",
                         "%s/%s had the name of one of V-Stack's files, but not its content", path,
                         e->d_name);
    closedir(dir);
}

void doctor_check_foreign_data(struct doctor *d, const char *data)
{
    char meta[PATH_MAX];

    check_directory(d, data);
    if (data[0] == '/' && snprintf(meta, sizeof(meta), "%s/meta", data) < (int)sizeof(meta))
        check_directory(d, meta);
}

static void check_replicas(struct doctor *d, const char *cluster_file)
{
    VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
    char why[VS_WHY_BYTES];

    if (file == NULL || cluster_file_read(cluster_file, file, why) < 0)
        return;
    for (unsigned i = 0; i < file->metas_count; i++)
        check_directory(d, file->metas[i].data);
}

void doctor_check_foreign_files(struct doctor *d, const struct vs_json *status)
{
    const char *cluster_file = vs_json_get_text(status, "cluster");

    doctor_check_foreign_data(d, cli_text(status, "data"));
    if (cluster_file != NULL)
        check_replicas(d, cluster_file);
    for (const struct vs_json *n = vs_json_first(vs_json_get(status, "nodes")); n != NULL;
         n = vs_json_next(n)) {
        const bool may_hang = cli_state_is(n, "down") || vs_json_get(n, "hung") != NULL;
        const bool may_sleep = vs_json_get(n, "idle") != NULL;

        if (!may_hang && !may_sleep)
            check_directory(d, cli_text(n, cluster_file != NULL ? "data" : "path"));
    }
}
