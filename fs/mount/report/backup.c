/* backup: writes a backup file. Failure: the unfinished file is removed; an existing file is
 * unchanged. */
#include "fs/mount/report/backup.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/cluster/file.h"
#include "common/os/text_file.h"
#include "meta/report/connection.h"
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int backup_write(void *arg, const void *bytes, size_t len)
{
    return fd_write_all(*(int *)arg, bytes, len);
}

/* Give the finished file its name. If the name cannot be made durable, it is removed again, because
 * a power cut could remove it later. */
static int backup_name(const char *part, const char *path)
{
    VS_AUTO_FREE char *copy = strdup(path);
    VS_AUTO_FD int dir = -1;
    int r;

    if (copy == NULL)
        return -ENOMEM;
    dir = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir < 0 || rename(part, path) < 0)
        return -errno;
    if (fsync(dir) == 0)
        return 0;
    r = -errno;
    (void)unlink(path);
    return r;
}

static int backup_file(struct meta_client *meta, const char *path, struct meta_backup_result *ret)
{
    VS_AUTO_FREE char *part = NULL;
    int fd, r;

    if (access(path, F_OK) == 0)
        return -EEXIST;
    if (asprintf(&part, "%s.part", path) < 0)
        return -ENOMEM;
    fd = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return -errno;
    r = meta_backup(meta, false, vs_real_ns(&vs_clock_system), backup_write, &fd, ret);
    if (r == 0 && fsync(fd) < 0)
        r = -errno;
    close(fd);
    if (r == 0)
        r = backup_name(part, path);
    if (r < 0)
        (void)unlink(part);
    return r;
}

int backup_run(struct vsfs *fs, const char *path, struct vs_json *answer)
{
    struct meta_backup_result result;
    size_t under = strlen(fs->opt.mountpoint);
    int r;

    if (strncmp(path, fs->opt.mountpoint, under) == 0 && path[under] == '/')
        return -EXDEV; /* The mount would wait for itself. */
    r = backup_file(fs->meta, path, &result);
    if (r < 0)
        return r;
    vs_json_set_u64(answer, "slot", result.slot);
    vs_json_set_u64(answer, "bytes", result.bytes);
    vs_json_set_u64(answer, "registers", result.registers);
    vs_info("backup %s: slot %llu, %llu bytes", path, (unsigned long long)result.slot,
            (unsigned long long)result.bytes);
    return 0;
}

/* ---- backup of a cluster ---- */

int backup_cluster(const char *cluster_file, const char *path, struct meta_backup_result *ret,
                   char why[VS_WHY_BYTES])
{
    VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
    char said[VS_WHY_BYTES] = "";
    struct meta_connection replicas;
    int r = file != NULL ? cluster_file_load(cluster_file, file, said) : -ENOMEM;

    if (r < 0)
        return vs_explain(r, why, "%.900s", said[0] != '\0' ? said : vs_err_text(r));
    if (file->metas_count == 0)
        return vs_explain(
            -EINVAL, why,
            "%.600s: this cluster's metadata is held by its only mount; while it is mounted, run: "
            "vstackfs backup FILE --mount MNT",
            cluster_file);
    r = meta_connection_open(&replicas, file, cluster_file);
    if (r == 0)
        r = backup_file(replicas.meta, path, ret);
    meta_connection_close(&replicas);
    if (r == -VS_EDOWN)
        vs_why_printf(
            why,
            "no majority of the metadata replicas in %.600s responds; see vstackfs status, "
            "and start them (%s)",
            cluster_file, cluster_file_start_advice(cluster_file));
    else if (r < 0) /* A failing disk may also refuse to remove the file. */
        vs_why_printf(why, "%.600s: %s; %s", path, vs_err_text(r),
                      r == -EEXIST || access(path, F_OK) < 0
                          ? "nothing was written"
                          : "the file may not survive a power cut: back up to another disk");
    return r;
}
