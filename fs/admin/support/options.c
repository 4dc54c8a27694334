/* options: see the header. A command lists the options that it takes
 * (fs/admin/commands/commands.c). A row with
 * `.command` is for that command only, and precedes the general row of the same name. */
#include "fs/admin/support/options.h"
#include "common/base/err.h"
#include "common/cluster/json.h"
#include "node/drive/scrub_schedule.h"
#include <string.h>

#define AT(field)   CONF_FIELD(struct cli_args, field)
#define FORMAT_HELP "Do not ask before formatting a blank disk that is named."
#define DATA_HELP   "Directory for the metadata. Default: DATA in /etc/vstack/mount.conf."

/* Check the value as vstack-node will, and keep its text. */
static int set_scrub_option(const struct conf_value *v)
{
    struct conf_value checked = *v;
    struct scrub_schedule scrub;
    bool is_window = vs_conf_is(v->option, "scrub-window");

    checked.field = is_window ? (void *)&scrub.window : &scrub.period_s;
    return (is_window ? conf_scrub_window : conf_scrub_period)(&checked) < 0 ? -EINVAL
                                                                             : conf_text(v);
}

static int add_disk(const struct conf_value *v)
{
    struct cli_args *a = v->values;

    if (a->disk_count == CLI_DISKS_MAX)
        return vs_explain(-EINVAL, v->why, "at most %d disks", CLI_DISKS_MAX);
    a->disks[a->disk_count++] = v->text;
    return 0;
}

static int add_grant(const struct conf_value *v)
{
    struct cli_args *a = v->values;
    const char *option = vs_conf_is(v->option, "read") ? "read" : "revoke";

    if (a->grant_count == CLI_GRANTS_MAX)
        return vs_explain(-EINVAL, v->why, "at most %d folders", CLI_GRANTS_MAX);
    a->grants[a->grant_count].option = vs_conf_is(v->option, "write") ? "write" : option;
    a->grants[a->grant_count++].folder = v->text;
    return 0;
}

/* clang-format off */
static const struct conf_option options[] = {
    { "--json", conf_switch, AT(json), "Print JSON." },
    { "--mount MOUNT", conf_text, AT(mount),
      "The mount to use. Default: the only one on this machine." },
    { "--cluster FILE", conf_text, AT(cluster),
      "The cluster's cluster.json. Default: the one in /etc/vstack.", .command = "machine" },
    { "--cluster FILE", conf_text, AT(cluster),
      "The cluster's cluster.json. Default: the one in /etc/vstack.", .command = "maintenance" },
    { "--cluster FILE", conf_text, AT(cluster),
      "Use the cluster of this cluster.json, not a mount." },
    { "--force", conf_switch, AT(force),
      "Replace an existing certificate.", .command = "web-cert" },
    { "--force", conf_switch, AT(force),
      "Accept an address that this machine does not have, as behind NAT.", .command = "setup" },
    { "--force", conf_switch, AT(force),
      "Accept an address that this machine does not have, or no disks.", .command = "join" },
    { "--force", conf_switch, AT(force), "Announce it even if it is not safe.",
      .command = "maintenance" },
    { "--force", conf_switch, AT(force), "Skip the check that this command describes.",
      .command = "machine" },
    { "--force", conf_switch, AT(force), "Recover even if files or changes are lost.",
      .command = "recover" },
    { "--force", conf_switch, AT(force),
      "Restore or continue an encrypted mirror even if it has lost files.", .command = "mirror" },
    { "--force", conf_switch, AT(force),
      "Start even if it will not fit, or survive the loss of a disk.", .command = "import" },
    { "--force", conf_switch, AT(force), "Start even if it will not fit.", .command = "export" },
    { "--force", conf_switch, AT(force),
      "Remove newer files even if something cannot come back, or the clock is behind.",
      .command = "undo" },
    { "--force", conf_switch, AT(force), "Set a limit that is below the usage.",
      .command = "folder" },
    { "--force", conf_switch, AT(force), "Unmount even if files are open." },
    { "--key-file FILE", conf_text, AT(key_file),
      "Read the key of an encrypted library from FILE; - is standard input." },
    { "--new-key-file FILE", conf_text, AT(new_key_file), "Read the new key from FILE." },

    { "-v", conf_switch, AT(verbose), "Also show each node and scheme, and wider schemes." },
    { "--cost", conf_switch, AT(cost), "Show the cost of requests, traffic and storage instead." },
    { "--chunks", conf_switch, AT(chunks), "Also list the nodes of each chunk (not with --json)." },
    { "--once", conf_switch, AT(once), "Print the report once and exit." },
    { "--verify", conf_switch, AT(verify),
      "Compare every file with its copy, and replace damaged copies. With DEST alone, "
      "check the copies by their checksums.", .command = "mirror" },
    { "--bwlimit SIZE", conf_size, AT(bwlimit), "Copy at most SIZE bytes per second.", .min = 1024,
      UINT64_C(1) << 40 },
    { "--keep TIME", conf_text, AT(keep),
      "The least time that a plain disk keeps replaced and deleted files. From 30d, the default, "
      "they stay for a year while there is space. It is remembered.",
      .command = "mirror" },
    { "--overdue TIME", conf_text, AT(overdue),
      "Alert after this time without a complete run, or never. It is remembered; at first 7d." },
    { "--new", conf_switch, AT(is_new), "Start another copy at a path that has had one." },
    { "--encrypt", conf_switch, AT(encrypt),
      "Encrypt a new mirror on a disk. A restore then needs V-Stack and the key.",
      .command = "mirror" },
    { "--prepare", conf_switch, AT(prepare),
      "Only create an encrypted mirror, and print its recovery sheet. The next run fills it." },
    { "--take-turns", conf_switch, AT(take_turns),
      "DEST is a disk in /etc/fstab that takes turns with others. If it is connected: mount it, "
      "run, unmount it, and report that it can be unplugged.", .command = "mirror" },
    { "--take-turns", conf_switch, AT(take_turns),
      "Let the disk of --mirror take turns with the present one, instead of replacing it." },
    { "--plain", conf_switch, AT(plain),
      "Accept that the copies of an encrypted library are not encrypted. It is needed once." },
    { "--adopt", conf_switch, AT(adopt),
      "Continue a copy that was made from another source, or before SOURCE was restored. Files "
      "that SOURCE lacks stay." },
    { "--restore", conf_switch, AT(restore),
      "With the operands DEST LIBRARY: repair damaged files, and copy back missing files "
      "and the settings. It only reads DEST." },
    { "--damaged", conf_switch, AT(only_damaged),
      "With --restore: only repair the files that cannot be read.", .command = "mirror" },
    { "--yes", conf_switch, AT(yes),
      "Accept a shorter --keep that deletes files, a first run to the system disk, plain copies, "
      "the expiry of copies that are now left out, "
      "or a restore into another directory that has files.",
      .command = "mirror" },
    { "--yes", conf_switch, AT(yes), "Accept a DISK that is on the system disk.",
      .command = "export" },
    { "--yes", conf_switch, AT(yes), "Do not check that you have a key that remains.",
      .command = "key" },
    { "--time-machine", conf_switch, AT(time_machine),
      "Share DIR, which needs a limit, as a backup disk for Macs." },
    { "--forget", conf_switch, AT(forget), "Remove DEST from the status. Its files stay." },
    { "--verify", conf_switch, AT(verify), "Have the nodes read and checksum every fragment." },
    { "--yes", conf_switch, AT(yes), "Accept that rs:K+1 survives only one failed disk.",
      .command = "redundancy" },
    { "--yes", conf_switch, AT(yes), "Accept that rs:K+1 survives only one failed disk.",
      .command = "folder" },
    { "--yes", conf_switch, AT(yes), "Carry out the plan without asking.", .command = "recover" },
    { "--yes", conf_switch, AT(yes), "Ask nothing. Only the named disks are used.",
      .command = "setup" },
    { "--yes", conf_switch, AT(yes), FORMAT_HELP, .command = "join" },
    { "--yes", conf_switch, AT(yes), "Take over an existing account NAME.", .command = "user" },
    { "--yes", conf_switch, AT(yes), FORMAT_HELP " Accept a replacement that is too small.",
      .command = "node" },
    { "--yes", conf_switch, AT(yes), "Delete them permanently, and release the deletion hold." },
    { "--give-up-files", conf_switch, AT(give_up_files),
      "With --yes: also delete the files that are on the nodes, but not in the metadata.",
      .command = "gc" },
    { "--give-up-files", conf_switch, AT(give_up_files),
      "Go ahead even if files cannot be read without the removed disks. They are lost." },
    { "--original PATH", conf_text, AT(original),
      "Compare the content on the nodes with this file, or with every file below this directory." },
    { "--move", conf_switch, AT(move), "Delete each source file once its copy is verified." },
    { "--until-empty", conf_switch, AT(until_empty), "Exit when the inbox is empty." },
    { "--resume", conf_switch, AT(resume),
      "Skip the files that an interrupted run has found intact." },
    { "--progress", conf_switch, AT(progress), "Show the progress on standard error." },

    { "--keep", conf_switch, AT(keep_metadata),
      "Continue with the present metadata although it is old. Newer files get no names.",
      .command = "recover" },
    { "--keep", conf_switch, AT(bench.keep), "Keep the files that the tests wrote." },
    { "--write-dir DIR", conf_text, AT(bench.write_dir),
      "Write the test files to this directory." },
    { "--size SIZE", conf_size, AT(bench.size), "Size of the file that is written and read.", "1G",
      1 << 20, UINT64_C(1) << 40, .command = "bench" },
    { "--policy POLICY", conf_text, AT(bench.policy),
      "With --cluster, the read policy: smart, naive, random or round-robin." },
    { "--streams N", conf_number, AT(bench.streams),
      "Number of simulated players. Default: 10 for bench, 4 for drill.",
      .min = 1, BENCH_STREAMS_MAX },
    { "--bitrate RATE", bench_set_bitrate, AT(bench.bitrate), "Bits per second. Default: 8M." },
    { "--minutes N", bench_set_minutes, AT(bench.minutes), "Length of playback. Default: 0.5." },
    { "--file FILE...", bench_add_file, AT(bench), "Play these videos instead of generated data." },
    { "--seed N", conf_number, AT(seed), "Repeat an earlier random choice.", .max = UINT32_MAX },
    { "--seconds N", conf_number, AT(seconds), "Length of the drill.", "30", 3, 3600 },
    { "--real", conf_switch, AT(real), "Really kill and freeze processes of a local cluster." },

    { "--for SECONDS", conf_number, AT(maintenance_s), "Longest time that the machine may be away.",
      "1800", 1, 604800 },
    { "--end", conf_switch, AT(end), "End the maintenance now." },
    { "--dry-run", conf_switch, AT(dry_run), "Only say whether it is safe.",
      .command = "maintenance" },
    { "--domain NAME", conf_text, AT(domain), "Failure domain: nodes that fail together." },
    { "--endpoint URL", conf_text, AT(bucket.endpoint), "Address of the object store." },
    { "--credentials FILE", conf_text, AT(bucket.keys), "File with the bucket's access keys." },
    { "--region NAME", conf_text, AT(bucket.region), "Region of the bucket." },
    { "--size SIZE", conf_text, AT(bucket.size), "Approximate quota for the bucket." },

    { "--from DIR", cli_add_operand, AT(rest_count), "The same as an argument DIR." },
    { "--data SIZE", conf_text, AT(data),
      "The data to store. Default: what is in the directories or the library.", .command = "plan" },
    { "--data DIR", conf_text, AT(data), DATA_HELP, .command = "setup" },
    { "--data DIR", conf_text, AT(data), DATA_HELP, .command = "join" },
    { "--data DIR", conf_text, AT(data), DATA_HELP, .command = "recover" },
    { "--library ID", conf_text, AT(library),
      "The library to recover if several are found. The beginning of its id is enough." },
    { "--backup FILE", conf_text, AT(backup),
      "A metadata backup to start from if the nodes have no complete snapshot." },
    { "--data DIR", conf_text, AT(data), "Restore the metadata of this data directory." },
    { "--into DIR", conf_text, AT(into), "Write the metadata to DIR.", .required = true,
      .command = "salvage" },
    { "--into DIR", conf_text, AT(into), "Restore a replica's metadata to DIR instead." },
    { "--id N", conf_number, AT(id), "Number of the replica that will use it.", .min = 1, 255 },
    { "--wait", conf_switch, AT(wait),
      "Wait until the work is done, and show its progress and the time left." },
    { "--full", conf_switch, AT(full_scan),
      "Read the header of every fragment instead of the nodes' indexes. This takes a day or two "
      "on large hard disks." },
    { "--set-aside", conf_switch, AT(set_aside),
      "First rename existing metadata to DIR.aside-TIME." },
    { "--dry-run", conf_switch, AT(dry_run), "Report what would be done, and change nothing." },
    { "--damaged", conf_switch, AT(only_damaged),
      "Undo only what has happened to the files that raise an alarm.", .command = "undo" },
    { "--damaged", conf_switch, AT(only_damaged), "Release only the files that raise an alarm.",
      .command = "trash release" },
    { "--permissions", conf_switch, AT(permissions),
      "Restore earlier owners, modes and ACLs even if they give more access.", .command = "undo" },
    { "--since TIME", conf_text, AT(since),
      "An age such as 90s, 5m, 2h or 3d, or a date such as '2026-03-01 14:30' in local time.",
      .required = true },

    { "--address HOST", conf_text, AT(address),
      "Host name or IP address at which the other machines reach this one." },
    { "--disk DIR", add_disk, AT(disk_count),
      "A disk or bucket of the library; repeat it for each. With a disk, mounted file systems "
      "are not searched. After vstackfs setup: a disk of a lost machine, now mounted on this one.",
      .command = "recover" },
    { "--disk DIR", add_disk, AT(disk_count),
      "A node that was added or moved after the backup; repeat it for each.",
      .command = "restore" },
    { "--disk DIR", add_disk, AT(disk_count),
      "A directory on a mounted disk, or the device of a blank one; repeat it for each." },
    { "--mirror DISK", conf_text, AT(mirror),
      "The device or directory for a nightly mirror, or \"none\"." },
    { "--offsite BUCKET", conf_text, AT(offsite),
      "s3://BUCKET/PREFIX for a nightly, encrypted mirror, or \"none\"." },
    { "--mirror-hour N", conf_number, AT(mirror_hour), "Its hour of the day. At first: 2.",
      .max = 23 },
    { "--alert-url-file FILE", conf_text, AT(alert_url_file),
      "Copy the address for alerts from FILE, or \"none\"." },
    { "--user NAME", conf_text, AT(user),
      "The Unix user who gets the share and the web page, or \"none\". Default on a terminal: "
      "the one who ran sudo." },
    { "--password-file FILE", conf_text, AT(password_file),
      "Read the password for that user's new accounts from FILE." },
    { "--name NAME", conf_text, AT(name), "Name of this machine. Default: its host name." },
    { "--no-mount", conf_switch, AT(no_mount), "Do not mount the library on this machine." },

    { "--dir DIR", conf_text, AT(dir), "Directory of a cluster from vstackfs up.",
      .command = "recover" },
    { "--dir DIR", conf_text, AT(dir), "Directory of the local cluster.", .required = true },
    { "--metas N", conf_number, AT(metas),
      "Metadata replicas of a new cluster: 1, 3 (default) or 5. With 0, its only mount holds the "
      "metadata.", .max = 5 },
    { "--nodes N", conf_number, AT(nodes), "Nodes of a new cluster. Default: 5.",
      .min = 1, CLUSTER_NODES_MAX },
    { "--replace-meta ID", conf_number, AT(replace_meta),
      "Replace this lost replica with a new one.",
      .min = 1, UINT16_MAX },
    { "--repair-after SECONDS", conf_number, AT(repair_after_s),
      "How long a node must be down before its fragments are rebuilt. Default: 60.",
      .min = 1, UINT32_MAX },
    { "--scrub-window FROM-TO", set_scrub_option, AT(scrub_window),
      "Local time of day in which the nodes scrub, or \"always\". Default: 01:00-06:00." },
    { "--scrub-period TIME", set_scrub_option, AT(scrub_period),
      "Time from the start of one scrub pass to the next. Default: 14d." },
    { "--degraded", conf_switch, AT(degraded), "Continue without the daemons that fail to start." },
    { "--allow-faults", conf_switch, AT(allow_faults), "Allow vstackfs node fault." },
    { "--tls", conf_switch, AT(tls),
      "Fail if the cluster is already running without TLS." },
    { "--trust-local-users", conf_switch, AT(trust_local_users),
      "Use plain HTTP instead of mutual TLS, until the cluster is stopped. Every local user can "
      "then read, change and delete all files." },
    { "--encrypt", conf_switch, AT(encrypt), "Encrypt a new library." },
    { "--valid TIME", conf_text, AT(valid), "Lifetime, up to 366d.", "7d", .command = "web-link" },
    { "--valid TIME", conf_text, AT(valid), "Lifetime, such as 30m, 12h or 90d." },
    { "--ca DIR", conf_text, AT(ca), "Directory with ca.key. Default: beside the certificates." },

    { "--listen HOST:PORT", conf_text, AT(listen), "Address to listen on.", .required = true },
    { "--web-users FILE", conf_text, AT(web_users),
      "The file of users. Default: web-users in /etc/vstack for root, otherwise in "
      "$XDG_CONFIG_HOME/vstack." },
    { "--web-manage", conf_switch, AT(web_manage),
      "Allow renaming, deleting and maintenance in the web interface without sign-in." },
    { "--web-hosts NAMES", conf_text, AT(web_hosts),
      "Also accept these host names, separated by colons, such as that of a reverse proxy." },
    { "--web-tls DIR", conf_text, AT(web_tls), "Serve HTTPS with the certificate in DIR." },
    { "--insecure-lan", conf_switch, AT(insecure_lan),
      "Allow addresses other than loopback without encryption." },
    { "--read FOLDER", add_grant, AT(grant_count), "Allow reading FOLDER; repeat it for each." },
    { "--write FOLDER", add_grant, AT(grant_count), "Also allow changing and deleting in it." },
    { "--revoke FOLDER", add_grant, AT(grant_count), "Remove the grant of FOLDER." },
    { "--role ROLE", conf_text, AT(role), "One of watch, upload and administer." },
    { "--unix-user USER", conf_text, AT(unix_user), "Access files as this Unix user." },
    { "--at URL", conf_text, AT(at), "Address of the web interface, to print a complete link." },
    { "--end-all", conf_switch, AT(end_all), "Revoke all links instead." },
    { NULL },
};
/* clang-format on */

const struct conf_option *cli_option(const char *command, const char *name)
{
    for (const struct conf_option *o = options; o->syntax != NULL; o++)
        if (vs_conf_is(o, name) && (o->command == NULL || vs_conf_typos(command, o->command) == 0))
            return o;
    return NULL;
}

int cli_add_operand(const struct conf_value *v)
{
    struct cli_args *a = v->values;

    if (a->rest_count == CLI_ARGS_MAX)
        return vs_explain(-EINVAL, v->why, "too many arguments");
    a->rest[a->rest_count++] = v->text;
    return 0;
}
