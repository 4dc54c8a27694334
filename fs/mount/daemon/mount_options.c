/* mount_options: decodes and checks the command line of a mount. */
#include "fs/mount/daemon/mount_options.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/file.h"
#include "fs/admin/cluster/cluster_mounts.h"
#include "fs/mount/daemon/path_memo.h"
#include "fs/mount/peers/mount_lease.h"
#include "fs/mount/point/mount_point.h"
#include "fs/mount/report/alert.h"
#include "node/disk/store.h"
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define MOUNT_SIZE_MAX   (UINT64_C(1) << 50) /* of a cache or of the staging area */
#define refuse(why, ...) vs_explain(-EINVAL, why, __VA_ARGS__)

/* Copy a text into the options, and point *ret to the copy. */
static int mount_keep(struct mount_options *o, const char *text, const char **ret, char *why)
{
    size_t bytes = strlen(text) + 1;

    if (bytes > sizeof(o->texts) - o->texts_used)
        return refuse(why, "the command line is too long");
    *ret = memcpy(o->texts + o->texts_used, text, bytes);
    o->texts_used += bytes;
    return 0;
}

/* Point *ret to the absolute form of a path, which need not exist. */
static int mount_absolute(struct mount_options *o, const char *path, const char **ret, char *why)
{
    char whole[2 * MOUNT_POINT_PATH_BYTES] = "", real[MOUNT_POINT_PATH_BYTES];

    if (path_memo_find(path) != NULL)
        return mount_keep(o, path_memo_find(path), ret, why);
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
    return mount_keep(o, real, ret, why);
}

static int set_path(const struct conf_value *v)
{
    if (v->text[0] == '\0')
        return refuse(v->why, "missing value: %s", v->option->syntax);
    return mount_absolute(v->values, v->text, v->field, v->why);
}

static int set_path_or_stdin(const struct conf_value *v)
{
    return strcmp(v->text, "-") == 0 ? conf_text(v) : set_path(v);
}

static int add_disk(const struct conf_value *v)
{
    struct mount_options *o = v->values;
    struct conf_value disk = *v;

    if (o->fs.disk_count == STORE_SET_MAX)
        return refuse(v->why, "--disk is given more than %d times", STORE_SET_MAX);
    disk.field = &o->fs.disks[o->fs.disk_count++];
    return s3_place_is(v->text) ? conf_text(&disk) : set_path(&disk);
}

static int add_operand(const struct conf_value *v)
{
    struct mount_options *o = v->values;

    if (v->text[0] == '-')
        return refuse(v->why, "unknown option '%.200s'; see vstackfs mount --help", v->text);
    if (o->operands[1] != NULL)
        return refuse(v->why, "unexpected argument '%.200s'; quote paths with spaces", v->text);
    o->operands[o->operands[0] != NULL] = v->text;
    return 0;
}

/* Cut the next option off the list at *pos, in place. Returns NULL if none is left. As in libfuse,
 * a backslash escapes a comma within a value. As in mount(8), an SELinux label may be quoted. */
static char *mount_opt_next(char **pos)
{
    char *from = *pos, *to = *pos, *opt = *pos;
    bool may_quote = mount_flags_is_context(opt), is_quoted = false;

    if (*from == '\0')
        return NULL;
    for (; *from != '\0' && (*from != ',' || is_quoted); from++) {
        if (may_quote && *from == '"')
            is_quoted = !is_quoted;
        if (from[0] == '\\' && (from[1] == ',' || from[1] == '\\'))
            from++;
        *to++ = *from;
    }
    *pos = from + (*from == ',');
    *to = '\0';
    return opt;
}

static int set_list(const struct conf_value *v)
{
    struct mount_options *o = v->values;
    const char *copy = "";
    int r = mount_keep(o, v->text, &copy, v->why);
    char *pos = (char *)copy, *opt;

    while (r == 0 && (opt = mount_opt_next(&pos)) != NULL) {
        if (mount_flags_is_context(opt)) {
            if (!mount_flags_add_context(o->contexts, opt))
                r = refuse(v->why,
                           "-o %.200s is not a valid SELinux label; write it like "
                           "context=\"system_u:object_r:container_file_t:s0:c1,c2\"",
                           opt);
        } else if (opt[0] == '-') {
            r = refuse(v->why, "-o %.200s: write options in this list without dashes", opt);
        } else if (opt[0] != '\0' && !mount_flags_take(&o->flags, opt)) {
            r = vs_conf_parse_item(&mount_command, o, opt, v->why);
        }
    }
    return r < 0 ? -EINVAL : 0;
}

#define AT(field) CONF_FIELD(struct mount_options, field)

/* clang-format off */
static const struct conf_option options[] = {
    { "-f", conf_switch, AT(fs.foreground), "Stay in the foreground and log to standard error." },
    { "-o OPTIONS", set_list, AT(flags),
      "A comma-separated list of the generic options of mount(8), such as ro and noatime, and of "
      "any option below, as NAME or NAME=VALUE." },
    { "--data DIR", set_path, AT(fs.data_dir),
      "Directory for the metadata and, without --disk, the nodes. Default: /var/lib/vstack for "
      "root, otherwise $XDG_DATA_HOME/vstack." },
    { "--disk DIR", add_disk, AT(fs.disk_count),
      "Use DIR, or the bucket s3://BUCKET/PREFIX, as a node. Repeat it for each disk." },
    { "--cluster FILE", set_path, AT(fs.cluster_file),
      "Mount the cluster that this cluster.json describes. The mount keeps its own files beside "
      "FILE, or in --data." },
    { "--existing", conf_switch, AT(fs.existing),
      "Never create a library: refuse an empty data directory, whose disk may not be mounted." },
    { "--endpoint URL", conf_text, AT(bucket.endpoint), "Address of the object store." },
    { "--credentials FILE", set_path, AT(bucket.keys), "File with the bucket's access keys." },
    { "--region NAME", conf_text, AT(bucket.region), "Region of the bucket." },
    { "--size SIZE", conf_text, AT(bucket.size), "Approximate quota for the bucket." },
    { "--reserve PERCENT", conf_number, AT(fs.reserve_percent),
      "Space to keep free on each disk.", "5", 0, 50 },
    { "--superblock-size SIZE", conf_size, AT(fs.superblock_bytes),
      "Size of the nodes' data files, 64M to 1G. The default depends on the size of the disk.",
      .min = SB_FILE_BYTES_MIN, SB_FILE_BYTES_MAX },
    { "--repair-after SECONDS", conf_number, AT(fs.repair_after_s),
      "How long a node must be down before its fragments are rebuilt. Default: 60.",
      .min = 1, UINT64_C(100) * 365 * 86400 },
    SCRUB_OPTIONS(struct mount_options, fs.scrub),
    { "--encrypt", conf_switch, AT(fs.encrypt),
      "Encrypt a new library. Without --key-file, each mount prompts for the passphrase." },
    { "--key-file FILE", set_path_or_stdin, AT(key.file),
      "Read the key of an encrypted library from FILE; - is standard input." },
    { "--cache-dir DIR", set_path, AT(fs.cache_dir), "Cache chunks on a local disk, in DIR." },
    { "--cache-size SIZE", conf_size, AT(fs.cache_dir_bytes),
      "Size limit of --cache-dir. Default: 64G.", .min = 64 << 20, MOUNT_SIZE_MAX },
    { "--web HOST:PORT", conf_text, AT(web), "Serve the web interface at this address." },
    { "--web-users FILE", set_path, AT(web_users),
      "Require sign-in, even on loopback, as one of the users in FILE (see vstackfs web-user)." },
    { "--web-manage", conf_switch, AT(web_manage),
      "Allow renaming, deleting and maintenance in the web interface without sign-in." },
    { "--web-hosts NAMES", conf_text, AT(web_hosts),
      "Also accept these host names, separated by colons, such as that of a reverse proxy." },
    { "--web-tls DIR", set_path, AT(web_tls),
      "Serve HTTPS, on any address, with the certificate in DIR (see vstackfs web-cert)." },
    { "--insecure-lan", conf_switch, AT(insecure_lan),
      "Allow --web on addresses other than loopback without encryption. Users must sign in." },
    { "--alert-command PROGRAM", set_path, AT(alerts.command),
      "Run PROGRAM when the result of vstackfs status changes." },
    { "--alert-url URL", conf_text, AT(alerts.url),
      "Post such changes to URL: a chat service, or any receiver of JSON." },
    { "--alert-url-file FILE", set_path, AT(alerts.url_file),
      "Read that URL from FILE, which keeps a secret out of the process list." },
    { "--alert-interval SECONDS", conf_number, AT(alert_interval_s),
      "Time between checks for alerts. Default: 30.", .min = 1, 86400 },
    { "--alert-file-names", conf_switch, AT(alerts.names_files),
      "Let alerts name files and folders, such as those that cannot be read." },
    { "--heartbeat-url URL", conf_text, AT(alerts.heartbeat_url),
      "Request URL after each check, so that a service notices when the mount stops." },
    { "--heartbeat-url-file FILE", set_path, AT(alerts.heartbeat_url_file),
      "Read that URL from FILE." },
    { "--space-warning PERCENT", conf_number, AT(alerts.space_percent),
      "Warn when less of the capacity is free, or it lasts less than 30 days. "
      "0 turns both off. Default: 10.", .min = 0, 50 },
    { "-o allow_other", conf_switch, AT(fs.allow_other),
      "Let other users access the mount. This is the default wherever it is permitted." },
    /* The words of the next two are in the order of enum ns_taken and enum fetch_policy. */
    { "-o taken=keep-both|replace|refuse", conf_choice, AT(fs.taken),
      "What to do when the name of a file in the inbox exists in the library.", "keep-both" },
    { "-o read-policy=smart|naive|random|round-robin", conf_choice, AT(fs.read_policy),
      "How reads choose nodes. All but smart exist for comparison.", "smart" },
    { "-o alias=SECONDS", conf_number, AT(fs.alias_s),
      "How long a published file can still be reached by its name in the inbox.", "10", 0, 3600 },
    { "-o commit=SECONDS", conf_number, AT(fs.commit_s),
      "Commit an open file this long after a change, which limits what a crash loses. Default: 20.",
      .max = 86400 },
    { "-o lease=SECONDS", conf_number, AT(fs.lease_s),
      "How long a silent mount protects its open files from garbage collection. It must be the "
      "same for all mounts of a cluster. Default: 30.",
      .min = LEASE_LAPSE_S_MIN, LEASE_LAPSE_S_MAX },
    { "-o cache=SIZE", conf_size, AT(fs.cache_bytes),
      "Memory for reads and read-ahead. Default: up to a quarter of the memory.",
      .max = MOUNT_SIZE_MAX },
    { "-o write-buffer=SIZE", conf_size, AT(fs.write_bytes),
      "Memory for uploads. The default depends on the memory.", .min = 32 << 20, MOUNT_SIZE_MAX },
    { "-o staging=SIZE", conf_size, AT(fs.staging_bytes_max),
      "Disk space for files that are not written sequentially. Default: a quarter of the free "
      "space.", .max = MOUNT_SIZE_MAX },
    { NULL },
};

const struct conf_command mount_command = {
    "vstackfs mount", "[SOURCE] MOUNTPOINT", "mount a library",
    "Mounts a library on the empty directory MOUNTPOINT, and creates the library if there is none. "
    "The word \"mount\" can be left out if the next argument is an option or contains a slash. "
    "SOURCE, as in fstab, is a data directory or a cluster.json. A SIZE is in bytes, or has the "
    "suffix K, M, G or T.\n"
    "To add a video, copy it into MOUNTPOINT/inbox/. Completed files move from there into the "
    "library. An interrupted copy stays in the inbox and can be resumed.",
    "vstackfs /mnt/videos\n"
    "vstackfs --disk /srv/d1 --disk /srv/d2 --disk /srv/d3 /mnt/videos\n"
    "vstackfs --cluster /etc/vstack/cluster.json -o ro,cache=2G /mnt/videos",
    .notes = "Files:\nDATA/vstackfs.log\tThe log. SIGHUP reopens it.\n"
             "MOUNTPOINT/.vstack/\tStatus, metrics and the control file.\n"
             "/etc/vstack/mount.conf\tSettings of the unit vstackfs.service.",
    .options = options, .operand = add_operand, .passes_short_options = true,
};
/* clang-format on */

/* Write the address of each bucket in full, with the options that count for all of them. */
static int mount_buckets(struct mount_options *o, char *why)
{
    char full[S3_PLACE_BYTES], said[VS_WHY_BYTES];
    int r = 0;

    for (unsigned i = 0; r == 0 && i < o->fs.disk_count; i++)
        if (s3_place_is(o->fs.disks[i]))
            r = s3_place_complete(o->fs.disks[i], &o->bucket, full, said) < 0
                    ? refuse(why, "%s", said)
                    : mount_keep(o, full, &o->fs.disks[i], why);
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
