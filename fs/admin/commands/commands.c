/* commands: the table from which the commands of vstackfs are parsed, run and documented. The
 * options that a row lists are defined in fs/admin/support/options.c. */
#include "fs/admin/commands/cli.h"
#include "fs/admin/commands/plan.h"
#include "fs/admin/machines/admin_commands.h"
#include "fs/admin/recover/recover.h"
#include "fs/admin/up/cluster_tls.h"
#include "fs/daemon/mount_options.h"

#define CHECK_CODES(three)                                                                         \
    "Exit status:\n0\tNo problems.\n1\tThe check could not run; the reason is on standard "        \
    "error.\n"                                                                                     \
    "3\t" three "\n"
#define BLANK_DISK                                                                                 \
    "DIR may also be the device of a blank disk, which is formatted and mounted. On a "            \
    "terminal and without --yes, a used disk is erased if you type the end of its serial number. " \
    "Without DIR, the command lists the disks and asks."
#define HEALTH_CODES                                                                               \
    CHECK_CODES("Degraded: all files are readable, but action is needed.")                         \
    "4\tLost or down: some files cannot be read."

#pragma GCC diagnostic ignored "-Wmissing-field-initializers"
/* clang-format off */
const struct cli_command cli_commands[] = {
    { "setup", "[MOUNTPOINT]", cli_setup,
      "--disk --mirror --mirror-hour --encrypt --key-file --alert-url-file --user --password-file "
      "--take-turns --plain --offsite --endpoint --credentials --region "
      "--data --dry-run --yes --address --name --no-mount --force",
      "set up this machine, or the first one of a cluster",
      "Lists the disks, asks, and shows its plan. It then formats the blank disks that you chose, "
      "and sets up the library (by default on /mnt/videos), a Samba share, the web page, alerts "
      "and a nightly mirror. Run it again to change an answer, or after an interruption; it keeps "
      "the files that you have edited.\n\n"
      "The files of a disk with XFS, ext4 or btrfs can be kept, and moved into the library by a "
      "service. A used disk is erased only if you choose it from the list on a terminal, see what "
      "it holds, and type the end of its serial number; no option does that. "
      "/usr/share/doc/vstack/docs/guide/SETUP.md has the rules.\n\n"
      "With --address it creates a cluster instead: certificates, a metadata replica, a node for "
      "each disk, and the mount. An existing library in --data is converted in place. See "
      "DEPLOYMENT.md.",
      "vstackfs setup\n"
      "vstackfs setup --dry-run --disk /dev/sdb --disk /dev/sdc --disk /dev/sdd\n"
      "vstackfs setup --address alpha --disk /srv/disk1 --disk /srv/disk2",
      "Exit status:\n0\tEverything is set up.\n1\tFailure; the reason is on standard error.\n"
      "3\tOn one machine: the library is not ok, or has to be recovered first.",
      .task = "Mounting" },
    { "mount", "", NULL, "", "mount a library, or create one", .own = &mount_command },
    { "umount", "MOUNT", cli_umount, "--force", "unmount a library",
      "Unmounts, and waits until all data is on the disks.",
      "vstackfs umount /mnt/videos" },
    { "restart", "[MOUNT]", cli_restart, "--mount", "switch a mount to the installed program",
      "Replaces the worker process of a mount without unmounting. Readers and writers see a short "
      "pause, and no error. If the installed program cannot start, the previous one continues.",
      "vstackfs restart /mnt/videos", .operand_is_mount = true },

    { "inbox", "", NULL, "", "watch and control uploads",
      "Completed files move from inbox/ into the library. An interrupted copy stays there and "
      "can be resumed; after an hour without changes it is published as it is.",
      "vstackfs inbox ls", .task = "Videos" },
    { "inbox ls", "", cli_inbox_ls, "--json --mount", "list the files in the inbox",
      "Shows why each file is still in the inbox, and the latest results.",
      "vstackfs inbox ls --json" },
    { "inbox watch", "", cli_inbox_watch, "--until-empty --mount", "show the progress of uploads",
      "Draws a bar for each upload. Without a terminal, prints a line for each change.",
      "vstackfs inbox watch --until-empty" },
    { "inbox publish", "NAME", cli_inbox_change, "--mount", "publish a file now",
      "Moves a waiting file into the library as it is.",
      "vstackfs inbox publish wedding.mkv" },
    { "inbox cancel", "NAME", cli_inbox_change, "--mount", "discard a file",
      "Moves a waiting file from the inbox to the trash.",
      "vstackfs inbox cancel wedding.mkv" },
    { "wait", "FILE", cli_wait, "--progress", "wait until a file is stored durably",
      "Succeeds when all of FILE is durable, and fails if it cannot be stored.",
      "vstackfs wait /mnt/videos/wedding.mkv --progress" },
    { "safe", "FILE|DIR", cli_safe, "--original --json",
      "check whether the original of a video can be deleted",
      "Checks that FILE, or every file below DIR, is complete, has its full redundancy, and "
      "survives the loss of a disk. Only --original proves that the content is equal. If every "
      "node is on RAID, state that with the setting redundant_storage=yes of redundancy config.",
      "vstackfs safe /mnt/videos/wedding.mkv\n"
      "vstackfs safe /mnt/videos/Holiday --original /media/card/Holiday",
      "Exit status:\n0\tYes: the original can be deleted.\n1\tNo, or the check failed.\n"
      "3\tUnknown: a format does not show whether the file is complete; use --original." },
    { "import", "SOURCE... DEST", cli_import, "--move --dry-run --force --progress --json",
      "copy or move directories into the library",
      "Merges the contents of each SOURCE into the existing directory DEST, with hard links, holes "
      "and attributes, and never overwrites. With --move, a source file is deleted once its copy "
      "has its full redundancy and was read back from the nodes. The exit status is 0 only if "
      "nothing is left. After an interruption, the same command continues.",
      "vstackfs import --move --dry-run /mnt/disk1 /mnt/disk2 /mnt/videos\n"
      "vstackfs import /media/card/DCIM /mnt/videos/Holiday", .is_strict = true },
    { "move", "[MOUNT]", cli_move, "--mount", "run the service vstack-move",
      "Runs import --move for the disks whose files vstackfs setup has kept, and records the "
      "progress for vstackfs status. Without such files it does nothing. To pause the service, "
      "run systemctl disable --now vstack-move; to continue, systemctl enable --now vstack-move.",
      "vstackfs move /mnt/videos", .operand_is_mount = true, .is_strict = true },
    { "export", "SOURCE DISK...", cli_export, "--move --dry-run --force --progress --yes --json",
      "copy or move files out to plain disks",
      "Spreads the contents of the directory SOURCE over the DISKs, and never overwrites. With "
      "--move, a file is deleted from the library once its copy was read back from the disk, and "
      "bypasses the trash unless it has the policy hold. The exit status is 0 only if nothing is "
      "left. After an interruption, the same command continues.",
      "vstackfs export --move /mnt/videos /mnt/disk1 /mnt/disk2", .is_strict = true },
    { "mirror", "[SOURCE]... DEST", cli_mirror,
      "--verify --bwlimit --keep --overdue --new --adopt --forget --restore --damaged --dry-run "
      "--encrypt --plain --prepare --take-turns --endpoint --credentials --region --key-file "
      "--force --progress --yes --json",
      "keep a second copy on a disk or in another library",
      "Makes the directory DEST equal to the directory SOURCE of a library, and transfers only new "
      "and changed files. Several sources keep their paths from the top of the library. Folders "
      "with the setting mirror=no are left out. DEST must be empty at first. Only the user who "
      "runs it can enter DEST. "
      "A copy stays while its file fails, or an alarm concerns it. "
      "With --encrypt, or if DEST is s3://BUCKET/PREFIX, the copy is an encrypted library; the "
      "first run prints a recovery sheet, and for a bucket needs --endpoint. "
      "A plain disk keeps old files in DEST/.vstackfs-mirror/kept, and a "
      "library in its trash. The exit status is 0 for a complete run, 3 if it has also replaced "
      "damaged copies, and otherwise 1.",
      "vstackfs mirror /mnt/videos /mnt/usb\n"
      "vstackfs mirror --bwlimit 20M /mnt/videos/Family s3://backup/videos\n"
      "vstackfs mirror --restore /mnt/usb /mnt/videos", .is_strict = true },
    { "info", "PATH", cli_info, "--chunks --json", "show how a file or folder is stored",
      "Prints the state, redundancy scheme, size, duration and checksum of a file. For a folder, "
      "it prints the totals of all files below it, and counts them by state and by scheme.",
      "vstackfs info /mnt/videos/wedding.mkv --chunks" },

    { "status", "[MOUNT]", cli_status, "--json --cost --mount --cluster",
      "show the health of a library and what to do",
      "Prints the overall state with advice, the fault tolerance, and the state of each node "
      "and metadata replica.",
      "vstackfs status /mnt/videos\n"
      "vstackfs status --json --cluster /etc/vstack/cluster.json", .task = "Monitoring",
      .operand_is_mount = true, .notes = HEALTH_CODES },
    { "df", "[MOUNT]", cli_df, "-v --json --mount", "show used and free space",
      "Prints how much video is stored, how much more fits, and the raw capacity.",
      "vstackfs df -v", .operand_is_mount = true },
    { "top", "[MOUNT]", cli_top, "--once --json --mount",
      "show playback, uploads and repairs live",
      "Refreshes every second. Press q to quit.",
      "vstackfs top", .operand_is_mount = true },
    { "doctor", "[MOUNT|DATA]", cli_doctor, "--json",
      "check the setup of this machine and a mount",
      "Checks FUSE, limits, libraries, versions, disks and clocks, and prints a fix for each "
      "problem.",
      "vstackfs doctor /mnt/videos", .operand_is_mount = true,
      .notes = CHECK_CODES("A problem was found.") },
    { "alert", "", NULL, "", "test alerts",
      "A mount with --alert-command or --alert-url reports changes of its state.",
      "vstackfs alert test" },
    { "alert test", "", cli_alert_test, "--json --mount", "send a test alert",
      "Sends a test alert to each receiver of the mount, and prints the results.",
      "vstackfs alert test --mount /mnt/videos" },

    { "nodes", "", cli_nodes, "--json --mount --cluster", "list the nodes (disks or buckets)",
      "Prints the state, capacity and speed of each node.",
      "vstackfs nodes", .task = "Nodes and redundancy" },
    { "plan", "[SIZE|DIR|MOUNT...]", cli_plan, "--data --json --mount",
      "compare redundancy schemes for a set of disks",
      "Lists the capacity, fault tolerance and cost of each sensible scheme, and recommends one. "
      "SIZE is a disk as on its label: 20T is 20 TB, 12x20T is twelve of them, and 4TiB is "
      "binary. DIR stands for its whole file system, whose files count as the data. MOUNT is an "
      "existing library, to which sizes add disks. Nothing is changed.",
      "vstackfs plan 20T 20T 8T 4T 4T\n"
      "vstackfs plan 12x20T --data 150T\n"
      "vstackfs plan /mnt/disk1 /mnt/disk2 /mnt/disk3 20T 20T\n"
      "vstackfs plan /mnt/videos", .finds_mount = true, .is_strict = true },
    { "node", "", NULL, "", "add, replace, drain or remove a node",
      "A node is one disk or bucket; vstackfs nodes lists the IDs. DIR is an empty directory, "
      "or s3://BUCKET/PREFIX with --endpoint.",
      "vstackfs node add /srv/disk6" },
    { "node add", "[DIR]", cli_node_add,
      "--domain --endpoint --credentials --region --size --yes --mount --cluster",
      "add a node",
      "Creates a node in DIR, an empty directory or s3://BUCKET/PREFIX. New videos use it at "
      "once. In a cluster that setup created, MACHINE:DIR names a directory on another machine. "
      BLANK_DISK,
      "vstackfs node add\n"
      "vstackfs node add /srv/disk6\n"
      "vstackfs node add beta:/srv/disk3" },
    { "node replace", "ID [DIR]", cli_node_replace,
      "--domain --endpoint --credentials --region --size --give-up-files --wait --yes "
      "--mount --cluster",
      "replace a failed node",
      "Replaces node ID with a new node in DIR, an empty directory or s3://BUCKET/PREFIX. Its "
      "fragments are rebuilt in the background; vstackfs status shows the progress. In a cluster "
      "that setup created, DIR may be MACHINE:DIR. " BLANK_DISK,
      "vstackfs node replace n3\n"
      "vstackfs node replace n3 /srv/new-disk" },
    { "node drain", "ID", cli_node_drain, "--wait --mount --cluster", "move all data off a node",
      "Stops writes to the node, and moves its fragments to the others.",
      "vstackfs node drain n3" },
    { "node use", "ID", cli_node_use, "--mount --cluster", "cancel a drain",
      "Lets a draining node accept new data again, or clears the mark of a removed node that "
      "restored metadata lists.",
      "vstackfs node use n3" },
    { "node remove", "ID", cli_node_remove, "--give-up-files --mount --cluster",
      "remove a drained or failed node",
      "Removes the node from the library, and says whether its directory is still needed. If a "
      "file cannot be read without the node, the command refuses and names the file.",
      "vstackfs node remove n3" },
    { "node acknowledge", "ID", cli_node_acknowledge, "--mount", "accept a node's warning",
      "Ends the warning about the disk of node ID. It returns if the disk gets worse.",
      "vstackfs node acknowledge n3" },
    { "node fault", "ID PROFILE|clear", cli_node_fault, "--mount --cluster",
      "inject faults into a node",
      "For demos and tests; the node must run with --allow-faults. The profiles are listed in "
      "docs/API.md.",
      "vstackfs node fault n2 high-latency" },
    { "machine", "", NULL, "", "list, drain, replace, remove or move a machine",
      "For a cluster that vstackfs setup created; run it on any of its machines. To add a machine, "
      "see vstackfs invite.",
      "vstackfs machine list" },
    { "machine list", "", cli_machine, "--cluster", "list the machines",
      "Prints each machine with its metadata replica and its nodes.",
      "vstackfs machine list", .is_strict = true },
    { "machine drain", "NAME", cli_machine, "--force --cluster", "move all data off a machine",
      "Drains all its nodes, after checking that enough others remain.",
      "vstackfs machine drain beta", .is_strict = true },
    { "machine use", "NAME", cli_machine, "--cluster", "cancel a drain",
      "Lets the nodes of the machine accept new data again.",
      "vstackfs machine use beta", .is_strict = true },
    { "machine remove", "NAME", cli_machine, "--give-up-files --force --cluster",
      "remove a drained or failed machine",
      "Moves its metadata replica to a machine that has none, and removes its nodes for ever, "
      "after checking that no video depends on them.",
      "vstackfs machine remove beta", .is_strict = true },
    { "machine replace", "OLD NEW", cli_machine, "--give-up-files --force --cluster",
      "replace a machine",
      "Moves the metadata replica of OLD to NEW, which has joined before. Then OLD is removed if "
      "it is down, or else drained, with the checks of these commands.",
      "vstackfs machine replace beta epsilon", .is_strict = true },
    { "machine move-replica", "FROM TO", cli_machine, "--cluster", "move a metadata replica",
      "Replaces the replica of FROM with a new one on TO. If a machine has lost only its replica, "
      "name it twice.",
      "vstackfs machine move-replica beta epsilon", .is_strict = true },
    { "machine address", "NAME HOST...", cli_machine_address, "--force --cluster",
      "change the address of a machine",
      "Checks that the machine responds at HOST, and tells all members. Further pairs of NAME "
      "and HOST may follow. With --force and without a "
      "metadata quorum, it changes only the settings of this machine.",
      "vstackfs machine address beta 192.168.1.20", .is_strict = true },
    { "maintenance", "NAME", cli_maintenance, "--for --end --dry-run --force --cluster",
      "announce that a machine will reboot",
      "Says whether all videos and the metadata stay available without machine NAME. If so, its "
      "data is not rebuilt while it is down. The maintenance ends when its nodes have restarted. "
      "In a cluster that setup did not create, NAME is a host, or a node on it. The exit code is 3 "
      "if it is not safe.",
      "vstackfs maintenance beta", .is_strict = true },
    { "folder", "[DIR] [KEY=VALUE]...", cli_folder, "--time-machine --force --yes --json --mount",
      "limit the size of a folder, or change its settings",
      "Changes the settings that are given, and prints those of DIR with its usage. Without DIR, "
      "it lists each folder that has a setting. A setting also applies to the folders below.\n\n"
      "limit=SIZE, such as 8T, or none: writes beyond it fail, and df shows it.\n\n"
      "trash=auto, hold, no-hold, off or inherit: as for trash policy.\n\n"
      "scheme=SCHEME: as for redundancy set.\n\n"
      "mirror=no or yes: whether mirrors have the folder.\n\n"
      "disks=home or all: home writes to the five disks of the metadata log, so that the others "
      "can sleep.",
      "vstackfs folder /mnt/videos/Cameras limit=8T trash=no-hold disks=home\n"
      "vstackfs folder", .finds_mount = true, .is_strict = true },
    { "redundancy", "", NULL, "", "show or set redundancy schemes",
      "By default, videos are erasure-coded, and replicated while they are popular.",
      "vstackfs redundancy get /mnt/videos/family" },
    { "redundancy get", "PATH", cli_redundancy_get, "--json",
      "show the scheme of a file or directory",
      "Prints the scheme that applies to PATH, and where it is set.",
      "vstackfs redundancy get /mnt/videos/family" },
    { "redundancy set", "PATH SCHEME", cli_redundancy_set, "--yes --wait --json",
      "set the scheme of a file or directory",
      "SCHEME is auto, replicate:N or rs:K+M (data and parity fragments), optionally followed "
      "by @disk or @bucket. Existing files are converted in the background.",
      "vstackfs redundancy set /mnt/videos/family replicate:3" },
    { "redundancy config", "[KEY=VALUE]...", cli_redundancy_config, "--json --mount",
      "show or change the rules of auto",
      "Prints the rules with their meanings, after changing those that are given.",
      "vstackfs redundancy config cold_days=14" },
    { "prices", "[KEY=VALUE]...", cli_prices, "--json --mount",
      "show or set the prices of object storage",
      "Sets the prices for vstackfs status --cost. The keys are write_1000, read_1000, out_gb, "
      "month_gb and currency.",
      "vstackfs prices month_gb=0.023 out_gb=0.09 currency=EUR" },

    { "fsck", "[PATH]", cli_fsck, "--verify --resume --progress --json --mount",
      "list damaged files",
      "Lists the files below PATH that are unreadable or at risk, with the affected times or "
      "byte ranges. It runs on a mounted library.",
      "vstackfs fsck /mnt/videos --verify", .task = "Backup and recovery",
      .operand_is_mount = true, .notes = HEALTH_CODES },
    { "trash", "", NULL, "", "list and restore deleted files",
      "Deleted and overwritten files are kept for a year, while there is space. Even on full "
      "disks, the last copy of a file stays for a week. What looks like damage is held until it is "
      "released.",
      "vstackfs trash ls" },
    { "trash ls", "[PATH]", cli_trash, "--json --mount", "list the trash",
      "Lists what was deleted or overwritten at or below PATH, as far as you may see it.",
      "vstackfs trash ls /mnt/videos/family", .finds_mount = true },
    { "trash restore", "PATH", cli_trash, "--dry-run --json --mount", "restore a file or folder",
      "Restores what was deleted at or below PATH, and never overwrites. If PATH is an existing "
      "file, its previous content is restored beside it under a numbered name.",
      "vstackfs trash restore /mnt/videos/wedding.mkv", .finds_mount = true },
    { "trash release", "[PATH]", cli_trash, "--damaged --json --mount", "release a hold",
      "Held files at or below PATH become ordinary trash, which yields to new data, and "
      "expires after the full retention.",
      "vstackfs trash release", .finds_mount = true },
    { "trash empty", "[PATH]", cli_trash, "--dry-run --json --mount", "delete the trash for good",
      "Deletes everything at or below PATH that is not held, also last copies within their week. "
      "These changes can no longer be undone.",
      "vstackfs trash empty --dry-run /mnt/videos/downloads\n"
      "vstackfs trash empty /mnt/videos/downloads",
      .finds_mount = true },
    { "trash config", "[days=N|clock=now]", cli_trash_config, "--json --mount",
      "show or set the retention",
      "Sets for how many days changes are kept. With 0 the trash is off. clock=now confirms "
      "the present time after the clock was ahead.",
      "vstackfs trash config days=30" },
    { "trash policy", "DIR [POLICY]", cli_trash, "--json --mount", "show or set a folder's policy",
      "POLICY applies to DIR and everything below it. auto holds what looks like damage, hold "
      "holds every deletion, no-hold holds nothing, off keeps nothing, and inherit removes the "
      "setting.",
      "vstackfs trash policy /mnt/videos/camera no-hold", .finds_mount = true },
    { "undo", "[PATH]", cli_undo,
      "--since --damaged --permissions --dry-run --force --json --mount",
      "return a folder to an earlier state",
      "Undoes the deletions, overwrites, renames and new files in PATH, or in the whole library, "
      "since TIME. What it removes goes to the trash, so an undo can be undone. If anything "
      "cannot come back, it removes nothing.",
      "vstackfs undo --since 2h --dry-run /mnt/videos/family", .finds_mount = true },
    { "backup", "FILE", cli_backup, "--json --mount --cluster", "back up the metadata",
      "Writes the names, small files and chunk placements to the new file FILE. The videos "
      "themselves are not included; vstackfs mirror copies those.",
      "vstackfs backup /backup/videos.meta",
      .mix_up_advice = "backup saves only the metadata; to copy the videos, use vstackfs mirror" },
    { "recover", "[NAME]...", cli_recover,
      "--dry-run --yes --json --progress --data --dir --disk --library --keep --backup --force "
      "--full --key-file --endpoint --credentials --region",
      "recover from missing, damaged or old metadata",
      "Finds the nodes in the configuration, the old metadata and the mounted file systems, shows "
      "its plan, and asks. Current metadata gets the changes that only the nodes have. Other "
      "metadata is set aside, and rebuilt from the nodes; nothing is deleted. Without a terminal "
      "it needs --yes. On a storage machine of a cluster from vstackfs setup, "
      "each NAME is a machine whose replica is lost, or a machine or node that is "
      "gone. The exit status is 0 only if nothing is lost. See RECOVERY.md.",
      "vstackfs recover\n"
      "vstackfs recover --yes --data /srv/meta --disk /mnt/disk1 --disk /mnt/disk2\n"
      "vstackfs recover --dir /srv/vstack\n"
      "vstackfs recover alpha --disk /srv/old1 --disk /srv/old2" },
    { "restore", "FILE", cli_restore, "--data --into --id --disk --set-aside",
      "restore the metadata from a backup",
      "Restores an unmounted library with --data, or each replica of a stopped cluster with "
      "--into and --id. For videos, see vstackfs trash restore and vstackfs mirror --restore.",
      "vstackfs restore /backup/videos.meta --data /var/lib/vstack",
      .mix_up_advice = "restore is for a backup of the metadata; for videos, use vstackfs trash "
                       "restore or vstackfs mirror --restore" },
    { "salvage", "[DIR]...", cli_salvage,
      "--from --into --id --set-aside --dry-run --key-file --json --endpoint --credentials "
      "--region --full", "rebuild the metadata from the nodes alone",
      "Each DIR is a node, a data directory or s3://BUCKET/PREFIX. The exit status is 0 only if "
      "everything was recovered.",
      "vstackfs salvage --from /var/lib/vstack --into /var/lib/vstack/meta" },
    { "scrub", "[ID]", cli_scrub, "--wait --json --mount", "verify all data on the nodes now",
      "Starts a background scrub of node ID, or of all nodes, at once, even outside "
      "--scrub-window. An unfinished pass is continued. Damaged fragments are repaired. "
      "vstackfs status shows the progress; --wait waits for the end.",
      "vstackfs scrub n2" },
    { "gc", "[MOUNT]", cli_gc, "--yes --give-up-files --json --mount",
      "list or delete orphaned fragments",
      "Counts the fragments that the metadata does not refer to, and names the files among "
      "them. Garbage collection is "
      "automatic, except during a deletion hold, as after a restore.",
      "vstackfs gc", .operand_is_mount = true },
    { "key", "", NULL, "", "manage the keys of an encrypted library",
      "Each passphrase or key file has a slot. Changing them rewrites no videos.",
      "vstackfs key ls" },
    { "key ls", "", cli_key, "--json --mount", "list the key slots",
      "Prints the number and creation time of each slot.",
      "vstackfs key ls" },
    { "key add", "", cli_key, "--key-file --new-key-file --mount", "add a key",
      "Needs an existing key. Prompts for each key that is not given as a file.",
      "vstackfs key add --key-file old.key --new-key-file new.key" },
    { "key remove", "SLOT", cli_key, "--key-file --yes --mount", "remove a key",
      "It first checks that you have a key that remains: that of --key-file, or a passphrase. The "
      "last key cannot be removed. Earlier backups still open with a removed key.",
      "vstackfs key remove 1 --key-file new.key" },

    { "invite", "NAME", cli_invite, "--valid", "invite another machine",
      "Prints an invitation for the storage machine NAME, for client/NAME, or for the read-only "
      "viewer/NAME. It is a secret, and can be used once, by default within an hour.",
      "vstackfs invite beta\n"
      "vstackfs invite client/laptop --valid 10m", .is_strict = true, .task = "Clusters" },
    { "join", "INVITATION [MOUNTPOINT]", cli_join,
      "--address --disk --data --key-file --no-mount --force --yes",
      "add this machine to a cluster",
      "Sets up this machine with an invitation, which is a file, or - for standard input. A "
      "storage machine needs --address and --disk. With the third, the metadata gets three "
      "replicas. After an interruption, run it again.",
      "vstackfs join - --address beta --disk /srv/disk1 --disk /srv/disk2\n"
      "vstackfs join laptop.invitation /mnt/videos" },
    { "agent", "", cli_agent, "", "run the service vstack-agent",
      "Starts and stops this machine's nodes and replica as the cluster's list of machines "
      "changes. vstackfs setup and join enable it as a systemd unit.",
      "vstackfs agent", .is_strict = true },
    { "up", "[MOUNTPOINT]", cli_up,
      "--dir --metas --nodes --replace-meta --repair-after --degraded --allow-faults --tls "
      "--trust-local-users --scrub-window --scrub-period --encrypt --key-file",
      "start a cluster on this machine",
      "Starts the metadata replicas and nodes in DIR as daemons, and mounts the cluster on "
      "MOUNTPOINT. An empty DIR gets a new cluster.",
      "vstackfs up --dir /srv/cluster /mnt/videos", .is_strict = true,
      .notes = "Files:\nDIR/cluster.json\tThe members of the cluster.\nDIR/log/\tTheir logs." },
    { "down", "", cli_down, "--dir --force", "stop a cluster on this machine",
      "Unmounts the cluster and stops its daemons.",
      "vstackfs down --dir /srv/cluster", .is_strict = true },
    { "cluster", "", NULL, "", "manage the certificates of a cluster",
      "Members authenticate each other with mutual TLS. The NAME of a member is meta/N, "
      "node/ID, client/NAME or viewer/NAME.",
      "vstackfs cluster invite node/n6" },
    { "cluster init", "DIR", cli_cluster_init, "", "create a certificate authority",
      "Creates the CA of a new cluster in DIR. Keep DIR/ca.key secret.",
      "vstackfs cluster init /etc/vstack/ca" },
    { "cluster member", "DIR NAME", cli_cluster_member, "--valid", "issue a member's certificate",
      "Signs a certificate for NAME, such as node/n1, with the CA in DIR.",
      "vstackfs cluster member /etc/vstack/ca node/n1" },
    { "cluster invite", "NAME [FILE]", cli_cluster_invite, "--valid --ca --mount --cluster",
      "invite a new member",
      "Writes an invitation for NAME that can be used once, by default within an hour.",
      "vstackfs cluster invite client/laptop" },
    { "cluster join", "FILE [DIR]", cli_cluster_join, "", "accept an invitation",
      "Creates a key in DIR, has the cluster sign it, and prints how to start the member.",
      "vstackfs cluster join client-laptop.invitation" },
    { "cluster revoke", "NAME", cli_cluster_revoke, "--ca --mount --cluster",
      "revoke a member's certificates",
      "All members reject the current certificates of NAME within a minute.",
      "vstackfs cluster revoke client/laptop" },

    { "user", "", NULL, "", "manage people and their folders",
      "A person has one password for Samba and the web interface, and sees only the granted "
      "folders. It needs a machine from vstackfs setup. Without a subcommand, it lists the people.",
      "vstackfs user add carl --write Clients/Acme --read Stock", .task = "People",
      .usual = "list" },
    { "user add", "NAME", cli_user_change, "--read --write --yes --json", "add a person",
      "FOLDER is absolute, or relative to the top of the library, which is \".\". Reads the "
      "password from the terminal or from standard input. If the machine has an account NAME, it "
      "asks before it takes that over.",
      "vstackfs user add carl --write Clients/Acme --read Stock" },
    { "user change", "NAME", cli_user_change, "--read --write --revoke --json",
      "change a person's folders",
      "Other grants stay. The person's Samba connections are closed.",
      "vstackfs user change carl --read Clients/Acme --revoke Stock" },
    { "user password", "NAME", cli_user_change, "--json", "set a person's password",
      "Reads it from the terminal or from standard input. The person's sessions and connections "
      "are closed.",
      "vstackfs user password carl" },
    { "user remove", "NAME", cli_user_change, "--json", "remove a person",
      "Ends the person's grants, sessions, connections and links at once. The files stay.",
      "vstackfs user remove carl" },
    { "user list", "", cli_user_list, "--json", "list the people",
      "Prints each person's folders and their shares.",
      "vstackfs user list" },

    { "web", "[MOUNT]", cli_web,
      "--listen --web-users --web-manage --web-hosts --web-tls --insecure-lan --mount --cluster "
      "--key-file",
      "serve the web interface",
      "Serves a mount until it is unmounted. With --cluster, it uses a private mount.",
      "vstackfs web /mnt/videos --listen 127.0.0.1:8080", .task = "Web interface",
      .operand_is_mount = true },
    { "web-user", "", NULL, "", "manage the users of the web interface",
      "Each user has a password and a role: watch, upload or administer.",
      "vstackfs web-user list" },
    { "web-user add", "NAME", cli_web_user_add, "--role --unix-user --web-users",
      "add a user or change a password",
      "Reads the password from the terminal or from standard input.",
      "vstackfs web-user add anna --role upload" },
    { "web-user role", "NAME ROLE", cli_web_user_change, "--web-users", "change a user's role",
      "ROLE is watch, upload or administer.",
      "vstackfs web-user role anna administer" },
    { "web-user unix", "NAME [USER]", cli_web_user_change, "--web-users",
      "tie a user to a Unix user",
      "NAME then has the file permissions of USER, who owns the uploads. Without USER, an "
      "administrator has those of the web server, and others those of nobody with the library's "
      "group.",
      "vstackfs web-user unix anna anna" },
    { "web-user remove", "NAME", cli_web_user_change, "--web-users", "remove a user",
      "The user can no longer sign in.",
      "vstackfs web-user remove anna" },
    { "web-user list", "", cli_web_user_list, "--json --web-users", "list the users",
      "Prints the role and name of each user.",
      "vstackfs web-user list" },
    { "web-link", "[VIDEO]", cli_web_link, "--valid --at --end-all --web-users",
      "create a link to one video",
      "Anyone with the link can play VIDEO without signing in, until the link expires.",
      "vstackfs web-link /mnt/videos/wedding.mkv --at https://nas:8443" },
    { "web-cert", "DIR [NAME]...", cli_web_cert, "--force",
      "create a certificate for the web interface",
      "Creates a certificate for these host names or addresses in DIR, unless there is one, and "
      "prints its fingerprint.",
      "vstackfs web-cert /etc/vstack/web nas.local 192.168.1.10" },

    { "bench", "[DIR] [TEST]...", cli_bench,
      "--size --write-dir --keep --streams --bitrate --minutes --file --cluster --key-file "
      "--policy --json", "measure the speed of a directory",
      "Measures any directory or, with --cluster instead of DIR, a temporary mount. The tests "
      "are write, read, random, seek, readers, uploads, first-frame, small and play. By default "
      "all run, or only play if one of its options is given. As root, it drops the kernel's "
      "caches of the whole machine, which slows other programs down.",
      "vstackfs bench /mnt/videos write read --size 4G", .task = "Testing and help" },
    { "drill", "[ID=FAULT]... [VIDEO]...", cli_drill,
      "--seed --streams --seconds --real --json --mount", "test playback while nodes fail",
      "Plays videos while nodes fail, and reports stalls and failed reads. FAULT is dead, "
      "frozen, slow or wrong. Nodes, faults and videos that are not given are chosen at random. "
      "Without --real the faults are simulated, and no stored data changes.",
      "vstackfs drill n1=dead n4=slow --seconds 60", .is_strict = true,
      .notes = CHECK_CODES("Playback stalled or a read failed.") },
    { "help", "[COMMAND] [SUBCOMMAND]", cli_help, "", "show the help of a command",
      "The same as vstackfs COMMAND --help. See also man vstackfs-COMMAND.",
      "vstackfs help node replace" },
    { NULL },
};
/* clang-format on */
