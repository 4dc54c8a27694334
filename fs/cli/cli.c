/* cli: the table of all commands, and their arguments. */
#include "fs/cli/cli.h"
#include "fs/cluster/cluster_tls.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>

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

int cli_cluster(int argc, char **argv)
{
    struct cli_args a;

    return cli_parse(&a, argc, argv) ? cluster_tls_command(a) : 1;
}
