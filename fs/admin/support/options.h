/* options: the options of all commands of vstackfs, and the struct that they are parsed into. The
 * options of a mount are in fs/mount/options/option_table.c. */
#ifndef VS_FS_ADMIN_SUPPORT_OPTIONS_H
#define VS_FS_ADMIN_SUPPORT_OPTIONS_H

#include "common/base/node_set.h"
#include "fs/admin/bench/options.h"
#include "node/s3/place.h"

#define CLI_ARGS_MAX   1024
#define CLI_DISKS_MAX  NODES_MAX
#define CLI_GRANTS_MAX 256
#define CLI_NOT_GIVEN  UINT64_MAX

/* What was not given is 0 or NULL, unless its row has a default. */
struct cli_args {
    const char *subcommand;             /* "add" of `node add`, or NULL */
    const char *rest[CLI_ARGS_MAX + 1]; /* the operands, followed by NULL */
    int rest_count;
    /* If the command lists --mount and --cluster was not given, this is never NULL. */
    const char *mount;
    const char *cluster, *key_file, *new_key_file;
    bool json, force, yes, verbose, verify, once, until_empty, progress, resume, cost, chunks;
    bool wait;
    const char *domain, *original;
    bool give_up_files;
    bool end;
    unsigned maintenance_s;
    struct s3_place_options bucket;
    const char *data, *into;
    uint16_t id;
    const char *library, *backup;
    bool full_scan, set_aside, dry_run, move, keep_metadata;
    const char *keep, *overdue;
    uint64_t bwlimit;
    bool prepare, take_turns;
    bool is_new, adopt, forget, plain, restore, only_damaged, permissions;
    const char *since;
    const char *scrub_window, *scrub_period;
    const char *dir;
    uint64_t metas; /* or CLI_NOT_GIVEN */
    unsigned nodes, replace_meta, repair_after_s;
    bool degraded, allow_faults, tls, trust_local_users, encrypt;
    const char *valid, *ca;
    const char *name, *address, *disks[CLI_DISKS_MAX];
    unsigned disk_count;
    bool no_mount;
    const char *mirror, *offsite, *user, *password_file, *alert_url_file;
    uint64_t mirror_hour; /* or CLI_NOT_GIVEN */
    const char *listen, *web_users, *web_tls, *web_hosts, *unix_user, *role, *at;
    bool insecure_lan, web_manage, end_all;
    bool time_machine;
    struct {
        const char *option, *folder; /* "read", "write" or "revoke" */
    } grants[CLI_GRANTS_MAX];
    unsigned grant_count;
    struct bench_options bench;
    uint64_t seed; /* or CLI_NOT_GIVEN */
    unsigned seconds;
    bool real;
};

/* Find the row of the option `name` for a command; both end at a blank. NULL: there is none. */
const struct conf_option *cli_option(const char *command, const char *name);

conf_set_fn cli_add_operand;

#endif
