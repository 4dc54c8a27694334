/* option_table: vs_conf_parse() walks the words. The rows either store their values for the mount,
 * or pass them to a caller that reads the mount's settings. */
#include "fs/mount/options/option_table.h"
#include "fs/mount/peers/mount_lease.h"
#include "node/disk/reserve.h"
#include "node/disk/store.h"
#include <stdio.h>
#include <string.h>

#define MOUNT_SIZE_MAX   (UINT64_C(1) << 50) /* of a cache or of the staging area */
#define NAME_BYTES       32
#define refuse(why, ...) vs_explain(-EINVAL, why, __VA_ARGS__)

int mount_options_keep(struct mount_options *o, const char *text, const char **ret,
                       char why[VS_WHY_BYTES])
{
    size_t bytes = strlen(text) + 1;

    if (bytes > sizeof(o->texts) - o->texts_used)
        return refuse(why, "the command line is too long");
    *ret = memcpy(o->texts + o->texts_used, text, bytes);
    o->texts_used += bytes;
    return 0;
}

static int set_path(const struct conf_value *v)
{
    if (v->text[0] == '\0')
        return refuse(v->why, "missing value: %s", v->option->syntax);
    return conf_text(v);
}

static int set_path_or_stdin(const struct conf_value *v)
{
    return set_path(v);
}

const char **mount_option_path(struct mount_options *o, const struct conf_option *row)
{
    const char **field;

    if (row->set != set_path && row->set != set_path_or_stdin)
        return NULL;
    field = (const char **)((char *)o + row->offset);
    if (*field == NULL || (row->set == set_path_or_stdin && strcmp(*field, "-") == 0))
        return NULL;
    return field;
}

static int add_disk(const struct conf_value *v)
{
    struct mount_options *o = v->values;
    struct conf_value disk = *v;

    if (o->fs.disk_count == STORE_SET_MAX)
        return refuse(v->why, "--disk is given more than %d times", STORE_SET_MAX);
    disk.field = &o->fs.disks[o->fs.disk_count++];
    return set_path(&disk);
}

static int check_operand(const struct conf_value *v)
{
    if (v->text[0] == '-')
        return refuse(v->why, "unknown option '%.200s'; see vstackfs mount --help", v->text);
    return 0;
}

static int add_operand(const struct conf_value *v)
{
    struct mount_options *o = v->values;

    if (check_operand(v) < 0)
        return -EINVAL;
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

/* Parse the list of a -o in place. `take_generic` gets the options of mount(8), and `c` the rest.
 */
static int parse_list(const struct conf_command *c, struct conf_value item, char *list,
                      conf_set_fn *take_generic)
{
    unsigned long flags = 0;
    int r = 0;

    while (r == 0 && (item.text = mount_opt_next(&list)) != NULL) {
        if (mount_flags_is_context(item.text) || mount_flags_take(&flags, item.text))
            r = take_generic(&item);
        else if (item.text[0] == '-')
            r = refuse(item.why, "-o %.200s: write options in this list without dashes", item.text);
        else if (item.text[0] != '\0')
            r = vs_conf_parse_item(c, item.values, item.text, item.why);
    }
    return r < 0 ? -EINVAL : 0;
}

static int set_generic(const struct conf_value *v)
{
    struct mount_options *o = v->values;

    if (mount_flags_take(&o->flags, v->text) || mount_flags_add_context(o->contexts, v->text))
        return 0;
    return refuse(v->why,
                  "-o %.200s is not a valid SELinux label; write it like "
                  "context=\"system_u:object_r:container_file_t:s0:c1,c2\"",
                  v->text);
}

/* argv stays as it is, because each worker of the mount gets it. */
static int set_list(const struct conf_value *v)
{
    const char *copy = "";
    const int r = mount_options_keep(v->values, v->text, &copy, v->why);

    return r < 0 ? r : parse_list(&mount_command, *v, (char *)copy, set_generic);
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
      "Space to keep free on each disk.", RESERVE_PERCENT_DEFAULT_TEXT, 0, 50 },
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
      "Post such changes to URL: a chat service, or any receiver of JSON. An e-mail "
      "address gets them through sendmail." },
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
    { "-o backup", conf_switch, AT(fs.is_backup),
      "For the library of an encrypted mirror. A commit or a verification fails if the nodes could "
      "not restore the file without DATA. Videos are not described, and checks that are not due "
      "wait for a minute." },
    { "-o random-key", conf_switch, AT(fs.random_key),
      "With --encrypt: the key has at least 128 random bits, so scrypt need not slow down "
      "guessing. Encrypted mirrors use it for the keys that they generate." },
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

/* ---- listing the options ---- */

/* mount_command, with rows that call `fn`. */
struct visitor {
    struct conf_command command;
    struct conf_option rows[sizeof(options) / sizeof(options[0])];
    mount_option_fn *fn;
    void *arg;
};

static int visit_option(const struct conf_value *v)
{
    const struct visitor *visitor = v->values;
    char name[NAME_BYTES];

    vs_conf_word(v->option, name, sizeof(name));
    visitor->fn(visitor->arg, name, v->text);
    return 0;
}

static int visit_list(const struct conf_value *v)
{
    const struct visitor *visitor = v->values;

    return parse_list(&visitor->command, *v, (char *)v->text, visit_option);
}

int mount_options_each(int argc, char **argv, char why[VS_WHY_BYTES], mount_option_fn *fn,
                       void *arg)
{
    struct visitor visitor = { .command = mount_command, .fn = fn, .arg = arg };

    for (size_t i = 0; options[i].syntax != NULL; i++) {
        visitor.rows[i].syntax = options[i].syntax;
        visitor.rows[i].set = options[i].set == set_list ? visit_list : visit_option;
    }
    visitor.command.options = visitor.rows;
    visitor.command.operand = check_operand;
    return vs_conf_parse(&visitor.command, &visitor, argc, argv, why);
}

static void print_option(void *arg, const char *name, const char *value)
{
    (void)arg;
    if (value == NULL)
        puts(name);
    else
        printf("%s=%s\n", name, value);
}

int mount_options_print_main(int argc, char **argv)
{
    char why[VS_WHY_BYTES];

    if (mount_options_each(argc, argv, why, print_option, NULL) == 0)
        return 0;
    fprintf(stderr, "%s\n", why);
    return 1;
}
