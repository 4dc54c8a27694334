/* mount_options: resolves the paths of a command line, and checks its options against each other.
 */
#include "fs/daemon/mount_options.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/file.h"
#include "fs/admin/up/cluster_mounts.h"
#include "fs/daemon/path_memo.h"
#include "fs/mount/alerts/alert.h"
#include "fs/mount/point/mount_point.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define refuse(why, ...) vs_explain(-EINVAL, why, __VA_ARGS__)

/* Point *ret to the absolute form of a path, which need not exist. */
static int mount_absolute(struct mount_options *o, const char *path, const char **ret, char *why)
{
    char whole[2 * MOUNT_POINT_PATH_BYTES] = "", real[MOUNT_POINT_PATH_BYTES];

    if (path_memo_find(path) != NULL)
        return mount_options_keep(o, path_memo_find(path), ret, why);
    if (path[0] != '/' && getcwd(whole, MOUNT_POINT_PATH_BYTES) == NULL)
        return refuse(why, "the current directory cannot be read (%s); use absolute paths",
                      strerror(errno));
    if (strlen(whole) + strlen(path) + 2 > MOUNT_POINT_PATH_BYTES)
        return refuse(why, "the path %.200s... is too long", path);
    snprintf(whole + strlen(whole), MOUNT_POINT_PATH_BYTES, "%s%s", path[0] != '/' ? "/" : "",
             path);
    mount_point_resolve(whole, real);
    if (path_memo_add(path, real) < 0)
        return refuse(why,
                      "the command line is too long; add further disks with `vstackfs node add`");
    return mount_options_keep(o, real, ret, why);
}

static int mount_resolve_paths(struct mount_options *o, char *why)
{
    int r = 0;

    for (const struct conf_option *row = mount_command.options; r == 0 && row->syntax; row++) {
        const char **path = mount_option_path(o, row);

        if (path != NULL)
            r = mount_absolute(o, *path, path, why);
    }
    for (unsigned i = 0; r == 0 && i < o->fs.disk_count; i++)
        if (!s3_place_is(o->fs.disks[i]))
            r = mount_absolute(o, o->fs.disks[i], &o->fs.disks[i], why);
    return r;
}

/* Write the address of each bucket in full, with the options that count for all of them. */
static int mount_buckets(struct mount_options *o, char *why)
{
    char full[S3_PLACE_BYTES], said[VS_WHY_BYTES];
    int r = 0;

    for (unsigned i = 0; r == 0 && i < o->fs.disk_count; i++)
        if (s3_place_is(o->fs.disks[i]))
            r = s3_place_complete(o->fs.disks[i], &o->bucket, full, said) < 0
                    ? refuse(why, "%s", said)
                    : mount_options_keep(o, full, &o->fs.disks[i], why);
    return r;
}

bool mount_conf_allows_other(const char *path)
{
    static const char want[] = "user_allow_other";
    FILE *f = fopen(path, "re");
    char line[256];
    bool allows = false;

    while (f != NULL && !allows && fgets(line, sizeof(line), f) != NULL) {
        size_t blank = strspn(line, " \t");

        allows = strncmp(line + blank, want, sizeof(want) - 1) == 0 &&
                 strchr(" \t\r\n#", line[blank + sizeof(want) - 1]) != NULL;
    }
    if (f != NULL)
        fclose(f);
    return allows;
}

static int mount_default_data(struct mount_options *o, char *why)
{
    const char *xdg = getenv("XDG_DATA_HOME"), *home = getenv("HOME");
    char path[2 * MOUNT_POINT_PATH_BYTES];

    if (getuid() == 0)
        return mount_absolute(o, "/var/lib/vstack", &o->fs.data_dir, why);
    if (xdg != NULL && xdg[0] == '/')
        snprintf(path, sizeof(path), "%s/vstack", xdg);
    else
        snprintf(path, sizeof(path), "%s/.local/share/vstack", home != NULL ? home : "");
    return mount_absolute(o, path, &o->fs.data_dir, why);
}

/* Say whether the cluster file names metadata replicas. data_claim_check() reports what is wrong
 * with the file. */
static bool mount_has_metas(const char *cluster_file)
{
    VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
    char why[VS_WHY_BYTES];
    int r = file != NULL ? cluster_file_load(cluster_file, file, why) : -ENOMEM;

    return (r == 0 || r == -EKEYEXPIRED) && file->metas_count > 0;
}

/* Set the data directory of a mount with --cluster and without --data: the directory of the cluster
 * file, or, if replicas hold the metadata, one below it for this mount point. */
static int mount_cluster_data(struct mount_options *o, char *why)
{
    char name[CLUSTER_MOUNTS_NAME_BYTES] = "", path[2 * MOUNT_POINT_PATH_BYTES];
    int dir_len = (int)(strrchr(o->fs.cluster_file, '/') - o->fs.cluster_file);

    if (mount_has_metas(o->fs.cluster_file))
        cluster_mounts_name(o->fs.mountpoint, name);
    snprintf(path, sizeof(path), "%.*s%s%s", dir_len, o->fs.cluster_file,
             name[0] != '\0' || dir_len == 0 ? "/" : "", name);
    return mount_absolute(o, path, &o->fs.data_dir, why);
}

/* Take SOURCE, the first field of a line in fstab: a data directory, or the file of a cluster. */
static int mount_source(struct mount_options *o, const char *source, char *why)
{
    struct stat st;
    const char *path = "";
    int r = mount_absolute(o, source, &path, why);

    if (r == 0 && stat(path, &st) == 0 && S_ISREG(st.st_mode))
        o->fs.cluster_file = path;
    else if (r == 0)
        o->fs.data_dir = path;
    return r;
}

static bool path_is_below(const char *path, const char *dir)
{
    size_t n = strlen(dir);

    return strncmp(path, dir, n) == 0 && (path[n] == '\0' || path[n] == '/');
}

static int mount_options_check(struct mount_options *o, char *why)
{
    if (path_is_below(o->fs.data_dir, o->fs.mountpoint))
        return refuse(why, "the data directory %.150s must not be below the mount point %.150s",
                      o->fs.data_dir, o->fs.mountpoint);
    if (o->fs.cache_dir != NULL && path_is_below(o->fs.cache_dir, o->fs.mountpoint))
        return refuse(why, "--cache-dir %.150s must not be below the mount point %.150s",
                      o->fs.cache_dir, o->fs.mountpoint);
    if (o->fs.cache_dir == NULL && o->fs.cache_dir_bytes > 0)
        return refuse(why, "--cache-size requires --cache-dir DIR");
    if (o->fs.cluster_file != NULL && o->fs.disk_count > 0)
        return refuse(why, "--disk and --cluster are mutually exclusive");
    for (unsigned i = 0; i < o->fs.disk_count; i++)
        for (unsigned j = 0; j < i; j++)
            if (strcmp(o->fs.disks[i], o->fs.disks[j]) == 0)
                return refuse(why, "--disk %.200s is given twice", o->fs.disks[i]);
    if (o->fs.allow_other && getuid() != 0 && !mount_conf_allows_other(MOUNT_FUSE_CONF))
        return vs_explain(-EPERM, why,
                          "-o allow_other needs the line user_allow_other in " MOUNT_FUSE_CONF
                          "; without that option only you see the mount");
    return 0;
}

int mount_options_parse(struct mount_options *o, int argc, char **argv, char why[VS_WHY_BYTES])
{
    int r;

    *o = (struct mount_options){ .flags = MOUNT_FLAGS_DEFAULT };
    o->alerts.space_percent = SPACE_WATCH_PERCENT_DEFAULT;
    path_memo_clear();
    o->key.may_ask = isatty(STDIN_FILENO) == 1;
    o->fs.key_source = &o->key;
    o->fs.allow_other = getuid() == 0 || mount_conf_allows_other(MOUNT_FUSE_CONF);
    r = vs_conf_parse(&mount_command, o, argc, argv, why);
    if (r == 0)
        r = mount_resolve_paths(o, why);
    if (r < 0)
        return r;
    if (o->operands[0] == NULL)
        return refuse(why, "missing mount point; see vstackfs mount --help");
    o->fs.read_only = (o->flags & MOUNT_FLAG_RDONLY) != 0;
    r = mount_absolute(o, o->operands[o->operands[1] != NULL], &o->fs.mountpoint, why);
    o->alerts.mountpoint = o->fs.mountpoint;
    o->alerts.interval_ms = o->alert_interval_s * 1000;
    if (r == 0 && o->operands[1] != NULL && o->fs.data_dir == NULL && o->fs.cluster_file == NULL)
        r = mount_source(o, o->operands[0], why);
    if (r == 0 && o->fs.cluster_file != NULL && o->fs.data_dir == NULL)
        r = mount_cluster_data(o, why);
    if (r == 0 && o->fs.data_dir == NULL)
        r = mount_default_data(o, why);
    if (r == 0)
        r = mount_buckets(o, why);
    return r < 0 ? r : mount_options_check(o, why);
}
