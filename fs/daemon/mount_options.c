/* mount_options: decodes and checks the command line of a mount. */
#include "fs/daemon/mount_options.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/file.h"
#include "common/os/conf.h"
#include "fs/cluster/cluster_mounts.h"
#include "fs/mounts/mount_point.h"
#include "fs/peers/mount_lease.h"
#include "node/disk/store.h"
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

/* Write the absolute form of a path, which need not exist, to `ret`. */
static int mount_absolute(const char *path, char ret[MOUNT_POINT_PATH_BYTES], char *why)
{
    char whole[2 * MOUNT_POINT_PATH_BYTES] = "";

    if (path[0] != '/' && getcwd(whole, MOUNT_POINT_PATH_BYTES) == NULL)
        return vs_explain(-errno, why, MOUNT_WHY_BYTES,
                          "the current directory cannot be read (%s); change to another one, or "
                          "give absolute paths",
                          strerror(errno));
    if (strlen(whole) + strlen(path) + 2 > MOUNT_POINT_PATH_BYTES)
        return vs_explain(-ENAMETOOLONG, why, MOUNT_WHY_BYTES,
                          "the path %.200s... is too long; choose a shorter one", path);
    snprintf(whole + strlen(whole), MOUNT_POINT_PATH_BYTES, "%s%s", path[0] != '/' ? "/" : "",
             path);
    mount_point_resolve(whole, ret);
    return 0;
}

/* largest size of a cache or of the staging area, in bytes */
#define MOUNT_SIZE_MAX           (UINT64_C(1) << 50)
#define MOUNT_CACHE_DIR_MIN      (UINT64_C(64) << 20)          /* some chunks */
#define MOUNT_REPAIR_AFTER_S_MAX (UINT64_C(100) * 365 * 86400) /* never, in practice */

static bool mount_opt_is(const char *opt, const char *name, const char **value)
{
    size_t n = strlen(name);

    if (strncmp(opt, name, n) != 0 || opt[n] != '=')
        return false;
    *value = opt + n + 1;
    return true;
}

static int mount_taken(struct vsfs_options *fs, const char *value)
{
    if (strcmp(value, "keep-both") == 0)
        fs->taken = NS_TAKEN_KEEP_BOTH;
    else if (strcmp(value, "replace") == 0)
        fs->taken = NS_TAKEN_REPLACE;
    else if (strcmp(value, "refuse") == 0)
        fs->taken = NS_TAKEN_REFUSE;
    else
        return -EINVAL;
    return 0;
}

/* Set an option that is a number, by its name ("-o alias", "--reserve"). -ENOENT means that there
 * is no such option; -EINVAL that the value is wrong, and `why` is a sentence. */
static int mount_number(struct mount_options *o, const char *name, size_t len, const char *value,
                        char *why)
{
    struct mount_numbers *n = &o->numbers;
    const struct conf_flag flags[] = {
        { "-o alias", CONF_NUMBER, &n->alias_s, 0, 3600, "seconds", false },
        { "-o commit", CONF_NUMBER, &n->commit_s, 0, 86400, "seconds", false },
        { "-o lease", CONF_NUMBER, &n->lease_s, LEASE_LAPSE_S_MIN, LEASE_LAPSE_S_MAX, "seconds",
          false },
        { "-o staging", CONF_SIZE, &n->staging_bytes, 0, MOUNT_SIZE_MAX, "bytes", false },
        { "-o cache", CONF_SIZE, &n->cache_bytes, 0, MOUNT_SIZE_MAX, "bytes", false },
        { "-o write-buffer", CONF_SIZE, &n->write_bytes, 32 << 20, MOUNT_SIZE_MAX, "bytes", false },
        { "--superblock-size", CONF_SIZE, &n->superblock_bytes, SB_FILE_BYTES_MIN,
          SB_FILE_BYTES_MAX, "bytes", false },
        { "--reserve", CONF_NUMBER, &n->reserve_percent, 0, 50, "percent", false },
        { "--cache-size", CONF_SIZE, &n->cache_dir_bytes, MOUNT_CACHE_DIR_MIN, MOUNT_SIZE_MAX,
          "bytes", false },
        { "-o cache-size", CONF_SIZE, &n->cache_dir_bytes, MOUNT_CACHE_DIR_MIN, MOUNT_SIZE_MAX,
          "bytes", false },
        { "--alert-interval", CONF_NUMBER, &n->alert_interval_s, 1, 86400, "seconds", false },
        { "-o alert-interval", CONF_NUMBER, &n->alert_interval_s, 1, 86400, "seconds", false },
        { "--repair-after", CONF_NUMBER, &n->repair_after_s, 1, MOUNT_REPAIR_AFTER_S_MAX, "seconds",
          false },
    };

    for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++)
        if (strncmp(flags[i].name, name, len) == 0 && flags[i].name[len] == '\0')
            return vs_conf_set(&flags[i], value, why);
    return -ENOENT;
}

/* Set the data directory or cluster file, from --data, --cluster, -o data or -o cluster. The last
 * one given counts. */
static int mount_data(struct mount_options *o, const char *value, char *why)
{
    o->fs.data_dir = o->data_dir;
    return mount_absolute(value, o->data_dir, why);
}

static int mount_cluster(struct mount_options *o, const char *value, char *why)
{
    o->fs.cluster_file = o->cluster_file;
    return mount_absolute(value, o->cluster_file, why);
}

/* Set the directory of the disk cache, from --cache-dir or -o cache-dir. */
static int mount_cache_dir(struct mount_options *o, const char *value, char *why)
{
    o->fs.cache_dir = o->cache_dir;
    return mount_absolute(value, o->cache_dir, why);
}

/* Set the address of the web page, from --web or -o web. */
static int mount_web(struct mount_options *o, const char *value, char *why)
{
    if (snprintf(o->web, sizeof(o->web), "%s", value) < (int)sizeof(o->web))
        return 0;
    return vs_explain(-EINVAL, why, MOUNT_WHY_BYTES, "--web needs an address: HOST:PORT");
}

/* Set the file that has the key of an encrypted store, from --key-file or -o key-file. */
static int mount_key_file(struct mount_options *o, const char *value, char *why)
{
    o->key.file = o->key_file;
    if (strcmp(value, "-") != 0)
        return mount_absolute(value, o->key_file, why);
    snprintf(o->key_file, sizeof(o->key_file), "-");
    return 0;
}

/* Set a receiver of alerts by the name of its option, without dashes. -ENOENT: it is none. */
static int mount_alert(struct mount_options *o, const char *name, size_t len, const char *value,
                       char *why)
{
    const struct {
        const char *name, **field;
        char *text;
    } options[] = { { "alert-url", &o->alerts.url, o->alert_url },
                    { "alert-url-file", &o->alerts.url_file, o->alert_url_file },
                    { "alert-command", &o->alerts.command, o->alert_command } };

    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        if (strncmp(options[i].name, name, len) != 0 || options[i].name[len] != '\0')
            continue;
        *options[i].field = options[i].text;
        if (options[i].text != o->alert_url)
            return mount_absolute(value, options[i].text, why);
        snprintf(o->alert_url, sizeof(o->alert_url), "%s", value); /* alerts_new() allows less */
        return 0;
    }
    return -ENOENT;
}

/* Set one of V-Stack's own -o options. -EINVAL means that the value is wrong, and `why` is a
 * sentence; -ENOENT that it is none of them. */
static int mount_opt_ours(struct mount_options *o, const char *opt, char *why)
{
    char name[32];
    const char *v;

    if (strcmp(opt, "allow_other") == 0) {
        o->fs.allow_other = true;
        return 0;
    }
    if (strcmp(opt, "insecure-lan") == 0) {
        o->insecure_lan = true;
        return 0;
    }
    if (strcmp(opt, "encrypt") == 0) {
        o->fs.encrypt = true;
        return 0;
    }
    if (strcmp(opt, "existing") == 0) {
        o->fs.existing = true;
        return 0;
    }
    if (mount_opt_is(opt, "key-file", &v))
        return mount_key_file(o, v, why);
    if (mount_opt_is(opt, "web", &v))
        return mount_web(o, v, why);
    if (mount_opt_is(opt, "web-users", &v))
        return mount_absolute(v, o->web_users, why);
    if (mount_opt_is(opt, "cache-dir", &v))
        return mount_cache_dir(o, v, why);
    if (mount_opt_is(opt, "web-tls", &v))
        return mount_absolute(v, o->web_tls, why);
    if (mount_opt_is(opt, "data", &v))
        return mount_data(o, v, why);
    if (mount_opt_is(opt, "cluster", &v))
        return mount_cluster(o, v, why);
    if (mount_opt_is(opt, "read-policy", &v)) {
        enum fetch_policy policy;

        if (fetch_policy_parse(v, &policy) < 0)
            return vs_explain(
                -EINVAL, why, MOUNT_WHY_BYTES,
                "-o read-policy is smart, naive, random or round-robin; '%.60s' is not", v);
        o->fs.read_policy = (uint8_t)policy;
        return 0;
    }
    if (mount_opt_is(opt, "taken", &v)) {
        if (mount_taken(&o->fs, v) == 0)
            return 0;
        return vs_explain(-EINVAL, why, MOUNT_WHY_BYTES,
                          "-o taken is keep-both, replace or refuse; '%.60s' is not", v);
    }
    v = strchr(opt, '=');
    if (v == NULL ||
        snprintf(name, sizeof(name), "-o %.*s", (int)(v - opt), opt) >= (int)sizeof(name))
        return -ENOENT;
    return mount_number(o, name, strlen(name), v + 1, why);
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

static int mount_context(struct mount_options *o, const char *opt, char *why)
{
    if (mount_flags_add_context(o->contexts, opt))
        return 0;
    return vs_explain(-EINVAL, why, MOUNT_WHY_BYTES,
                      "-o %.200s is not a valid SELinux label; write it like "
                      "context=\"system_u:object_r:container_file_t:s0:c1,c2\"",
                      opt);
}

static int mount_opts(struct mount_options *o, const char *opts, char *why)
{
    VS_AUTO_FREE char *copy = strdup(opts);
    char *pos = copy, *opt;

    if (copy == NULL)
        return -ENOMEM;
    while ((opt = mount_opt_next(&pos)) != NULL) {
        int r = opt[0] != '\0' ? mount_opt_ours(o, opt, why) : 0;
        size_t len = strcspn(opt, "=");

        if (r == -ENOENT && opt[len] == '=')
            r = mount_alert(o, opt, len, opt + len + 1, why);
        if (r == -ENOENT && mount_flags_is_context(opt))
            r = mount_context(o, opt, why);
        if (r == -ENOENT && !mount_flags_take(&o->flags, opt))
            return vs_explain(-EINVAL, why, MOUNT_WHY_BYTES,
                              "-o %.100s is not known; vstackfs --help lists what is", opt);
        if (r < 0 && r != -ENOENT)
            return r;
    }
    return 0;
}

static int mount_disk(struct mount_options *o, const char *value, char *why)
{
    if (o->fs.disk_count == STORE_SET_MAX)
        return vs_explain(-EINVAL, why, MOUNT_WHY_BYTES, "--disk is given more than %d times",
                          STORE_SET_MAX);
    o->fs.disks[o->fs.disk_count] = o->disks[o->fs.disk_count];
    if (s3_place_is(value)) { /* completed when all options are known */
        snprintf(o->disks[o->fs.disk_count++], MOUNT_POINT_PATH_BYTES, "%s", value);
        return 0;
    }
    return mount_absolute(value, o->disks[o->fs.disk_count++], why);
}

/* Write the address of each bucket in full, with the options that count for all of them. */
static int mount_buckets(struct mount_options *o, char *why)
{
    for (unsigned i = 0; i < o->fs.disk_count; i++) {
        char said[S3_WHY_BYTES];

        if (s3_place_is(o->disks[i]) &&
            s3_place_complete(o->disks[i], &o->bucket, o->disks[i], said) < 0)
            return vs_explain(-EINVAL, why, MOUNT_WHY_BYTES, "%s", said);
    }
    return 0;
}

static int mount_credentials(struct mount_options *o, const char *value, char *why)
{
    o->bucket.keys = o->credentials;
    return mount_absolute(value, o->credentials, why);
}

static int mount_text(const char **to, const char *value)
{
    *to = value;
    return 0;
}

/* Return whether this flag has no value, and is also an option of -o. */
static bool mount_is_switch(const char *flag)
{
    return strcmp(flag, "--insecure-lan") == 0 || strcmp(flag, "--encrypt") == 0 ||
           strcmp(flag, "--existing") == 0;
}

/* The flags that have a value, and its name. mount_flag() relies on this order. */
static const char *const value_flags[][2] = {
    { "-o", "OPTIONS" },
    { "--data", "DIR" },
    { "--superblock-size", "SIZE" },
    { "--disk", "DIR" },
    { "--cluster", "FILE" },
    { "--reserve", "PERCENT" },
    { "--repair-after", "SECONDS" },
    { "--web", "HOST:PORT" },
    { "--web-users", "FILE" },
    { "--cache-dir", "DIR" },
    { "--cache-size", "SIZE" },
    { "--key-file", "FILE" },
    { "--web-tls", "DIR" },
    { "--endpoint", "URL" },
    { "--region", "NAME" },
    { "--credentials", "FILE" },
    { "--size", "SIZE" },
    { "--alert-command", "PROGRAM" },
    { "--alert-url", "URL" },
    { "--alert-url-file", "FILE" },
    { "--alert-interval", "SECONDS" },
};

/* Take the flag argv[*i], which begins with a dash. Its value is after '=' or is the next
 * argument. */
static int mount_flag(struct mount_options *o, int argc, char **argv, int *i, char *why)
{
    const char *flag = argv[*i], *v = NULL;
    size_t len = strcspn(flag, "="), f = 0;

    if (strcmp(flag, "-f") == 0) {
        o->fs.foreground = true;
        return 0;
    }
    if (mount_is_switch(flag))
        return mount_opt_ours(o, flag + 2, why);
    while (f < sizeof(value_flags) / sizeof(value_flags[0]) &&
           (strncmp(value_flags[f][0], flag, len) != 0 || value_flags[f][0][len] != '\0'))
        f++;
    if (f == sizeof(value_flags) / sizeof(value_flags[0]))
        return vs_explain(-EINVAL, why, MOUNT_WHY_BYTES,
                          "%.200s is not known; vstackfs --help lists what is", flag);
    v = flag[len] == '=' ? flag + len + 1 : *i + 1 < argc ? argv[++*i] : "";
    if (v[0] == '\0')
        return vs_explain(-EINVAL, why, MOUNT_WHY_BYTES, "%s needs a value: %s %s",
                          value_flags[f][0], value_flags[f][0], value_flags[f][1]);
    switch (f) {
    case 0:
        return mount_opts(o, v, why);
    case 1:
        return mount_data(o, v, why);
    case 3:
        return mount_disk(o, v, why);
    case 4:
        return mount_cluster(o, v, why);
    case 7:
        return mount_web(o, v, why);
    case 8:
        return mount_absolute(v, o->web_users, why);
    case 9:
        return mount_cache_dir(o, v, why);
    case 11:
        return mount_key_file(o, v, why);
    case 12:
        return mount_absolute(v, o->web_tls, why);
    case 13:
        return mount_text(&o->bucket.endpoint, v);
    case 14:
        return mount_text(&o->bucket.region, v);
    case 15:
        return mount_credentials(o, v, why);
    case 16:
        return mount_text(&o->bucket.size, v);
    case 17:
    case 18:
    case 19:
        return mount_alert(o, flag + 2, len - 2, v, why);
    default:
        return mount_number(o, flag, len, v, why);
    }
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
        return mount_data(o, "/var/lib/vstack", why);
    if (xdg != NULL && xdg[0] == '/')
        snprintf(path, sizeof(path), "%s/vstack", xdg);
    else
        snprintf(path, sizeof(path), "%s/.local/share/vstack", home != NULL ? home : "");
    return mount_data(o, path, why);
}

/* Say whether the cluster file names metadata replicas. data_claim_check() reports what is wrong
 * with the file. */
static bool mount_has_metas(const char *cluster_file)
{
    VS_AUTO_FREE struct cluster_json *file = calloc(1, sizeof(*file));
    char why[CLUSTER_WHY_BYTES];

    return file != NULL && cluster_file_load(cluster_file, file, why) == 0 && file->metas_count > 0;
}

/* Set the data directory of a mount with --cluster and without --data: the directory of the cluster
 * file, or, if replicas hold the metadata, one below it for this mount point. */
static int mount_cluster_data(struct mount_options *o, char *why)
{
    char name[CLUSTER_MOUNTS_NAME_BYTES] = "", path[2 * MOUNT_POINT_PATH_BYTES];
    int dir_len = (int)(strrchr(o->cluster_file, '/') - o->cluster_file);

    if (mount_has_metas(o->cluster_file))
        cluster_mounts_name(o->mountpoint, name);
    snprintf(path, sizeof(path), "%.*s%s%s", dir_len, o->cluster_file,
             name[0] != '\0' || dir_len == 0 ? "/" : "", name);
    return mount_data(o, path, why);
}

/* Take SOURCE, the first field of a line in fstab: a data directory, or the file of a cluster. */
static int mount_source(struct mount_options *o, const char *source, char *why)
{
    struct stat st;

    return stat(source, &st) == 0 && S_ISREG(st.st_mode) ? mount_cluster(o, source, why)
                                                         : mount_data(o, source, why);
}

static bool path_is_below(const char *path, const char *dir)
{
    size_t n = strlen(dir);

    return strncmp(path, dir, n) == 0 && (path[n] == '\0' || path[n] == '/');
}

static int mount_options_check(struct mount_options *o, char *why)
{
    if (path_is_below(o->fs.data_dir, o->fs.mountpoint))
        return vs_explain(
            -EINVAL, why, MOUNT_WHY_BYTES,
            "the data directory %.150s lies below the mount point %.150s; choose another",
            o->fs.data_dir, o->fs.mountpoint);
    if (o->fs.cache_dir != NULL && path_is_below(o->fs.cache_dir, o->fs.mountpoint))
        return vs_explain(-EINVAL, why, MOUNT_WHY_BYTES,
                          "--cache-dir %.150s lies below the mount point %.150s; choose another",
                          o->fs.cache_dir, o->fs.mountpoint);
    if (o->fs.cache_dir == NULL && o->fs.cache_dir_bytes > 0)
        return vs_explain(-EINVAL, why, MOUNT_WHY_BYTES,
                          "--cache-size is the size of the read cache on a disk; give its "
                          "directory, too: --cache-dir DIR");
    if (o->fs.cluster_file != NULL && o->fs.disk_count > 0)
        return vs_explain(
            -EINVAL, why, MOUNT_WHY_BYTES,
            "--disk and --cluster exclude one another: a disk belongs to one storage node");
    for (unsigned i = 0; i < o->fs.disk_count; i++) {
        for (unsigned j = 0; j < i; j++) {
            if (strcmp(o->fs.disks[i], o->fs.disks[j]) != 0)
                continue;
            return vs_explain(-EINVAL, why, MOUNT_WHY_BYTES, "--disk %.200s is given twice",
                              o->fs.disks[i]);
        }
    }
    if (o->fs.allow_other && getuid() != 0 && !mount_conf_allows_other(MOUNT_FUSE_CONF))
        return vs_explain(-EPERM, why, MOUNT_WHY_BYTES,
                          "-o allow_other needs the line user_allow_other in " MOUNT_FUSE_CONF
                          "; without that option only you see the mount");
    return 0;
}

static void mount_numbers_take(struct mount_options *o)
{
    const struct mount_numbers *n = &o->numbers;

    o->alerts.interval_ms = (unsigned)n->alert_interval_s * 1000;
    o->fs.alias_s = (unsigned)n->alias_s;
    o->fs.commit_s = (unsigned)n->commit_s;
    o->fs.lease_s = (unsigned)n->lease_s;
    o->fs.staging_bytes_max = n->staging_bytes;
    o->fs.cache_bytes = n->cache_bytes;
    o->fs.cache_dir_bytes = n->cache_dir_bytes;
    o->fs.write_bytes = n->write_bytes;
    o->fs.superblock_bytes = n->superblock_bytes;
    o->fs.reserve_percent = (unsigned)n->reserve_percent;
    o->fs.repair_after_s = (unsigned)n->repair_after_s;
}

int mount_options_parse(struct mount_options *o, int argc, char **argv, char why[MOUNT_WHY_BYTES])
{
    const char *places[2] = { NULL, NULL };
    unsigned place_count = 0;
    int r;

    *o = (struct mount_options){ .flags = MOUNT_FLAGS_DEFAULT,
                                 .key = { .may_ask = isatty(STDIN_FILENO) == 1 },
                                 .numbers = { .alias_s = 10, .reserve_percent = 5 },
                                 .fs = { .allow_other = getuid() == 0 ||
                                                        mount_conf_allows_other(MOUNT_FUSE_CONF),
                                         .taken = NS_TAKEN_KEEP_BOTH } };
    why[0] = '\0';
    for (int i = 0; i < argc; i++) {
        if (argv[i][0] == '-') {
            r = mount_flag(o, argc, argv, &i, why);
            if (r < 0)
                return r;
        } else if (place_count < 2) {
            places[place_count++] = argv[i];
        } else {
            snprintf(why, MOUNT_WHY_BYTES,
                     "%.200s is one argument too many: vstackfs [OPTIONS] [SOURCE] MOUNTPOINT; a "
                     "path with a blank in it needs quotes",
                     argv[i]);
            return -EINVAL;
        }
    }
    mount_numbers_take(o);
    o->fs.key_source = &o->key;
    o->fs.read_only = (o->flags & MOUNT_FLAG_RDONLY) != 0;
    if (place_count == 0)
        return vs_explain(-EINVAL, why, MOUNT_WHY_BYTES,
                          "give the mount point: vstackfs MOUNTPOINT; see vstackfs --help");
    o->fs.mountpoint = o->alerts.mountpoint = o->mountpoint;
    r = mount_absolute(places[place_count - 1], o->mountpoint, why);
    if (r == 0 && place_count == 2 && o->fs.data_dir == NULL && o->fs.cluster_file == NULL)
        r = mount_source(o, places[0], why);
    if (r == 0 && o->fs.cluster_file != NULL && o->fs.data_dir == NULL)
        r = mount_cluster_data(o, why);
    if (r == 0 && o->fs.data_dir == NULL)
        r = mount_default_data(o, why);
    if (r == 0)
        r = mount_buckets(o, why);
    return r < 0 ? r : mount_options_check(o, why);
}
