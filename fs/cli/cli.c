/* cli: the table of all commands, and the functions that they share. */
#include "fs/cli/cli.h"
#include "common/base/cleanup.h"
#include "common/cluster/file.h"
#include "fs/cli/cluster_view.h"
#include "fs/cli/web.h"
#include "fs/mounts/mount_point.h"
#include "fs/screen/lines.h"
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/xattr.h>

#define CLI_ATTR_BYTES_MAX 65536

const struct cli_command cli_commands[] = {
    { "alert", cli_alert, "alert test [--json] [--mount MNT]" },
    { "backup", cli_backup, "backup FILE [--json] [--mount MNT | --cluster CLUSTER.json]" },
    { "bench", cli_bench,
      "bench DIR | --cluster CLUSTER.json [--key-file FILE] [--policy POLICY]  [TEST ...] "
      "[--write-dir DIR] [--size SIZE] [--json] [--keep] [--streams N] [--bitrate R] [--minutes M] "
      "[--file FILE ...]" },
    { "cluster", cli_cluster,
      "cluster init DIR | member DIR NAME | invite NAME [FILE] | join FILE [DIR] | revoke NAME  "
      "[--valid TIME] [--ca DIR] [--mount MNT | --cluster CLUSTER.json]  (NAME: meta/N, node/ID, "
      "client/NAME, viewer/NAME)" },
    { "df", cli_df, "df [-v] [--json] [--mount MNT]" },
    { "doctor", cli_doctor, "doctor [MOUNT | DATA] [--json]" },
    { "down", cli_down, "down --dir DIR [--force]" },
    { "drill", cli_drill,
      "drill [ID=dead|frozen|slow|wrong ...] [FILM ...] [--seed N] [--streams N] [--seconds S] "
      "[--real] [--json] [--mount MNT]" },
    { "fsck", cli_fsck, "fsck [PATH] [--verify] [--json]" },
    { "gc", cli_gc, "gc [--yes] [--json] [--mount MNT]" },
    { "help", cli_help, "help" },
    { "inbox", cli_inbox,
      "inbox ls [--json] | watch [--until-empty] | publish NAME | cancel NAME  [--mount MNT]" },
    { "info", cli_info, "info FILE [--json]" },
    { "key", cli_key,
      "key ls [--json] | add | remove SLOT  [--key-file FILE] [--new-key-file FILE] [--mount "
      "MNT]" },
    { "node", cli_node,
      "node add DIR | replace ID DIR | drain ID | use ID | remove ID | fault ID PROFILE|clear  "
      "[--domain NAME] [--mount MNT | --cluster CLUSTER.json]  (DIR may be s3://BUCKET/PREFIX "
      "--endpoint URL [--credentials FILE] [--region NAME] [--size SIZE])" },
    { "nodes", cli_nodes, "nodes [--json] [--mount MNT | --cluster CLUSTER.json]" },
    { "prices", cli_prices,
      "prices [write_1000=PRICE read_1000=PRICE out_gb=PRICE month_gb=PRICE currency=WORD] "
      "[--json] [--mount MNT]" },
    { "redundancy", cli_redundancy,
      "redundancy get PATH | set PATH auto|replicate:N|rs:K+M[@disk|@bucket] | config "
      "[KEY=VALUE...]  [--json]" },
    { "restore", cli_restore, "restore FILE --data DIR | --into DIR --id N  [--set-aside]" },
    { "safe", cli_safe, "safe FILE [--json]" },
    { "salvage", cli_salvage,
      "salvage --from DIR ... --into DIR [--id N] [--set-aside] [--dry-run] [--key-file FILE] "
      "[--json]  (DIR may be s3://BUCKET/PREFIX --endpoint URL [--credentials FILE] [--region "
      "NAME])" },
    { "status", cli_status, "status [--json] [--cost] [--mount MNT | --cluster CLUSTER.json]" },
    { "top", cli_top, "top [--once] [--json] [--mount MNT]" },
    { "umount", cli_umount, "umount [--force] MNT" },
    { "up", cli_up,
      "up --dir DIR [--metas N] [--nodes N] [--replace-meta ID] [--repair-after S] [--degraded] "
      "[--allow-faults] [--tls] [--encrypt] [--key-file FILE] "
      "[MOUNTPOINT]" },
    { "wait", cli_wait, "wait FILE [--progress]" },
    { "web", cli_web,
      "web [MNT | --cluster CLUSTER.json [--key-file FILE]] --listen HOST:PORT [--insecure-lan] "
      "[--web-users FILE] [--web-tls DIR]" },
    { "web-cert", cli_web_cert, "web-cert DIR [NAME | ADDRESS ...] [--force]" },
    { "web-link", cli_web_link,
      "web-link FILM [--valid 7d] [--at http://NAME:PORT] | --end-all  [--web-users FILE]" },
    { "web-user", cli_web_user,
      "web-user add NAME [--role watch|upload|administer] | role NAME ROLE | remove NAME | list "
      "[--json]  "
      "[--web-users FILE]" },
    { NULL, NULL, NULL },
};

const char cli_exit_codes[] =
    "Exit codes:  0  it is done; of `status` and `fsck`: all is well\n"
    "             1  it failed; the reason is on standard error\n"
    "             3  of `status`: degraded: everything can be read, and something is to be done\n"
    "                of `drill`: viewers would have noticed; of `fsck`: files are at risk\n"
    "             4  of `status` and `fsck`: lost or down: something cannot be read now\n";

const struct cli_command *cli_find(const char *word)
{
    for (const struct cli_command *c = cli_commands; c->name != NULL; c++)
        if (strcmp(c->name, word) == 0)
            return c;
    return NULL;
}

int cli_fail(const char *fmt, ...)
{
    va_list ap;

    fputs("vstackfs: ", stderr);
    va_start(ap, fmt);
    vfprintf(stderr, fmt, ap);
    va_end(ap);
    fputc('\n', stderr);
    return 1;
}

int cli_fail_answer(const char *subject)
{
    return cli_fail("%s: this program does not understand the answer; is the mount of another "
                    "version of V-Stack? Unmount it, and mount it again",
                    subject);
}

int cli_run(const struct cli_command *command, int argc, char **argv)
{
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
        if (strcmp(argv[i], "--help") != 0 && strcmp(argv[i], "-h") != 0)
            continue;
        printf("vstackfs %s\n", command->usage);
        if (command->fn == cli_status || command->fn == cli_fsck)
            fputs(cli_exit_codes, stdout);
        return 0;
    }
    return command->fn(argc, argv);
}

const char *cli_quote(const char *text, char ret[CLI_QUOTED_BYTES])
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                "/._-+:,@%=";
    size_t n = 0;

    if (text[0] != '\0' && text[strspn(text, plain)] == '\0')
        return text;
    ret[n++] = '\'';
    for (; *text != '\0' && n < CLI_QUOTED_BYTES - 6; text++)
        n += (size_t)snprintf(ret + n, CLI_QUOTED_BYTES - n, *text == '\'' ? "'\\''" : "%c", *text);
    ret[n++] = '\'';
    ret[n] = '\0';
    return ret;
}

void cli_print_escaped(const char *text)
{
    char c[LINES_CHAR_BYTES];
    unsigned columns;

    while (*text != '\0') {
        text += lines_char(text, c, &columns);
        fputs(c, stdout);
    }
}

/* Take the flag argv[*i]. Its value is after '=', or is the next argument. *ret_from is set to the
 * value of --from. */
static bool cli_take_flag(struct cli_args *a, int argc, char **argv, int *i, const char **ret_from)
{
    const struct {
        const char *name;
        void *value; /* a bool * if the flag has no value, else a const char ** */
        bool is_switch, is_common;
    } flags[] = {
        { "--json", &a->json, true, true },
        { "--force", &a->force, true, true },
        { "--mount", &a->mount, false, true },
        { "--yes", &a->yes, true, false },
        { "--dry-run", &a->dry_run, true, false },
        { "--set-aside", &a->set_aside, true, false },
        { "--cluster", &a->cluster, false, false },
        { "--data", &a->data, false, false },
        { "--into", &a->into, false, false },
        { "--id", &a->id, false, false },
        { "--from", ret_from, false, false },
        { "--verify", &a->verify, true, false },
        { "--listen", &a->listen, false, false },
        { "--insecure-lan", &a->insecure_lan, true, false },
        { "--end-all", &a->end_all, true, false },
        { "--web-users", &a->web_users, false, false },
        { "--web-tls", &a->web_tls, false, false },
        { "--role", &a->role, false, false },
        { "--valid", &a->valid, false, false },
        { "--at", &a->at, false, false },
        { "--once", &a->once, true, false },
        { "--until-empty", &a->until_empty, true, false },
        { "--progress", &a->progress, true, false },
        { "--ca", &a->ca, false, false },
        { "--cost", &a->cost, true, false },
        { "--key-file", &a->key_file, false, false },
        { "--new-key-file", &a->new_key_file, false, false },
        { "--domain", &a->domain, false, false },
        { "--endpoint", &a->endpoint, false, false },
        { "--region", &a->region, false, false },
        { "--credentials", &a->credentials, false, false },
        { "--size", &a->size, false, false },
    };
    const struct cli_command *command = cli_find(argv[0]);
    const char *word = argv[*i];
    size_t len = strcspn(word, "="), f = 0, count = sizeof(flags) / sizeof(flags[0]);

    while (f < count && (strncmp(flags[f].name, word, len) != 0 || flags[f].name[len] != '\0'))
        f++;
    if (f == count || (flags[f].is_switch && word[len] != '\0') ||
        (!flags[f].is_common && (command == NULL || strstr(command->usage, flags[f].name) == NULL)))
        return false;
    if (flags[f].is_switch)
        *(bool *)flags[f].value = true;
    else if (word[len] == '=')
        *(const char **)flags[f].value = word + len + 1;
    else if (*i + 1 < argc)
        *(const char **)flags[f].value = argv[++*i];
    else
        return false;
    return true;
}

bool cli_parse(struct cli_args *a, int argc, char **argv)
{
    bool flags = true;

    *a = (struct cli_args){ .json = false };
    for (int i = 1; i < argc; i++) {
        const char *word = argv[i];
        bool is_flag = flags && strncmp(word, "--", 2) == 0;

        if (is_flag && word[2] == '\0') {
            flags = false;
            continue;
        }
        if (is_flag) {
            const char *flag = word;

            word = NULL;
            if (!cli_take_flag(a, argc, argv, &i, &word)) {
                cli_fail("%s: unknown option, or its value is missing; see vstackfs help", flag);
                return false;
            }
        }
        if (word != NULL && a->rest_count == CLI_ARGS_MAX) {
            cli_fail("too many arguments; see vstackfs help");
            return false;
        }
        if (word != NULL)
            a->rest[a->rest_count++] = word;
    }
    return true;
}

const char *cli_text(const struct vs_json *report, const char *key)
{
    const char *text = vs_json_get_text(report, key);

    return text != NULL ? text : "-";
}

unsigned long long cli_number(const struct vs_json *report, const char *key)
{
    uint64_t v = 0;

    vs_json_get_u64(report, key, &v);
    return v;
}

const char *cli_size(uint64_t bytes, char text[CLI_SIZE_BYTES])
{
    return lines_size(bytes, text);
}

int cli_print_json(const struct vs_json *report)
{
    VS_AUTO_FREE char *text = vs_json_print(report, true);

    if (text == NULL)
        return cli_fail("out of memory");
    puts(text);
    return 0;
}

bool cli_state_is(const struct vs_json *report, const char *state)
{
    const char *said = vs_json_get_text(report, "state");

    return said != NULL && strcmp(said, state) == 0;
}

int cli_state_code(const struct vs_json *report)
{
    static const struct {
        const char *state;
        int code;
    } codes[] = {
        { "ok", 0 }, { "degraded", CLI_DEGRADED }, { "lost", CLI_LOST }, { "down", CLI_LOST }
    };

    for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++)
        if (cli_state_is(report, codes[i].state))
            return codes[i].code;
    return cli_fail("the report has no state that this program knows; is the mount of another "
                    "version of V-Stack? Unmount it, and mount it again");
}

struct mount_list {
    unsigned count;
    char first[CLI_PATH_BYTES];
    char all[2 * CLI_QUOTED_BYTES];
};

static int cli_mount_add(void *arg, const struct mount_line *mount)
{
    struct mount_list *l = arg;
    char word[CLI_QUOTED_BYTES];
    size_t used = strlen(l->all);

    if (web_mount_is(mount->path))
        return 0; /* It belongs to a web page, and people use others. */
    if (l->count++ == 0)
        snprintf(l->first, sizeof(l->first), "%s", mount->path);
    snprintf(l->all + used, sizeof(l->all) - used, " %s", cli_quote(mount->path, word));
    return 0;
}

bool cli_bucket(const struct cli_args *a, const char *text, char ret[S3_PLACE_BYTES])
{
    VS_AUTO_FREE char *keys = a->credentials != NULL ? realpath(a->credentials, NULL) : NULL;
    const struct s3_place_options o = { a->endpoint, a->region, keys, a->size };
    char why[S3_WHY_BYTES];

    if (a->credentials != NULL && keys == NULL)
        cli_fail("%s: %s", a->credentials, strerror(errno));
    else if (s3_place_complete(text, &o, ret, why) < 0)
        cli_fail("%s", why);
    else
        return true;
    return false;
}

bool cli_only_mount(struct cli_args *a)
{
    if (a->rest_count == 1 && a->mount == NULL)
        a->mount = a->rest[--a->rest_count];
    if (a->rest_count == 0)
        return true;
    cli_fail("%s: one mount at a time, and no other arguments; see vstackfs help", a->rest[0]);
    return false;
}

bool cli_mount(const struct cli_args *a, char path[CLI_PATH_BYTES])
{
    struct mount_list list = { 0 };

    if (a->mount != NULL) {
        snprintf(path, CLI_PATH_BYTES, "%s", a->mount);
        return true;
    }
    mount_point_each(cli_mount_add, &list);
    if (list.count == 1) {
        memcpy(path, list.first, CLI_PATH_BYTES);
        return true;
    }
    if (list.count == 0)
        cli_fail("nothing is mounted; mount first: vstackfs MOUNTPOINT");
    else
        cli_fail("which mount? add --mount with one of:%s", list.all);
    return false;
}

bool cli_mount_of(const char *path, char ret[CLI_PATH_BYTES])
{
    VS_AUTO_FREE char *real = realpath(path, NULL);

    while (real != NULL && real[0] != '\0') {
        VS_AUTO_FREE char *control = NULL;

        if (asprintf(&control, "%s/.vstack", real) < 0)
            return false;
        if (access(control, F_OK) == 0) {
            snprintf(ret, CLI_PATH_BYTES, "%s", real);
            return true;
        }
        *strrchr(real, '/') = '\0';
    }
    return false;
}

/* Read from `fd` to the end and close it. On failure returns NULL with errno set. */
static char *cli_read_all(int fd)
{
    FILE *f = fdopen(fd, "r");
    char *text = NULL;
    size_t cap = 0;

    if (f == NULL)
        return NULL;
    errno = 0;
    if (getdelim(&text, &cap, '\0', f) < 0) {
        free(text);
        text = errno == 0 ? strdup("") : NULL;
    }
    fclose(f);
    return text;
}

int cli_open_control(const char *mount, const char *name, int flags)
{
    VS_AUTO_FREE char *path = NULL;
    int fd;

    if (asprintf(&path, "%s/.vstack/%s", mount, name) < 0)
        return -1;
    fd = open(path, flags | O_CLOEXEC);
    if (fd < 0)
        cli_fail_control(mount, name, -errno);
    return fd;
}

int cli_read_state(const struct cli_args *a, struct vs_json **ret)
{
    char mount[CLI_PATH_BYTES], why[CLUSTER_VIEW_WHY_BYTES];

    if (a->cluster != NULL && a->mount != NULL)
        return cli_fail("give one of them: --mount MNT, or --cluster CLUSTER.json");
    if (a->cluster != NULL)
        return cluster_view(a->cluster, NULL, ret, why) < 0 ? cli_fail("%s", why) : 0;
    if (!cli_mount(a, mount))
        return 1;
    *ret = cli_read_status(mount);
    return *ret != NULL ? 0 : 1;
}

int cli_load_cluster(const struct cli_args *a, const char *without, struct cluster_json *ret)
{
    char why[CLUSTER_WHY_BYTES];
    const char *path = a->cluster;
    struct vs_json *j = NULL;
    int r = path == NULL ? cli_read_state(a, &j) : 0;

    if (r == 0 && path == NULL)
        path = vs_json_get_text(j, "cluster");
    if (r == 0 && path == NULL)
        r = cli_fail("%s", vs_json_get(j, "nodes") == NULL && cli_state_is(j, "down")
                               ? cli_text(j, "advice")
                               : without);
    else if (r == 0 && cluster_file_load(path, ret, why) < 0)
        r = cli_fail("%s", why);
    vs_json_free(j);
    return r;
}

int cli_get_attr(const char *path, const char *name, char **ret)
{
    VS_AUTO_FREE char *text = calloc(1, CLI_ATTR_BYTES_MAX + 1);
    char key[64];

    if (text == NULL)
        return -ENOMEM;
    snprintf(key, sizeof(key), "user.vstack.%s", name);
    if (getxattr(path, key, text, CLI_ATTR_BYTES_MAX) < 0)
        return -errno;
    *ret = vs_take(&text);
    return 0;
}

char *cli_read_attr(struct cli_args *a, int argc, char **argv, const char *name)
{
    char *text = NULL;
    int r;

    if (!cli_parse(a, argc, argv))
        return NULL;
    if (a->rest_count != 1) {
        cli_fail("which file? vstackfs %s FILE", argv[0]);
        return NULL;
    }
    r = cli_get_attr(a->rest[0], name, &text);
    if (r == -ENODATA || r == -EOPNOTSUPP)
        cli_fail("%s: not a file in a V-Stack mount", a->rest[0]);
    else if (r < 0)
        cli_fail("%s: %s", a->rest[0], strerror(-r));
    return text;
}

int cli_control_ask(int fd, const char *mount, const struct vs_json *command, struct vs_json **ret)
{
    VS_AUTO_FREE char *text = vs_json_print(command, false);
    VS_AUTO_FREE char *answer = NULL;
    struct vs_json *j = NULL;
    const char *error;
    bool ok = false;
    int r = 0;

    if (text == NULL || write(fd, text, strlen(text)) < 0)
        return cli_fail("%s: %s", mount, strerror(errno));
    answer = cli_read_all(dup(fd));
    if (answer == NULL || vs_json_parse_report(answer, strlen(answer), &j) < 0)
        return cli_fail_answer(mount);
    error = vs_json_get_text(j, "error");
    if (vs_json_get_bool(j, "ok", &ok) < 0 || !ok)
        r = cli_fail("%s", error != NULL
                               ? error
                               : "the mount has not confirmed the command; see vstackfs status");
    if (r == 0)
        *ret = j;
    else
        vs_json_free(j);
    return r;
}

int cli_command_ask(const char *mount, const struct vs_json *command, struct vs_json **ret)
{
    int fd = cli_open_control(mount, "control", O_RDWR);
    int r = fd >= 0 ? cli_control_ask(fd, mount, command, ret) : 1;

    if (fd >= 0)
        close(fd);
    return r;
}

int cli_command_send(const char *mount, const struct vs_json *command)
{
    struct vs_json *j = NULL;
    int r = cli_command_ask(mount, command, &j);

    vs_json_free(j);
    return r;
}

int cli_lock_data(const char *dir)
{
    VS_AUTO_FREE char *path = NULL;
    int fd;

    if (asprintf(&path, "%s/lock", dir) < 0)
        return CLI_LOCK_NONE;
    fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0)
        return CLI_LOCK_NONE;
    if (flock(fd, LOCK_EX | LOCK_NB) == 0)
        return fd;
    close(fd);
    cli_fail("%s is in use by a mount; unmount it first (vstackfs umount MNT)", dir);
    return CLI_LOCK_TAKEN;
}

uint16_t cli_replica(const char *text)
{
    char *end;
    unsigned long id = strtoul(text, &end, 10);

    if (id >= 1 && id <= 255 && *end == '\0')
        return (uint16_t)id;
    cli_fail("--id %s: give the number of the replica, 1 to 255", text);
    return 0;
}
