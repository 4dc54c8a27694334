/* claim: recognises data directories. A directory that cannot be read passes this check, because
 * the start will fail on it and report the reason. */
#include "fs/mount/start/claim.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/file.h"
#include "common/os/mount_table.h"
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

/* Only V-Stack makes these files. One of them proves that it is a data directory, even if there are
 * others. */
static const char *const marks[] = { "meta",    "nodes",  "setup",        "setup.new",
                                     "staging", "mounts", "vstackfs.log", "metas" };

/* These files may be in a data directory and in any other directory, so they prove nothing. */
static const char *const neutral[] = {
    ".", "..", "lock", "lost+found", "disks", "cluster.json", "up.lock", "log",
};

static bool claim_has(const char *const names[], size_t count, const char *name)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(names[i], name) == 0)
            return true;
    return false;
}

/* 1: the directory has only files of other programs, and *ret_other is one of them. 0: it may be
 * used. */
static int claim_judge(const char *path, const char *cluster_file, char ret_other[256])
{
    DIR *dir = opendir(path);
    const char *file = cluster_file != NULL ? strrchr(cluster_file, '/') + 1 : "";
    const struct dirent *e;
    bool ours = false;

    ret_other[0] = '\0';
    while (dir != NULL && !ours && (e = readdir(dir)) != NULL) {
        ours = claim_has(marks, sizeof(marks) / sizeof(marks[0]), e->d_name);
        if (!ours && strcmp(e->d_name, file) != 0 &&
            !claim_has(neutral, sizeof(neutral) / sizeof(neutral[0]), e->d_name))
            snprintf(ret_other, 256, "%s", e->d_name);
    }
    if (dir != NULL)
        closedir(dir);
    return !ours && ret_other[0] != '\0';
}

static bool claim_lacks(const char *dir, const char *name)
{
    char path[DATA_PATH_BYTES];

    snprintf(path, sizeof(path), "%s/%s", dir, name);
    return access(path, F_OK) < 0 && errno == ENOENT;
}

int data_claim_check(const struct vsfs_options *o, char why[VS_WHY_BYTES])
{
    /* Each mount leaves staging/; a restored library has only meta/. */
    const bool is_new = claim_lacks(o->data_dir, "staging") && claim_lacks(o->data_dir, "meta");
    char other[256], mount_point[PATH_MAX];

    if (o->cluster_file != NULL) {
        VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
        int r = file != NULL ? cluster_file_load(o->cluster_file, file, why) : -ENOMEM;

        if (r == -ENOENT)
            vs_why_printf(why, "there is no cluster file %s; %s", o->cluster_file,
                          cluster_file_is_of_units(o->cluster_file)
                              ? "vstackfs setup or vstackfs join creates it"
                              : "vstackfs up --dir DIR creates a cluster and DIR/cluster.json");
        if (r < 0)
            return r;
    }
    if (is_new && o->existing)
        return data_dir_refuse_new(o, why);
    if (is_new && o->cluster_file == NULL && mount_table_disk_is_missing(o->data_dir, mount_point))
        return vs_explain(-ENODEV, why,
                          "%.200s is in /etc/fstab, but is not mounted; no library was created: "
                          "mount that disk",
                          mount_point);
    if (claim_judge(o->data_dir, o->cluster_file, other) == 0)
        return 0;
    vs_why_printf(why,
                  "the data directory %s contains other files (%s) and no library; nothing was "
                  "written: give --data an empty or a new directory",
                  o->data_dir, other);
    return -ENOTEMPTY;
}
